import { availableParallelism } from 'node:os'
import { defineConfig, type ViteUserConfig } from 'vitest/config'

/**
 * The suites. `unit` is pure and shares one process; `integration` starts servers and commands and gets a process
 * per file; `openbao` asks an OpenBao what `integration` asks Plenum's own server; `interop` runs clients that others wrote; `airflow` needs the Python environments that scripts/test.mjs makes.
 * `web` and `web-openbao` drive the built page in Chromium.
 *
 * The files of `integration` and `openbao` spend much of their time waiting for elections, retries and servers that start.
 * So three run at once, also on two cores, where the runner would take one.
 */
const AT_ONCE = Math.max(3, availableParallelism() - 1)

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

const IN_BROWSER = { ...PATIENT, pool: 'forks', maxWorkers: 1, testTimeout: 240_000, hookTimeout: 240_000 } as const

const config: ViteUserConfig = defineConfig({
  test: {
    projects: [
      {
        test: {
          name: 'unit',
          ...PATIENT,
          include: ['src/**/*.test.ts', 'test/*.test.ts'],
          setupFiles: ['test/seed.helper.ts'],
          pool: 'threads',
          isolate: false,
          // Searches with many examples, and stores with many entries, take seconds on a busy machine.
          testTimeout: 20_000,
          hookTimeout: 60_000,
        },
      },
      {
        test: {
          name: 'integration',
          ...PATIENT,
          include: ['test/{cli,core,features,package,server}/**/*.test.ts'],
          pool: 'forks',
          maxWorkers: AT_ONCE,
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          name: 'openbao',
          ...PATIENT,
          include: [
            'test/openbao/**/*.test.ts',
            'test/core/{store,history}.test.ts',
            'test/airflow/added.test.ts',
            'test/airflow/credentials.test.ts',
            'test/airflow/team-tasks.test.ts',
            ...ALSO_OPENBAO.map((name) => `test/{features/*,server}/${name}.test.ts`),
          ],
          setupFiles: ['test/openbao/own-server.helper.ts'],
          pool: 'forks',
          maxWorkers: AT_ONCE,
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      { test: { name: 'web', include: ['test/web/{journeys,states}.test.ts'], ...IN_BROWSER } },
      {
        test: {
          name: 'web-openbao',
          include: ['test/web/{journeys,oidc}.test.ts'],
          setupFiles: ['test/openbao/own-server.helper.ts'],
          ...IN_BROWSER,
        },
      },
      {
        test: {
          name: 'interop',
          ...PATIENT,
          include: ['test/interop/**/*.test.ts'],
          pool: 'forks',
          maxWorkers: 1,
          testTimeout: 120_000,
          // Go compiles its own library first, once on a machine.
          hookTimeout: 400_000,
        },
      },
      {
        test: {
          name: 'airflow',
          ...PATIENT,
          include: ['test/airflow/**/*.test.ts'],
          pool: 'forks',
          maxWorkers: 2,
          testTimeout: 300_000,
          // Six Airflow databases are made and moved in one hook: three minutes, and several times that on a busy machine.
          hookTimeout: 1_800_000,
        },
      },
    ],
  },
})

export default config
