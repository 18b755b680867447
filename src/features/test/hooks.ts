/**
 * Calls Airflow's hooks on this machine. Airflow gets Plenum's settings and an empty home, so it uses no airflow.cfg,
 * plugins, local settings or database.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { type AirflowLogin, withAirflowSettings } from '../../core/credentials/airflow-login.ts'
import type { Session } from '../../core/entries/find.ts'
import { type HookResult, type HooksAnswer, probeHooks } from '../../core/probe/hooks.ts'
import { pythonEnv } from '../../core/runtime/find-python.ts'
import { localWorkload } from '../../core/workloads/local.ts'
import { withBackendToken } from './backend-token.ts'
import type { FoundConnection } from './lookup.ts'
import { HOOK_RULES, hookTestOf } from './model/hooks.ts'
import type { Limits } from './reach.ts'

export interface LocalAirflow {
  readonly python: string
  readonly version: string
  /** The version of the HashiCorp provider. */
  readonly provider: string
}

export interface HookTestRequest extends Limits, LocalAirflow {
  /** The team whose role is used for the lookups, if the hub has `teams: apart`. */
  readonly project: string | undefined
  readonly connections: readonly FoundConnection[]
  readonly httpPath: string | undefined
}

/**
 * Runs the hooks' tests and returns the results by connection ID. A connection that Airflow did not find has none.
 * @throws {CommandError | VaultError} 'python-backend-broken' if the probe does not finish
 */
export async function callHooks(session: Session, request: HookTestRequest): Promise<ReadonlyMap<string, HookResult>> {
  const { python, project, connections, httpPath, timeoutMs, signal } = request
  const installed = { airflow: request.version, provider: request.provider }
  const tests = connections.map(({ subject }) => hookTestOf(subject))
  const order = { ...HOOK_RULES, key: fingerprintKey(), tests, httpPath, timeoutMs, isolated: true }
  const start = async ({ env }: AirflowLogin): Promise<HooksAnswer> => {
    const backend = Object.entries(env).filter(([name]) => name.startsWith('AIRFLOW__SECRETS__BACKEND'))
    const home = mkdtempSync(join(tmpdir(), 'plenum-airflow-'))
    try {
      const own = { ...pythonEnv(env, session.hub.folder), ...Object.fromEntries(backend), AIRFLOW_HOME: home }
      return await probeHooks(localWorkload(python, own), order, signal)
    } finally {
      rmSync(home, { recursive: true, force: true })
    }
  }
  const answer = await withBackendToken(
    session,
    connections.map(({ entry }) => entry.path),
    (tokens) => withAirflowSettings(session, { endpoint: session.endpoint, project, installed, tokens, signal }, start),
  )
  if (answer.kind === 'answered') return answer.hooks
  const reason = answer.kind === 'broken' ? `Airflow raised ${answer.failure.error}` : answer.obstacle.message
  throw new CommandError('python-backend-broken', `${python} could not run Airflow's hooks: ${reason}`, {
    hint: 'pass another interpreter with --airflow, or use the built-in tests with --no-airflow',
  })
}
