/**
 * Runs longer versions of the real-Airflow tests: many more rotations, a long outage behind the agent, more failovers.
 */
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
    print(`Vault was down for ${minutes} minutes: no task failed or got a wrong value, and each step had one probe.`)
}

export function production(tools) {
  for (const server of ['openbao', 'vault'])
    if (runTest('production', { PLENUM_TEST_PRODUCTION: server }, tools, 'openbao'))
      tools.print(`docs/operate/cluster.md on ${server}, with the leader killed ten times: no test failed.`)
}

/** Runs one test. Returns false if the test was skipped. */
function runTest(name, settings, { seed, note }, project = 'airflow') {
  if (!existsSync(join(root, '.cache/airflow-3.3'))) {
    note(`skipped: ${name} needs the Airflow that \`npm test -- airflow\` installs`)
    return false
  }
  const args = ['vitest', 'run', '--project', project, `test/${project}/${name}.test.ts`]
  if (spawnSync('npx', args, { cwd: root, env: { ...process.env, ...settings }, stdio: ['ignore', 2, 2] }).status !== 0)
    throw new Error(`${name} failed with the seed ${seed}`)
  return true
}
