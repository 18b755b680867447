/**
 * Configures the secrets backend of a local Airflow for the duration of one command. Airflow logs in with its own role
 * if this machine has the role's credentials. Otherwise it uses the user's token.
 *
 * Invariants: the credentials are tested against Vault before Airflow gets them. If Vault rejects the role's
 * credentials, there is no fallback to the user's token. The credentials are written to a private folder, which is
 * removed afterwards.
 */
import { existsSync, mkdtempSync, readdirSync, rmSync, unwatchFile, watchFile } from 'node:fs'
import { join } from 'node:path'
import {
  type AirflowSettings,
  backendKwargs,
  secretsSettings,
  supportedRelease,
  supportsPathLists,
  versionWarnings,
} from '../../airflow/index.ts'
import {
  platformKwargsText,
  readsKwargsCommand,
  type SettingsOptions,
  tokenKwargsText,
  withInlineKwargs,
} from '../../airflow/settings.ts'
import { settingsVariables } from '../../airflow/render.ts'
import { BACKEND_VARIABLE } from '../../airflow/settings.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Json, sensitive } from '../../base/sensitive/index.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { accessOf, centralReader, hasExternalLogin, type HubRole, readerOfProject, roleOf } from '../../hub/index.ts'
import { hasPage } from '../../hub/access/page-policy.ts'
import { lookupSelf, type TokenProvider } from '../../vault/index.ts'
import { withoutLogins } from '../../vault/login-variables.ts'
import { withClient } from '../../vault/with-client.ts'
import { connect, tokensFor } from '../runtime/connect.ts'
import { type CredentialFiles, credentialFiles, readCredentials } from '../runtime/credential-files.ts'
import { type Endpoint, openClient } from '../runtime/endpoint.ts'
import type { InstalledAirflow } from '../runtime/find-python.ts'
import { type Identity, identify } from '../runtime/identity.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { isReadable, requireCredentials } from '../runtime/role-files.ts'
import { isAlive } from '../../base/system/proc.ts'
import { airflowCredentialFiles, backendListsFor, needsPackage, servesPage, settingsOptions } from './airflow-files.ts'
import { caCopy } from './ca-copies.ts'
import { type ClientFile, writeClientFiles } from './client-file.ts'
import { packageFiles } from './package-files.ts'
import { PAGE_LOGIN, pluginFiles } from './plugin-files.ts'
import { readPlugin } from './read-role-folder.ts'
import { clientCertificate, pluginLogins } from './role-folder.ts'

export interface AirflowLoginOptions {
  /**
   * The Vault endpoint for Airflow, which must accept network connections. Read-only checks open the embedded server
   * without a listener, so their endpoint does not work here.
   */
  readonly endpoint: Endpoint
  /** With `teams: apart`, the team whose entries Airflow reads. Default: only the shared entries. */
  readonly project?: string | undefined
  /** The Airflow and provider versions to generate the settings for. Default: the versions in plenum.yaml. */
  readonly installed?: InstalledAirflow | undefined
  /** Provides the user's own token. Default: the same credentials that `connect` uses. */
  readonly tokens?: TokenProvider | undefined
  readonly signal: AbortSignal
}

export interface AirflowLogin {
  /**
   * The environment variables for the Airflow process. Plenum starts from its own environment, removes the Vault
   * credentials, and adds the Vault backend settings. These settings replace those of any other secrets backend.
   */
  readonly env: NodeJS.ProcessEnv
  readonly settings: AirflowSettings
  /** The role whose folders Airflow reads. */
  readonly role: HubRole
  /** The private folder with the credentials, which is removed afterwards. */
  readonly folder: string
  /** Set if Airflow uses the user's token instead of logging in with the role. */
  readonly own: OwnLogin | undefined
}

export interface OwnLogin {
  readonly identity: Identity
  /** Writes the user's current token to the file that Airflow reads. @throws {CommandError | VaultError} */
  refresh(): Promise<Identity>
}

