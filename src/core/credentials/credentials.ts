/**
 * Issues the credentials that this machine keeps, and writes them to files. The role ID is read from Vault. A new secret
 * ID is generated only if the stored one is unknown to Vault, has expired or is about to expire.
 *
 * A replaced secret ID is not destroyed here, because running clients still use it. See features/credentials/retire.ts.
 */
import { randomBytes } from 'node:crypto'
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  AUTH_MOUNT,
  type HubAccess,
  type HubRole,
  isVaultRole,
  locationOfRole,
  shortRoleName,
  type VaultRole,
} from '../../hub/index.ts'
import {
  againAfterLostAnswer,
  generateSecretId,
  lookupSecretId,
  readRole,
  readRoleId,
  type SecretIdInfo,
  type VaultClient,
} from '../../vault/index.ts'
import { type CredentialFiles, readCredentials, writeCredentials, ISSUED_BY } from '../runtime/credential-files.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import type { PreviewOptions } from '../runtime/preview.ts'
import { changeRecord } from '../runtime/issue-record.ts'
import { caCopy } from './ca-copies.ts'
import { issuerMetadata, OWNER } from './issuer.ts'
import { isRoleRevoked } from './revocation-guards.ts'
import { roleFiles } from '../runtime/role-files.ts'
import { storesLogin } from '../runtime/stored-logins.ts'
import { type Endpoint, isDeclared } from '../runtime/endpoint.ts'
import { readClusterId } from '../../vault/cluster-id.ts'
import { pendingOfRole } from './pending-revocations.ts'
import { idOf, type Plan } from '../plan/index.ts'
import { writeClientFiles } from './client-file.ts'
import { ignoring } from '../../vault/errors.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** The metadata key that distinguishes a role's secret IDs from each other in an audit log. */
export const SERIAL = 'serial'

/** Commands warn about credentials and certificates that expire within this time. */
export const SOON_MS: number = 14 * 86_400_000

/**
 * A secret ID is replaced when only this fraction of its lifetime remains. Otherwise it could expire before Plenum's
 * next run.
 */
const RENEWAL_FRACTION = 0.2

/**
 * Checks whether a secret ID can stay in use. Returns false if the secret ID is unknown or about to expire. Pure.
 *
 * Also returns false if the secret ID expires within `due` ms. `due` is capped at half of the secret ID's lifetime, so
 * that a short-lived secret ID is not replaced on every run.
 */
export function canKeepSecretId(info: SecretIdInfo | undefined, now: number, due = 0): boolean {
  if (info === undefined) return false
  if (info.expiresAt === undefined) return true
  const life = info.expiresAt - info.createdAt
  const soon = life > 2 * SOON_MS ? SOON_MS : 0
  return info.expiresAt - now > Math.max(life * RENEWAL_FRACTION, soon, Math.min(due, life / 2))
}

export interface IssuedCredentials {
  /** The short names of the roles that got a new secret ID. */
  readonly issued: readonly string[]
  readonly kept: readonly string[]
}

export interface IssueOptions extends PreviewOptions {
  readonly client: VaultClient
  readonly hub: OpenHub
  readonly access: HubAccess
  readonly endpoint: Endpoint
  /** The result of `issuerId`. */
  readonly clusterId: string | undefined
  /** The person for whom the root token acts, as `person:NAME`. */
  readonly owner?: string | undefined
  /** The roles whose login the user asked for, besides those that this machine has or uses. */
  readonly requested?: readonly HubRole[] | undefined
  readonly now: number
  readonly signal?: AbortSignal
}

/**
 * Returns the cluster ID to record with credentials. Returns undefined for the embedded server, whose ID is in
 * `server.json`.
 */
export async function issuerId({ kind, connection }: Endpoint): Promise<string | undefined> {
  return kind === 'embedded' ? undefined : readClusterId(connection)
}

export async function issueCredentials(options: IssueOptions): Promise<IssuedCredentials> {
  const { client, access } = options
  for (const role of access.roles.filter(isVaultRole)) if (role.login !== undefined) await requireRole(role, options)
  const results = await mapBounded(rolesWithFiles(options), client.pace, async ({ role, files }) => ({
    name: shortRoleName(role),
    fresh: await issueOne(role, files, options),
  }))
  const names = (fresh: boolean) => results.filter((result) => result.fresh === fresh).map(({ name }) => name)
  return { issued: names(true), kept: names(false) }
}

