/**
 * Finds the Vault of an environment, and the token with which this command logs in there.
 *
 * The address is VAULT_ADDR, else that of the running embedded server, else the one in plenum.yaml. The token is
 * VAULT_TOKEN, else the one of the operator's AppRole for the embedded server, else that of `plenum cluster login`,
 * else the one that the environment's `auth` gives.
 *
 * Invariant: credentials go only to the server that they belong to. If VAULT_ADDR is set in an embedded environment,
 * the operator's credentials are not used, and a token has to be given.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Pace } from '../../base/concurrency/index.ts'
import {
  HubReferenceError,
  type Reference,
  resolveText,
  unsetVariable,
  type VaultAuth,
  type VaultTarget,
} from '../../hub/index.ts'
import { type Sensitive } from '../../base/sensitive/index.ts'
import { isLoopbackHost } from '../../base/text/index.ts'
import {
  appRoleToken,
  Cluster,
  fileToken,
  type LocalServer,
  newPace,
  readCertificates,
  readVaultEnvironment,
  staticToken,
  type TokenProvider,
  VaultClient,
  type VaultClientOptions,
  type VaultEnvironment,
} from '../../vault/index.ts'
import type { ContainerEndpoint } from './container-listener.ts'
import { readCredentials } from './credential-files.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { callFor, type OpenHub, shown } from './open-hub.ts'
import { tokensOf } from './role-login.ts'
import { findRunning } from './running.ts'
import { readSession } from './saved-session.ts'
import type { RunningServer } from './server-file.ts'
import { homeOf } from './process-env.ts'

/** How to reach a Vault, without a token. */
export interface Endpoint {
  readonly kind: 'embedded' | 'remote'
  readonly address: string
  /**
   * The address for Airflow, if it differs: `airflow_address`, or the usual address of an embedded server that runs
   * only during this command.
   */
  readonly airflowAddress?: string | undefined
  /** Where the address comes from: `plenum.yaml`, `VAULT_ADDR`, `plenum up`. */
  readonly source: string
  /** Identifies the embedded store. Undefined for any other Vault. */
  readonly storeId: string | undefined
  /** Where containers reach the embedded server, if it listens for them. */
  readonly containers?: ContainerEndpoint | undefined
  readonly namespace: string | undefined
  /** Absolute path of a PEM file, for Airflow's settings. */
  readonly caCertFile: string | undefined
  readonly connection: Omit<VaultClientOptions, 'tokens' | 'pace'> & { readonly pace: Pace }
}

/** The address if neither VAULT_ADDR nor plenum.yaml has one. */
export const DEFAULT_ADDRESS = 'http://127.0.0.1:8200'

/** @throws {CommandError} when the environment is embedded and its server does not run. */
export async function endpointOf(hub: OpenHub, env: NodeJS.ProcessEnv = hub.env.all()): Promise<Endpoint> {
  const vault = readVaultEnvironment(env)
  const { target } = hub
  checkAddress(vault)
  if (target.kind === 'embedded' && vault.address === undefined) {
    const running = await findRunning(hub.run)
    if (running === undefined) throw notRunning(hub)
    return embeddedEndpoint(running)
  }
  const declared = target.kind === 'remote' ? target : undefined
  const files = {
    caCertFile: vault.caCertFile ?? declared?.caCert,
    caCertText: vault.caCertText,
    caCertFolder: vault.caCertFolder,
    clientCertFile: vault.clientCertFile ?? declared?.clientCert,
    clientKeyFile: vault.clientKeyFile ?? declared?.clientKey,
  }
  const place = `${shown(hub.hub.file)}: environments.${hub.environment}.vault`
  const names = {
    caCertFile: vault.caCertFile === undefined ? `${place}.ca_cert` : 'VAULT_CACERT',
    clientCertFile: vault.clientCertFile === undefined ? `${place}.client_cert` : 'VAULT_CLIENT_CERT',
    clientKeyFile: vault.clientKeyFile === undefined ? `${place}.client_key` : 'VAULT_CLIENT_KEY',
  }
  const { address, otherAddresses, airflowAddress } = addressesOf(vault.address, declared)
  const namespace = vault.namespace ?? declared?.namespace
  return {
    kind: 'remote',
    address,
    airflowAddress,
    source: vault.address === undefined ? 'plenum.yaml' : 'VAULT_ADDR',
    storeId: undefined,
    namespace,
    caCertFile: files.caCertFile,
    connection: {
      address,
      otherAddresses,
      namespace,
      ...(await readCertificates(files, names)),
      ...tuning(vault),
      ...ofOneServer(vault.address === undefined ? `the address in ${shown(hub.hub.file)}` : 'VAULT_ADDR'),
    },
  }
}

