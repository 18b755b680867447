/** Which test files belong to which part of `npm test`. docs/contributing/test-suites.md describes the parts. */
import { availableParallelism } from 'node:os'

export const SUITES = ['integration', 'vault', 'openbao', 'interop', 'airflow', 'python', 'web', 'connections']

/** These tests often wait for elections, retries and servers that start, so more run at once than there are cores. */
export const WORKERS = availableParallelism() + 2

export const INTEGRATION_FOLDERS = ['cli', 'core', 'features', 'package', 'server', 'simulation']

/** Returns the first suite that runs a test file. Some files also run on other servers. */
export function suiteOf(file) {
  const [, folder] = /^test\/([^/]+)\//.exec(file) ?? []
  if (folder === undefined) return 'unit'
  if (INTEGRATION_FOLDERS.includes(folder)) return 'integration'
  return folder === 'kubernetes' || AIRFLOW_ON_VAULT.includes(file) ? 'vault' : folder
}

/** The Airflow suites for HashiCorp Vault alone. `team-workers` runs the teams' tasks on the embedded server. */
export const AIRFLOW_ON_VAULT = [
  'test/airflow/team-tasks.test.ts',
  'test/airflow/shared-vault.test.ts',
  'test/airflow/external-login.test.ts',
]

/** The container tests that run Plenum only inside their own containers. */
export const SELF_CONTAINED = ['image', 'join', 'runner', 'server-install', 'single-server'].map(
  (name) => `test/containers/${name}.test.ts`,
)

export const partOf = ({ suite }) => (suite === 'web-vault' ? 'web' : suite)

/** The suites of one lane can run at the same time. */
export const laneOf = ({ suite }) => (['connections', 'containers'].includes(suite) ? suite : 'pool')

/** The file of each suite that CI always runs, after `npm test`. */
export const CORE = {
  airflow: 'test/airflow/health.test.ts',
  containers: 'test/containers/story.test.ts',
  python: 'test/python/static-checks.test.ts',
  vault: 'test/core/store.test.ts',
  web: 'test/web/journeys.test.ts',
}

export const isCore = ({ suite, file }) => CORE[suite] === file

/** The queue has every job that CI does not always run. */
export const isQueued = (job) => !isCore(job) && !(job.suite === 'integration' && MAIN.includes(job.file))

/** The files in `test/features` that test the main path of each feature. They must pass with only Node and git. */
export const MAIN_PATHS = {
  access: ['access/access'],
  admin: ['admin/admin'],
  adopt: ['adopt/adopt', 'adopt/switch-over'],
  agent: ['agent/agent'],
  backup: ['backup/backup'],
  ci: ['ci/vendor-limits'],
  // The embedded server can be hardened, but cannot form a cluster.
  cluster: ['revoke/administrators'],
  credentials: ['credentials/credentials'],
  doctor: ['doctor/doctor'],
  entries: ['entries/entries'],
  export: ['export/export'],
  import: ['import/import'],
  init: ['init/init'],
  lifecycle: ['lifecycle/apply', 'lifecycle/projects', 'lifecycle/verify'],
  login: ['login/login'],
  monitor: ['monitor/status'],
  people: ['people/people'],
  promote: ['promote/promote'],
  publish: ['publish/publish'],
  revoke: ['revoke/revoke'],
  rotate: ['rotate/stages'],
  server: ['server/audit-server', 'server/built-in-server'],
  services: ['services/services'],
  test: ['test/test-as-person'],
  trust: ['trust/trust'],
  ui: ['ui/ui-local'],
  upgrade: ['upgrade/compose', 'upgrade/vault'],
  uses: ['uses/uses'],
}

/** The integration tests of a plain `npm test`. */
export const MAIN = [
  'test/cli/costs.test.ts',
  'test/cli/transcripts.test.ts',
  'test/core/store.test.ts',
  'test/core/environment.test.ts',
  'test/core/lease.test.ts',
  'test/package/api.test.ts',
  'test/server/vault-api.test.ts',
  ...Object.values(MAIN_PATHS).flatMap((names) => names.map((name) => `test/features/${name}.test.ts`)),
]
