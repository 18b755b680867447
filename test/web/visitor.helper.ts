/**
 * Simulates a user of the web UI who has a keyboard but no mouse. After each test, every visit is checked for content
 * security policy violations, requests to other origins, and leaks of the canary that the tests put in each value.
 */
import assert from 'node:assert/strict'
import axe from 'axe-core'
import type { Browser, Locator, Page } from 'playwright-core'
import { afterAll, afterEach, beforeAll } from 'vitest'
import { startChromium } from '../../scripts/chromium.mjs'
import { type OpenHub, silent } from '../../src/api/index.ts'
import { type ServedUi, serveUi } from '../../src/features/ui/serve.ts'

export const CANARY = 'canary7f3a'

export const AGREEING: { observer: typeof silent; signal: AbortSignal; approve: () => Promise<boolean> } = {
  observer: silent,
  signal: new AbortController().signal,
  approve: async () => true,
}

let browser: Browser
const visitors: Visitor[] = []
const served: ServedUi[] = []

/** Registers the hooks that start and stop the browser. Call this at the top of a test file. */
export function useBrowser(): void {
  beforeAll(async () => {
    browser = await startChromium()
  })
  afterEach(async () => {
    await Promise.all(visitors.splice(0).map((one) => one.leave()))
  })
  afterAll(async () => {
    await browser.close()
    await Promise.all(served.splice(0).map((one) => one.close()))
  })
}

export async function serve(hub: OpenHub): Promise<ServedUi> {
  const ui = await serveUi(hub, { ...AGREEING, port: 0 })
  served.push(ui)
  return ui
}

export const SERVERS = ['local', 'hosted'] as const

export type Server = (typeof SERVERS)[number]

/** A request that a proxy forwarded gets no checkout, as on a server that was started with `--url`. */
export function useServer(server: Server, { page }: Visitor): Promise<void> {
  return page.setExtraHTTPHeaders(server === 'hosted' ? { via: '1.1 proxy' } : {})
}

export async function signInAt(server: Server, person: Visitor, token: string): Promise<Visitor> {
  await useServer(server, person)
  await person.signIn(token)
  return person
}

interface VisitOptions {
  readonly token?: string
  /** The only other origin that the tab may visit. */
  readonly issuer?: string
  readonly server?: Server
}

/** Opens `address` in a new browser context. */
export async function visit(address: string, { token, issuer, server = 'local' }: VisitOptions = {}): Promise<Visitor> {
  const context = await browser.newContext({ permissions: ['clipboard-read', 'clipboard-write'] })
  context.setDefaultTimeout(60_000)
  await context.addInitScript(
    `addEventListener('securitypolicyviolation', (event) => console.error('violates ' + event.violatedDirective))`,
  )
  const visitor = new Visitor(await context.newPage(), new URL(address).origin, issuer)
  visitors.push(visitor)
  await useServer(server, visitor)
  await visitor.page.goto(address)
  if (token !== undefined) await visitor.signIn(token)
  return visitor
}

const OWN_PATHS = /^(?:\/env\/\w+)?\/v1\/|^\/(?:ui|api)\//

const SESSION_FIELD = /^(?:preferred|[\da-f]{32}|id|token|isLent|name|since|endsAt|renewAt|replaced)$/

export class Visitor {
  readonly page: Page
  /** The requests that the page made, such as `GET /v1/…`, each followed by its body. */
  readonly requests: string[] = []
  /** The prompts that the browser showed before leaving a form. `discards` controls whether the user accepts them. */
  readonly questions: string[] = []
  discards = true
  readonly #faults: string[] = []

  constructor(page: Page, origin: string, issuer: string | undefined) {
    this.page = page
    page.on('dialog', (dialog) => {
      this.questions.push(dialog.message() || dialog.type())
      void (this.discards ? dialog.accept() : dialog.dismiss())
    })
    page.on('pageerror', (error) => this.#faults.push(error.message))
    page.on('console', (message) => {
      const text = message.text()
      if (text.includes(CANARY) || !/^(?:Failed to load resource|\[DOM\])/.test(text)) this.#faults.push(text)
    })
    page.on('framenavigated', (frame) => frame.url().includes(CANARY) && this.#faults.push(frame.url()))
    page.on('request', (request) => {
      const url = new URL(request.url())
      this.requests.push(`${request.method()} ${url.pathname} ${request.postData() ?? ''}`)
      const isAllowed = url.origin === issuer || (url.origin === origin && OWN_PATHS.test(url.pathname))
      if (!isAllowed || url.href.includes(CANARY)) this.#faults.push(url.href)
    })
  }

  /** The requests for an entry's values. A change's review reads them too, on the server. */
  get reads(): string[] {
    return this.requests.filter((one) =>
      /^POST \/api\/\w+\/(?:(?:reveal|settings|compare|test) |.*"readsValues":true)/.test(one),
    )
  }

  async #wait(target: Locator): Promise<void> {
    await target.waitFor().catch(async (cause: unknown) => {
      throw new Error(`${target} is not in:\n${await this.page.innerText('body')}`, { cause })
    })
  }

  /** Presses Tab, or Shift+Tab, until the element has the focus. */
  async #reach(target: Locator): Promise<void> {
    await this.#wait(target)
    const handle = await target.elementHandle()
    for (let presses = 0; presses < 80; presses += 1) {
      const position = await handle?.evaluate((element) =>
        element.ownerDocument.activeElement.compareDocumentPosition(element),
      )
      if (position === 0) return
      await this.key(position === 2 ? 'Shift+Tab' : 'Tab')
    }
    throw new Error(`Tab does not reach ${target}`)
  }

