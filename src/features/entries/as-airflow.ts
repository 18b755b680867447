/**
 * Asks Vault for a path as a role of Airflow does. Who cannot log in as that role gets the next best: the role's policy
 * is judged here, and the names of the fields are read with the own token.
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

/** `refused`: Airflow gets a 403. `hidden`: this token cannot tell. Undefined: a 404. */
export type Answer = Content | 'refused' | 'hidden' | undefined

export interface Asker {
  /** What could not be done as Airflow does it. */
  readonly limit: string | undefined
  ask(place: Pick<Entry, 'kind' | 'path'>): Promise<Answer>
  close(): Promise<void>
}

export async function askerFor(session: Session, access: HubAccess, role: HubRole): Promise<Asker> {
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
        if (error instanceof VaultError && error.code === 'vault-denied' && !isOfLogin(error)) return 'refused'
        throw error
      }
    },
    close: () => client.close(),
  }
}

export function isOfLogin({ path }: VaultError): boolean {
  return path.startsWith('auth/')
}

/** With the role's credentials on this machine, else with a secret-id that ends after a minute. */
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

async function byPolicy(session: Session, { name }: HubRole): Promise<Asker> {
  const text = await unlessDenied(() => readPolicy(session.client, name, session.signal))
  const acl = text === 'hidden' ? undefined : compileAcl([parsePolicy(name, text ?? '')], undefined, Date.now())
  return {
    limit: `this token cannot sign in as ${name}${acl === undefined ? ' or read its policy' : ', so its policy is judged here'}`,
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
