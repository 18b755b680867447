/**
 * Checks that a server is the environment's own Vault before a stored credential is sent to it. Addresses listed in
 * plenum.yaml need no check. Any other address comes from VAULT_ADDR. The server at such an address must report one of
 * these cluster IDs:
 * - The ID in PLENUM_VAULT_CLUSTER_ID.
 * - The ID recorded with the credentials that are about to be sent.
 * - The ID reported by a declared address or by the running embedded server.
 * - If neither of those responds, an ID recorded for any role.
 *
 * If the cluster IDs cannot be compared, Plenum uses VAULT_TOKEN to read a role ID from the server. It compares that
 * role ID with the one on this machine. If that is not possible either, `acceptUnknown` decides.
 */
import { existsSync } from 'node:fs'
import { usageError } from '../../base/findings/failure.ts'
import { accessOf, AUTH_MOUNT, shortRoleName } from '../../hub/index.ts'
import { clusterIdsAt, readClusterId } from '../../vault/cluster-id.ts'
import { readRoleId, readVaultEnvironment, staticToken, VaultError } from '../../vault/index.ts'
import { type CredentialFiles, readCredentials } from './credential-files.ts'
import { type Endpoint, isDeclared, openClient } from './endpoint.ts'
import { readRecord } from './issue-record.ts'
import { type OpenHub, runOf } from './open-hub.ts'
import { readServerFile } from './server-file.ts'
import { vaultRequest } from './vault-consent.ts'
import { withClient } from '../../vault/with-client.ts'

export interface RoleFolder {
  /** The role's name in Vault. */
  readonly name: string
  readonly files: CredentialFiles
}

export interface ServerCheck {
  /**
   * The role whose credentials are about to be sent. If omitted, the folders of all the environment's roles are
   * checked.
   */
  readonly role?: RoleFolder | undefined
  /**
   * Accepts the server if Plenum has no way to confirm its identity. This is for pipelines and containers that cannot
   * reach the declared address and know the server only through VAULT_ADDR.
   */
  readonly acceptUnknown?: boolean
}

/**
 * @throws {CommandError} if the server is a different Vault, or its identity cannot be confirmed
 * @throws {VaultError} if the server is sealed or unavailable
 */
export async function requireOwnServer(hub: OpenHub, endpoint: Endpoint, check: ServerCheck = {}): Promise<void> {
  if (isDeclared(hub, endpoint)) return
  const { target, environment } = hub
  const roles = check.role === undefined ? roleFolders(hub) : [check.role]
  const reported = await readClusterId(endpoint.connection)
  const given = hub.env.get('PLENUM_VAULT_CLUSTER_ID') || undefined
  const recorded = recordedIds(roles)
  if (reported !== undefined && (reported === given || (check.role !== undefined && recorded.includes(reported))))
    return
  const declared = await declaredIds(hub, endpoint)
  // If the Vault declared in plenum.yaml responds, trust the cluster ID that it reports over the IDs saved with other
  // roles' credentials.
  const isOutranked = check.role === undefined && declared.length > 0
  const known = [given, ...declared, ...(isOutranked ? [] : recorded)].filter((id) => id !== undefined)
  if (reported !== undefined && known.includes(reported)) return
  if (reported !== undefined && known.length > 0)
    throw usageError(
      `VAULT_ADDR points to a Vault that does not belong to environment ${environment}`,
      'unset VAULT_ADDR',
    )
  // A stopped embedded server reports no cluster ID, but it does not count as unknown. A store on disk shows that the
  // environment's Vault is on this machine.
  const isUnknown = known.length === 0 && !(target.kind === 'embedded' && existsSync(hub.run.vault))
  if ((await showsRoleId(hub, endpoint, roles)) ?? (isUnknown && check.acceptUnknown === true)) return
  const confirm = reported === undefined ? '' : `set PLENUM_VAULT_CLUSTER_ID=${reported} or `
  throw usageError(
    `cannot confirm that VAULT_ADDR points to the Vault of environment ${environment}, so no stored credentials were sent`,
    `unset VAULT_ADDR; if it does point to the right Vault, ${confirm}declare the address in plenum.yaml`,
  )
}

