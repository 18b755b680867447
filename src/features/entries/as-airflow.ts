/**
 * Reads a Vault path with one of Airflow's roles, to see what Airflow would get. If the user cannot log in with that
 * role, the read is simulated. Plenum then evaluates the role's policy locally, and reads the secret's field names with
 * the user's token.
 */
import { unlessDenied } from '../../core/apply/index.ts'
import type { HubAccess, HubRole } from '../../hub/index.ts'
import { compileAcl } from '../../server/policy/acl.ts'
import { parsePolicy } from '../../server/policy/parse.ts'
import { readPolicy, readSecret, type VaultClient, VaultError } from '../../vault/index.ts'
import { borrowOne } from '../../core/credentials/borrowed-credentials.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Content, readNames } from '../../core/entries/content.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { connect } from '../../core/runtime/connect.ts'

/**
 * What Airflow gets when it reads a path. `refused` is a 403, and undefined is a 404. `hidden` means unknown: the
 * user's token lacks the permissions to find out.
 */
export type RoleReadResult = Content | 'refused' | 'hidden' | undefined

export interface RoleReader {
  /** The reason why Plenum could not make the same request as Airflow. Undefined if it could. */
  readonly limit: string | undefined
  ask(place: Pick<Entry, 'kind' | 'path'>): Promise<RoleReadResult>
  close(): Promise<void>
}

export async function roleReaderFor(session: Session, access: HubAccess, role: HubRole): Promise<RoleReader> {
  const { mount, signal } = session
  const client = await clientOf(session, access, role)
  if (client === undefined) return byPolicy(session, role)
  return {
    limit: undefined,
    async ask({ path }) {
      try {
        const read = await readSecret(client, mount, path, { signal })
        return read.kind === 'found' ? { data: read.data, fields: new Map() } : undefined
      } catch (error) {
        if (error instanceof VaultError && error.code === 'vault-denied' && !isLoginError(error)) return 'refused'
        throw error
      }
    },
    close: () => client.close(),
  }
}

export function isLoginError({ path }: VaultError): boolean {
  return path.startsWith('auth/')
}

/**
 * Logs in with the role's credentials on this machine. If there are none, logs in with a new secret ID that expires
 * after a minute. Returns undefined if neither login is possible.
 */
async function clientOf(session: Session, access: HubAccess, role: HubRole): Promise<VaultClient | undefined> {
  const { client, endpoint, signal } = session
  try {
    return connect(session, { as: role, endpoint })
  } catch (error) {
    if (!(error instanceof CommandError) || !['credentials-missing', 'platform-token-missing'].includes(error.code))
      throw error
  }
  if (role.login !== undefined) return undefined
  const borrowed = await unlessDenied(() => borrowOne(client, access, role, signal))
  return typeof borrowed === 'object' ? connect(session, { as: role, endpoint, issued: borrowed }) : undefined
}

async function byPolicy(session: Session, { name }: HubRole): Promise<RoleReader> {
  const text = await unlessDenied(() => readPolicy(session.client, name, session.signal))
  const acl = text === 'hidden' ? undefined : compileAcl([parsePolicy(name, text ?? '')], undefined, Date.now())
  return {
    limit: `your token does not let Plenum log in as role ${name}${acl === undefined ? " or read the role's policy" : ", so the role's policy was evaluated locally"}`,
    async ask(place) {
      const request = {
        path: `${session.mount}/data/${place.path}`,
        operation: 'read',
        data: undefined,
        wrapTtlSeconds: undefined,
      } as const
      return acl?.authorize(request).allowed === false ? 'refused' : readNames(session, place)
    },
    close: async () => undefined,
  }
}
