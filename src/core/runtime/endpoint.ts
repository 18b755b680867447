/**
 * Finds the Vault of an environment. In order of precedence, the address comes from VAULT_ADDR, the running embedded
 * server, or plenum.yaml. `connect.ts` handles the login.
 *
 * Invariant: `endpointOf` returns an address from the hub's files only with the user's consent (consent.ts).
 */
import { existsSync } from 'node:fs'
import type { VaultTarget } from '../../hub/index.ts'
import { redeployHint } from '../../hub/formats/heartbeat-format.ts'
import { CRON_JOB_VARIABLE, DEPLOYMENT_VARIABLE } from '../../hub/access/job-account.ts'
import { isLoopbackHost } from '../../base/text/index.ts'
import {
  Cluster,
  type LocalServer,
  newPace,
  readCertificates,
  readVaultEnvironment,
  type TokenProvider,
  VaultClient,
  type VaultEnvironment,
} from '../../vault/index.ts'
import type { Endpoint } from './endpoint-type.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from './open-hub.ts'
import { findRunning } from './embedded/running.ts'
import { readSession } from './saved-session.ts'
import type { RunningServer } from './embedded/server-file.ts'
import { findRunningService, serviceNotRunning } from './service/running.ts'
import { requireStoreConsent } from './store-location.ts'
import { requireVaultConsent, vaultRequest } from './vault-consent.ts'
import { mayBeOwnServer, proxySettings } from '../../vault/proxy.ts'
import { plenum } from '../../base/findings/command-line.ts'

export type { Endpoint }

/**
 * The hint for a denied request on the embedded server. It suggests a restart, because the operator's permissions are
 * updated from plenum.yaml only when the server starts.
 */
const embeddedDenied = (): string =>
  `the embedded server needs no token: unset VAULT_TOKEN, or use a token whose policies allow this request\nto refresh the operator's permissions, run ${plenum('down')}, then ${plenum('up')}`

const JOB_TLS =
  "this CronJob has its own copy of Vault's CA and address. If either has changed, schedule the job again with `--schedule kubernetes` and apply the manifests. Alternatively, update the files on the volume claim plenum-hub"

/** The address used if neither VAULT_ADDR nor plenum.yaml specifies one. */
export const DEFAULT_ADDRESS = 'http://127.0.0.1:8200'

/** @throws {CommandError} if the embedded server is not running, or the user does not accept the address. */
export async function endpointOf(hub: OpenHub, env: NodeJS.ProcessEnv = hub.env.all()): Promise<Endpoint> {
  return hub.visitor?.endpoint ?? afterConsent(hub, await locateVault(hub, env))
}

/** Returns the endpoint once credentials may be sent to it. @throws {CommandError} */
export async function afterConsent(hub: OpenHub, endpoint: Endpoint): Promise<Endpoint> {
  if (endpoint.kind === 'service') return endpoint
  const { address, storeId, source, connection } = endpoint
  const { otherAddresses = [] } = connection
  // If the unseal key is in the user's configuration folder, this is the user's own embedded server and needs no
  // consent.
  if (storeId !== undefined && existsSync(hub.config.unsealKey(storeId))) return endpoint
  const request = vaultRequest(hub, [address, ...otherAddresses])
  if (source === 'VAULT_ADDR') {
    // The user set VAULT_ADDR, so Plenum can use that address without asking. But the failover addresses come from
    // plenum.yaml and would also receive the token, so they require the user's consent.
    if (otherAddresses.length === 0 || readSession(hub, endpoint) !== undefined) return endpoint
    if (hub.consent?.isWithheld(request) === true)
      return { ...endpoint, connection: { ...connection, otherAddresses: [] } }
  }
  await requireVaultConsent(hub, request)
  return endpoint
}

/**
 * Like `endpointOf`, but skips the consent check. Only for callers that send none of the user's stored credentials.
 * @throws {CommandError}
 */
