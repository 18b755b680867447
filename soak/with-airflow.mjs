/** Runs tests under real Airflow at a greater length: many more rotations, and a long outage behind the agent. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'

const root = join(import.meta.dirname, '..')

export function rotation(tools) {
  const { rotations, seed, print } = tools
  if (runTest('rotation', { PLENUM_TEST_ROTATIONS: String(rotations), PLENUM_TEST_SEED: String(seed) }, tools))
    print(
      `${rotations} rotations of each database, every second one killed: no query failed, and no old password works.`,
    )
}

export function agent(tools) {
  const { minutes, print } = tools
  if (runTest('agent', { PLENUM_TEST_OUTAGE_MINUTES: String(minutes) }, tools))
    print(`Vault was dead for ${minutes} minutes: no task failed or got a wrong value, and each step had one probe.`)
}

/** Returns false if it was skipped. */
function runTest(name, settings, { seed, note }) {
  if (!existsSync(join(root, '.cache/airflow-3.3'))) {
    note(`skipped: ${name} needs the Airflow that \`npm test -- airflow\` installs`)
    return false
  }
  const args = ['vitest', 'run', '--project', 'airflow', `test/airflow/${name}.test.ts`]
  if (spawnSync('npx', args, { cwd: root, env: { ...process.env, ...settings }, stdio: ['ignore', 2, 2] }).status !== 0)
    throw new Error(`${name} failed with the seed ${seed}`)
  return true
}