/** False if VAULT_ADDR leads to another Vault than the environment's own. */
export function isDeclared({ target }: Pick<OpenHub, 'target'>, { kind, address }: Endpoint): boolean {
  if (target.kind === 'embedded') return kind === 'embedded'
  return [target.address, target.airflowAddress, ...target.otherAddresses].includes(address)
}

export function isLoopback(address: string): boolean {
  return isLoopbackHost(new URL(address).hostname)
}

type RemoteTarget = Extract<VaultTarget, { kind: 'remote' }>
type Addresses = Pick<RemoteTarget, 'address'> & Partial<Pick<RemoteTarget, 'otherAddresses' | 'airflowAddress'>>

/**
 * `given` is VAULT_ADDR, and counts before the declared `address`. If plenum.yaml does not name it at all, it leads to
 * another Vault, to which the declared nodes do not belong.
 */
export function addressesOf(given: string | undefined, declared: RemoteTarget | undefined): Addresses {
  if (given === undefined || declared === undefined) return declared ?? { address: given ?? DEFAULT_ADDRESS }
  const { address, otherAddresses, airflowAddress } = declared
  const wanted = given.replace(/\/+$/, '')
  const nodes = [address, ...otherAddresses]
  if (wanted !== airflowAddress && !nodes.includes(wanted)) return { address: given }
  return { address: wanted, otherAddresses: nodes.filter((node) => node !== wanted), airflowAddress }
}

/**
 * How to reach a server of which only the address was given. The `VAULT_*` variables have the rest, such as
 * certificates.
 * @throws {CommandError} if the address is no http or https URL
 */
export async function endpointAt(address: string, source: string, env: NodeJS.ProcessEnv): Promise<Endpoint> {
  const vault = readVaultEnvironment(env)
  if (!/^https?:\/\/./.test(address)) throw noAddress(source)
  const { namespace, caCertFile } = vault
  const connection = {
    address,
    namespace,
    ...(await readCertificates(vault)),
    ...tuning(vault),
    ...ofOneServer(source),
  }
  return { kind: 'remote', address, source, storeId: undefined, namespace, caCertFile, connection }
}

/** `local` is a server in this process, which gets its requests without a connection. */
export function embeddedEndpoint(
  { address, storeId, containers }: Pick<RunningServer, 'address' | 'storeId' | 'containers'>,
  local?: LocalServer,
): Endpoint {
  return {
    kind: 'embedded',
    address,
    source: 'plenum up',
    storeId,
    containers,
    namespace: undefined,
    caCertFile: undefined,
    // No retries: there is no network in between that could recover, so they would only delay the error.
    connection: { address, local, maxRetries: 0, pace: newPace() },
  }
}

/** The operator's client. Connects to nothing yet. @throws {CommandError} if there is no token. */
export function openOperator(hub: OpenHub, endpoint: Endpoint, env: NodeJS.ProcessEnv = hub.env.all()): VaultClient {
  return openClient(endpoint, operatorTokens(hub, endpoint, env))
}

export function openClient(endpoint: Endpoint, tokens: TokenProvider): VaultClient {
  return new VaultClient({ ...endpoint.connection, tokens })
}

/** The token in VAULT_TOKEN, else the one that `vault login` saved. @throws {CommandError} if there is neither. */
export function ambientTokens(env: NodeJS.ProcessEnv, where = ''): TokenProvider {
  const { token } = readVaultEnvironment(env)
  if (token !== undefined) return staticToken(token)
  const file = join(homeOf(env), '.vault-token')
  if (existsSync(file)) return fileToken(file)
  throw new CommandError('token-missing', `no token${where}`, {
    hint: 'set VAULT_TOKEN, log in with `vault login` or `plenum cluster login`, or declare `auth` for the environment in plenum.yaml',
  })
}

