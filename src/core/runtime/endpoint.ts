/**
 * Finds the Vault of an environment: the address in VAULT_ADDR, else that of the running embedded server, else the one
 * in plenum.yaml. `connect.ts` logs in there.
 *
 * Invariant: `endpointOf` returns an address from the hub's files only with the user's consent (consent.ts).
 */
import { existsSync } from 'node:fs'
import type { Pace } from '../../base/concurrency/index.ts'
import type { VaultTarget } from '../../hub/index.ts'
import { CRON_JOB_VARIABLE } from '../../hub/job-account.ts'
import { isLoopbackHost } from '../../base/text/index.ts'
import {
  Cluster,
  type LocalServer,
  newPace,
  readCertificates,
  readVaultEnvironment,
  type TokenProvider,
  VaultClient,
  type VaultClientOptions,
  type VaultEnvironment,
} from '../../vault/index.ts'
import type { ContainerEndpoint } from './container-listener.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { callFor, type OpenHub, shown } from './open-hub.ts'
import { findRunning } from './running.ts'
import { readSession } from './saved-session.ts'
import type { RunningServer } from './server-file.ts'
import { requireStoreConsent } from './store-location.ts'
import { requireVaultConsent, vaultRequest } from './vault-consent.ts'

/** The operator of an embedded store may do what plenum.yaml needed when it was last started. */
const EMBEDDED_DENIED =
  'the embedded server needs no token: unset VAULT_TOKEN, or use one whose policies allow it\n`plenum down`, then `plenum up` renews what the operator may do'

const JOB_TLS =
  "this CronJob has its own copy of Vault's CA and address: if they changed, run its command with `--schedule kubernetes` again and apply its manifests, or update the claim plenum-hub"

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

/** @throws {CommandError} if the embedded server does not run, or the user does not accept the address. */
export async function endpointOf(hub: OpenHub, env: NodeJS.ProcessEnv = hub.env.all()): Promise<Endpoint> {
  const endpoint = await locateVault(hub, env)
  const { address, storeId, source, connection } = endpoint
  const { otherAddresses = [] } = connection
  // Only the user's own embedded server has its key in the user's configuration folder.
  if (storeId !== undefined && existsSync(hub.config.unsealKey(storeId))) return endpoint
  const request = vaultRequest(hub, [address, ...otherAddresses])
  if (source === 'VAULT_ADDR') {
    // The user chose this address, but not the other nodes, which get the token if the first one fails.
    if (otherAddresses.length === 0 || readSession(hub, endpoint) !== undefined) return endpoint
    if (hub.consent?.isWithheld(request) === true)
      return { ...endpoint, connection: { ...connection, otherAddresses: [] } }
  }
  await requireVaultConsent(hub, request)
  return endpoint
}

/** Like `endpointOf`, without consent: for callers that send none of the user's stored credentials. @throws {CommandError} */
export async function locateVault(hub: OpenHub, env: NodeJS.ProcessEnv = hub.env.all()): Promise<Endpoint> {
  const vault = readVaultEnvironment(env)
  const { target } = hub
  // An address in plenum.yaml was checked when the file was read.
  if (vault.address !== undefined) requireUrl(vault.address, 'VAULT_ADDR')
  if (target.kind === 'embedded' && vault.address === undefined) {
    const running = hub.borrowed ?? (await findRunning(hub.run))
    if (running !== undefined) return embeddedEndpoint(running)
    requireStoreConsent(hub)
    throw notRunning(hub)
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
      ...(env[CRON_JOB_VARIABLE] && { tlsHint: JOB_TLS }),
      ...sharedSettings(vault, vault.address === undefined ? `the address in ${shown(hub.hub.file)}` : 'VAULT_ADDR'),
    },
  }
}

/** False if VAULT_ADDR is an address that plenum.yaml does not name. It may still be the same Vault: see own-server.ts. */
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
  requireUrl(address, source)
  const { namespace, caCertFile } = vault
  const connection = { address, namespace, ...(await readCertificates(vault)), ...sharedSettings(vault, source) }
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

export function openClient(endpoint: Endpoint, tokens: TokenProvider): VaultClient {
  const deniedHint = tokens.deniedHint ?? (endpoint.storeId === undefined ? undefined : EMBEDDED_DENIED)
  return new VaultClient({ ...endpoint.connection, tokens, deniedHint })
}

/** Settings that all clients of one command share. */
function sharedSettings(vault: VaultEnvironment, addressFrom: string): Omit<Endpoint['connection'], 'address'> {
  const { tlsServerName, skipVerify, timeoutMs, maxRetries } = vault
  return { tlsServerName, skipVerify, timeoutMs, maxRetries, addressFrom, pace: newPace(), cluster: new Cluster() }
}

function requireUrl(address: string, source: string): void {
  if (/^https?:\/\/./.test(address)) return
  throw new CommandError('vault-setting', `${source} is no http or https URL`, {
    hint: 'for example https://vault.example.com:8200; without VAULT_ADDR the environment in plenum.yaml decides',
  })
}

export function notRunning(hub: OpenHub): CommandError {
  const { name } = hub.hub
  const whose = hub.environment === hub.stores.first ? name : `${name} for ${hub.environment}`
  return new CommandError('embedded-not-running', `the embedded server of ${whose} is not running`, {
    hint: `\`${callFor('up', hub)}\` starts it (in another terminal, or with --detach)`,
  })
}
