/**
 * Makes the settings with which Airflow finds its Vault: the `[secrets]` section, and the kwargs file that it points
 * to, with the keyword arguments of Airflow's VaultBackend.
 *
 * Invariant: the settings hold no secret. `role_id` and `secret_id` are only in the kwargs file (mode 0600). Airflow
 * reads that file by running a command, `[secrets] backend_kwargs_cmd`, which it does from 2.6.2 on. Airflow splits the
 * command as a shell would, and runs it without one. If the output is not valid JSON, Airflow only logs a warning and
 * builds the backend without arguments. So the file is always generated here, never written by hand.
 *
 * Where Airflow logs in with the identity that its platform gives it, there is no secret. The keyword arguments then
 * stand in the settings themselves, so that nothing else has to be brought to Airflow's machines.
 *
 * The `[secrets]` section serves all processes: in Airflow 2 each of them uses it, and tasks of Airflow 3 do so when
 * `[workers] secrets_backend` is not set (checked in 3.3.2).
 *
 * All providers from 2.0.0 on know the keywords used here, or pass them on to hvac, Python's client for Vault
 * (`namespace`, `verify`, `cert`). The exceptions are those for a JWT, which the check of plenum.yaml keeps from older
 * providers, and `use_team_secrets_path`, which only those providers get that know it. The namespace has to be among the
 * keywords, because hvac does not read VAULT_NAMESPACE.
 */
import { shellQuote } from '../base/text/shell-quote.ts'
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { isAtLeast, parseVersion, takesPathLists, versionWarnings } from './versions.ts'
import { isLoopbackHost } from '../base/text/loopback.ts'

/** Where Airflow finds its Vault, and its secrets there. */
export interface BackendOptions {
  /** `3.3` or `3.3.2` */
  readonly airflowVersion: string
  /** Version of apache-airflow-providers-hashicorp. */
  readonly providerVersion: string
  /** `https://vault.example.com:8200` */
  readonly address: string
  /** KV version 2, without slashes around it and without `data/`. */
  readonly mount: string
  /** One folder, or several in the order in which they are asked. */
  readonly connectionsPath: string | readonly string[]
  readonly variablesPath: string | readonly string[]
  /** Where the auth method is mounted below `auth/`. */
  readonly authMount: string
  /** The login without a credential. Default: with AppRole. */
  readonly platform?: PlatformIdentity | undefined
  readonly namespace?: string | undefined
  /** Path of a PEM file. Default: the certificates that Python knows. */
  readonly caCert?: string | undefined
  /** Path of one PEM file that holds Airflow's own certificate and its key. */
  readonly clientCert?: string | undefined
  /** Accepts any certificate, and so trusts any server that answers at the address. */
  readonly skipVerify?: boolean | undefined
  /** The folder in Vault with Airflow's configuration options. Default: none are in Vault. */
  readonly configPath?: string | undefined
}

/** A login with the token that Airflow's platform keeps in a file. */
export interface PlatformIdentity {
  readonly kind: 'kubernetes' | 'jwt'
  /** The name of the role in Vault. */
  readonly role: string
  /** Absolute path of the file, as Airflow's processes see it. */
  readonly tokenFile: string
}

/** One of Airflow's own configuration options, with its value in Vault. */
export interface VaultOption {
  /** `core.fernet_key` */
  readonly option: string
  /** Below `configPath`. */
  readonly key: string
}

export interface SettingsOptions extends BackendOptions {
  readonly options?: readonly VaultOption[] | undefined
  /** Absolute path of the JSON file with the whole kwargs, as Airflow's processes see it. */
  readonly kwargsFile: string
  /** Also sets the backend of tasks on Airflow 3, so that none from a common airflow.cfg counts. Default false. */
  readonly isWorkerLocal?: boolean | undefined
  /** The port of `plenum agent` on 127.0.0.1. Airflow then reads there, with no credential and no file. */
  readonly agentPort?: number | undefined
  readonly page?: PageOptions | undefined
}

/** For the plugin in python/airflow-plugin. */
export interface PageOptions {
  /** The name in Vault of the page's own role. */
  readonly role: string
  readonly uiUrl: string | undefined
  /** The hub's name and layout, which the plugin gets as they are. */
  readonly hub: Kwargs
}

