/** `plenum credentials invite`: creates the invitation with which a host sets up Airflow's or a pipeline's access to Vault. */
import { providerOf } from '../../../airflow/index.ts'
import { readsKwargsCommand } from '../../../airflow/settings.ts'
import { usageError, CommandError } from '../../../base/findings/failure.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { inSession, type Session } from '../../../core/entries/find.ts'
import {
  type CreatedInvitation,
  createInvitation,
  DEFAULT_LIFETIME_MS,
  previewInvitation,
  vaultOf,
  requireInvitable,
} from '../../../core/hosts/invite.ts'
import { type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import { type OpenHub, requireProject } from '../../../core/runtime/open-hub.ts'
import { declaredLocations } from '../../../core/switch-over/vault-values.ts'
import { lookupsOf } from '../../../core/verify/lookup.ts'
import { accessOf, centralReader, type HubRole, readersOf, shortRoleName, vaultNameOf } from '../../../hub/index.ts'
import type { AirflowDetails } from './delivery.ts'
import { containerEnvsOf, envVarsOf } from '../../../hub/env-vars.ts'
import { pipelinesIn } from '../../../hub/access/readers.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { canReadLists } from '../../../core/apply/env-var-lists.ts'
import { listedEnvs } from '../../../core/env-files/container-env.ts'
import { rolesOnHost } from '../../../core/hosts/files.ts'
import { hostOrder } from '../../../core/hosts/order.ts'
import { newOrder, writeOrder } from '../../../core/reconcile/host-orders.ts'
import { readRecord } from '../../../core/records/vault-record.ts'
import { readAirflowHosts } from '../../../core/health/host-reports.ts'

/** A runner has no Airflow, so it gets no files and repeats no lookups. */
const RUNNER_DETAILS = {
  files: [],
  serverFiles: [],
  lookups: [],
  external: [],
  isServed: false,
  orderedAt: 0,
  values: { locations: [], generation: 'json' },
} as const satisfies AirflowDetails

export interface InviteOptions extends OperationOptions {
  readonly host: string
  /** A role of Airflow or of a pipeline, by short name. Default: the role of the scheduler and the API server, and the writing role. */
  readonly role?: string | undefined
  /** The projects whose compose services run on the host. */
  readonly projects?: readonly string[] | undefined
  readonly lifetimeMs?: number | undefined
}

/** @throws {CommandError | VaultError} */
export async function inviteAirflowHost(
  hub: OpenHub,
  options: InviteOptions,
): Promise<CreatedInvitation & { readonly role: string }> {
  const check = checked(hub, options)
  return inSession(hub, options, 'change', async (session) => {
    const { invitation, airflow } = await orderOf(session, options, check)
    const role = invitation.roles[0]?.short ?? ''
    if (airflow === undefined)
      return { ...(await createInvitation(session, { ...invitation, details: sensitive(RUNNER_DETAILS) })), role }
    const { roles, next } = airflow
    await requireLists(session, [roles.reader, ...roles.projects])
    for (const warning of next.warnings) warn(options.observer, warning)
    const all = lookupsOf(hub.hub, roles.reader)
    // The host lists connections and variables itself, which keeps the invitation of a large hub small.
    const locations = declaredLocations(hub.hub, roles.reader).filter(({ kind }) => kind === 'env' || kind === 'option')
    // Nothing is ordered for a host that cannot be invited.
    await previewInvitation(session, invitation)
    // `join` compares a service's variables even if the host may not read its project's list.
    const declared = new Map(listedEnvs(hub.hub).map(({ file, variables }) => [file, variables]))
    const { compose } = next.files
    const details: AirflowDetails = {
      ...next.files,
      compose: compose && {
        ...compose,
        envs: compose.envs.map((one) => ({ ...one, variables: declared.get(one.file) ?? [] })),
      },
      orderedAt: await writeOrder(session, next),
      lookups: all.flatMap(({ kind, id, external }) => (external ? [] : { kind, id })),
      external: all.flatMap(({ kind, id, external }) => (external ? { kind, id } : [])),
      values: { locations, generation: providerOf(hub.hub.airflow.provider).generation },
      isServed: (await readAirflowHosts(session)).some(({ hasReported }) => hasReported),
    }
    const created = await createInvitation(session, {
      ...invitation,
      details: sensitive(JSON.parse(JSON.stringify(details))),
    })
    return { ...created, role }
  })
}

/** Returns the changes that `inviteAirflowHost` would make. @throws {CommandError | VaultError} */
export async function previewAirflowInvitation(hub: OpenHub, options: InviteOptions): Promise<string[]> {
  const check = checked(hub, options)
  return inSession(hub, { ...options, isDryRun: true }, 'change', async (session) =>
    previewInvitation(session, (await orderOf(session, options, check)).invitation),
  )
}

/** Checks what needs no request. `projects` has their names in Vault. */
function checked(hub: OpenHub, { host, role: name, projects = [], lifetimeMs = DEFAULT_LIFETIME_MS }: InviteOptions) {
  requireInvitable(hub, { host, lifetimeMs })
  const pipeline = pipelinesIn(accessOf(hub.hub, hub.target)).find((one) => shortRoleName(one) === name)
  if (pipeline !== undefined && projects.length > 0)
    throw usageError('--project does not apply to a CI runner', "for a team's pipeline, name its role: ci-PROJECT")
  if (pipeline === undefined) requireReader(hub, name)
  return { pipeline, lifetimeMs, projects: [...new Set(projects)].map((one) => composeProject(hub, one)) }
}

/** A host that is invited again keeps what the options leave open. */
async function orderOf(
  session: Session,
  { host, role }: InviteOptions,
  { pipeline, lifetimeMs, projects }: ReturnType<typeof checked>,
) {
  if (pipeline !== undefined) {
    const roles = [{ name: pipeline.name, short: shortRoleName(pipeline) }]
    return { invitation: { purpose: 'ci', host, roles, lifetimeMs } as const }
  }
  const earlier = (await readRecord(hostOrder(host), session)).content?.assignment
  const assignment = { role, projects: projects.length > 0 ? projects : (earlier?.projects ?? []) }
  const roles = rolesOnHost(session, assignment)
  if (roles === undefined) throw new RangeError(`the hub has no role ${role}`)
  const next = newOrder(session, host, assignment, roles, vaultOf(session, 'airflow'))
  const { roles: obtained, lookups } = next.order
  return {
    invitation: { purpose: 'airflow', host, roles: obtained, lookups, lifetimeMs } as const,
    airflow: { roles, next },
  }
}

/** @throws {CommandError | VaultError} */
export async function requireLists(session: Session, roles: readonly HubRole[]): Promise<void> {
  for (const role of roles)
    if (envVarsOf(session.hub, role.purpose).length > 0 && !(await canReadLists(session, role)))
      throw new CommandError('hub-unpublished', `role ${shortRoleName(role)} cannot read the names under env_vars`, {
        hint: `run ${plenum('apply')} first`,
      })
}

/** Returns the project's name in Vault. @throws {CommandError} */
export function composeProject({ hub }: OpenHub, project: string): string {
  requireProject(hub, project)
  if (!containerEnvsOf(hub).some((one) => one.project === project))
    throw usageError(
      `project ${project} gives no variable to a compose service`,
      'name the service with `to` under env_vars, or omit the project',
    )
  return vaultNameOf(hub, project)
}

function requireReader({ hub, target }: OpenHub, name: string | undefined): void {
  const readers = readersOf(accessOf(hub, target))
  const short = name ?? shortRoleName({ purpose: centralReader(hub) })
  const role = readers.find((one) => shortRoleName(one) === short)
  if (role === undefined)
    throw usageError(
      "a host can be invited only for one of Airflow's roles, or a pipeline's",
      `specify ${[...readers, ...pipelinesIn(accessOf(hub, target))].map(shortRoleName).join(', ')}`,
    )
  if (role.login !== undefined)
    throw usageError(
      `role ${short} logs in with ${role.login.kind} auth, so it has no secret ID to deliver`,
      `run ${plenum('airflow config')} for its settings`,
    )
  if (target.agent?.ports[short] !== undefined)
    throw usageError(
      `role ${short} reads through ${plenum('agent')}, which an invitation does not set up`,
      'see docs/operate/credentials.md for how to install the agent',
    )
  if (!readsKwargsCommand(hub.airflow.version))
    throw usageError(
      `Airflow ${hub.airflow.version} cannot read its credentials from a file, so a host cannot renew them`,
      `upgrade to Airflow 2.6.2 or later, or run ${plenum('airflow config')} and set it up by hand`,
    )
}
