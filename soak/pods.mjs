/** Runs the pod rows of the table of health states, on a cluster that the user names. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

const REQUIRED = {
  PLENUM_TEST_PODS_KUBECONFIG: 'the kubeconfig of a disposable cluster',
  PLENUM_TEST_PODS_CONTEXT: "that cluster's context",
  PLENUM_TEST_PODS_HOST: 'the IP address at which its pods reach this machine',
}

export function pods({ note, print }) {
  const missing = Object.entries(REQUIRED).filter(([name]) => !process.env[name])
  if (missing.length > 0) {
    note(`skipped: pods needs ${missing.map(([name, meaning]) => `${name} (${meaning})`).join(', ')}`)
    return
  }
  const { status } = spawnSync('npx', ['vitest', 'run', '--project', 'pods', '--reporter', 'verbose'], {
    cwd: join(import.meta.dirname, '..'),
    stdio: ['ignore', 2, 2],
  })
  if (status === 0) print('In every state of the pods, each view of health agreed with a real lookup.')
  else process.exitCode = 1
}