/** The operator's token, from the first place that has one. @throws {CommandError} if there is none. */
export function operatorTokens(
  hub: OpenHub,
  endpoint: Endpoint,
  env: NodeJS.ProcessEnv = hub.env.all(),
): TokenProvider {
  const { token } = readVaultEnvironment(env)
  if (token !== undefined) return staticToken(token)
  if (endpoint.storeId !== undefined) return embeddedTokens(hub, endpoint.storeId)
  const session = readSession(hub, endpoint)
  if (session !== undefined) return staticToken(session)
  return declaredTokens(hub, hub.target.kind === 'remote' ? hub.target.auth : { kind: 'ambient' })
}

function embeddedTokens(hub: OpenHub, storeId: string): TokenProvider {
  const files = hub.config.operator(storeId)
  const credentials = readCredentials(files)
  if (credentials === undefined) {
    throw new CommandError('operator-credentials-missing', `no operator credentials in ${files.folder}`, {
      hint: '`plenum down`, then `plenum up` issues new ones; or give a token with VAULT_TOKEN',
    })
  }
  return tokensOf(credentials)
}

function declaredTokens(hub: OpenHub, auth: VaultAuth): TokenProvider {
  switch (auth.kind) {
    case 'ambient':
      return ambientTokens({ HOME: hub.env.get('HOME') }, ` for environment ${hub.environment}`)
    case 'token':
      return staticToken(credential(hub, 'token', auth.token))
    case 'approle':
      return appRoleToken({
        mount: auth.mount,
        roleId: credential(hub, 'approle.role_id', auth.roleId),
        secretId: credential(hub, 'approle.secret_id', auth.secretId),
        now: Date.now,
      })
  }
}

/**
 * Resolves one reference of this environment's `auth` and no others: what other environments refer to may not be
 * available here.
 */
function credential(hub: OpenHub, field: string, reference: Reference): Sensitive<string> {
  try {
    return resolveText(reference, hub)
  } catch (cause) {
    const [missing] = cause instanceof HubReferenceError ? cause.missing : []
    if (missing === undefined) throw cause
    const absent =
      missing.kind === 'env' ? `${unsetVariable(missing.name)} is not set` : 'the file of this reference cannot be read'
    const what = missing.reason ?? absent
    throw new CommandError(
      'environment-auth',
      `${shown(hub.hub.file)}: environments.${hub.environment}.vault.auth.${field}: ${what}`,
      {
        hint: missing.kind === 'env' ? 'set it, or give a token with VAULT_TOKEN' : 'is it there, and may you read it?',
        cause,
      },
    )
  }
}

/** Settings that all clients of one command share. */
function ofOneServer(addressFrom: string): {
  readonly addressFrom: string
  readonly pace: Pace
  readonly cluster: Cluster
} {
  return { addressFrom, pace: newPace(), cluster: new Cluster() }
}

function tuning(vault: VaultEnvironment): Partial<VaultClientOptions> {
  const { tlsServerName, skipVerify, timeoutMs, maxRetries } = vault
  return { tlsServerName, skipVerify, timeoutMs, maxRetries }
}

/** Checks VAULT_ADDR. An address in plenum.yaml was checked when the file was read. */
function checkAddress({ address }: VaultEnvironment): void {
  if (address === undefined || /^https?:\/\/./.test(address)) return
  throw noAddress('VAULT_ADDR')
}

function noAddress(source: string): CommandError {
  return new CommandError('vault-setting', `${source} is no http or https URL`, {
    hint: 'for example https://vault.example.com:8200; without VAULT_ADDR the environment in plenum.yaml decides',
  })
}

function notRunning(hub: OpenHub): CommandError {
  const { name } = hub.hub
  const whose = hub.environment === hub.stores.first ? name : `${name} for ${hub.environment}`
  return new CommandError('embedded-not-running', `the embedded server of ${whose} is not running`, {
    hint: `\`${callFor('up', hub)}\` starts it (in another terminal, or with --detach)`,
  })
}