/**
 * Predicts which roles `issueCredentials` will give a new secret ID once `plan` is applied. Returns their short names.
 */
export async function previewCredentials(options: Omit<IssueOptions, 'clusterId'>, plan: Plan): Promise<string[]> {
  const created = new Set(
    plan.changes.flatMap(({ action, kind, address }) => (action === 'create' && kind === 'role' ? idOf(address) : [])),
  )
  const how = { ...options, clusterId: undefined, preview: () => undefined }
  const issued = await mapBounded(rolesWithFiles(options), options.client.pace, async ({ role, files }) =>
    created.has(role.name) || (await issueOne(role, files, how)) ? [shortRoleName(role)] : [],
  )
  return issued.flat()
}

/** Returns the roles whose credentials are stored on this machine. */
function rolesWithFiles({ hub, access, endpoint, requested }: Omit<IssueOptions, 'clusterId'>) {
  return access.roles.flatMap((role) => {
    const files = storesLogin(hub, role, requested) ? roleFiles(hub, role, endpoint.storeId) : undefined
    return files === undefined ? [] : [{ role, files }]
  })
}

/** Throws if the role does not exist in Vault, so that clients never get settings for a missing role. */
async function requireRole(role: VaultRole, { client, signal }: IssueOptions): Promise<void> {
  const { mount, name } = locationOfRole(role)
  // The auth method may not be enabled.
  const found = await readRole(client, mount, name, signal).catch(ignoring('vault-not-found'))
  if (found === undefined) throw roleMissing(role, `run ${plenum('plan')} to see what is missing in auth/${mount}`)
}

function roleMissing({ name }: Pick<HubRole, 'name'>, hint: string): CommandError {
  return new CommandError('role-missing', `role ${name} not found in Vault`, { hint })
}

/** Returns the line that a dry run shows for issuing a secret ID. */
export function issueChange({ name }: Pick<HubRole, 'name'>, { folder }: CredentialFiles): string {
  return `issue a secret ID for role ${name} and write it to ${shown(folder)}`
}

/**
 * Ensures that a role has valid credentials, and returns true if a new secret ID was generated. `unwanted` is the
 * accessor of a secret ID to replace even if it is still valid.
 */
export async function issueOne(
  role: Pick<HubRole, 'name'>,
  files: CredentialFiles,
  { client, hub, endpoint, clusterId, now, signal, preview, owner }: Omit<IssueOptions, 'access'>,
  unwanted?: string,
): Promise<boolean> {
  const mount = AUTH_MOUNT
  const roleId = await readRoleId(client, mount, role.name, signal)
  if (roleId === undefined) throw roleMissing(role, `run ${plenum('apply')} to create the role`)
  if (preview === undefined) writeClientFiles(caCopy(files, endpoint.connection.caCert))
  const stored = readCredentials(files)
  // Checking the stored secret ID means sending it to the server, so the server must be trusted. A server is trusted if
  // plenum.yaml lists its address, or if it returned the same role ID that this machine has stored.
  const held = stored?.roleId === roleId || isDeclared(hub, endpoint) ? stored : undefined
  const info = held === undefined ? undefined : await lookupSecretId(client, mount, role.name, held.secretId, signal)
  if (held !== undefined && canKeepSecretId(info, now) && info?.accessor !== unwanted) {
    if (preview !== undefined) return false
    writeCredentials(files, { roleId, secretId: held.secretId })
    changeRecord(files, () => ({ clusterId, expiresAt: info?.expiresAt }))
    return false
  }
  if (await isRoleRevoked(client, role.name, signal)) return false
  if (await pendingOfRole({ hub: hub.hub, target: hub.target, client, signal }, role.name)) return false
  const issuer = await issuerMetadata(hub.hub, client, signal)
  if (owner !== undefined) issuer[OWNER] = owner
  if (preview !== undefined) {
    preview(issueChange(role, files))
    return true
  }
  // It is safe to retry after a lost response. The first request may have created a secret ID, but nobody received it,
  // and it eventually expires.
  const { secretId, ttlSeconds } = await againAfterLostAnswer(() =>
    generateSecretId(client, mount, role.name, {
      metadata: { hub: hub.hub.name, [ISSUED_BY]: 'plenum', [SERIAL]: randomBytes(4).toString('hex'), ...issuer },
      ...(signal === undefined ? {} : { signal }),
    }),
  )
  // Record the old secret ID before overwriting it, so that Plenum still tracks it after a crash.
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
