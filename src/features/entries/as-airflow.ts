/**
 * Reads Vault with one of Airflow's roles. If the user cannot log in with that role, the user's token stands in for it.
 * A token that may not read values reads only the field names.
 */
import { unlessDenied, unreadablePaths } from '../../core/apply/unreadable.ts'
import type { Kind } from '../../core/entries/entry.ts'
import { accessOf, hasExternalLogin, type HubRole } from '../../hub/index.ts'
import { readSecretVersions, type VaultClient } from '../../vault/index.ts'
import { borrowOne } from '../../core/credentials/borrowed-credentials.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { readNames, withPlaceholders } from '../../core/entries/content.ts'
import type { Session } from '../../core/entries/find.ts'
import { connect } from '../../core/runtime/connect.ts'
import { readAsRole, type ReadPath } from '../../core/verify/lookup.ts'
import { readThrough, standInFor } from '../../core/verify/stand-in.ts'

interface KnownLogin {
  readonly mayBorrow: boolean
  /** Whether Vault may reject the stored secret ID. */
  readonly isInDoubt: boolean
}

export interface RoleReader {
  /** The reason why Plenum could not make the same request as Airflow. Undefined if it could. */
  readonly limit: string | undefined
  readonly read: ReadPath
  /** True once `read` has returned placeholders instead of values. */
  readonly isNamesOnly: () => boolean
  close(): Promise<void>
}

export async function roleReaderFor(
  session: Session,
  role: HubRole,
  kind: Kind,
  login: KnownLogin,
): Promise<RoleReader> {
  const client = await clientOf(session, role, login)
  if (client === undefined) return standInReader(session, role, kind)
  const read = readAsRole(client, session.mount, session.signal)
  return { limit: undefined, read, isNamesOnly: () => false, close: () => client.close() }
}

/**
 * Logs in with the role's credentials on this machine. If there are none, logs in with a new secret ID that expires
 * after a minute. Returns undefined if neither login is possible.
 */
async function clientOf(
  session: Session,
  role: HubRole,
  { mayBorrow, isInDoubt }: KnownLogin,
): Promise<VaultClient | undefined> {
  const { client, endpoint, signal } = session
  try {
    return connect(session, { as: role, endpoint, isInDoubt })
  } catch (error) {
    if (!(error instanceof CommandError) || !['credentials-missing', 'platform-token-missing'].includes(error.code))
      throw error
  }
  if (role.login !== undefined || !mayBorrow) return undefined
  const borrowed = await unlessDenied(() => borrowOne(client, accessOf(session.hub, session.target), role, signal))
  return typeof borrowed === 'object' ? connect(session, { as: role, endpoint, issued: borrowed }) : undefined
}

export async function standInReader(
  session: Session,
  role: HubRole,
  kind: Kind,
  namesOnly = false,
): Promise<RoleReader> {
  const { hub, client, mount, signal } = session
  const standIn = await standInFor(client, role, signal)
  const why = namesOnly
    ? `Plenum did not log in as role ${role.name}`
    : hasExternalLogin(role)
      ? 'Airflow has its own login, and Plenum cannot use it'
      : `your token does not let Plenum log in as role ${role.name}`
  let isNamesOnly = false
  return {
    limit: `${why}${standIn.allows === undefined ? " or read the role's policy" : ", so the role's policy was evaluated locally"}`,
    async read(path) {
      if (standIn.allows?.('read', `${mount}/data/${path}`) === false) return 'denied'
      // Ask first, because the audit log would show a denied read as an attempt to get the value.
      const mayRead = !namesOnly && (await unreadablePaths(client, hub, [path], signal)).size === 0
      const read = mayRead ? await readThrough(standIn, mount, signal)(path) : 'hidden'
      if (read !== 'hidden') return read
      const names = await readNames(session, { kind, path })
      if (typeof names !== 'object') return names ?? { kind: 'absent' }
      const stored = await unlessDenied(() => readSecretVersions(client, mount, path, signal))
      const { currentVersion: version = 0, customMetadata = {} } = typeof stored === 'object' ? stored : {}
      isNamesOnly = true
      return { kind: 'found', data: withPlaceholders(kind, names.fields), version, customMetadata, createdAt: 0 }
    },
    isNamesOnly: () => isNamesOnly,
    close: async () => undefined,
  }
}
