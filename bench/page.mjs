/**
 * Measures the web UI's entry list in Chromium with 50 and 5,000 entries, on the embedded server and HashiCorp Vault.
 */
import { findChromium, NO_CHROMIUM, startChromium } from '../scripts/chromium.mjs'
import { vaultProgram } from '../scripts/vault.mjs'
import { serveHub } from './served-hub.mjs'
import { plenumServer, realVault } from './servers.mjs'

const PROJECTS = 10
const named = (count, make) => Object.fromEntries(Array.from({ length: count }, (_, index) => make(index)))
const median = (values) => Math.round(values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)])

/** Runs in the browser. Each measurement ends when the next frame has been drawn. */
async function measure() {
  const drawn = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))
  while (document.querySelector('.entries .age') === null) await drawn()
  const usable = performance.now()
  while (document.querySelector('.entries-status [aria-disabled=true]') !== null) await drawn()
  const live = performance.now()
  const filter = document.querySelector('.search')
  const keys = []
  for (const letter of 'p3_db_1') {
    const began = performance.now()
    filter.value += letter
    filter.dispatchEvent(new Event('input'))
    await drawn()
    keys.push(performance.now() - began)
  }
  const requests = performance.getEntriesByType('resource').filter(({ name }) => name.includes('/v1/')).length
  return { usable, live, requests, key: Math.max(...keys) }
}

async function openList(context, address) {
  const tab = await context.newPage()
  await tab.goto(`${address}/ui/entries`, { waitUntil: 'commit' })
  const times = await tab.evaluate(measure)
  await tab.close()
  return times
}

/** Ten projects, each with a DAG that uses 50 of its connections. */
function hubOf(entries) {
  const connection = { conn_type: 'postgres', host: 'db.example.com', password: { generate: {} } }
  const projects = named(PROJECTS, (project) => [
    `p${project}`,
    { connections: named(entries / PROJECTS, (index) => [`project_p${project}_db_${index}`, connection]) },
  ])
  const dags = named(PROJECTS, (project) => [
    `p${project}_load`,
    Object.keys(projects[`p${project}`].connections).slice(0, 50),
  ])
  return { projects, dags }
}

export async function page({ quick, print, note }) {
  if (findChromium() === undefined) return note(`the web UI is not measured: ${NO_CHROMIUM}`)
  const browser = await startChromium()
  print(
    '\n| server | entries | from a new tab to a usable list, ms | to the last response, ms | requests | slowest keystroke in the search, ms |',
  )
  print('|---|---|---|---|---|---|')
  for (const start of [plenumServer, () => realVault([vaultProgram()])]) {
    for (const entries of [50, 5000]) {
      const server = await start()
      if (server === undefined) {
        note('the web UI is not measured on HashiCorp Vault: there is no `vault` on PATH')
        break
      }
      try {
        const sample = await serveHub(hubOf(entries), server)
        const context = await browser.newContext()
        await sample.signIn(context)
        const rounds = []
        while (rounds.length < (quick ? 1 : 5)) rounds.push(await openList(context, sample.address))
        const figures = ['usable', 'live', 'requests', 'key'].map((name) => median(rounds.map((round) => round[name])))
        print(`| ${[server.name, entries, ...figures].map((one) => one.toLocaleString('en')).join(' | ')} |`)
        await context.close()
        await sample.close()
      } finally {
        await server.stop()
      }
    }
  }
  await browser.close()
}
