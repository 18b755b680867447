/**
 * Keeps the token of `plenum login` in the user's configuration folder, for the commands that follow.
 *
 * Invariant: the token goes only to the addresses at which it was made. The file is named after all of them, so a
 * plenum.yaml or a VAULT_ADDR with one other address finds no session. Embedded servers share and change their ports, so
 * theirs is named after the server's folder.
 */
import { createHash } from 'node:crypto'
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { ADMINISTRATORS } from '../../hub/index.ts'
import type { VaultClientOptions } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from './open-hub.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { parseRecord } from '../../base/json/record.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'

type User = Pick<OpenHub, 'config' | 'run'>

/** An `Endpoint` is one. */
export type SessionLocation =
  | { readonly kind: 'embedded' }
  | {
      readonly kind?: 'remote'
      readonly connection: Pick<VaultClientOptions, 'address' | 'otherAddresses' | 'namespace'>
    }

/** How somebody logged in. The next `plenum login` repeats it. */
export type LoginMethod =
  | { readonly kind: 'password'; readonly mount: string; readonly name: string }
  | { readonly kind: 'oidc'; readonly mount: string; readonly role: string }
  | { readonly kind: 'token' }

export interface SavedSession {
  readonly token: Sensitive<string>
  /** Unix ms, as of the last renewal. */
  readonly expiresAt: number
  /** When to renew it next, in Unix ms. Undefined if it cannot be renewed. */
  readonly renewAt?: number | undefined
  /** Undefined in the sessions of older releases, which are an administrator's. */
  readonly method?: LoginMethod | undefined
  /** The token was printed, so other programs may use it. */
  readonly isPrinted?: boolean | undefined
}

/** The `expiresAt` of a token that does not expire. */
export const NEVER: number = Number.MAX_SAFE_INTEGER

/**
 * Also returns an expired session, so that commands report it instead of using another login. An administrator's counts
 * as absent then, because `cluster harden` and `cluster login` leave one on machines whose scripts rely on `auth`.
 * @throws {CommandError}
 */
export function readSession(user: User, place: SessionLocation): SavedSession | undefined {
  const file = fileOf(user, place)
  if (!existsSync(file)) return undefined
  // The error of `JSON.parse` would quote the token.
  const stored = parseRecord(readStoredFile(file, MAX_RECORD_SIZE).toString()) ?? {}
  const { version, token, expiresAt, renewAt, isPrinted } = stored
  if (version !== 1 || typeof token !== 'string' || typeof expiresAt !== 'number')
    throw new CommandError('cluster-sign-in', `${file} is not a session of version 1`, {
      hint: '`plenum login` replaces it, and `plenum logout` removes it',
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
  const at = place.kind === 'embedded' ? `the embedded server in ${user.run.home}` : place.connection.address
  makePrivateFolder(dirname(file))
  writePrivateFile(file, JSON.stringify({ version: 1, ...session, token: session.token.reveal(), at }))
}

/** Where the user's unexpired sessions are valid, for all hubs. */
export function listSessions({ config }: User): string[] {
  const folder = join(config.path, 'sessions')
  return (existsSync(folder) ? readdirSync(folder) : []).flatMap((name) => {
    const { at, expiresAt } = parseRecord(readStoredFile(join(folder, name), MAX_RECORD_SIZE).toString()) ?? {}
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

function fileOf({ config, run }: User, place: SessionLocation): string {
  const name = createHash('sha256').update(place.kind === 'embedded' ? run.home : addressesOf(place.connection))
  return join(config.path, 'sessions', `${name.digest('hex')}.json`)
}

function addressesOf({ address, otherAddresses = [], namespace = '' }: Omit<VaultClientOptions, 'tokens'>): string {
  return [namespace, ...[address, ...otherAddresses].sort()].join('\n')
}