  field(label: string): Locator {
    return this.page.getByLabel(label, { exact: true }).last()
  }

  key(name: string): Promise<void> {
    return this.page.keyboard.press(name)
  }

  /** Presses buttons and follows links, one after the other. */
  async press(...names: string[]): Promise<void> {
    for (const name of names) {
      await this.#reach(
        this.page
          .getByRole('button', { name, exact: true })
          .or(this.page.getByRole('link', { name, exact: true }))
          .last(),
      )
      await this.key('Enter')
    }
  }

  async type(label: string, text: string): Promise<void> {
    await this.#reach(this.field(label))
    await this.key('ControlOrMeta+a')
    await this.page.keyboard.insertText(text)
  }

  /** Types the text, then presses Enter. */
  async enter(label: string, text: string): Promise<void> {
    await this.type(label, text)
    await this.key('Enter')
  }

  /** Selects an option by typing its text. Without `option`, ticks a checkbox. */
  async choose(label: string, option = ' '): Promise<void> {
    await this.#reach(this.field(label))
    await this.page.keyboard.type(option)
  }

  /**
   * Presses the retry button once it is enabled. A failure is shown while other writes are still running, and the
   * button ignores presses until they finish.
   */
  async retry(): Promise<void> {
    await this.#wait(this.page.getByRole('button', { name: 'Retry the rest', disabled: false }))
    await this.press('Retry the rest')
  }

  async save(version: number): Promise<void> {
    await this.press(`Save version ${version}`)
    await this.sees(`You saved version ${version}.`)
  }

  async signIn(token: string): Promise<void> {
    await this.press('Token')
    await this.enter('Token', token)
    await this.field('Token').waitFor({ state: 'detached' })
  }

  sees(text: string | RegExp): Promise<void> {
    return this.#wait(this.page.getByText(text).first())
  }

  /** Waits for the text, then fails on any axe-core violation, in both light and dark mode. */
  async inspects(text: string | RegExp): Promise<void> {
    await this.sees(text)
    assert(!(await this.page.content()).includes(CANARY), 'a value is in the document')
    if (await this.page.evaluate('window.axe === undefined')) await this.page.evaluate(axe.source)
    for (const colorScheme of ['dark', 'light'] as const) {
      await this.page.emulateMedia({ colorScheme })
      const rules =
        colorScheme === 'dark' ? { runOnly: ['color-contrast'] } : { rules: { 'target-size': { enabled: true } } }
      const found = await this.page.evaluate<axe.Result[]>(
        `axe.run(${JSON.stringify({ ...rules, preload: false, resultTypes: ['violations'] })}).then((all) => all.violations)`,
      )
      this.#faults.push(...found.map(({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`))
    }
  }

  /** Returns whether the canary is in the document or in one of its input fields. */
  async holdsValue(): Promise<boolean> {
    const typed = await this.page.evaluate<string>(
      `[...document.querySelectorAll('input, textarea')].map((one) => one.value).join()`,
    )
    return (typed + (await this.page.content())).includes(CANARY)
  }

  /**
   * Returns anything unexpected in `sessionStorage`: fields that are not part of a session, and items that contain the
   * canary.
   */
  async #strayInStorage(): Promise<string[]> {
    const items = await this.page.evaluate<[string, string][]>('Object.entries(sessionStorage)')
    return items.flatMap(([key, text]) => {
      if (key === 'plenum-invite' && !text.includes(CANARY)) return []
      if (key !== 'plenum-sessions' || text.includes(CANARY)) return `${key}: ${text}`
      return [...text.matchAll(/"([^"]+)":/g)].flatMap(([, name = '']) => (SESSION_FIELD.test(name) ? [] : name))
    })
  }

  async leave(): Promise<void> {
    if (await this.holdsValue()) this.#faults.push('a value is still on the page')
    const stored = await this.page.evaluate<string[]>(
      `Promise.all([indexedDB.databases(), caches.keys(), Object.keys(localStorage), document.cookie, typeof history.state === 'number' ? '' : history.state, name]).then((all) => all.flat().filter(Boolean))`,
    )
    stored.push(...(await this.#strayInStorage()))
    await this.page.context().close()
    assert.deepEqual([...this.#faults, ...stored], [])
  }
}
