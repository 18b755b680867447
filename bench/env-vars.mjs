/** Measures how the cost of `import`, `run`, `verify` and Airflow's start grows with the number of environment variables. */
import { randomBytes } from 'node:crypto'
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pythonOf } from '../scripts/python.mjs'
import { newPlace, PLENUM, readAuditLog } from './place.mjs'

const SIZES = [200, 2000]
const GOAL = 12
const HUB = `version: 1
hub: bench
airflow: { version: "3.3", provider: "4.8", backend: plenum }
projects:
  main:
    variables: { region: north }
`
const COMMANDS = {
  import: ['import', 'env-file', 'all.env', '--names', 'env', '--yes'],
  'run -- true': ['run', '--', 'true'],
  verify: ['verify'],
}

const median = (all) => all.toSorted((a, b) => a - b)[all.length >> 1]

function timed(work) {
  const began = performance.now()
  work()
  return performance.now() - began
}

/** Starts a hub, and returns the lines of a file to import. Every second variable is a setting. */
function prepare({ cwd, run }, size) {
  const lines = Array.from({ length: size }, (_, index) =>
    index % 2 === 0 ? `API_KEY_${index}=${randomBytes(16).toString('hex')}` : `RETRIES_${index}=3`,
  )
  writeFileSync(join(cwd, 'all.env'), `${lines.join('\n')}\n`)
  writeFileSync(join(cwd, 'plenum.yaml'), HUB)
  run([...PLENUM, 'up', '--detach', '--port', '0'])
  return lines
}

/** Airflow's start-up, and optionally that of a child. It prints how many of the variables each has. */
const START = `
import os, subprocess, sys
import airflow.settings
print(sum(name.startswith(("API_KEY_", "RETRIES_")) for name in os.environ), flush=True)
if sys.argv[1:]: subprocess.run([sys.executable, "-c", sys.argv[1]], check=True)`

/** Returns a function that starts Airflow in a hub of this size, and returns the number of requests that it sent. */
function starter(place, size) {
  const { cwd, run } = place
  prepare(place, size)
  if (size > 0) run([...PLENUM, ...COMMANDS.import])
  const env = { AIRFLOW_HOME: cwd, ...JSON.parse(run([...PLENUM, 'airflow', 'config', 'json'])) }
  return (...child) => {
    const counts = String(run([pythonOf('3.4'), '-c', START, ...child], env))
      .trim()
      .split('\n')
    if (counts.some((count) => Number(count) !== size)) throw new Error('Airflow did not get every variable')
  }
}

async function measureStarts({ quick, print, note }) {
  const sizes = [0, 50, ...SIZES]
  const places = sizes.map(() => newPlace())
  try {
    note("Airflow's start ...")
    const starts = sizes.map((size, index) => starter(places[index], size))
    for (const start of starts) start()
    const rounds = Array.from({ length: quick ? 3 : 9 }, () => starts.map((start) => timed(start)))
    const requestsOf = (index, ...child) => {
      const count = () => readAuditLog(places[index].cwd).split('"type":"request"').length
      const before = count()
      starts[index](...child)
      return count() - before
    }
    print('\n| variables | start, ms | later than without, ms | requests | more with a child |\n|---|---|---|---|---|')
    for (const [index, size] of sizes.entries()) {
      const [own, later] = [median(rounds.map((all) => all[index])), median(rounds.map((all) => all[index] - all[0]))]
      const requests = requestsOf(index)
      print(
        `| ${size} | ${Math.round(own)} | ${Math.round(later)} | ${requests} | ${requestsOf(index, START) - requests} |`,
      )
    }
  } finally {
    for (const { close } of places) await close()
  }
}

/** Returns the milliseconds of each command in a new hub. */
async function measure(size) {
  const { cwd, run, close } = newPlace()
  try {
    const lines = prepare({ cwd, run }, size)
    const times = Object.values(COMMANDS).map((args) => timed(() => run([...PLENUM, ...args])))
    const delivered = String(run([...PLENUM, 'run', '--', 'env'])).split('\n')
    if (!lines.every((line) => delivered.includes(line))) throw new Error('a program did not get every variable')
    return times
  } finally {
    await close()
  }
}

export async function envVars({ quick, print, note }) {
  const rounds = SIZES.map(() => [])
  for (let round = 0; round < (quick ? 1 : 5); round += 1)
    for (const [index, size] of SIZES.entries()) {
      note(`${size} environment variables ...`)
      rounds[index].push(await measure(size))
    }
  print('\n| command | 200 variables, ms | 2,000 variables, ms | ratio | goal |\n|---|---|---|---|---|')
  for (const [index, name] of Object.keys(COMMANDS).entries()) {
    const [few, many] = rounds.map((all) => median(all.map((times) => times[index])))
    print(`| \`${name}\` | ${Math.round(few)} | ${Math.round(many)} | ${(many / few).toFixed(1)} | ${GOAL} |`)
  }
  note('5000 environment variables ...')
  print(`\n\`run -- true\` with 5,000 variables: ${Math.round((await measure(5000))[1])} ms`)
  if (existsSync(pythonOf('3.4'))) await measureStarts({ quick, print, note })
  else note("skipped: Airflow's start needs the Airflow that `npm test -- airflow` installs")
}