/** The page's AppRole credentials. The plugin finds the file in the folder of the kwargs file. */
export const PAGE_LOGIN_FILE = 'page_login.json'

export interface KwargsOptions extends BackendOptions {
  readonly roleId: string
  readonly secretId: Sensitive<string>
}

export interface AirflowSetting {
  readonly section: string
  readonly key: string
  readonly value: string
}

export interface AirflowSettings {
  readonly settings: readonly AirflowSetting[]
  readonly warnings: readonly string[]
}

export class AirflowSettingsError extends Error {
  override readonly name = 'AirflowSettingsError'
  readonly code = 'airflow-settings'
  /** The option: `mount`, `kwargsFile`, ... */
  readonly option: string

  constructor(option: string, message: string) {
    super(message)
    this.option = option
  }
}

/** The value of `[secrets] backend`. */
export const BACKEND = 'airflow.providers.hashicorp.secrets.vault.VaultBackend'

/** The variables that choose Airflow's secrets backend. */
export const BACKEND_VARIABLE: RegExp = /^AIRFLOW__(?:SECRETS__|WORKERS__SECRETS_)BACKEND(?:_KWARGS)?(?:_CMD|_SECRET)?$/

/** @throws {AirflowSettingsError} or AirflowVersionError. */
export function secretsSettings(options: SettingsOptions): AirflowSettings {
  checkOptions(options)
  const { airflowVersion, providerVersion, address, kwargsFile, platform, agentPort } = options
  checkFile('kwargsFile', kwargsFile)
  const inline =
    agentPort === undefined ? platform && platformKwargs(options, platform) : agentKwargs(options, agentPort)
  const backend = [
    { key: 'backend', value: BACKEND },
    inline === undefined
      ? { key: 'backend_kwargs_cmd', value: `cat ${shellQuote(kwargsFile)}` }
      : { key: 'backend_kwargs', value: inOneLine(inline) },
  ]
  const hasWorkers = options.isWorkerLocal === true && isAtLeast(parseVersion(airflowVersion, 'airflow'), [3, 0, 0])
  return {
    settings: [
      ...backend.map((one) => ({ section: 'secrets', ...one })),
      ...(hasWorkers ? backend.map(({ key, value }) => ({ section: 'workers', key: `secrets_${key}`, value })) : []),
      ...(options.options ?? []).map(({ option, key }): AirflowSetting => {
        const [section = '', name = ''] = option.split('.')
        return { section, key: `${name}_secret`, value: key }
      }),
      ...(options.page === undefined ? [] : pageSettings(options, options.page)),
    ],
    warnings: [
      ...versionWarnings(airflowVersion, providerVersion),
      ...transportWarnings(address),
      ...(agentPort === undefined ? ignoredWarnings(options) : []),
    ],
  }
}

/**
 * The plugin takes Vault's address and certificates from the backend's keyword arguments. It gets its own where those may
 * lead to an agent, which reads with Airflow's role: a pod with a platform login may have one as a sidecar.
 */
function pageSettings(options: SettingsOptions, { role, uiUrl, hub }: PageOptions): AirflowSetting[] {
  const { platform, agentPort, kwargsFile } = options
  const loginFile = kwargsFile.replace(/[^/]+$/, PAGE_LOGIN_FILE)
  const vault =
    platform === undefined
      ? agentPort !== undefined && kwargsWith({ auth_type: 'approle', login_file: loginFile }, options)
      : platformKwargs(options, { ...platform, role })
  return [
    { section: 'plenum', key: 'page', value: inOneLine({ format: 1, ...hub, ...(vault && { vault }) }) },
    ...(uiUrl === undefined ? [] : [{ section: 'plenum', key: 'ui_url', value: uiUrl }]),
  ]
}

/** The settings with these keyword arguments in them. With a secret among those, they must not be stored or shown. */
export function withInlineKwargs({ settings, warnings }: AirflowSettings, kwargs: Kwargs): AirflowSettings {
  const inline = (one: AirflowSetting): AirflowSetting =>
    /backend_kwargs(?:_cmd)?$/.test(one.key)
      ? { ...one, key: one.key.replace(/_cmd$/, ''), value: inOneLine(kwargs) }
      : one
  return { settings: settings.map(inline), warnings }
}

