/**
 * Endurance tests of the embedded server: kills, a full disk, a jumping clock, long load, many tokens. Progress goes to
 * stderr, a report in Markdown to stdout. Exits with status 1 if any data was lost.
 *
 *   npm run soak                             every part, at its full length (hours)
 *   npm run soak -- kill --kills=1000        one part
 *   npm run soak -- simulation --steps=500   random sequences of commands against one hub
 *   npm run soak -- kill --seed=4711         the same writes again; the timing of kills depends on the machine
 */
import { randomInt } from 'node:crypto'
import { clock } from './clock.mjs'
import { full } from './full.mjs'
import { kill } from './kill.mjs'
import { load } from './load.mjs'
import { moments } from './moments.mjs'
import { incidents, production, rekey, routine, year } from './on-hosts.mjs'
import { charts, contract, kubernetes, pods, reboot } from './on-platform.mjs'
import { realSimulation, simulation } from './simulation.mjs'
import { tokens } from './tokens.mjs'
import { agent, failover, rotation } from './with-airflow.mjs'

/** The parts, in the order in which they run. */
const PARTS = {
  kill,
  moments,
  full,
  clock,
  load,
  tokens,
  rotation,
  agent,
  failover,
  production,
  routine,
  year,
  incidents,
  rekey,
  pods,
  contract,
  kubernetes,
  charts,
  reboot,
  simulation,
  'simulation-real': realSimulation,
}

const args = process.argv.slice(2)
const wanted = args.filter((arg) => !arg.startsWith('--'))
const unknown = wanted.find((name) => !Object.hasOwn(PARTS, name))
if (unknown !== undefined) throw new Error(`Unknown part: ${unknown}. Valid parts: ${Object.keys(PARTS).join(', ')}`)
const textOf = (name) => args.find((arg) => arg.startsWith(`--${name}=`))?.slice(name.length + 3)
const server = textOf('server') ?? 'vault'
if (!['vault', 'openbao'].includes(server)) throw new Error('--server takes vault or openbao')
const numberOf = (name, otherwise) => {
  const given = textOf(name)
  if (given === undefined) return otherwise
  if (!/^\d+(?:\.\d+)?$/.test(given)) throw new Error(`--${name} takes a number`)
  return Number(given)
}
const tools = {
  server,
  kills: numberOf('kills', 1000),
  seed: numberOf('seed', randomInt(1e9)),
  rounds: numberOf('rounds', 20),
  rotations: numberOf('rotations', 200),
  minutes: numberOf('minutes', 10),
  jumps: numberOf('jumps', 2000),
  tokens: numberOf('tokens', 100_000),
  secrets: numberOf('secrets', 10_000),
  steps: numberOf('steps', 10_000),
  maxMinutes: numberOf('max-minutes', 60),
  shrinkSeconds: numberOf('shrink-seconds', 120),
  note: (text) => process.stderr.write(`${text}\n`),
  print: (text) => process.stdout.write(`${text}\n`),
}
for (const [name, part] of Object.entries(PARTS)) {
  if (wanted.length > 0 && !wanted.includes(name)) continue
  tools.note(`${name}: seed ${tools.seed}`)
  await part(tools)
}