/**
 * Runs `work` with temporary Airflow settings.
 * @throws {CommandError | VaultError} if there are no credentials, or Vault rejects them.
 */
export async function withAirflowSettings<T>(
  hub: OpenHub,
  options: AirflowLoginOptions,
  work: (login: AirflowLogin) => Promise<T>,
): Promise<T> {
  const { endpoint, project, installed } = options
  const { airflow = hub.hub.airflow.version, provider = hub.hub.airflow.provider } = installed ?? {}
  const purpose = project === undefined ? centralReader(hub.hub) : readerOfProject(hub.hub, project)
  const role = roleOf(accessOf(hub.hub, hub.target), purpose)
  const files = credentialFiles(createLoginFolder(hub))
  const remove = (): void => rmSync(files.folder, { recursive: true, force: true })
  process.once('exit', remove)
  const packageFolder = needsPackage(hub, role) ? files.folder : undefined
  let stopFollowing: (() => void) | undefined
  try {
    writeClientFiles([
      ...caCopy(files, endpoint.connection.caCert),
      ...clientCertificate(files.certificate, endpoint),
      ...(packageFolder === undefined ? [] : packageFiles(packageFolder, backendListsFor(hub, role))),
    ])
    const local = withReadableFolders(hub, {
      ...settingsOptions(
        hub,
        hasExternalLogin(role) ? { ...role, login: undefined } : role,
        { ...endpoint, airflowAddress: undefined },
        files,
      ),
      caCert: endpoint.connection.caCert === undefined ? undefined : files.caFile,
      // Do not reject an unsupported version here. The error is reported later, when the settings are generated.
      airflowVersion: supportedRelease(airflow, 'airflow') ?? airflow,
      providerVersion: supportedRelease(provider, 'provider') ?? provider,
      agentPort: undefined,
      isWorkerLocal: true,
      packageFolder,
    })
    const login = hasRoleLogin(hub, role)
      ? await asRole(hub, role, local, options)
      : await asUser(hub, files, local, options)
    if (packageFolder !== undefined) writeClientFiles(pluginOfRun(hub, role, packageFolder, local, login.own))
    if ((login.own ?? role.login) === undefined)
      stopFollowing = followSecretId(airflowCredentialFiles(hub, role), local)
    const inherited = Object.entries(withoutLogins(hub.env.all())).filter(([name]) => !BACKEND_VARIABLE.test(name))
    const given = Object.entries(settingsVariables(login.settings, hub.env.get('PYTHONPATH')))
    return await work({ ...login, role, folder: files.folder, env: Object.fromEntries([...inherited, ...given]) })
  } finally {
    stopFollowing?.()
    process.off('exit', remove)
    remove()
  }
}

/** With a local Vault, a team's Airflow lists all entries too: this machine has every role's login anyway. */
function pluginOfRun(
  hub: OpenHub,
  role: HubRole,
  folder: string,
  local: SettingsOptions,
  own: OwnLogin | undefined,
): ClientFile[] {
  if (own !== undefined) {
    const { privilege, grants } = own.identity
    // A role in one project may not list the entries.
    const { settings } = readPlugin(hub, privilege !== undefined || grants.some(({ project }) => project === undefined))
    const personal = { ...local, platform: undefined }
    return [
      { path: join(folder, PAGE_LOGIN), text: sensitive(tokenKwargsText(personal, join(folder, 'token'))) },
      ...pluginFiles(folder, personal, { ...settings, writer: undefined }),
    ]
  }
  const plugin = readPlugin(hub, hub.target.kind === 'remote' ? servesPage(hub, role) : hasPage(hub.hub, hub.target))
  const writes = hub.target.kind === 'embedded'
  const settings = writes ? plugin.settings : { ...plugin.settings, writer: undefined }
  return [...pluginLogins(folder, local, plugin, writes), ...pluginFiles(folder, local, settings)]
}

