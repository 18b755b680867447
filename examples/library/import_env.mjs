/**
 * Imports the secrets of an `.env` file into a hub's Vault, and verifies that Airflow can read them.
 * Usage: node import_env.mjs my-hub my-hub/.env
 */
import { bringUpHere, importSource, openHub } from 'plenum'

const [hub, file] = process.argv.slice(2)
const options = { hub, environment: 'dev' }
const signal = AbortSignal.timeout(120_000)
const observer = {
  tell(event) {
    if (event.kind === 'warning') console.error(`${event.text}${event.hint === undefined ? '' : ` (${event.hint})`}`)
  },
}

const { selection, outcome } = await importSource({
  source: 'env-file',
  paths: [file],
  options: { ...options, port: 0 },
  approve: async (plan) => plan.changes.every(({ action }) => action === 'create'),
  observer,
  signal,
})
const equal = outcome?.proof.filter((one) => one.outcome.kind === 'equal').length ?? 0
console.log(`${equal} of ${selection.entries.length} are in Vault as ${file} has them`)

const { report, close } = await bringUpHere(openHub(options, observer), 0, { observer, signal })
console.log(`${report.verify.lookups.length} lookups as Airflow makes them: ${report.verify.ok ? 'passed' : 'failed'}`)
await close()
process.exitCode = report.verify.ok && equal === selection.entries.length ? 0 : 1
