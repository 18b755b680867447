/** The parts that run on hosts with systemd, in containers. */
import { spawnSync } from 'node:child_process'
import { root } from '../scripts/setup.mjs'

export function production({ server, note, print }) {
  if (hasHosts('production', note) && passes('cluster', { PLENUM_TEST_CLUSTER: server }))
    print(`docs/operate/cluster.md on ${server}: the cluster outlived three lifetimes, all reboots and its operator.`)
}

export function routine({ server, note, print }) {
  if (hasHosts('routine', note) && passes('cluster-routine', { PLENUM_TEST_CLUSTER: server }))
    print(`docs/operate/cluster.md on ${server}: a commit raised no alert, and a silent host did.`)
}

export function year({ note, print }) {
  if (hasHosts('year', note) && passes('year', { PLENUM_TEST_YEAR: '1' }))
    print('docs/operate/single-server.md: a year passed without a chore or an alert, and each fault was named.')
}

export function incidents({ note, print }) {
  if (hasHosts('incidents', note) && passes('incidents', { PLENUM_TEST_DRILL: '1' }))
    print("docs/operate/incidents.md: nothing on a stolen host or a leaver's laptop opened Vault or the database.")
}

export function rekey({ note, print }) {
  if (hasHosts('rekey', note) && passes('rekey', { PLENUM_TEST_DRILL: '1' }))
    print('After a rekey and the loss of the server and the laptop, a task opened its database.')
}

function atEngine(args, options) {
  const wrapper = process.env.PLENUM_TEST_CONTAINERS_WRAPPER
  const [program, ...rest] = wrapper ? [wrapper, ...args] : args
  return spawnSync(program, rest, { cwd: root, ...options }).status === 0
}

function hasHosts(part, note) {
  const isThere = atEngine(['docker', 'image', 'inspect', 'plenum-test-host'], { stdio: 'ignore' })
  if (!isThere) note(`skipped: ${part} needs a Docker engine with the image that .ci/host-image builds`)
  return isThere
}

function passes(name, settings) {
  const args = ['npx', 'vitest', 'run', '--project', 'hosts', '--reporter', 'verbose', `${name}.soak.ts`]
  const hasPassed = atEngine(args, { env: { ...process.env, ...settings }, stdio: ['ignore', 2, 2] })
  if (!hasPassed) process.exitCode = 1
  return hasPassed
}