/** Passes a replaced secret ID on to the running command. Returns a function that ends this. */
function followSecretId(source: CredentialFiles, options: SettingsOptions): () => void {
  const paths = [source.roleId, source.secretId]
  const update = (): void => {
    const credentials = [...paths, options.kwargsFile].every(isReadable) && readCredentials(source)
    if (credentials) writePrivateFile(options.kwargsFile, backendKwargs({ ...options, ...credentials }).reveal())
  }
  for (const path of paths) watchFile(path, { interval: 1000, persistent: false }, update)
  return () => {
    for (const path of paths) unwatchFile(path, update)
  }
}

/**
 * Limits lookups to the team's own folder if the installed HashiCorp provider is older than 4.8. Such a provider can
 * read only one folder.
 *
 * Throws if the provider would then miss entries that are shared with all teams. Those entries are in a second folder
 * when plenum.yaml declares provider 4.8 or later.
 */
function withReadableFolders({ hub }: OpenHub, options: SettingsOptions): SettingsOptions {
  const { connectionsPath, variablesPath, providerVersion } = options
  const [[connections = '', shared], [variables = '']] = [[connectionsPath].flat(), [variablesPath].flat()]
  if (shared === undefined || supportsPathLists(providerVersion)) return options
  if (hub.entries.every(({ sharedWith }) => sharedWith !== 'all'))
    return { ...options, connectionsPath: connections, variablesPath: variables }
  throw new CommandError(
    'airflow-provider-old',
    `version ${providerVersion} of the HashiCorp provider cannot read the entries that are shared with all teams, because Vault's folders are laid out for version ${hub.airflow.provider}`,
    {
      hint: `install version ${hub.airflow.provider} of the provider on this machine, or ask the hub's operator to set \`airflow.provider: "${providerVersion}"\` in plenum.yaml and apply the change`,
    },
  )
}

function hasRoleLogin(hub: OpenHub, role: HubRole): boolean {
  return role.login === undefined
    ? readCredentials(airflowCredentialFiles(hub, role)) !== undefined
    : role.login.kind !== 'external' && isReadable(role.login.tokenFile)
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
  // A person may read only some entries, so `plenum_airflow/own_login.py` must know which denials matter.
  const declared = hub.hub.entries.map(({ kind, id }) => `${kind}:${id}`)
  writePrivateFile(join(folder, 'declared.json'), JSON.stringify(declared))
  // Omit `airflow.options`, such as the Fernet key. They are for the deployed Airflow, and a user's local Airflow has
  // its own database and keys.
  const personal = { ...local, platform: undefined, options: [], configPath: undefined }
  return { settings: settingsWith(tokenKwargsText(personal, tokenFile), personal), own: { identity, refresh } }
}

/**
 * Writes the keyword arguments to a file and returns the settings. If this Airflow version cannot read them from a
 * file, they are inlined in the settings instead.
 */
function settingsWith(kwargs: string, options: SettingsOptions): AirflowSettings {
  const settings = secretsSettings(options)
  if (!readsKwargsCommand(options.airflowVersion))
    return withInlineKwargs({ ...settings, warnings: [] }, JSON.parse(kwargs) as Record<string, Json>)
  writePrivateFile(options.kwargsFile, kwargs)
  // Omit the version warnings, which would repeat on every run. `up` and `verify` print them.
  const advice = versionWarnings(options.airflowVersion, options.providerVersion)
  return { ...settings, warnings: settings.warnings.filter((warning) => !advice.includes(warning)) }
}

/**
 * Creates a private folder for this command's credentials, and removes the folders left by commands that were killed.
 */
function createLoginFolder({ config }: OpenHub): string {
  const parent = join(config.path, 'runs')
  for (const name of existsSync(parent) ? readdirSync(parent) : [])
    if (!isAlive(Number.parseInt(name, 10))) rmSync(join(parent, name), { recursive: true, force: true })
  makePrivateFolder(parent)
  return mkdtempSync(join(parent, `${process.pid}-`))
}
