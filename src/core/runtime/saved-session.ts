/**
 * Saves the token from `plenum login` in the user's configuration folder, so that later commands can use it.
 *
 * Invariant: the token is sent only to the addresses that the user logged in to. The name of the session file is
 * derived from all of those addresses. If any address changes in plenum.yaml or VAULT_ADDR, no session is found.
 *
 * For a store on this machine, the file name is derived from the store's folder instead, because ports can change and
 * be reused.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { ADMINISTRATORS, prefixOf } from '../../hub/index.ts'
import type { VaultClientOptions } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from './open-hub.ts'
import { findServiceStore, serviceRecords } from './service/store.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { readStoredRecord } from '../../base/text/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

type User = Pick<OpenHub, 'hub' | 'environment' | 'config' | 'run' | 'target'>

/** Identifies the Vault that a session belongs to. An `Endpoint` satisfies this type. */
export type SessionLocation =
  | { readonly kind: 'embedded' | 'service' }
  | {
      readonly kind?: 'remote'
      readonly connection: Pick<VaultClientOptions, 'address' | 'otherAddresses' | 'namespace'>
    }

/** How the user logged in. The next `plenum login` uses the same method. */
export type LoginMethod =
  | { readonly kind: 'password'; readonly mount: string; readonly name: string }
  | { readonly kind: 'oidc'; readonly mount: string; readonly role: string }
  | { readonly kind: 'token' }

export interface SavedSession {
  readonly token: Sensitive<string>
  /** When the token expires, in Unix ms, as of the last renewal. */
  readonly expiresAt: number
  /** When to renew the token next, in Unix ms. Undefined if it is not renewable. */
  readonly renewAt?: number | undefined
  /** Undefined if an older release saved the session. Such a session always belongs to an administrator. */
  readonly method?: LoginMethod | undefined
  /** True if the token was printed, so other programs may be using it. */
  readonly isPrinted?: boolean | undefined
}

/** The `expiresAt` of a token that does not expire. */
export const NEVER: number = Number.MAX_SAFE_INTEGER

/**
 * Reads the saved session, even if it has expired. Commands can then report the expiry instead of silently using other
 * credentials.
 *
 * An expired administrator session is ignored, however. `cluster harden` and `login --admin` leave such sessions
 * behind. Reporting their expiry would break scripts on the same machine that rely on the `auth` settings in
 * plenum.yaml.
 * @throws {CommandError}
 */
export function readSession(user: User, place: SessionLocation): SavedSession | undefined {
  const file = fileOf(user, place)
  // Do not use `JSON.parse` directly, because its error message could include the token.
  const stored = readStoredRecord(file)
  if (stored === undefined) return undefined
  const { version, token, expiresAt, renewAt, isPrinted } = stored
  if (version !== 1 || typeof token !== 'string' || typeof expiresAt !== 'number')
    throw new CommandError('cluster-sign-in', `${file} is not a valid session file (expected version 1)`, {
      hint: `run ${plenum('login')} to replace it, or ${plenum('logout')} to remove it`,
    })
  const method = parseMethod(stored['method'])
  const isAdministrators = method === undefined || (method.kind === 'password' && method.mount === ADMINISTRATORS.mount)
  if (isAdministrators && expiresAt <= Date.now()) return undefined
  return {
    token: sensitive(token),
    expiresAt,
    renewAt: typeof renewAt === 'number' ? renewAt : undefined,
    method,
    isPrinted: isPrinted === true,
  }
}

export function saveSession(user: User, place: SessionLocation, session: SavedSession): void {
  const file = fileOf(user, place)
  const at = isRemote(place)
    ? place.connection.address
    : `the ${place.kind === 'service' ? 'OpenBao service' : 'embedded server'} in ${homeOf(user)}`
  makePrivateFolder(dirname(file))
  writePrivateFile(file, JSON.stringify({ version: 1, ...session, token: session.token.reveal(), at }))
}

/** Lists the servers for which the user has an unexpired session, across all hubs. */
export function listSessions({ config }: User): string[] {
  const folder = join(config.path, 'sessions')
  return (existsSync(folder) ? readdirSync(folder) : []).flatMap((name) => {
    const { at, expiresAt } = readStoredRecord(join(folder, name)) ?? {}
    return typeof expiresAt === 'number' && expiresAt > Date.now()
      ? [typeof at === 'string' ? at : 'another Vault']
      : []
  })
}

export function forgetSession(user: User, place: SessionLocation): void {
  rmSync(fileOf(user, place), { force: true })
}

function parseMethod(stored: unknown): LoginMethod | undefined {
  const { kind, mount, name, role } = Object(stored) as Record<string, unknown>
  if (kind === 'token') return { kind }
  if (typeof mount !== 'string') return undefined
  if (kind === 'password' && typeof name === 'string') return { kind, mount, name }
  return kind === 'oidc' && typeof role === 'string' ? { kind, mount, role } : undefined
}

function isRemote(place: SessionLocation): place is Extract<SessionLocation, { connection: unknown }> {
  return place.kind === undefined || place.kind === 'remote'
}

function homeOf(user: User): string {
  return user.target.kind === 'service' ? (findServiceStore(user)?.data ?? serviceRecords(user)) : user.run.home
}

function fileOf(user: User, place: SessionLocation): string {
  const { config, target } = user
  const name = createHash('sha256').update(isRemote(place) ? addressesOf(place.connection) : homeOf(user))
  // Environments that share a Vault have separate users.
  const prefix = prefixOf(target)
  if (prefix !== undefined) name.update(`\nprefix ${prefix}`)
  return join(config.path, 'sessions', `${name.digest('hex')}.json`)
}

function addressesOf({ address, otherAddresses = [], namespace = '' }: Omit<VaultClientOptions, 'tokens'>): string {
  return [namespace, ...[address, ...otherAddresses].sort()].join('\n')
}