export async function locateVault(hub: OpenHub, env: NodeJS.ProcessEnv = hub.env.all()): Promise<Endpoint> {
  const vault = readVaultEnvironment(env)
  const { target } = hub
  // An address from plenum.yaml was already validated when the file was read.
  if (vault.address !== undefined) requireUrl(vault.address, 'VAULT_ADDR')
  if (target.kind === 'embedded' && vault.address === undefined) {
    const running = hub.borrowed ?? (await findRunning(hub.run))
    if (running !== undefined) return embeddedEndpoint(running)
    requireStoreConsent(hub)
    throw notRunning(hub)
  }
  if (target.kind === 'service' && vault.address === undefined) {
    const running = await findRunningService(hub)
    if (running === undefined) throw serviceNotRunning(hub)
    return running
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
      ...((declared !== undefined || !mayBeOwnServer(address)) && proxySettings(address, env)),
      ...(env[CRON_JOB_VARIABLE] && { tlsHint: JOB_TLS }),
      ...(env[DEPLOYMENT_VARIABLE] && {
        tlsHint: `check \`ca_cert\` in plenum.yaml, ${redeployHint()}`,
        // The other addresses are for machines outside the cluster, and the monitor would report them as down.
        ...(address === airflowAddress && { otherAddresses: [] }),
      }),
      ...sharedSettings(vault, vault.address === undefined ? `the address in ${shown(hub.hub.file)}` : 'VAULT_ADDR'),
    },
  }
}

/**
 * Returns false if VAULT_ADDR is set to an address that plenum.yaml does not list. Such an address may still lead to
 * the hub's Vault: see own-server.ts.
 */
export function isDeclared({ target }: Pick<OpenHub, 'target'>, { kind, address }: Endpoint): boolean {
  if (target.kind !== 'remote') return kind === target.kind
  return [target.address, target.airflowAddress, ...target.otherAddresses].includes(address)
}

export function isLoopback(address: string): boolean {
  return isLoopbackHost(new URL(address).hostname)
}

type RemoteTarget = Extract<VaultTarget, { kind: 'remote' }>
type Addresses = Pick<RemoteTarget, 'address'> & Partial<Pick<RemoteTarget, 'otherAddresses' | 'airflowAddress'>>

/**
 * Returns the addresses to use. `given` is VAULT_ADDR and takes precedence over the declared `address`. If plenum.yaml
 * does not list `given`, Plenum treats it as a different Vault and does not use the declared nodes.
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
 * Returns the endpoint for an explicit address. Other settings, such as certificates, come from the `VAULT_*`
 * variables.
 * @throws {CommandError} if the address is not an http or https URL
 */
export async function endpointAt(address: string, source: string, env: NodeJS.ProcessEnv): Promise<Endpoint> {
  const vault = readVaultEnvironment(env)
  requireUrl(address, source)
  const { namespace, caCertFile } = vault
  const connection = {
    address,
    namespace,
    ...(await readCertificates(vault)),
    ...sharedSettings(vault, source),
    ...(!mayBeOwnServer(address) && proxySettings(address, env)),
  }
  return { kind: 'remote', address, source, storeId: undefined, namespace, caCertFile, connection }
}

/**
 * Returns the endpoint of an embedded server. Pass `local` to send requests directly to a server in this process,
 * without a network connection.
 */
export function embeddedEndpoint(
  { address, storeId }: Pick<RunningServer, 'address' | 'storeId'>,
  local?: LocalServer,
): Endpoint {
  return {
    kind: 'embedded',
    address,
    source: 'plenum up',
    storeId,
    namespace: undefined,
    caCertFile: undefined,
    // No retries: the server is local, so there are no transient network errors and retries would only delay the
    // failure.
    connection: { address, local, maxRetries: 0, pace: newPace() },
  }
}

export function openClient(endpoint: Endpoint, tokens: TokenProvider): VaultClient {
  const deniedHint = tokens.deniedHint ?? (endpoint.kind === 'embedded' ? embeddedDenied() : undefined)
  return new VaultClient({ ...endpoint.connection, tokens, deniedHint })
}

/** Settings that all clients of one command share. */
function sharedSettings(vault: VaultEnvironment, addressFrom: string): Omit<Endpoint['connection'], 'address'> {
  const { tlsServerName, skipVerify, timeoutMs, maxRetries } = vault
  return { tlsServerName, skipVerify, timeoutMs, maxRetries, addressFrom, pace: newPace(), cluster: new Cluster() }
}

function requireUrl(address: string, source: string): void {
  if (/^https?:\/\/./.test(address)) return
  throw new CommandError('vault-setting', `${source} is not a valid http or https URL`, {
    hint: 'use an address such as https://vault.example.com:8200; if VAULT_ADDR is not set, the address comes from plenum.yaml',
  })
}

export function notRunning(hub: OpenHub): CommandError {
  const { name } = hub.hub
  const whose = hub.environment === hub.stores.first ? name : `${name} for ${hub.environment}`
  return new CommandError('embedded-not-running', `the embedded server of ${whose} is not running`, {
    hint: `start it with ${plenum('up', hub.environment)} (in another terminal, or with --detach)`,
  })
}
