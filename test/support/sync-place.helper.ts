/**
 * Sets up `plenum sync` as a user runs it: an applied hub, an Airflow database that the tests edit, and the built
 * command, which has only the permissions of the hub's sync role.
 */
import { type ChildProcess } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { sensitive } from '../../src/base/sensitive/index.ts'
import {
  appRoleToken,
  generateSecretId,
  readRoleId,
  readSecret,
  readSecretVersions,
  type SecretVersion,
} from '../../src/vault/index.ts'
import type { AirflowTables } from './airflow-edits.helper.ts'
import type { Target } from './target.helper.ts'
import { type RunOptions, runPlenum, type Started, startPlenum } from './plenum.helper.ts'

/** How long tests wait before failing, in milliseconds. */
const PATIENCE_MS = 45_000

export interface Ran {
  readonly status: number | null
  readonly out: string
  readonly errors: string
}

/** The fields of a `--json` event that tests check. */
export interface SyncLine {
  readonly event: 'object' | 'pass' | 'trouble' | 'recovered' | 'finding'
  readonly address?: string
  readonly outcome?: { readonly kind: string; readonly [key: string]: unknown }
  readonly trouble?: { readonly side: string; readonly code: string }
  readonly finding?: { readonly code: string; readonly id: string }
}

export interface RunningSync {
  readonly events: readonly SyncLine[]
  /** Returns the human-readable messages on stderr. */
  errors(): string
  /** Waits for the first event that `isWanted` accepts, starting at index `since`. */
  until(isWanted: (event: SyncLine) => boolean, since?: number): Promise<SyncLine>
  untilSaid(pattern: RegExp): Promise<RegExpExecArray>
  /** Stops the process and returns its exit status. */
  end(signal?: NodeJS.Signals): Promise<number | null>
  /** Waits for the process to exit on its own and returns its exit status. */
  ended(): Promise<number | null>
}

const running = new Set<ChildProcess>()

/** Kills any processes that a failed test left running. */
export function endAll(): void {
  for (const child of running) child.kill('SIGKILL')
}

export interface HubOptions {
  readonly target: Pick<Target, 'address' | 'token' | 'client' | 'unique'>
  /** The YAML under `projects:`. */
  readonly projects?: string | undefined
  /** The Vault setting as written in plenum.yaml. Default: the target's address. */
  readonly vault?: string
}

let hubs = 0

/** A hub with its own folder and its own mount. */
export class SyncHub {
  readonly name: string
  readonly mount: string
  readonly folder: string = mkdtempSync(join(tmpdir(), 'plenum-sync-'))
  readonly #target: HubOptions['target']
  readonly #vault: string
  #token = ''

  constructor({ target, projects = '  trading: {}\n', vault = `{ address: "${target.address}" }` }: HubOptions) {
    hubs += 1
    this.#target = target
    this.#vault = vault
    this.name = target.unique(`sync${hubs}`)
    this.mount = this.name
    mkdirSync(join(this.folder, 'home'))
    this.declare(projects)
  }

  declare(projects: string): void {
    const { name, mount, folder } = this
    writeFileSync(
      join(folder, 'plenum.yaml'),
      `version: 1\nhub: ${name}\nairflow: { version: "3.3", provider: "4.8" }\nvault: { mount: ${mount} }\nenvironments:\n  dev: { vault: ${this.#vault} }\nprojects:\n${projects}`,
    )
  }

  /** Applies the hub as the operator, then logs in to get a token for the sync role. */
  async apply(): Promise<void> {
    const { client, token } = this.#target
    const ran = await this.plenum(['apply', '--yes'], { VAULT_TOKEN: token, DECLARED: 'planted-declared' })
    if (ran.status !== 0) throw new Error(ran.errors)
    const role = `plenum-${this.name}-sync`
    const provider = appRoleToken({
      mount: 'approle',
      roleId: sensitive((await readRoleId(client, 'approle', role)) ?? ''),
      secretId: (await generateSecretId(client, 'approle', role)).secretId,
      now: Date.now,
    })
    this.#token = (await provider.token(client)).reveal()
  }

