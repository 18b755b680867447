/**
 * Gives an Airflow on this machine its secrets backend for the length of one command. It logs in with Airflow's role if
 * this machine has the role's credentials, and otherwise with the user's own login.
 *
 * Invariants: Vault has accepted the login before Airflow gets it, and a role that Vault refuses is never replaced by the
 * user's login. The credential is in a private folder, which is removed afterwards.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import {
  type AirflowSettings,
  backendKwargs,
  environmentName,
  secretsSettings,
  supportedRelease,
  takesPathLists,
  versionWarnings,
} from '../../airflow/index.ts'
import {
  platformKwargsText,
  readsKwargsCommand,
  type SettingsOptions,
  tokenKwargsText,
  withInlineKwargs,
} from '../../airflow/settings.ts'
import { BACKEND_VARIABLE } from '../../airflow/settings.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { accessOf, centralReader, type HubRole, readerOfProject, roleOf } from '../../hub/index.ts'
import { lookupSelf, type TokenProvider } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { connect, tokensFor } from '../runtime/connect.ts'
import { type CredentialFiles, credentialFiles, readCredentials } from '../runtime/credential-files.ts'
import { type Endpoint, openClient } from '../runtime/endpoint.ts'
import type { InstalledAirflow } from '../runtime/find-python.ts'
import { type Identity, identify } from '../runtime/identity.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { withoutLogins } from '../runtime/process-env.ts'
import { isReadable, requireCredentials } from '../runtime/role-files.ts'
import { isAlive } from '../runtime/server-file.ts'
import { airflowCredentialFiles, settingsOptions, writeClientCertificate } from './airflow-files.ts'
import { writeCaCopy } from './ca-copies.ts'
import { writePageLogin } from './page-login.ts'

export interface AirflowLoginOptions {
  /** Must listen at its address, unlike a store that was opened for a read-only check. */
  readonly endpoint: Endpoint
  /** With `teams: apart`, the team whose entries Airflow reads. Default: the shared entries alone. */
  readonly project?: string | undefined
  /** The versions that the settings must suit. Default: those in plenum.yaml. */
  readonly installed?: InstalledAirflow | undefined
  /** The user's own login. Default: that of `connect`. */
  readonly tokens?: TokenProvider | undefined
  readonly signal: AbortSignal
}

export interface AirflowLogin {
  /** The hub's environment variables, with Airflow's settings in place of any other backend and without Vault logins. */
  readonly env: NodeJS.ProcessEnv
  readonly settings: AirflowSettings
  /** The role whose folders Airflow reads. */
  readonly role: HubRole
  /** Set if Airflow has the user's own token instead of the role. */
  readonly own: OwnLogin | undefined
}

export interface OwnLogin {
  readonly identity: Identity
  /** Gives Airflow the token that the user's login has now. @throws {CommandError | VaultError} */
  refresh(): Promise<Identity>
}

/** @throws {CommandError | VaultError} if there is no login, or Vault refuses it. */
export async function withAirflowSettings<T>(
  hub: OpenHub,
  options: AirflowLoginOptions,
  work: (login: AirflowLogin) => Promise<T>,
): Promise<T> {
  const { endpoint, project, installed } = options
  const { airflow = hub.hub.airflow.version, provider = hub.hub.airflow.provider } = installed ?? {}
  const purpose = project === undefined ? centralReader(hub.hub) : readerOfProject(hub.hub, project)
  const role = roleOf(accessOf(hub.hub, hub.target), purpose)
  const files = credentialFiles(makeLoginFolder(hub))
  const remove = (): void => rmSync(files.folder, { recursive: true, force: true })
  process.once('exit', remove)
  try {
    writeCaCopy(files, endpoint.connection.caCert)
    writeClientCertificate(files, endpoint)
    writePageLogin(hub, role, files.folder)
    const local = withReadableFolders(hub, {
      ...settingsOptions(hub, role, { ...endpoint, airflowAddress: undefined }, files),
      caCert: endpoint.connection.caCert === undefined ? undefined : files.authority,
      // An unsupported version is passed on, and the settings refuse it.
      airflowVersion: supportedRelease(airflow, 'airflow') ?? airflow,
      providerVersion: supportedRelease(provider, 'provider') ?? provider,
      agentPort: undefined,
      isWorkerLocal: true,
    })
    const login = hasRoleLogin(hub, role)
      ? await asRole(hub, role, local, options)
      : await asUser(hub, files, local, options)
    const inherited = Object.entries(withoutLogins(hub.env.all())).filter(([name]) => !BACKEND_VARIABLE.test(name))
    const given = login.settings.settings.map((setting) => [environmentName(setting), setting.value] as const)
    return await work({ ...login, role, env: Object.fromEntries([...inherited, ...given]) })
  } finally {
    process.off('exit', remove)
    remove()
  }
}

