/**
 * Generates the settings that connect Airflow to Vault: the `[secrets]` section and a kwargs file. The kwargs file
 * contains the keyword arguments for Airflow's VaultBackend.
 *
 * Invariant: the settings contain no secrets. `role_id` and `secret_id` appear only in the kwargs file (mode 0600).
 * Airflow 2.6.2 and later read that file by running `[secrets] backend_kwargs_cmd`. Airflow splits the command using
 * shell rules, but runs it without a shell. If the output is not valid JSON, Airflow only logs a warning and creates
 * the backend without arguments. A typo would be easy to miss, so Plenum always generates the file.
 *
 * With Kubernetes or JWT auth, the kwargs contain no secret. They are then inlined in the settings, so no file has to
 * be copied to Airflow's machines.
 *
 * Every Airflow 2 process uses the `[secrets]` section. So does Airflow 3, except that tasks prefer `[workers]
 * secrets_backend` if it is set (checked in 3.4.1).
 *
 * The kwargs work with provider 2.0.0 and later. The provider passes `namespace`, `verify` and `cert` on to hvac, the
 * Python client for Vault. The namespace must be a kwarg, because hvac does not read VAULT_NAMESPACE. Two features need
 * a newer provider:
 * - JWT auth. Validation of plenum.yaml rejects it if the provider is too old.
 * - `use_team_secrets_path`. This kwarg is set only if the provider supports it.
 */
import { shellQuote } from '../base/text/shell-quote.ts'
import type { Json, Sensitive } from '../base/sensitive/index.ts'
import { isAtLeast, parseVersion, supportsPathLists, versionWarnings } from './versions.ts'
import { isLoopbackHost } from '../base/text/loopback.ts'

/** How Airflow connects to Vault, and where its secrets are stored. */
export interface BackendOptions {
  /** For example `3.4` or `3.4.1`. */
  readonly airflowVersion: string
  /** Version of apache-airflow-providers-hashicorp. */
  readonly providerVersion: string
  /** Vault's URL, such as `https://vault.example.com:8200`. */
  readonly address: string
  /** The path of the KV v2 mount, without leading or trailing slashes and without `data/`. */
  readonly mount: string
  /** The folder that contains connections, or several folders in lookup order. */
  readonly connectionsPath: string | readonly string[]
  readonly variablesPath: string | readonly string[]
  /** The mount path of the auth method, relative to `auth/`. */
  readonly authMount: string
  /**
   * If set, Airflow logs in with a token from its platform, such as Kubernetes. By default, it logs in with AppRole.
   */
  readonly platform?: PlatformIdentity | undefined
  readonly namespace?: string | undefined
  /** The path of a PEM file with CA certificates. Default: the CAs that Python trusts. */
  readonly caCert?: string | undefined
  /** The path of a single PEM file that contains Airflow's client certificate and its key. */
  readonly clientCert?: string | undefined
  /** Disables certificate verification. Airflow then trusts any server that responds at Vault's address. */
  readonly skipVerify?: boolean | undefined
  /** The Vault folder that contains Airflow's configuration options. By default, no options are read from Vault. */
  readonly configPath?: string | undefined
  /** Whether Airflow bypasses any proxy. Default: only for a loopback address. */
  readonly isLocal?: boolean | undefined
}

/**
 * Settings for logging in to Vault with a token file from Airflow's platform, such as a Kubernetes service account
 * token.
 */
export interface PlatformIdentity {
  readonly kind: 'kubernetes' | 'jwt'
  /** The name of the role in Vault. */
  readonly role: string
  /** The absolute path of the token file, as seen by Airflow's processes. */
  readonly tokenFile: string
}

/** An Airflow configuration option whose value is stored in Vault. */
export interface VaultOption {
  /** The option's name, such as `core.fernet_key`. */
  readonly option: string
  /** The path of the secret, relative to `configPath`. */
  readonly key: string
}

