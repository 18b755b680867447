/**
 * The suites of docs/contributing/test-suites.md. `unit`, `connections` and `containers` run alone. All others
 * share one pool of workers, in the order of `START_ORDER`.
 */
import { statSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { delimiter, dirname, join, relative, resolve } from 'node:path'
import { defineConfig, type ViteUserConfig } from 'vitest/config'
import { BaseSequencer, type InlineConfig, type TestSpecification } from 'vitest/node'
import { AIRFLOW_ON_VAULT, INTEGRATION_FOLDERS, WORKERS } from './scripts/suites.mjs'
import { NODE_FLAGS } from './test/support/plenum.helper.ts'

const CPU_TIME = 'test/cpu-time.helper.ts'
const RESTORE = 'test/restore.helper.ts'

/** Hides Docker, so that no test uses a contributor's engine. `useDocker` puts a stand-in before it. */
const NO_ENGINE = { PATH: [join(import.meta.dirname, 'test/support/no-engine'), process.env['PATH']].join(delimiter) }

/** Slow suites start first and quick ones last, so that no core is idle at the end. */
const START_ORDER = ['airflow', 'python', 'openbao', 'vault', 'web', 'web-vault', 'interop', 'integration']
const FOLDER_ORDER = ['airflow', 'openbao', 'vault', 'package', 'simulation', 'cli', 'features', 'core', 'server']

class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const project = (file: TestSpecification) => START_ORDER.indexOf(file.project.name)
    const folder = ({ moduleId }: TestSpecification) =>
      FOLDER_ORDER.findLastIndex((name) => moduleId.includes(`/test/${name}/`))
    const size = ({ moduleId }: TestSpecification) => statSync(moduleId).size
    return files.toSorted((a, b) => project(a) - project(b) || folder(a) - folder(b) || size(b) - size(a))
  }
}

/**
 * The integration suites that ask any server. Left out: `framing-fuzz`, which asks for what Plenum's own
 * server alone logs.
 * A case that another server cannot pass skips itself there and says why.
 */
const ALSO_ON_VAULT = [
  'services',
  'administrators',
  'adopt-in-place',
  'agent',
  'apply',
  'approle',
  'audit',
  'credentials',
  'changes',
  'cubbyhole',
  'entries',
  'export',
  'host-logins',
  'host-orders',
  'external',
  'external-login',
  'hubs-at-once',
  'import-numbers',
  'kv1',
  'leases',
  'login',
  'names-fuzz',
  'access',
  'people',
  'people-policies',
  'projects',
  'published-status',
  'team-references',
  'test-as-person',
  'teammates',
  'promote',
  'target-values',
  'publish',
  'replaced',
  'exposures',
  'revoke',
  'revoke-races',
  'role-table',
  'rotation',
  'rotation-admin',
  'stages',
  'stale',
  'timer',
  'security-requests',
  'security-tokens',
  'sys-access',
  'sys-mounts',
  'team-trust',
  'teams',
  'teams-moves',
  'teams-same-id',
  'templates',
  'tokens',
  'ui-hand-over',
  'ui-local',
  'ui-requests',
  'ui-routes',
  'userpass',
  'vault-api',
  'wrapping',
]

/** The runner gives `expect.poll` one second, which a busy machine can spend on other processes. */
const PATIENT = { expect: { poll: { timeout: 15_000 } } } as const

/** The files that `npm test` chose for each project. A file name on vitest's command line would apply to all projects. */
const CHOSEN: Record<string, string[]> = JSON.parse(process.env['PLENUM_TEST_FILES'] ?? '{}')

/**
 * A project that runs in the shared pool. Its imports from `src` load the built modules in `dist`, which Node runs as
 * they are: compiling `src` again for each project and worker would take longer than most of these tests.
 */
function pooled(name: string, include: string[], more: InlineConfig = {}): ViteUserConfig {
  const src = join(import.meta.dirname, 'src')
  const dist = join(import.meta.dirname, 'dist')
  const built = (source: string, importer = ''): string | undefined => {
    const file = relative(src, resolve(dirname(importer), source))
    if (!source.startsWith('.') || file.startsWith('..') || /\.(?:helper|case)\.ts$/.test(file)) return undefined
    return join(dist, file.replace(/\.ts$/, '.js'))
  }
  return {
    plugins: [{ name: 'built-modules', enforce: 'pre', resolveId: built }],
    test: {
      name,
      include: CHOSEN[name] ?? include,
      ...PATIENT,
      globalSetup: 'test/build.helper.ts',
      server: { deps: { external: [/\/dist\/.*\.js$/] } },
      pool: 'forks',
      isolate: false,
      execArgv: NODE_FLAGS,
      setupFiles: [CPU_TIME, RESTORE],
      maxWorkers: WORKERS,
      sequence: { groupOrder: 1 },
      testTimeout: 240_000,
      hookTimeout: 240_000,
      ...more,
      env: { ...(!include.some((path) => path.startsWith('test/containers/')) && NO_ENGINE), ...more.env },
    },
  }
}

