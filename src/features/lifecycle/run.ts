/**
 * Implements `plenum run`: runs a command with Airflow's secrets backend configured, and leaves nothing running
 * afterwards.
 */
import { basename } from 'node:path'
import { CommandError, usageError, throwIfProblems } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import {
  catchSignals,
  type Program,
  type ProgramExit,
  type ProgramOptions,
  startProgram,
} from '../../base/system/program.ts'
import { findProgram } from '../../base/system/programs.ts'
import { airflowCredentialFiles } from '../../core/credentials/airflow-files.ts'
import { type AirflowLogin, withAirflowSettings } from '../../core/credentials/airflow-login.ts'
import type { UpReport } from '../../core/reconcile/up-report.ts'
import { type Endpoint, endpointOf } from '../../core/runtime/endpoint.ts'
import { type InstalledAirflow, PROVIDER_PACKAGE, probeAirflow, pythonOf } from '../../core/runtime/find-python.ts'
import { describeHolder, type Identity, identify } from '../../core/runtime/identity.ts'
import { type Observer, type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { withVault, usesLocalVault } from '../../core/runtime/with-vault.ts'
import { ROLE_FOLDER_VARIABLE } from '../../core/workloads/role-folders.ts'
import { shellQuote } from '../../airflow/settings.ts'
import type { Grant } from '../../hub/index.ts'
import { keepRenewed } from './keep-renewed.ts'
import { requireCurrentCheckout } from '../../core/entries/refusals.ts'
import { connect, usesAppRole } from '../../core/runtime/connect.ts'
import { withClient } from '../../vault/with-client.ts'
import type { PreparedProgramEnv } from '../services/index.ts'
import { replacedBackends } from './replaced-backend.ts'
import { withEnvVars } from './run-env-vars.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface RunOptions extends OperationOptions, ProgramOptions {
  /**
   * With `teams: apart`, the command runs the tasks of this project. Can be omitted if the hub has only one project, or
   * if the user can access only one.
   */
  readonly project?: string | undefined
  /** Lets the user supply what the embedded server lacks. Returns the updated report. */
  readonly complete?: (report: UpReport) => Promise<UpReport>
  /** Called just before the command starts. From then on signals are passed to the command. */
  readonly onReady: (ready: Ready) => void
}

export interface Ready {
  readonly endpoint: Endpoint
  readonly login: AirflowLogin
  /** With `teams: apart`, the team whose entries Airflow reads. */
  readonly project: string | undefined
  /** The result of applying plenum.yaml before the command starts. Set only for a Vault on this machine. */
  readonly report: UpReport | undefined
}

/**
 * Runs `command` with Airflow's settings and returns how it exited.
 * @throws {CommandError | VaultError} only before the command is started
 */
export async function runWithAirflow(
  hub: OpenHub,
  command: readonly string[],
  options: RunOptions,
): Promise<ProgramExit> {
  const { observer, signal, onReady } = options
  throwIfProblems(replacedBackends(hub))
  const project = await teamOf(hub, options)
  const installed = await checkAirflow(hub, command[0] ?? '', signal)
  const held = usesLocalVault(hub) ? await (await import('./hold-server.ts')).holdServer(hub, options) : undefined
  let program: Program | undefined
  let prepared: PreparedProgramEnv | undefined
  let release = (): void => undefined
  try {
    const complete = async () => held && ((await options.complete?.(held.report)) ?? held.report)
    const report = await (held?.within?.(complete) ?? complete())
    const endpoint = held?.endpoint ?? (await endpointOf(hub))
    return await withAirflowSettings(hub, { endpoint, project, installed, signal }, async (login) => {
      if (login.own !== undefined) {
        const { identity } = login.own
        requireReader(hub, identity, project, observer)
        await withVault({
          hub,
          endpoint,
          observer,
          signal,
          readOnly: true,
          async work(_, client) {
            if (identity.grants.length > 0) await requireCurrentCheckout({ hub: hub.hub, client, signal })
          },
        })
      }
      prepared = await withEnvVars(hub, login, { endpoint, observer, signal })
      signal.throwIfAborted()
      // Signals are still caught while the server shuts down, so that a second Ctrl-C does not interrupt the shutdown.
      release = catchSignals((name) => program?.pass(name))
      onReady({ endpoint, login, project, report })
      // Checks read Airflow's variables from /proc. SPT_NOENV keeps setproctitle from overwriting them.
      const env = {
        SPT_NOENV: '1',
        ...prepared.env,
        [ROLE_FOLDER_VARIABLE]: airflowCredentialFiles(hub, login.role).folder,
      }
      program = startProgram(command, env, { ...options, ownSession: isStandalone(command) })
      const stopRenewing = login.own && keepRenewed(login.own, observer)
      try {
        const end = await program.ended
        await program.stop()
        return end
      } finally {
        await stopRenewing?.()
      }
    })
  } finally {
    prepared?.removeFiles()
    await held?.release()
    release()
  }
}