  async plenum(args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<Ran> {
    const { status, stdout, stderr } = await runPlenum(args, this.#options(env))
    return { status, out: stdout, errors: stderr }
  }

  /** Runs one pass. */
  async once(
    database: Pick<AirflowTables, 'options'>,
    ...args: readonly string[]
  ): Promise<Ran & { readonly lines: readonly SyncLine[] }> {
    const ran = await this.plenum(['sync', ...database.options, '--once', '--json', ...args], this.#syncEnv())
    return { ...ran, lines: linesOf(ran.out) }
  }

  start(database: AirflowTables, ...args: readonly string[]): RunningSync {
    const given = ['--interval', '100ms', ...(args.includes('--listen') ? [] : ['--listen', 'none']), '--json']
    const started = startPlenum(['sync', ...database.options, ...given, ...args], this.#options(this.#syncEnv()))
    running.add(started.child)
    started.child.once('close', () => running.delete(started.child))
    return watch(started)
  }

  /** Makes sync use this token instead of a token for the sync role. */
  useToken(token: string): void {
    this.#token = token
  }

  #syncEnv(): Record<string, string> {
    return this.#token === '' ? {} : { VAULT_TOKEN: this.#token }
  }

  #options(env: Readonly<Record<string, string>>): RunOptions {
    const home = join(this.folder, 'home')
    return { cwd: this.folder, env: { HOME: home, XDG_CONFIG_HOME: join(home, 'config'), ...env } }
  }

  pathOf(address: string): string {
    const [kind, id] = address.split(':')
    return `airflow/${kind === 'connection' ? 'connections' : 'variables'}/${id}`
  }

  /** Returns the data that Airflow would read, or undefined if there is none. */
  async value(address: string): Promise<unknown> {
    const read = await readSecret(this.#target.client, this.mount, this.pathOf(address))
    return read.kind === 'found' ? read.data.reveal() : undefined
  }

  async versions(address: string): Promise<readonly SecretVersion[]> {
    return (await readSecretVersions(this.#target.client, this.mount, this.pathOf(address)))?.versions ?? []
  }

  /** Returns the value of each version, oldest first. A deleted version gives undefined. */
  async values(address: string): Promise<unknown[]> {
    const versions = await this.versions(address)
    return Promise.all(
      versions.map(async ({ version }) => {
        const read = await readSecret(this.#target.client, this.mount, this.pathOf(address), { version })
        return read.kind === 'found' ? read.data.reveal()['value'] : undefined
      }),
    )
  }

  async metadata(address: string): Promise<Readonly<Record<string, string>>> {
    const read = await readSecretVersions(this.#target.client, this.mount, this.pathOf(address))
    return read?.customMetadata ?? {}
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }
}

function linesOf(out: string): SyncLine[] {
  const lines = out.split('\n').filter((line) => line.startsWith('{"at":'))
  return lines.map((line) => JSON.parse(line) as SyncLine)
}

function watch({ child, stderr }: Started): RunningSync {
  const events: SyncLine[] = []
  let status: number | null | undefined
  const wake: (() => void)[] = []
  const tell = (): void => {
    for (const one of wake.splice(0)) one()
  }
  if (child.stdout === null || child.stderr === null) throw new Error('no pipes')
  createInterface(child.stdout).on('line', (line) => {
    events.push(...linesOf(line))
    tell()
  })
  child.stderr.on('data', tell)
  child.once('close', (code) => {
    status = code
    tell()
  })
  const wait = async <T>(look: () => T | undefined, what: string): Promise<T> => {
    const end = Date.now() + PATIENCE_MS
    for (;;) {
      const found = look()
      if (found !== undefined) return found
      if (status !== undefined || Date.now() > end) {
        const last = events.slice(-5).map((event) => JSON.stringify(event))
        throw new Error(
          `gave up waiting for ${what} (${status === undefined ? 'still running' : `exited with status ${status}`})\n${stderr()}\n${last.join('\n')}`,
        )
      }
      await new Promise<void>((resolve) => {
        wake.push(resolve)
        setTimeout(resolve, 500).unref()
      })
    }
  }
  return {
    events,
    errors: stderr,
    until: (isWanted, since = 0) => wait(() => events.slice(since).find(isWanted), 'the event'),
    untilSaid: (pattern) => wait(() => pattern.exec(stderr()) ?? undefined, String(pattern)),
    end: async (signal = 'SIGTERM') => {
      child.kill(signal)
      if (status === undefined) await new Promise((resolve) => child.once('close', resolve))
      return status ?? null
    },
    ended: () =>
      wait(() => (status === undefined ? undefined : { status }), 'the process to exit').then((end) => end.status),
  }
}

export const isAbout =
  (address: string, kind: string, more: Readonly<Record<string, unknown>> = {}) =>
  (event: SyncLine): boolean =>
    event.address === address &&
    event.outcome?.kind === kind &&
    Object.entries(more).every(([key, value]) => event.outcome?.[key] === value)

/** Returns the last outcome of each entry. */
export function outcomesIn(lines: readonly SyncLine[]): Record<string, string | undefined> {
  const objects = lines.filter(({ event }) => event === 'object')
  return Object.fromEntries(objects.map(({ address, outcome }) => [address, outcome?.kind]))
}