/**
 * Throws if the endpoint is the Vault of another environment. For example, if VAULT_ADDR points to dev, a command with
 * `-e prod` must not write prod's values there. This check applies to personal tokens and accepts every other server.
 * @throws the same errors as `requireOwnServer`
 */
export async function refuseOtherEnvironment(hub: OpenHub, endpoint: Endpoint): Promise<void> {
  const { environments } = hub.hub
  if (environments.size === 1 || isDeclared(hub, endpoint)) return
  const others = [...environments]
    .filter(([environment]) => environment !== hub.environment)
    .map(([environment, target]) => ({
      ...hub,
      environment,
      target,
      run: runOf(hub, environment),
    }))
  if (others.some((other) => isDeclared(other, endpoint)) || (await reportsIdOf(others, hub, endpoint)))
    await requireOwnServer(hub, endpoint, { acceptUnknown: true })
}

/**
 * Returns whether the server reports the cluster ID of one of the `others`. The other environments are contacted only
 * if the reported ID differs from this environment's cluster ID.
 */
async function reportsIdOf(others: readonly OpenHub[], hub: OpenHub, endpoint: Endpoint): Promise<boolean> {
  const idsOf = async (one: OpenHub) => [...(await declaredIds(one, endpoint)), ...recordedIds(roleFolders(one))]
  const reported = await readClusterId(endpoint.connection)
  if (reported === undefined || reported === hub.env.get('PLENUM_VAULT_CLUSTER_ID')) return false
  const own = await idsOf(hub)
  return own.some((id) => id !== reported) && (await Promise.all(others.map(idsOf))).flat().includes(reported)
}

function recordedIds(roles: readonly RoleFolder[]): string[] {
  return roles.flatMap(({ files }) => readRecord(files).clusterId ?? [])
}

async function declaredIds(hub: OpenHub, { connection }: Endpoint): Promise<string[]> {
  const { target, run, consent } = hub
  if (target.kind === 'embedded') return [readServerFile(run)?.storeId].filter((id) => id !== undefined)
  const addresses = [target.address, ...target.otherAddresses]
  // The request has no token, but a client certificate is also a credential and must not be sent without consent.
  const isAnonymous = consent?.isWithheld(vaultRequest(hub, addresses)) === true
  return clusterIdsAt(
    addresses,
    isAnonymous ? { ...connection, clientCert: undefined, clientKey: undefined } : connection,
  )
}

function roleFolders({ hub, target, run, environment }: OpenHub): RoleFolder[] {
  const { roles } = accessOf(hub, target)
  return roles.map((role) => ({ name: role.name, files: run.credentials(environment, shortRoleName(role)) }))
}

/**
 * Returns whether the server reports the role ID that is stored on this machine. Role IDs are random, so only the
 * server that issued a role ID can know it. Returns undefined if the check is impossible, because either a token or a
 * local role ID is missing.
 */
async function showsRoleId(
  { env }: OpenHub,
  endpoint: Endpoint,
  roles: readonly RoleFolder[],
): Promise<boolean | undefined> {
  const { token } = readVaultEnvironment(env.all())
  const role = roles.find(({ files }) => readCredentials(files) !== undefined)
  if (token === undefined || role === undefined) return undefined
  const client = openClient(endpoint, staticToken(token))
  try {
    const shown = await withClient(client, () => readRoleId(client, AUTH_MOUNT, role.name))
    return shown !== undefined && shown === readCredentials(role.files)?.roleId
  } catch (error) {
    if (error instanceof VaultError && ['vault-denied', 'vault-not-found'].includes(error.code)) return false
    throw error
  }
}