export interface SettingsOptions extends BackendOptions {
  readonly options?: readonly VaultOption[] | undefined
  /** The absolute path of the JSON kwargs file, as seen by Airflow's processes. */
  readonly kwargsFile: string
  /** The command that prints the kwargs file, whose path is appended. Default: `cat`. */
  readonly kwargsCommand?: readonly string[] | undefined
  /**
   * If true, the `[workers]` backend is set in addition to `[secrets]` on Airflow 3. This overrides any `[workers]`
   * backend in a shared airflow.cfg. Default false.
   */
  readonly isWorkerLocal?: boolean | undefined
  /**
   * The port of `plenum agent` on 127.0.0.1. If set, Airflow reads secrets through the agent and needs no Vault
   * credentials.
   */
  readonly agentPort?: number | undefined
  /** The file with the agent's token. Undefined for a sidecar, which only its own pod can reach. */
  readonly agentTokenFile?: string | undefined
  /** Undefined keeps the provider's class: see core/runtime/backend-choice.ts. */
  readonly backend?: BackendChoice | undefined
  /** The folder with a copy of Plenum's Python package, as seen by Airflow's processes. */
  readonly packageFolder?: string | undefined
  /** The entries that Plenum's backend also finds under another spelling. */
  readonly caseInsensitive?: readonly { readonly kind: string; readonly id: string }[] | undefined
  /** The entries that Plenum's backend keeps in memory. */
  readonly alerts?: readonly string[] | undefined
}

/** `plenum` uses Plenum's class where there is a `packageFolder`. With `wheel`, the user installs the package. */
export type BackendChoice = 'plenum' | 'wheel' | 'provider'

/** The program that waits for Vault and then prints the kwargs. It is next to the containers' kwargs file. */
export const WAIT_FILE = 'wait_for_vault.py'

/** If `1`, that program prints the kwargs without contacting Vault. */
export const NO_WAIT_VARIABLE = 'PLENUM_NO_WAIT'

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
  /** The folder to add to Airflow's PYTHONPATH. */
  readonly pythonPath?: string | undefined
}

export class AirflowSettingsError extends Error {
  override readonly name = 'AirflowSettingsError'
  readonly code = 'airflow-settings'
  /** The name of the invalid option, such as `mount` or `kwargsFile`. */
  readonly option: string

  constructor(option: string, message: string) {
    super(message)
    this.option = option
  }
}

/** The provider's class, as a value of `[secrets] backend`. */
export const BACKEND = 'airflow.providers.hashicorp.secrets.vault.VaultBackend'

/** Plenum's subclass of it, which fails a lookup if Vault is unavailable. */
export const PLENUM_BACKEND = 'plenum_airflow.backend.VaultBackend'

export function isVaultBackend(name: string | undefined): boolean {
  return name === BACKEND || name === PLENUM_BACKEND
}

/** Matches the environment variables that configure Airflow's secrets backend. */
export const BACKEND_VARIABLE: RegExp = /^AIRFLOW__(?:SECRETS__|WORKERS__SECRETS_)BACKEND(?:_KWARGS)?(?:_CMD|_SECRET)?$/