/**
 * Detects `airflow standalone`, which must run in its own session so that Ctrl-C does not reach its components
 * directly. It stops them itself with SIGTERM. If they also receive SIGINT, the triggerer or the scheduler hangs (seen
 * in Airflow 2.11 and 3.3).
 */
function isStandalone(command: readonly string[]): boolean {
  return command.at(-1) === 'standalone' && basename(command.at(-2) ?? '') === 'airflow'
}

/**
 * Checks that the user has a role that can read values. Without this check, Airflow would start and report every
 * connection as not defined.
 * @throws {CommandError}
 */
function requireReader({ hub }: OpenHub, identity: Identity, project: string | undefined, observer: Observer): void {
  const { privilege, grants } = identity
  const counts = (grant: Grant): boolean => project === undefined || (grant.project ?? project) === project
  if (privilege !== undefined || grants.some((grant) => counts(grant) && readsValues(grant))) return
  const text = `${describeHolder(identity)} has no role that can read values${project === undefined ? '' : ` in project ${project}`}`
  const hint = `ask the operator of hub ${hub.name} for the \`read\` or \`edit\` role; ${plenum('whoami')} shows your roles`
  // If the user has no Plenum roles, warn instead of failing, because a Vault administrator may have granted access
  // through other policies.
  if (grants.length === 0) return warn(observer, text, hint)
  throw new CommandError('entry-denied', text, { hint })
}

function readsValues({ role }: Grant): boolean {
  return role === 'read' || role === 'edit'
}

async function teamOf(open: OpenHub, { project, signal }: RunOptions): Promise<string | undefined> {
  const { hub } = open
  if (project !== undefined) requireProject(hub, project)
  const names = hub.projects.map(({ name }) => name)
  if (project !== undefined || hub.teams !== 'apart') return project
  if (names.length <= 1) return names[0]
  const grants = await ownGrants(open, signal)
  const usable = grants.some(readsValues) ? grants.filter(readsValues) : grants
  const [only, ...others] = new Set(usable.map((grant) => grant.project))
  if (only !== undefined && others.length === 0) return only
  throw usageError(
    "missing --project: this hub isolates teams, so the command must run with one team's access",
    `available projects: ${names.join(', ')}`,
  )
}

/**
 * Returns the roles of the logged-in user. The list is empty if no user is logged in. It is also empty for a privileged
 * token, whose access does not depend on roles.
 * @throws {CommandError | VaultError}
 */
async function ownGrants(hub: OpenHub, signal: AbortSignal): Promise<readonly Grant[]> {
  if (usesLocalVault(hub)) return []
  const endpoint = await endpointOf(hub)
  if (usesAppRole(hub, endpoint)) return []
  try {
    const { privilege, grants } = await withClient(connect(hub, { as: 'operator', endpoint }), (client) =>
      identify(hub, endpoint, client, signal),
    )
    return privilege === undefined ? grants : []
  } catch (error) {
    // The user does not have to be logged in, because the command can run with the credentials of Airflow's roles.
    if (error instanceof CommandError && error.code === 'token-missing') return []
    throw error
  }
}

/**
 * Finds the Python interpreter that runs `program`, and returns its Airflow installation, if any.
 * @throws {CommandError} if Airflow is installed without the HashiCorp provider
 */
async function checkAirflow(
  { hub, env }: OpenHub,
  program: string,
  signal: AbortSignal,
): Promise<InstalledAirflow | undefined> {
  if (program === 'airflow' && findProgram(program, env.all()) === undefined)
    throw new CommandError('exec-not-found', 'command "airflow" not found', {
      hint: `activate the virtualenv that has Airflow, or install it:  pip install 'apache-airflow==${hub.airflow.version}.*' ${PROVIDER_PACKAGE}`,
    })
  const python = pythonOf(program, env.all())
  const found = python === undefined ? undefined : await probeAirflow(python, env.all(), signal)
  if (python === undefined || found?.airflow === undefined) return undefined
  const { airflow: version, provider } = found
  if (provider !== undefined) return found
  const text = `Airflow ${visible(version)} in ${visible(python)} is missing the HashiCorp provider, which it needs to read from Vault`
  // Pin Airflow's version, so that installing the provider does not upgrade Airflow.
  const packages = `${shellQuote(`apache-airflow==${version}`)} ${PROVIDER_PACKAGE}`
  const hint = `install it:  ${shellQuote(python)} -m pip install ${packages}\nor with uv:  uv pip install --python ${shellQuote(python)} ${packages}`
  throw new CommandError('airflow-provider-missing', text, { hint })
}
