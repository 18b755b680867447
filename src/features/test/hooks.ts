/**
 * Calls Airflow's hooks on this machine. Airflow gets Plenum's settings and an empty home, so it uses no airflow.cfg,
 * plugins, local settings or database.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { withBackend } from '../../core/runtime/backend-choice.ts'
import { withAirflowSettings } from '../../core/credentials/airflow-login.ts'
import type { Session } from '../../core/entries/find.ts'
import { type HookResult, probeHooks } from '../../core/probe/hooks.ts'
import { pythonEnv } from '../../core/runtime/find-python.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { localWorkload } from '../../core/workloads/local.ts'
import { withBackendToken } from './backend-token.ts'
import type { FoundConnection } from './lookup.ts'
import { HOOK_RULES, hookTestOf } from './model/hooks.ts'
import type { AttemptOptions } from './reach.ts'

export interface LocalAirflow {
  readonly python: string
  readonly version: string
  /** The version of the HashiCorp provider. */
  readonly provider: string
}

export interface HookTestRequest extends AttemptOptions, LocalAirflow {
  /** The team whose role is used for the lookups, if the hub has `teams: apart`. */
  readonly project: string | undefined
  readonly connections: readonly FoundConnection[]
}

/**
 * Runs the hooks' tests and returns the results by connection ID. A connection that Airflow did not find has none.
 * @throws {CommandError | VaultError} 'python-backend-broken' if the probe does not finish
 */
export function callHooks(session: Session, request: HookTestRequest): Promise<ReadonlyMap<string, HookResult>> {
  const { project, connections, signal } = request
  const installed = { airflow: request.version, provider: request.provider }
  // This Airflow gets no copy of Plenum's package, and has no other source to fall back to.
  const plain = withBackend(session, 'provider')
  return withBackendToken(
    session,
    connections.map(({ entry }) => entry.path),
    (tokens) =>
      withAirflowSettings(plain, { endpoint: session.endpoint, project, installed, tokens, signal }, ({ env }) => {
        const backend = Object.entries(env).filter(([name]) => name.startsWith('AIRFLOW__SECRETS__BACKEND'))
        return callHooksWith(session, Object.fromEntries(backend), request)
      }),
  )
}

/** Like `callHooks`, with the variables that configure the secrets backend. Candidates need none. */
export async function callHooksWith(
  { hub, env }: OpenHub,
  backend: NodeJS.ProcessEnv,
  { python, connections, showsError, timeoutMs, signal }: HookTestRequest,
): Promise<ReadonlyMap<string, HookResult>> {
  const tests = connections.map((one) => ({
    ...hookTestOf(one.subject),
    ...(one.isCandidate && { served: one.connection }),
  }))
  const codeFolders = ['dags', 'plugins', ''].map((name) => join(hub.folder, name))
  const order = { ...HOOK_RULES, key: fingerprintKey(), tests, showsError, codeFolders, timeoutMs, isolated: true }
  const home = mkdtempSync(join(tmpdir(), 'plenum-airflow-'))
  const workload = localWorkload(python, { ...pythonEnv(env.all(), hub.folder), ...backend, AIRFLOW_HOME: home })
  const answer = await probeHooks(workload, order, signal).finally(() => rmSync(home, { recursive: true, force: true }))
  if (answer.kind === 'answered') return answer.hooks
  const reason = answer.kind === 'broken' ? `Airflow raised ${answer.failure.error}` : answer.obstacle.message
  throw new CommandError('python-backend-broken', `${python} could not run Airflow's hooks: ${reason}`, {
    hint: 'pass another interpreter with --airflow, or use the built-in tests with --no-airflow',
  })
}
