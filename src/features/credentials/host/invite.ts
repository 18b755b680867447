/** `plenum credentials invite`: creates the invitation with which a host sets up Airflow's or a pipeline's access to Vault. */
import { relative } from 'node:path'
import { providerOf } from '../../../airflow/index.ts'
import { readsKwargsCommand, secretsSettings } from '../../../airflow/settings.ts'
import { usageError, CommandError } from '../../../base/findings/failure.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { type AirflowEndpoint, servesPage, settingsOptions } from '../../../core/credentials/airflow-files.ts'
import { endpointForClients } from '../../../core/credentials/read-role-folder.ts'
import { filesOfRole, type RoleFolder, serverFiles as filesOfServer } from '../../../core/credentials/role-folder.ts'
import { inSession, type Session } from '../../../core/entries/find.ts'
import {
  type CreatedInvitation,
  createInvitation,
  DEFAULT_LIFETIME_MS,
  previewInvitation,
  requireInvitable,
} from '../../../core/hosts/invite.ts'
import type { HostLookups } from '../../../core/hosts/login-file.ts'
import { pluginSettings } from '../../../core/credentials/plugin-files.ts'
import { credentialFiles, MOUNTED } from '../../../core/runtime/credential-files.ts'
import { type OperationOptions, warn } from '../../../core/runtime/observer.ts'
import { type OpenHub, requireProject } from '../../../core/runtime/open-hub.ts'
import { declaredLocations, lookupFolders } from '../../../core/switch-over/vault-values.ts'
import { lookupsOf } from '../../../core/verify/lookup.ts'
import { accessOf, centralReader, type HubRole, readersOf, roleOf, shortRoleName } from '../../../hub/index.ts'
import { type AirflowDetails, type ComposeDetails, type FileTemplate, PLACEHOLDER } from './delivery.ts'
import { layoutOf } from './layout.ts'
import { isInside } from '../../../base/system/programs.ts'
import type { ClientFile } from '../../../core/credentials/client-file.ts'
import { listedEnvs } from '../../../core/env-files/container-env.ts'
import { containerEnvsOf, envVarsOf } from '../../../hub/env-vars.ts'
import { hostRecordsFolder } from '../../../hub/access/host-roles.ts'
import { listSecrets } from '../../../vault/index.ts'
import { pipelinesIn } from '../../../hub/access/readers.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { envVarSource } from '../../../core/credentials/env-vars-files.ts'
import { canReadLists } from '../../../core/apply/env-var-lists.ts'
import { envVarListPath } from '../../../hub/access/env-var-rules.ts'

/** A runner has no Airflow, so it gets no files and repeats no lookups. */
const RUNNER_DETAILS = {
  files: [],
  serverFiles: [],
  lookups: [],
  external: [],
  isServed: false,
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
  const { order, ...roles } = orderOf(hub, options)
  if (order.purpose === 'ci')
    return inSession(hub, options, 'change', async (session) => ({
      ...(await createInvitation(session, { ...order, details: sensitive(RUNNER_DETAILS) })),
      role: shortRoleName(roles.reader),
    }))
  const all = lookupsOf(hub.hub, roles.reader)
  const lookups = all.flatMap((one) => (one.external ? [] : { kind: one.kind, id: one.id }))
  const external = all.flatMap((one) => (one.external ? { kind: one.kind, id: one.id } : []))
  return inSession(hub, options, 'change', async (session) => {
    await requireLists(session, [roles.reader, ...(options.projects ?? []).map((one) => roleOfProject(hub, one))])
    const endpoint = endpointForClients(hub, session.endpoint)
    const folder = folderOnHost(hub, roles, endpoint, options)
    const files = templatesOf(filesOfRole(folder), folder.files.folder)
    const { serverFolder } = layoutOf({ hub: hub.hub.name, environment: hub.environment })
    const serverFiles = templatesOf(filesOfServer(serverFolder, folder), serverFolder)
    const compose = hub.hub.airflow.compose === true ? composeDetails(hub, folder) : undefined
    // The host lists connections and variables itself, which keeps the invitation of a large hub small.
    const locations = declaredLocations(hub.hub, roles.reader).filter(({ kind }) => kind === 'env' || kind === 'option')
    const values = { locations, generation: providerOf(hub.hub.airflow.provider).generation }
    const records = await listSecrets(session.client, hub.hub.vault.mount, hostRecordsFolder(hub.hub), options.signal)
    // Only a host that has reported has a folder.
    const isServed = records.some((record) => /^airflow\..*\/$/.test(record))
    const details = sensitive(
      JSON.parse(JSON.stringify({ files, serverFiles, lookups, external, values, isServed, compose })),
    )
    return { ...(await createInvitation(session, { ...order, details })), role: shortRoleName(roles.reader) }
  })
}

/** Returns the changes that `inviteAirflowHost` would make. @throws {CommandError | VaultError} */
export async function previewAirflowInvitation(hub: OpenHub, options: InviteOptions): Promise<string[]> {
  const { order } = orderOf(hub, options)
  return inSession(hub, { ...options, isDryRun: true }, 'change', (session) => previewInvitation(session, order))
}