/** @throws {AirflowSettingsError} or AirflowVersionError. */
export function secretsSettings(options: SettingsOptions): AirflowSettings {
  checkOptions(options)
  const { airflowVersion, providerVersion, address, kwargsFile, kwargsCommand = ['cat'], platform, agentPort } = options
  checkFile('kwargsFile', kwargsFile)
  const inline =
    agentPort === undefined ? platform && platformKwargs(options, platform) : agentKwargs(options, agentPort)
  const isGuarded = usesPlenumBackend(options)
  const backend = [
    { key: 'backend', value: isGuarded ? PLENUM_BACKEND : BACKEND },
    inline === undefined
      ? { key: 'backend_kwargs_cmd', value: [...kwargsCommand, kwargsFile].map(shellQuote).join(' ') }
      : { key: 'backend_kwargs', value: inOneLine(inline) },
  ]
  // A copy of the package has these lists as files, which change without a restart.
  const lists = isGuarded && options.backend === 'wheel' ? Object.entries(backendLists(options)) : []
  const hasWorkers = options.isWorkerLocal === true && isAtLeast(parseVersion(airflowVersion, 'airflow'), [3, 0, 0])
  return {
    settings: [
      ...backend.map((one) => ({ section: 'secrets', ...one })),
      ...(hasWorkers ? backend.map(({ key, value }) => ({ section: 'workers', key: `secrets_${key}`, value })) : []),
      ...optionSettings(options),
      ...lists.flatMap(([key, value]) => (value === undefined ? [] : { section: 'plenum', key, value })),
    ],
    ...(options.packageFolder === undefined ? {} : { pythonPath: options.packageFolder }),
    warnings: [
      ...versionWarnings(airflowVersion, providerVersion),
      ...transportWarnings(address),
      ...(agentPort === undefined ? ignoredWarnings(options) : []),
    ],
  }
}

export type BackendLists = Pick<SettingsOptions, 'caseInsensitive' | 'alerts'>

/** Returns the lists that Plenum's backend reads, as JSON. An empty list is undefined. */
export function backendLists({
  caseInsensitive = [],
  alerts = [],
}: BackendLists): Record<'case_insensitive' | 'alerts', string | undefined> {
  const idsOf = (kind: string): string[] => caseInsensitive.flatMap((one) => (one.kind === kind ? one.id : []))
  const byKind = { connection: idsOf('connection'), variable: idsOf('variable') }
  return {
    case_insensitive: caseInsensitive.length === 0 ? undefined : inOneLine(byKind),
    alerts: alerts.length === 0 ? undefined : inOneLine(alerts),
  }
}

/** Returns the settings that make Airflow read its configuration options from Vault. */
export function optionSettings({ options = [] }: Pick<SettingsOptions, 'options'>): AirflowSetting[] {
  return options.map(({ option, key }) => {
    const [section = '', name = ''] = option.split('.')
    return { section, key: `${name}_secret`, value: key }
  })
}

/** Whether the hub has Plenum's class, for an Airflow that can use it. */
export function wantsPlenumBackend({
  backend = 'provider',
  version,
}: Pick<SettingsOptions, 'backend'> & { readonly version: SettingsOptions['airflowVersion'] }): boolean {
  return backend !== 'provider' && readsKwargsCommand(version)
}

function usesPlenumBackend({ backend, packageFolder, airflowVersion }: SettingsOptions): boolean {
  const hasPackage = backend === 'wheel' || (backend === 'plenum' && packageFolder !== undefined)
  return hasPackage && readsKwargsCommand(airflowVersion)
}

/**
 * Returns the settings with the kwargs inlined. If the kwargs contain a secret, the result must not be stored or
 * displayed.
 */
export function withInlineKwargs({ settings, ...rest }: AirflowSettings, kwargs: Kwargs): AirflowSettings {
  const inline = (one: AirflowSetting): AirflowSetting =>
    /backend_kwargs(?:_cmd)?$/.test(one.key)
      ? { ...one, key: one.key.replace(/_cmd$/, ''), value: inOneLine(kwargs) }
      : one
  return { settings: settings.map(inline), ...rest }
}

/** Returns the contents of the kwargs file. @throws {AirflowSettingsError} or AirflowVersionError. */
export function backendKwargs(options: KwargsOptions): Sensitive<string> {
  checkOptions(options)
  const { roleId, secretId } = options
  if (roleId === '') throw new AirflowSettingsError('roleId', "Airflow's role_id is empty")
  const kwargs = kwargsWith({ auth_type: 'approle', role_id: roleId }, options)
  return secretId.map((clear) => {
    if (clear === '') throw new AirflowSettingsError('secretId', "Airflow's secret_id is empty")
    return fileText({ ...kwargs, secret_id: clear })
  })
}

