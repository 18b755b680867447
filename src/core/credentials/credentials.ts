/**
 * Issues the credentials of each AppRole role and writes them to files. The role-id comes from Vault; a new secret-id
 * is made only if the one in the file is unknown to Vault, has expired or is about to expire.
 *
 * A replaced secret-id is not destroyed here, because running readers keep theirs. See features/credentials/retire.ts.
 */
import { randomBytes } from 'node:crypto'
import { mapBounded } from '../../base/concurrency/index.ts'
import { AUTH_MOUNT, type HubAccess, type HubRole, placeOfRole, shortRoleName } from '../../hub/index.ts'
import {
  againAfterLostAnswer,
  generateSecretId,
  lookupSecretId,
  readRole,
  readRoleId,
  type SecretIdInfo,
  type VaultClient,
  VaultError,
} from '../../vault/index.ts'
import { type CredentialFiles, readCredentials, writeCredentials, ISSUED_BY } from '../runtime/credential-files.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { changeRecord } from '../runtime/issue-record.ts'
import { writeCaCopy } from './ca-copies.ts'
import { issuerMetadata } from './issuer.ts'
import { isRoleRevoked } from './revocation-guards.ts'
import { roleFiles } from '../runtime/role-files.ts'
import { type Endpoint, isDeclared } from '../runtime/endpoint.ts'
import { readClusterId } from '../../vault/cluster-id.ts'
import { pendingOfRole } from './pending-revocations.ts'

/** The key in a secret-id's metadata that tells it from the role's others in an audit log. */
export const SERIAL = 'serial'

/** Commands warn of what ends within this time. */
export const SOON_MS: number = 14 * 86_400_000

/**
 * A secret-id in the last fifth of its lifetime is replaced early, because nobody may run Plenum again before it
 * expires.
 */
const LAST_PART = 0.2

/**
 * Whether a secret-id can be kept. One that ends within `due` cannot, once half of its life is over: else a short-lived
 * one would be replaced at every run. Pure.
 */
export function stillServes(info: SecretIdInfo | undefined, now: number, due = 0): boolean {
  if (info === undefined) return false
  if (info.expiresAt === undefined) return true
  const life = info.expiresAt - info.createdAt
  const soon = life > 2 * SOON_MS ? SOON_MS : 0
  return info.expiresAt - now > Math.max(life * LAST_PART, soon, Math.min(due, life / 2))
}

export interface IssuedCredentials {
  /** Short role names. */
  readonly issued: readonly string[]
  readonly kept: readonly string[]
}

export interface IssueOptions {
  readonly client: VaultClient
  readonly hub: OpenHub
  readonly access: HubAccess
  readonly endpoint: Endpoint
  /** From `issuerId`. */
  readonly clusterId: string | undefined
  readonly now: number
  readonly signal?: AbortSignal
}

/** The cluster ID to record with credentials. The embedded server needs none: `server.json` has its ID. */
export async function issuerId({ kind, connection }: Endpoint): Promise<string | undefined> {
  return kind === 'embedded' ? undefined : readClusterId(connection)
}

export async function issueCredentials(options: IssueOptions): Promise<IssuedCredentials> {
  const { client, hub, access, endpoint } = options
  for (const role of access.roles) if (role.login !== undefined) await requireRole(role, options)
  const wanted = access.roles.flatMap((role) => {
    const files = role.login === undefined ? roleFiles(hub, role, endpoint.storeId) : undefined
    return files === undefined ? [] : [{ role, files }]
  })
  const results = await mapBounded(wanted, client.pace, async ({ role, files }) => ({
    name: shortRoleName(role),
    fresh: await issueOne(role, files, options),
  }))
  const names = (fresh: boolean) => results.filter((result) => result.fresh === fresh).map(({ name }) => name)
  return { issued: names(true), kept: names(false) }
}

/** Without its role in Vault, a reader must not get the settings that make it log in there. */
async function requireRole(role: HubRole, { client, signal }: IssueOptions): Promise<void> {
  const { mount, name } = placeOfRole(role)
  const found = await readRole(client, mount, name, signal).catch((error: unknown) => {
    // The auth method is not enabled.
    if (error instanceof VaultError && error.code === 'vault-not-found') return undefined
    throw error
  })
  if (found === undefined) throw roleMissing(role, `\`plenum plan\` says what auth/${mount} lacks`)
}

function roleMissing({ name }: Pick<HubRole, 'name'>, hint: string): CommandError {
  return new CommandError('role-missing', `Vault has no role ${name}`, { hint })
}

/** Returns true if a new secret-id was made. `unwanted` is the accessor of one to replace although it still serves. */
export async function issueOne(
  role: Pick<HubRole, 'name'>,
  files: CredentialFiles,
  { client, hub, endpoint, clusterId, now, signal }: Omit<IssueOptions, 'access'>,
  unwanted?: string,
): Promise<boolean> {
  const mount = AUTH_MOUNT
  const roleId = await readRoleId(client, mount, role.name, signal)
  if (roleId === undefined) throw roleMissing(role, '`plenum apply` makes it')
  writeCaCopy(files, endpoint.connection.caCert)
  const stored = readCredentials(files)
  // The lookup sends the secret ID. A server at an undeclared address gets it only if it knows the matching role ID.
  const held = stored?.roleId === roleId || isDeclared(hub, endpoint) ? stored : undefined
  const info = held === undefined ? undefined : await lookupSecretId(client, mount, role.name, held.secretId, signal)
  if (held !== undefined && stillServes(info, now) && info?.accessor !== unwanted) {
    writeCredentials(files, { roleId, secretId: held.secretId })
    changeRecord(files, () => ({ clusterId, expiresAt: info?.expiresAt }))
    return false
  }
  if (await isRoleRevoked(client, role.name, signal)) return false
  if (await pendingOfRole({ hub: hub.hub, target: hub.target, client, signal }, role.name)) return false
  const issuer = await issuerMetadata(hub.hub, client, signal)
  // Trying again is safe: nobody knows a secret-id whose answer was lost, and it expires.
  const { secretId, ttlSeconds } = await againAfterLostAnswer(() =>
    generateSecretId(client, mount, role.name, {
      metadata: { hub: hub.hub.name, [ISSUED_BY]: 'plenum', [SERIAL]: randomBytes(4).toString('hex'), ...issuer },
      ...(signal === undefined ? {} : { signal }),
    }),
  )
  // The record comes first, so that no crash makes Plenum forget the old one.
  if (info !== undefined) {
    const { accessor, expiresAt } = info
    changeRecord(files, ({ replaced }) => ({
      replaced: [...replaced.filter((one) => one.accessor !== accessor), { accessor, expiresAt }],
    }))
  }
  writeCredentials(files, { roleId, secretId })
  changeRecord(files, () => ({ clusterId, expiresAt: ttlSeconds === 0 ? undefined : Date.now() + ttlSeconds * 1000 }))
  return true
}