function orderOf(hub: OpenHub, { host, role: name, projects = [], lifetimeMs = DEFAULT_LIFETIME_MS }: InviteOptions) {
  requireInvitable(hub, { host, lifetimeMs })
  const access = accessOf(hub.hub, hub.target)
  const pipeline = pipelinesIn(access).find((one) => shortRoleName(one) === name)
  if (pipeline !== undefined && projects.length > 0)
    throw usageError('--project does not apply to a CI runner', "for a team's pipeline, name its role: ci-PROJECT")
  const reader = pipeline ?? readerCalled(hub, name)
  const page = servesPage(hub, reader) ? roleOf(access, { kind: 'page' }) : undefined
  const writer =
    hub.target.airflowWrites === true && name === undefined ? roleOf(access, { kind: 'writer' }) : undefined
  const roles = [reader, page ?? [], writer ?? [], [...new Set(projects)].map((one) => roleOfProject(hub, one))]
    .flat()
    .map((role) => ({ name: role.name, short: shortRoleName(role) }))
  const lookups = pipeline ? undefined : lookupsOnHost(hub, reader)
  return {
    reader,
    page,
    writer,
    order: { purpose: pipeline ? 'ci' : 'airflow', host, roles, lookups, lifetimeMs } as const,
  }
}

async function requireLists(session: Session, roles: readonly HubRole[]): Promise<void> {
  for (const role of roles)
    if (envVarsOf(session.hub, role.purpose).length > 0 && !(await canReadLists(session, role)))
      throw new CommandError('hub-unpublished', `role ${shortRoleName(role)} cannot read the names under env_vars`, {
        hint: `run ${plenum('apply')} first`,
      })
}

function lookupsOnHost({ hub }: OpenHub, reader: HubRole): HostLookups {
  return {
    folders: lookupFolders(hub, reader.purpose),
    listed: lookupsOf(hub, reader).flatMap(({ kind, id }) => (kind === 'option' ? { kind, id } : [])),
    lists: envVarSource(hub, reader.purpose).lists ?? [],
  }
}

function roleOfProject({ hub, target }: OpenHub, project: string): HubRole {
  requireProject(hub, project)
  if (!containerEnvsOf(hub).some((one) => one.project === project))
    throw usageError(
      `project ${project} gives no variable to a compose service`,
      'name the service with `to` under env_vars, or omit the project',
    )
  return roleOf(accessOf(hub, target), { kind: 'project', project })
}

function readerCalled({ hub, target }: OpenHub, name: string | undefined): HubRole {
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
  return role
}

function folderOnHost(
  hub: OpenHub,
  { reader, page, writer }: Record<'page' | 'writer', HubRole | undefined> & { readonly reader: HubRole },
  endpoint: AirflowEndpoint,
  { observer }: OperationOptions,
): RoleFolder {
  const files = credentialFiles(layoutOf({ hub: hub.hub.name, environment: hub.environment }).airflowFolder)
  const loginOf = (role: HubRole) => ({ role: shortRoleName(role), ...PLACEHOLDER })
  const caCert = endpoint.connection.caCert === undefined ? undefined : files.caFile
  // This machine's VAULT_SKIP_VERIFY is not passed on.
  const inherited = { ...settingsOptions(hub, reader, endpoint, files), caCert, skipVerify: false }
  // systemd does not expand `$PATH`, so a unit's PATH may lack the system's folders.
  const options = { ...inherited, kwargsCommand: ['/bin/cat'] }
  for (const warning of secretsSettings(options).warnings) warn(observer, warning)
  return {
    role: reader,
    files,
    environment: hub.environment,
    // Only the files for Airflow itself, and none for an agent or a container.
    target: { kind: 'embedded' },
    mount: hub.hub.vault.mount,
    endpoint,
    login: loginOf(reader),
    service: undefined,
    options,
    envVars: envVarSource(hub.hub, reader.purpose),
    settingsFiles: [files.settings],
    plugin: {
      settings: pluginSettings(hub, page !== undefined),
      pageLogin: page && loginOf(page),
      writing: writer && { login: loginOf(writer), folder: MOUNTED.writer },
    },
    hasPod: false,
    services: [],
  }
}

function composeDetails(hub: OpenHub, folder: RoleFolder): ComposeDetails {
  const all = filesOfRole({ ...folder, target: { ...hub.target, containers: true } })
  const templatesIn = (parent: string): FileTemplate[] =>
    templatesOf(
      all.filter(({ path }) => isInside(parent, path)),
      parent,
    )
  return {
    files: templatesIn(folder.files.mounted),
    writerFiles: templatesIn(MOUNTED.writer),
    envs: listedEnvs(hub.hub).map((one) => {
      const role = roleOfProject(hub, one.project)
      return { ...one, role: shortRoleName(role), list: envVarListPath(hub.hub, role.purpose) }
    }),
  }
}

function templatesOf(files: readonly ClientFile[], folder: string): FileTemplate[] {
  return files.map(({ path, text, login }) => ({
    name: relative(folder, path),
    text: text?.reveal() ?? null,
    role: login?.role,
  }))
}