/** Returns the contents of the kwargs file for Kubernetes or JWT auth. */
export function platformKwargsText(options: BackendOptions, platform: PlatformIdentity): string {
  return fileText(platformKwargs(options, platform))
}

/** Returns the contents of a kwargs file that makes Airflow authenticate with the Vault token in `tokenFile`. */
export function tokenKwargsText(options: BackendOptions, tokenFile: string): string {
  checkOptions(options)
  checkFile('tokenFile', tokenFile)
  return fileText(kwargsWith({ auth_type: 'token', token_path: tokenFile }, { ...options, authMount: 'token' }))
}

export function platformKwargs(options: BackendOptions, { kind, role, tokenFile }: PlatformIdentity): Kwargs {
  checkOptions(options)
  checkFile('tokenFile', tokenFile)
  return kwargsWith(
    kind === 'kubernetes'
      ? { auth_type: kind, kubernetes_role: role, kubernetes_jwt_path: tokenFile }
      : { auth_type: kind, jwt_role: role, jwt_token_path: tokenFile },
    options,
  )
}

/** A dummy Vault token. The provider requires a token, but a sidecar ignores it. */
export const AGENT_TOKEN = 'ignored-by-plenum-agent'

/** Whether these kwargs are the ones that Plenum generates for its agent. */
export function isForAgent({ token, token_path: path }: Readonly<Record<string, unknown>>): boolean {
  return token === AGENT_TOKEN || (typeof path === 'string' && path.endsWith('/client_token'))
}

function agentKwargs({ agentTokenFile, ...options }: SettingsOptions, port: number): Kwargs {
  const plain = { namespace: undefined, caCert: undefined, clientCert: undefined, skipVerify: false }
  return kwargsWith(
    { auth_type: 'token', ...(agentTokenFile === undefined ? { token: AGENT_TOKEN } : { token_path: agentTokenFile }) },
    { ...options, ...plain, address: `http://127.0.0.1:${port}`, authMount: 'token' },
  )
}

type Kwargs = Readonly<Record<string, Json>>

function fileText(kwargs: Kwargs): string {
  return `${JSON.stringify(kwargs, null, 2)}\n`
}

/**
 * Serializes the kwargs as one line of JSON. Escapes everything that could be interpolated: `$NAME` in any Airflow
 * setting, `%` in airflow.cfg, and `{{` in Helm.
 */
