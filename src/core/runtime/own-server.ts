/**
 * Checks that a server is the environment's own Vault before it gets a stored credential. An address that plenum.yaml
 * names needs no check. Any other, which can only come from VAULT_ADDR, has to report a cluster ID that is
 *
 * 1. set in PLENUM_VAULT_CLUSTER_ID, or recorded with the credentials that are to be sent; or
 * 2. reported by a declared address or the running embedded server; if neither answers, recorded for any role.
 *
 * If there are no two IDs to compare, the server has to show VAULT_TOKEN the role ID that this machine holds. If
 * that cannot be asked either, `acceptUnknown` decides.
 */
import { existsSync } from 'node:fs'
import { wrongCall } from '../../base/findings/failure.ts'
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
  /** The role whose credentials are to be sent. Without it, the folder of any role of the environment counts. */
  readonly role?: RoleFolder | undefined
  /**
   * Accept the server if nothing at all is known to check it against. For logins that pipelines and containers make
   * with only VAULT_ADDR, from a network that cannot reach the declared address.
   */
  readonly acceptUnknown?: boolean
}

/**
 * @throws {CommandError} if the server is another Vault, or nothing shows that it is not
 * @throws {VaultError} if it is sealed or unavailable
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
  // A role's folder speaks only for its own credentials while the declared Vault can speak for itself.
  const isOutranked = check.role === undefined && declared.length > 0
  const known = [given, ...declared, ...(isOutranked ? [] : recorded)].filter((id) => id !== undefined)
  if (reported !== undefined && known.includes(reported)) return
  if (reported !== undefined && known.length > 0)
    throw wrongCall(`VAULT_ADDR leads to another Vault than that of environment ${environment}`, 'unset it')
  // A stopped embedded server has no ID to report, but its store shows that the environment's Vault is here.
  const isUnknown = known.length === 0 && !(target.kind === 'embedded' && existsSync(hub.run.vault))
  if ((await showsRoleId(hub, endpoint, roles)) ?? (isUnknown && check.acceptUnknown === true)) return
  const confirm = reported === undefined ? '' : `set PLENUM_VAULT_CLUSTER_ID=${reported} or `
  throw wrongCall(
    `cannot tell whether VAULT_ADDR leads to the Vault of environment ${environment}; no stored credential was sent`,
    `unset it; or, if it is that Vault, ${confirm}declare the address in plenum.yaml`,
  )
}

/**
 * For a person's token, which may go to any server but the Vault of another environment: a shell that is set up for dev
 * must not get the values of `-e prod` written to dev. @throws as `requireOwnServer`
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

/** Asks the `others` only once the server is known not to be the hub's own. */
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
  // The request has no token, but a client certificate is a credential too.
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
 * Vault generates role IDs at random, so only the server that issued one can know it. Undefined without a token to ask
 * with, or a role ID to compare.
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
