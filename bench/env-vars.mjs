/** Measures how the cost of `import`, `run` and `verify` grows with the number of environment variables. */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { newPlace, PLENUM } from './place.mjs'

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

/** Returns the milliseconds of each command in a new hub. Every second variable is a setting. */
async function measure(size) {
  const { cwd, run, close } = newPlace()
  try {
    const lines = Array.from({ length: size }, (_, index) =>
      index % 2 === 0 ? `API_KEY_${index}=${randomBytes(16).toString('hex')}` : `RETRIES_${index}=3`,
    )
    writeFileSync(join(cwd, 'all.env'), `${lines.join('\n')}\n`)
    writeFileSync(join(cwd, 'plenum.yaml'), HUB)
    run([...PLENUM, 'up', '--detach'])
    const times = Object.values(COMMANDS).map((args) => {
      const began = performance.now()
      run([...PLENUM, ...args])
      return performance.now() - began
    })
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
    const [few, many] = rounds.map((all) => all.map((times) => times[index]).toSorted((a, b) => a - b)[all.length >> 1])
    print(`| \`${name}\` | ${Math.round(few)} | ${Math.round(many)} | ${(many / few).toFixed(1)} | ${GOAL} |`)
  }
}