/** The text of the kwargs file. @throws {AirflowSettingsError} or AirflowVersionError. */
export function backendKwargs(options: KwargsOptions): Sensitive<string> {
  checkOptions(options)
  const { roleId, secretId } = options
  if (roleId === '') throw new AirflowSettingsError('roleId', 'the role_id of Airflow is empty')
  const kwargs = kwargsWith({ auth_type: 'approle', role_id: roleId }, options)
  return secretId.map((clear) => {
    if (clear === '') throw new AirflowSettingsError('secretId', 'the secret_id of Airflow is empty')
    return fileText({ ...kwargs, secret_id: clear })
  })
}

/** The text of the kwargs file of an Airflow that logs in without a credential. */
export function platformKwargsText(options: BackendOptions, platform: PlatformIdentity): string {
  return fileText(platformKwargs(options, platform))
}

/** The text of the kwargs file of an Airflow that reads a token from `tokenFile`. */
export function tokenKwargsText(options: BackendOptions, tokenFile: string): string {
  checkOptions(options)
  checkFile('tokenFile', tokenFile)
  return fileText(kwargsWith({ auth_type: 'token', token_path: tokenFile }, { ...options, authMount: 'token' }))
}

function platformKwargs(options: BackendOptions, { kind, role, tokenFile }: PlatformIdentity): Kwargs {
  checkOptions(options)
  checkFile('tokenFile', tokenFile)
  return kwargsWith(
    kind === 'kubernetes'
      ? { auth_type: kind, kubernetes_role: role, kubernetes_jwt_path: tokenFile }
      : { auth_type: kind, jwt_role: role, jwt_token_path: tokenFile },
    options,
  )
}

/** The provider insists on a token, which the agent ignores. */
export const AGENT_TOKEN = 'ignored-by-plenum-agent'

function agentKwargs(options: BackendOptions, port: number): Kwargs {
  const plain = { namespace: undefined, caCert: undefined, clientCert: undefined, skipVerify: false }
  return kwargsWith(
    { auth_type: 'token', token: AGENT_TOKEN },
    { ...options, ...plain, address: `http://127.0.0.1:${port}`, authMount: 'token' },
  )
}

type Kwargs = Readonly<Record<string, Json>>

function fileText(kwargs: Kwargs): string {
  return `${JSON.stringify(kwargs, null, 2)}\n`
}