function inOneLine(kwargs: Kwargs | readonly string[]): string {
  return JSON.stringify(kwargs)
    .replaceAll('$', String.raw`\u0024`)
    .replaceAll('%', String.raw`\u0025`)
    .replaceAll(/(?<=\{)\{/g, String.raw`\u007b`)
}

export type LayoutOptions = Pick<BackendOptions, 'mount' | 'connectionsPath' | 'variablesPath' | 'configPath'>

/** Returns the kwargs that say where the entries are. */
export function layoutKwargs({ mount, connectionsPath, variablesPath, configPath }: LayoutOptions): Kwargs {
  return {
    mount_point: mount,
    kv_engine_version: 2,
    connections_path: oneOrList(connectionsPath),
    variables_path: oneOrList(variablesPath),
    // Pass `null` explicitly if Vault stores no configuration options. Without a `config_path` kwarg, Airflow would
    // query Vault for every `*_secret` option.
    config_path: configPath ?? null,
  }
}

/** Builds the backend kwargs. `login` contains `auth_type` and the arguments for that auth method. */
function kwargsWith(login: Kwargs, options: BackendOptions): Kwargs {
  const { address, authMount, namespace, caCert } = options
  const { clientCert, skipVerify = false, isLocal } = options
  const { hostname } = parseAddress(address)
  return {
    url: address.replace(/\/+$/, ''),
    ...login,
    ...layoutKwargs(options),
    // Omit the mount path if it equals the auth method's name, such as `approle`. That is the provider's default.
    ...(authMount === login['auth_type'] ? {} : { auth_mount_point: authMount }),
    ...(namespace === undefined || namespace === '' ? {} : { namespace }),
    ...(skipVerify ? { verify: false } : caCert === undefined ? {} : { verify: caCert }),
    ...(clientCert === undefined ? {} : { cert: clientCert }),
    ...((isLocal ?? isLoopbackHost(hostname)) ? { proxies: { no_proxy: hostname.replaceAll(/[[\]]/g, '') } } : {}),
    ...((skipVerify || caCert !== undefined) && sessionOverridesVerify(options.providerVersion)
      ? { session: null }
      : {}),
    // Turn off team paths. Otherwise, with `[core] multi_team`, the provider would look for a team's secrets in a
    // subfolder named after the team.
    ...(isAtLeast(parseVersion(options.providerVersion, 'provider'), [4, 6, 0])
      ? { use_team_secrets_path: false }
      : {}),
  }
}

/**
 * Checks whether this provider version ignores the `verify` kwarg and VAULT_CACERT. Such versions create an HTTP
 * session for hvac, and the session's TLS setting takes precedence. As a workaround, a `session` key in the kwargs
 * stops the provider from creating that session.
 */
function sessionOverridesVerify(providerVersion: string): boolean {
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
    if (paths.length > 1 && !supportsPathLists(options.providerVersion))
      throw new AirflowSettingsError(
        name,
        `provider ${options.providerVersion} accepts only one folder for ${name}, not a list`,
      )
  }
  if (caCert !== undefined) checkFile('caCert', caCert)
  if (clientCert !== undefined) checkFile('clientCert', clientCert)
}

function checkFile(name: 'kwargsFile' | 'caCert' | 'clientCert' | 'tokenFile', path: string): void {
  if (!path.startsWith('/'))
    throw new AirflowSettingsError(
      name,
      `${name} must be an absolute path, because Airflow's processes run in different working directories`,
    )
  if (/\p{Cc}/u.test(path)) throw new AirflowSettingsError(name, `${name} must not contain control characters`)
}

/** Validates a Vault path. Secret folders must not start with `data/`, because hvac adds that prefix itself. */
function checkPath(name: string, path: string): void {
  const segments = path.split('/')
  const isInvalid = segments.some(
    (segment) => segment === '' || segment === '.' || segment === '..' || /[\p{Cc}?#%]/u.test(segment),
  )
  if (isInvalid)
    throw new AirflowSettingsError(
      name,
      `invalid ${name} ${JSON.stringify(path)}: expected names separated by "/", with no leading or trailing "/"`,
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
    throw new AirflowSettingsError('address', 'the Vault address must be an http or https URL')
  }
  if (url.username !== '' || url.password !== '' || url.search !== '' || url.hash !== '') {
    throw new AirflowSettingsError('address', 'the Vault address must not contain credentials, a query or a fragment')
  }
  return url
}

/**
 * Checks whether this Airflow version reads `backend_kwargs_cmd`. Versions before 2.6.2 silently ignore that setting.
 */
export function readsKwargsCommand(airflowVersion: string): boolean {
  return isAtLeast(parseVersion(airflowVersion, 'airflow'), [2, 6, 2])
}

function ignoredWarnings({ airflowVersion, platform }: SettingsOptions): string[] {
  return platform !== undefined || readsKwargsCommand(airflowVersion)
    ? []
    : [
        `Airflow ${airflowVersion} does not support backend_kwargs_cmd: set backend_kwargs to the contents of the kwargs file instead`,
      ]
}

export function transportWarnings(address: string): string[] {
  const { protocol, hostname, host } = parseAddress(address)
  return protocol === 'https:' || isLoopbackHost(hostname)
    ? []
    : [
        `Airflow would exchange credentials and secrets with ${host} in plaintext: configure a TLS certificate for Vault and use https`,
      ]
}
