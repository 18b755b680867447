/**
 * The test suites; CONTRIBUTING.md says what each covers. `unit` runs alone. All others share one pool of workers, in
 * the order of `START_ORDER`.
 */
import { statSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { defineConfig, type ViteUserConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** These tests often wait for elections, retries and servers that start, so more run at once than there are cores. */
const WORKERS = availableParallelism() + 2

/** Slow suites start first and quick ones last, so that no core is idle at the end. */
const START_ORDER = ['airflow', 'openbao', 'web', 'web-openbao', 'interop', 'integration']
const FOLDER_ORDER = ['airflow', 'openbao', 'package', 'cli', 'features', 'core', 'server']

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
 * The integration suites that ask any server. Left out: `plenum-status` and `framing-fuzz`, which ask for what Plenum's own
 * server alone has or logs; `sync-gone`, `sync-kill` and `sync-outages`, for most of their minutes are spent with databases.
 * A case that another server cannot pass skips itself there and says why.
 */
const ALSO_OPENBAO = [
  'services',
  'agent',
  'apply',
  'approle',
  'audit',
  'credentials',
  'cubbyhole',
  'entries',
  'hubs-at-once',
  'import-numbers',
  'kv-listing',
  'kv1',
  'leases',
  'names-fuzz',
  'access',
  'people',
  'people-policies',
  'projects',
  'promote',
  'revoke',
  'key-rotation',
  'rotation',
  'security-requests',
  'security-tokens',
  'sync',
  'sync-calls',
  'sys-access',
  'sys-config',
  'sys-facts',
  'sys-help',
  'sys-loggers',
  'sys-mounts',
  'sys-parameters',
  'sys-password-policies',
  'sys-quotas',
  'teams',
  'teams-moves',
  'templates',
  'tokens',
  'tools',
  'ui-hand-over',
  'userpass',
  'vault-api',
  'wrapping',
]

/** The runner gives `expect.poll` one second, which a busy machine can spend on other processes. */
const PATIENT = { expect: { poll: { timeout: 15_000 } } } as const

const POOLED = {
  ...PATIENT,
  pool: 'forks',
  maxWorkers: WORKERS,
  sequence: { groupOrder: 1 },
  testTimeout: 240_000,
  hookTimeout: 240_000,
} as const

const config: ViteUserConfig = defineConfig({
  test: {
    sequence: { sequencer: SlowFirst },
    projects: [
      {
        test: {
          name: 'unit',
          ...PATIENT,
          include: ['src/**/*.test.ts', 'test/*.test.ts'],
          setupFiles: ['test/seed.helper.ts'],
          pool: 'threads',
          isolate: false,
          maxWorkers: availableParallelism(),
          // Searches with many examples, and stores with many entries, take seconds on a busy machine.
          testTimeout: 20_000,
          hookTimeout: 60_000,
        },
      },
      {
        test: {
          name: 'integration',
          ...POOLED,
          include: ['test/{cli,core,features,package,server}/**/*.test.ts'],
        },
      },
      {
        test: {
          name: 'openbao',
          ...POOLED,
          include: [
            'test/openbao/**/*.test.ts',
            'test/core/{store,history}.test.ts',
            'test/airflow/added.test.ts',
            'test/airflow/credentials.test.ts',
            'test/airflow/team-tasks.test.ts',
            ...ALSO_OPENBAO.map((name) => `test/{features/*,server}/${name}.test.ts`),
          ],
          setupFiles: ['test/openbao/own-server.helper.ts'],
        },
      },
      { test: { name: 'web', include: ['test/web/{journeys,states}.test.ts'], ...POOLED } },
      {
        test: {
          name: 'web-openbao',
          include: ['test/web/{journeys,oidc}.test.ts'],
          setupFiles: ['test/openbao/own-server.helper.ts'],
          ...POOLED,
        },
      },
      {
        test: {
          name: 'interop',
          ...POOLED,
          include: ['test/interop/**/*.test.ts'],
          // Go compiles its own library first, once on a machine.
          hookTimeout: 400_000,
        },
      },
      {
        test: {
          name: 'airflow',
          ...POOLED,
          include: ['test/airflow/**/*.test.ts'],
          testTimeout: 300_000,
          // Six Airflow databases are made and moved in one hook: three minutes, and several times that on a busy machine.
          hookTimeout: 1_800_000,
        },
      },
    ],
  },
})

export default config