/** JSON without what Airflow replaces in a setting (`$NAME`, and `%` in airflow.cfg), or Helm in values (`{{`). */
function inOneLine(kwargs: Kwargs): string {
  return JSON.stringify(kwargs)
    .replaceAll('$', String.raw`\u0024`)
    .replaceAll('%', String.raw`\u0025`)
    .replaceAll(/(?<=\{)\{/g, String.raw`\u007b`)
}

/** `login` has the `auth_type` and what it needs. */
function kwargsWith(login: Kwargs, options: BackendOptions): Kwargs {
  const { address, mount, connectionsPath, variablesPath, authMount, namespace, caCert } = options
  const { configPath = null, clientCert, skipVerify = false } = options
  return {
    url: address.replace(/\/+$/, ''),
    ...login,
    mount_point: mount,
    kv_engine_version: 2,
    connections_path: oneOrList(connectionsPath),
    variables_path: oneOrList(variablesPath),
    // `null` when no configuration options are in Vault. Without this key Airflow would look there for each `*_secret`
    // option.
    config_path: configPath,
    // The default of each auth method is the mount of its own name.
    ...(authMount === login['auth_type'] ? {} : { auth_mount_point: authMount }),
    ...(namespace === undefined || namespace === '' ? {} : { namespace }),
    ...(skipVerify ? { verify: false } : caCert === undefined ? {} : { verify: caCert }),
    ...(clientCert === undefined ? {} : { cert: clientCert }),
    ...((skipVerify || caCert !== undefined) && ownSessionHidesVerify(options.providerVersion)
      ? { session: null }
      : {}),
    // With `[core] multi_team` the provider would look for a team's secrets below a folder of the team's name.
    ...(isAtLeast(parseVersion(options.providerVersion, 'provider'), [4, 6, 0])
      ? { use_team_secrets_path: false }
      : {}),
  }
}

/**
 * These providers give hvac a session of their own, whose `verify` replaces both the keyword and VAULT_CACERT. They make
 * none if the keywords have the key `session`.
 */
function ownSessionHidesVerify(providerVersion: string): boolean {
  const provider = parseVersion(providerVersion, 'provider')
  return isAtLeast(provider, [3, 4, 2]) && !isAtLeast(provider, [3, 7, 1])
}

function oneOrList(paths: string | readonly string[]): Json {
  const [first = '', ...more] = [paths].flat()
  return more.length === 0 ? first : paths
}

export { shellQuote }

function checkOptions(options: BackendOptions): void {
  parseVersion(options.airflowVersion, 'airflow')
  parseVersion(options.providerVersion, 'provider')
  const { caCert, clientCert } = options
  parseAddress(options.address)
  for (const name of ['mount', 'connectionsPath', 'variablesPath', 'authMount'] as const) {
    const paths = [options[name]].flat()
    for (const path of paths) checkPath(name, path)
    if (paths.length > 1 && !takesPathLists(options.providerVersion))
      throw new AirflowSettingsError(
        name,
        `provider ${options.providerVersion} takes one folder as ${name}, not a list`,
      )
  }
  if (caCert !== undefined) checkFile('caCert', caCert)
  if (clientCert !== undefined) checkFile('clientCert', clientCert)
}

function checkFile(name: 'kwargsFile' | 'caCert' | 'clientCert' | 'tokenFile', path: string): void {
  if (!path.startsWith('/'))
    throw new AirflowSettingsError(
      name,
      `${name} must be an absolute path: Airflow's processes start in folders of their own`,
    )
  if (/\p{Cc}/u.test(path)) throw new AirflowSettingsError(name, `${name} may hold no control character`)
}

/** Refuses a path with `data/` in front, because hvac adds that itself. */
function checkPath(name: string, path: string): void {
  const segments = path.split('/')
  const odd = segments.some(
    (segment) => segment === '' || segment === '.' || segment === '..' || /[\p{Cc}?#%]/u.test(segment),
  )
  if (odd)
    throw new AirflowSettingsError(
      name,
      `${name} ${JSON.stringify(path)} must be names joined by "/", without one at either end`,
    )
  if ((name === 'connectionsPath' || name === 'variablesPath') && segments[0] === 'data') {
    throw new AirflowSettingsError(
      name,
      `${name} ${JSON.stringify(path)} must not start with "data/": the provider adds it`,
    )
  }
}

function parseAddress(address: string): URL {
  const url = URL.canParse(address) ? new URL(address) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol)) {
    throw new AirflowSettingsError('address', 'the address of Vault must be a http or https URL')
  }
  if (url.username !== '' || url.password !== '' || url.search !== '' || url.hash !== '') {
    throw new AirflowSettingsError(
      'address',
      'the address of Vault must be a plain URL, without login, query and fragment',
    )
  }
  return url
}

/** Airflow silently ignores `backend_kwargs_cmd` before 2.6.2. */
export function readsKwargsCommand(airflowVersion: string): boolean {
  return isAtLeast(parseVersion(airflowVersion, 'airflow'), [2, 6, 2])
}

function ignoredWarnings({ airflowVersion, platform }: SettingsOptions): string[] {
  return platform !== undefined || readsKwargsCommand(airflowVersion)
    ? []
    : [`Airflow ${airflowVersion} does not read backend_kwargs_cmd: put the text of its file into backend_kwargs`]
}

export function transportWarnings(address: string): string[] {
  const { protocol, hostname, host } = parseAddress(address)
  return protocol === 'https:' || isLoopbackHost(hostname)
    ? []
    : [
        `Airflow would send its credentials to ${host} and get its secrets from there in clear: give Vault a certificate and use https`,
      ]
}