/** The integration suites of what OpenBao does differently from HashiCorp Vault. */
const ALSO_ON_OPENBAO = [
  'test/vault/answers.test.ts',
  'test/core/connect.test.ts',
  'test/features/entries/changes.test.ts',
  'test/features/credentials/host-logins.test.ts',
  'test/features/credentials/host-orders.test.ts',
  'test/features/revoke/exposures.test.ts',
  'test/server/{approle,audit,kv-listing,kv1,leases,security-requests,security-tokens,vault-api}.test.ts',
]

function withOwn(server: 'vault' | 'openbao'): InlineConfig {
  return { env: { PLENUM_TEST_SERVER: server }, setupFiles: [CPU_TIME, RESTORE, 'test/support/own-server.helper.ts'] }
}

const config: ViteUserConfig = defineConfig({
  test: {
    sequence: { sequencer: SlowFirst },
    projects: [
      {
        test: {
          name: 'unit',
          env: NO_ENGINE,
          ...PATIENT,
          include: ['src/**/*.test.ts', 'test/*.test.ts'],
          setupFiles: [CPU_TIME, 'test/seed.helper.ts'],
          pool: 'forks',
          isolate: false,
          maxWorkers: availableParallelism(),
          // Searches with many examples, and stores with many entries, take seconds on a busy machine.
          testTimeout: 20_000,
          hookTimeout: 60_000,
        },
      },
      pooled('integration', [`test/{${INTEGRATION_FOLDERS.join()}}/**/*.test.ts`]),
      pooled(
        'vault',
        [
          'test/{vault,kubernetes}/**/*.test.ts',
          'test/core/{connect,store,history,recover}.test.ts',
          'test/features/lifecycle/older-checkout.test.ts',
          'test/airflow/added.test.ts',
          'test/airflow/credentials.test.ts',
          'test/airflow/writer-vault.test.ts',
          ...AIRFLOW_ON_VAULT,
          'test/core/{environment,lease}.test.ts',
          ...ALSO_ON_VAULT.map((name) => `test/{features/*,server}/${name}.test.ts`),
        ],
        withOwn('vault'),
      ),
      pooled('openbao', ['test/openbao/**/*.test.ts', ...ALSO_ON_OPENBAO], withOwn('openbao')),
      pooled('web', ['test/web/*.test.ts', '!test/web/oidc.test.ts']),
      // `overview` shows the results of checks that the `vault` project runs on Vault.
      pooled('web-vault', ['test/web/*.test.ts', '!test/web/{overview,states}.test.ts'], withOwn('vault')),
      pooled('python', ['test/python/**/*.test.ts']),
      pooled('connections', ['test/connections/*.test.ts']),
      // Go compiles its standard library first, once on a machine.
      pooled('interop', ['test/interop/**/*.test.ts'], { hookTimeout: 400_000 }),
      // Containers get little CPU time on a busy machine. A hook may have to pull images.
      pooled('containers', ['test/containers/*.test.ts'], {
        maxWorkers: 1,
        sequence: { groupOrder: 2 },
        testTimeout: 900_000,
        hookTimeout: 1_800_000,
      }),
      // Only `npm run soak` sets the variable.
      ...(process.env['PLENUM_SIMULATION'] === undefined
        ? []
        : [pooled('soak', ['test/simulation/long.soak.ts'], { execArgv: ['--max-semi-space-size=64'] })]),
      ...(process.env['PLENUM_TEST_PODS_CONTEXT']
        ? [
            pooled('pods', ['test/health/pods.soak.ts'], { testTimeout: 900_000 }),
            pooled('contract', ['test/health/contract.soak.ts']),
            pooled('kubernetes', ['test/kubernetes/guide.soak.ts'], { testTimeout: 5_400_000 }),
          ]
        : []),
      ...(process.env['PLENUM_TEST_CHARTS']
        ? [pooled('charts', ['test/kubernetes/charts.soak.ts'], withOwn('vault'))]
        : []),
      ...(process.env['PLENUM_TEST_ENGINE_RESTART']
        ? [pooled('reboot', ['test/containers/reboot.soak.ts'], { testTimeout: 1_800_000 })]
        : []),
      ...(['CLUSTER', 'YEAR', 'DRILL'].some((name) => process.env[`PLENUM_TEST_${name}`])
        ? [
            pooled('hosts', ['test/containers/{cluster,cluster-routine,incidents,rekey,year}.soak.ts'], {
              testTimeout: 1_500_000,
            }),
          ]
        : []),
      // A hook creates and migrates Airflow's databases.
      pooled('airflow', ['test/airflow/**/*.test.ts', ...AIRFLOW_ON_VAULT.map((file) => `!${file}`)], {
        testTimeout: 300_000,
        hookTimeout: 1_800_000,
      }),
    ],
  },
})

export default config
