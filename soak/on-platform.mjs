/** The parts that run on a cluster or a Docker engine that the user names. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

const CLUSTER = {
  PLENUM_TEST_PODS_KUBECONFIG: 'the kubeconfig of a disposable cluster',
  PLENUM_TEST_PODS_CONTEXT: "that cluster's context",
  PLENUM_TEST_PODS_HOST: 'the IP address at which its pods reach this machine',
}

export const pods = part('pods', 'In every state of the pods, each view of health agreed with a real lookup.', CLUSTER)

const CHART = { PLENUM_TEST_CHART: "a copy of Airflow's official chart" }

export const contract = part('contract', 'In pods, each promise was kept.', { ...CLUSTER, ...CHART })

export const kubernetes = part(
  'kubernetes',
  'With both executors, tasks ran after every upgrade and rollback of the guide.',
  {
    ...CLUSTER,
    ...CHART,
    PLENUM_TEST_PODS_AGENT_IMAGE: "Plenum's image on the cluster's node",
  },
)

export const charts = part('charts', 'In each chart, every pod has a login and the package.', {
  PLENUM_TEST_CHARTS: "copies of Airflow's official chart, separated by commas",
})

export const reboot = part('reboot', "After each restart of the engine, every task got Vault's current values.", {
  PLENUM_TEST_ENGINE_RESTART: 'a shell command that restarts a disposable Docker engine',
})

function part(project, success, required) {
  return ({ note, print }) => {
    const missing = Object.entries(required).filter(([name]) => !process.env[name])
    if (missing.length > 0) {
      note(`skipped: ${project} needs ${missing.map(([name, meaning]) => `${name} (${meaning})`).join(', ')}`)
      return
    }
    const { status } = spawnSync('npx', ['vitest', 'run', '--project', project, '--reporter', 'verbose'], {
      cwd: join(import.meta.dirname, '..'),
      stdio: ['ignore', 2, 2],
    })
    if (status === 0) print(success)
    else process.exitCode = 1
  }
}
