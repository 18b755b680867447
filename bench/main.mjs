/**
 * Runs the benchmarks. Each compares Plenum with a baseline, because only the ratios within one run
 * can be compared. Prints Markdown tables and changes no file.
 *
 *   npm run bench               every part
 *   npm run bench -- import     one part
 *   npm run bench -- --quick    in a fifth of the time
 */
import { access } from './access.mjs'
import { agent } from './agent.mjs'
import { airflowPages } from './airflow-pages.mjs'
import { backend } from './backend.mjs'
import { backup } from './backup.mjs'
import { bulk } from './bulk.mjs'
import { commands } from './commands.mjs'
import { doctor } from './doctor.mjs'
import { envVars } from './env-vars.mjs'
import { health } from './health.mjs'
import { page } from './page.mjs'
import { project } from './project.mjs'
import { promoting } from './promote.mjs'
import { revoking } from './revoke.mjs'
import { importing } from './import.mjs'
import { service } from './service.mjs'
import { serving } from './serving.mjs'
import { testing } from './testing.mjs'

/** The parts, in the order in which they run. */
const PARTS = {
  commands,
  service,
  health,
  serving,
  bulk,
  project,
  import: importing,
  'env-vars': envVars,
  promote: promoting,
  revoke: revoking,
  backup,
  access,
  doctor,
  agent,
  backend,
  'airflow-pages': airflowPages,
  testing,
  page,
}

const args = process.argv.slice(2)
const wanted = args.filter((arg) => !arg.startsWith('--'))
const unknown = wanted.find((name) => !Object.hasOwn(PARTS, name))
if (unknown !== undefined) throw new Error(`Unknown part: ${unknown}. Valid parts: ${Object.keys(PARTS).join(', ')}`)
const tools = {
  quick: args.includes('--quick'),
  /** `--objects=2000` sets the number of connections, and of variables, for the import benchmark. */
  objects: Number(args.find((arg) => arg.startsWith('--objects='))?.slice('--objects='.length)) || undefined,
  note: (text) => process.stderr.write(`${text}\n`),
  print: (text) => process.stdout.write(`${text}\n`),
}
for (const [name, measure] of Object.entries(PARTS)) {
  if (wanted.length === 0 || wanted.includes(name)) await measure(tools)
}
