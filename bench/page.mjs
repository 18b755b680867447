/**
 * Measures how the web UI opens Entries in Chromium, with 10,000 entries in 50 projects, on OpenBao and HashiCorp Vault.
 * The figures in brackets are those of another build, whose bin/plenum.js is named by PLENUM_BENCH_BASELINE.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { findChromium, NO_CHROMIUM, startChromium } from '../scripts/chromium.mjs'
import { BUILDS } from './generated-hub.mjs'
import { serveHub } from './served-hub.mjs'
import { realVault } from './servers.mjs'

const POLICIES = { operator: 'operator', '`edit` in one project': 'edit-p3' }
/** `plenum ui` treats a forwarded request as a hosted server does. */
const HEADERS = { hosted: { 'X-Forwarded-For': '127.0.0.1' }, local: {} }
/** A hosted server keeps a token's catalogs for ten seconds, and every round must start without them. */
const PAUSE_MS = 10_500

const median = (values) => values.toSorted((a, b) => a - b)[values.length >> 1]

/** Runs in the browser. Each measurement ends when the next frame has been drawn. */
async function measure() {
  const drawn = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))
  while (document.querySelector('.entries .age') === null) await drawn()
  const usable = performance.now()
  while (document.querySelector('.entries-status [aria-disabled=true]') !== null) await drawn()
  const received = ['navigation', 'resource'].flatMap((type) => performance.getEntriesByType(type))
  const filter = document.querySelector('.search')
  const keys = []
  for (const letter of 'p3_c1') {
    const began = performance.now()
    filter.value += letter
    filter.dispatchEvent(new Event('input'))
    await drawn()
    keys.push(performance.now() - began)
  }
  return { usable, kilobytes: received.reduce((sum, one) => sum + one.transferSize, 0) / 1000, key: Math.max(...keys) }
}

async function openList({ context, sample }) {
  const before = sample.vaultRequests()
  const tab = await context.newPage()
  await tab.addInitScript(() => performance.setResourceTimingBufferSize(100_000))
  await tab.goto(`${sample.address}/ui/entries`, { waitUntil: 'commit' })
  const figures = await tab.evaluate(measure)
  await tab.close()
  return { ...figures, requests: sample.vaultRequests() - before }
}

/** Returns the rounds of each build, after one round of warm-up. */
async function visit(browser, samples, { policy, kind, count }) {
  const visitors = []
  for (const sample of samples) {
    const context = await browser.newContext({ extraHTTPHeaders: HEADERS[kind] })
    await sample.signIn(context, policy)
    visitors.push({ context, sample, rounds: [] })
  }
  for (let round = 0; round <= count; round += 1) {
    if (kind === 'hosted' && round > 0) await sleep(PAUSE_MS)
    for (const visitor of visitors) visitor.rounds.push(await openList(visitor))
  }
  for (const { context } of visitors) await context.close()
  return visitors.map(({ rounds }) => rounds.slice(1))
}

export async function page({ quick, objects = 10_000, print, note }) {
  if (findChromium() === undefined) return note(`the web UI is not measured: ${NO_CHROMIUM}`)
  await using browser = await startChromium()
  print(`\n| Vault | Role | Server | First page, ms | Requests to Vault | To the browser, kB | Slowest keystroke, ms |`)
  print('|---|---|---|---|---|---|---|')
  for (const program of ['bao', 'vault']) {
    await using stack = new AsyncDisposableStack()
    const samples = []
    for (const [build, plenum] of BUILDS) {
      const server = await realVault([program])
      if (server === undefined) break
      stack.defer(() => server.stop())
      note(`applying ${objects} entries to ${server.name} with ${build} build ...`)
      const sample = await serveHub(plenum, server, objects)
      stack.defer(() => sample.close())
      samples.push({ ...sample, name: server.name })
    }
    if (samples.length === 0) {
      note(`skipped: ${program} is not on PATH`)
      continue
    }
    for (const [role, policy] of Object.entries(POLICIES))
      for (const kind of Object.keys(HEADERS)) {
        const builds = await visit(browser, samples, { policy, kind, count: quick ? 1 : 5 })
        const cells = ['usable', 'requests', 'kilobytes', 'key'].map((name) => {
          const [own, other] = builds.map((rounds) => Math.round(median(rounds.map((one) => one[name]))))
          return `${own.toLocaleString('en')}${other === undefined ? '' : ` (${other.toLocaleString('en')})`}`
        })
        print(`| ${[samples[0].name, role, kind, ...cells].join(' | ')} |`)
      }
  }
}