/** A provider before 4.8 reads only the team's own folder, which lacks what a hub for 4.8 shares with all teams. */
function withReadableFolders({ hub }: OpenHub, options: SettingsOptions): SettingsOptions {
  const { connectionsPath, variablesPath, providerVersion } = options
  const [[connections = '', shared], [variables = '']] = [[connectionsPath].flat(), [variablesPath].flat()]
  if (shared === undefined || takesPathLists(providerVersion)) return options
  if (hub.entries.every(({ sharedWith }) => sharedWith !== 'all'))
    return { ...options, connectionsPath: connections, variablesPath: variables }
  throw new CommandError(
    'airflow-provider-old',
    `provider ${providerVersion} cannot read the entries that are shared with all teams, which are stored for provider ${hub.airflow.provider}`,
    {
      hint: `use provider ${hub.airflow.provider} here, or have the operator set  airflow.provider: "${providerVersion}"  in plenum.yaml and apply it`,
    },
  )
}

function hasRoleLogin(hub: OpenHub, role: HubRole): boolean {
  return role.login === undefined
    ? readCredentials(airflowCredentialFiles(hub, role)) !== undefined
    : isReadable(role.login.tokenFile)
}

type Login = Pick<AirflowLogin, 'settings' | 'own'>

async function asRole(
  hub: OpenHub,
  role: HubRole,
  local: SettingsOptions,
  { endpoint, signal }: AirflowLoginOptions,
): Promise<Login> {
  await withClient(connect(hub, { as: role, endpoint }), (client) => lookupSelf(client, signal))
  const kwargs =
    local.platform === undefined
      ? backendKwargs({ ...local, ...requireCredentials(hub, role, endpoint.storeId) }).reveal()
      : platformKwargsText(local, local.platform)
  return { settings: settingsWith(kwargs, local), own: undefined }
}

async function asUser(
  hub: OpenHub,
  { folder }: CredentialFiles,
  local: SettingsOptions,
  { endpoint, tokens: given, signal }: AirflowLoginOptions,
): Promise<Login> {
  const tokenFile = join(folder, 'token')
  const refresh = (): Promise<Identity> => {
    const tokens = given ?? tokensFor(hub, { as: 'operator', endpoint })
    return withClient(openClient(endpoint, tokens), async (client) => {
      const identity = await identify(hub, endpoint, client, signal)
      writePrivateFile(tokenFile, (await tokens.token(client)).reveal())
      return identity
    })
  }
  const identity = await refresh()
  // A person's Airflow has its own database and keys, and could not read those of the hub's Airflow.
  const personal = { ...local, platform: undefined, options: [], configPath: undefined }
  return { settings: settingsWith(tokenKwargsText(personal, tokenFile), personal), own: { identity, refresh } }
}

/** An Airflow that cannot read its keyword arguments from a file gets them in its environment. */
function settingsWith(kwargs: string, options: SettingsOptions): AirflowSettings {
  const settings = secretsSettings(options)
  if (!readsKwargsCommand(options.airflowVersion))
    return withInlineKwargs({ ...settings, warnings: [] }, JSON.parse(kwargs) as Record<string, Json>)
  writePrivateFile(options.kwargsFile, kwargs)
  // These are the same at each start; `up` and `verify` print them.
  const advice = versionWarnings(options.airflowVersion, options.providerVersion)
  return { ...settings, warnings: settings.warnings.filter((warning) => !advice.includes(warning)) }
}

/** Also removes the folders of commands that were killed. */
function makeLoginFolder({ config }: OpenHub): string {
  const parent = join(config.path, 'runs')
  for (const name of existsSync(parent) ? readdirSync(parent) : [])
    if (!isAlive(Number.parseInt(name, 10))) rmSync(join(parent, name), { recursive: true, force: true })
  makePrivateFolder(parent)
  return mkdtempSync(join(parent, `${process.pid}-`))
}
