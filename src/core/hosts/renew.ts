/**
 * Renews a host's login and the credentials of its roles.
 *
 * Invariants: a process may be killed at any point, because a secret ID is on disk before a client needs it, and the
 * next run finishes the work. Roles' secret IDs are only looked up, never tried, so no role is locked out.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { makePrivateFolder, writeDurably } from '../../base/system/private-files.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { hostRoleName, purposeOfRole } from '../../hub/access/host-roles.ts'
import { AUTH_MOUNT } from '../../hub/index.ts'
import { destroySecretIdByValue, lookupSecretIdAccessor } from '../../vault/approle.ts'
import { destroySecretId, listSecretIds, lookupSecretId, type SecretIdInfo, serverTime } from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { unlessRoleGone } from '../credentials/holdings.ts'
import { hostExpiry } from '../records/host-expiry.ts'
import { changeRecord as changeVaultRecord } from '../records/vault-record.ts'
import { credentialFiles, type Credentials, readCredentials } from '../runtime/credential-files.ts'
import { changeRecord } from '../runtime/issue-record.ts'
import { tryLock } from '../runtime/embedded/turn.ts'
import { type HostLogin, hostLoginText, type HostRole, readHostLogin, type TrackedSecretId } from './login-file.ts'
import { INVITED } from './policy.ts'
import { asHost, type HostSession, newSecretId, readIssuable, register } from './session.ts'

export interface RenewHostOptions {
  /** Its folder must be writable. */
  readonly loginFile: string
  folderOf(short: string): string
  /** Whether every client of the role has loaded the secret IDs that were delivered at this time, in Unix ms. */
  mayRetire(replacedAt: number, role: string): boolean
  /** Copies the credentials in the roles' folders to where clients read them. Called on every run. */
  deliver?(): void
  /** Reported to Vault, for `plenum status`. */
  readonly unconnected?: readonly string[] | undefined
  readonly share?: string | undefined
  /** Reported likewise. Default: what was last reported. */
  readonly lowDisks?: readonly string[] | undefined
}

/** The lists have short role names. */
export interface RenewedHost {
  /** When the host's login expires, in Unix ms. */
  readonly expiresAt: number | undefined
  readonly issued: readonly string[]
  readonly kept: readonly string[]
  readonly retired: readonly string[]
  /** A replaced secret ID stays valid until `mayRetire` agrees. */
  readonly waiting: readonly string[]
  /** The roles that are revoked or missing. */
  readonly denied: readonly { readonly role: string; readonly error: CommandError }[]
}

interface Renewal extends HostSession, RenewHostOptions {
  /** By Vault's clock. */
  readonly now: number
  login: HostLogin
}

const LOCK_WAIT_MS = 120_000
const REMEMBERED_PER_ROLE = 2

/** Returns how often to run `renewHost`. Several runs can then fail before the login expires. */
export function renewalPeriodMs(lifetimeMs: number): number {
  return Math.min(lifetimeMs / 12, 600_000)
}

/** Keeps renewals from running while `work` replaces the login. The file's folder must exist. @throws {CommandError} */
export async function withLoginLock<T>(loginFile: string, signal: AbortSignal, work: () => Promise<T>): Promise<T> {
  const lock = await waitUntil({ waitMs: LOCK_WAIT_MS, intervalMs: 100, signal }, () => tryLock(`${loginFile}.lock`))
  if (lock === undefined) throw new CommandError('store-locked', `another command is still using ${loginFile}`)
  try {
    return await work()
  } finally {
    lock.release()
  }
}

/** @throws {CommandError | VaultError} */
export function renewHost(options: RenewHostOptions, signal: AbortSignal): Promise<RenewedHost> {
  const { loginFile } = options
  return withLoginLock(loginFile, signal, () => {
    const login = readHostLogin(loginFile)
    removeDrafts([loginFile, ...login.roles.map(({ short }) => credentialFiles(options.folderOf(short)).secretId)])
    return asHost(login, { signal, refusalFolder: dirname(loginFile) }, async (session) =>
      renewAll({ ...options, ...session, login, now: await serverTime(session.client, signal) }),
    )
  })
}

/** A killed run may leave a temporary file with secret IDs. */
function removeDrafts(files: readonly string[]): void {
  for (const file of files)
    for (const name of existsSync(dirname(file)) ? readdirSync(dirname(file)) : [])
      if (name.replace(/\.\d+\.new$/, '.new') === `${basename(file)}.new`) rmSync(join(dirname(file), name))
}

async function renewAll(at: Renewal): Promise<RenewedHost> {
  // An earlier release's invitation may list a role that no longer exists.
  const roles = at.login.roles.filter(({ short }) => purposeOfRole(short) !== undefined)
  const info = await renewLogin(at)
  const result = { issued: [] as string[], kept: [] as string[], denied: [] as RenewedHost['denied'][number][] }
  for (const role of roles) {
    const outcome = await renewRole(at, role)
    if (outcome instanceof CommandError) result.denied.push({ role: role.short, error: outcome })
    else result[outcome].push(role.short)
  }
  at.deliver?.()
  const retired = [...(await retireTracked(at)), ...(await retireInherited(at))]
  const shortNames = (test: (name: string) => boolean) => roles.flatMap(({ name, short }) => (test(name) ? short : []))
  if (info !== undefined) await recordExpiry(at, info)
  return {
    expiresAt: info?.expiresAt,
    ...result,
    retired: shortNames((name) => retired.includes(name)),
    waiting: shortNames((name) => isWaiting(at.login, name)),
  }
}

function save(at: Renewal, change: Partial<HostLogin>): void {
  const next = { ...at.login, ...change }
  const text = hostLoginText(next).reveal()
  if (text !== hostLoginText(at.login).reveal()) writeDurably(at.loginFile, text)
  at.login = next
}

const isSame = (a: Sensitive<string>, b: Sensitive<string> | undefined): boolean => a.reveal() === b?.reveal()

function lookUp({ client, signal }: Renewal, role: string, secretId: Sensitive<string>) {
  return lookupSecretId(client, AUTH_MOUNT, role, secretId, signal).catch(unlessRoleGone)
}

function heldBy(at: Renewal, name: string): Credentials | undefined {
  const role = at.login.roles.find((one) => one.name === name)
  return role && readCredentials(credentialFiles(at.folderOf(role.short)))
}

/** Replaces the login's secret ID after a third of its lifetime, and ends the host's earlier logins. */
async function renewLogin(at: Renewal): Promise<SecretIdInfo | undefined> {
  const { client, signal, login, now } = at
  const name = hostRoleName({ name: login.hub }, login)
  let info = await lookUp(at, name, at.secretId)
  const isUsable = info !== undefined && !(INVITED in info.metadata) && isSame(login.secretId, at.secretId)
  if (!isUsable || now - (info?.createdAt ?? 0) > login.lifetimeMs / 3) {
    const secretId = newSecretId()
    await register(at, login, name, secretId)
    save(at, { secretId, previousSecretId: at.secretId })
    info = await lookUp(at, name, secretId)
  }
  const { previousSecretId } = at.login
  const previous = previousSecretId && (await lookUp(at, name, previousSecretId))
  for (const other of await listSecretIds(client, AUTH_MOUNT, name, signal)) {
    // A pending invitation, and a login that is newer than this one, belong to this host's successor.
    const isEarlier = !(INVITED in other.metadata) && other.createdAt < (info?.createdAt ?? 0)
    if (isEarlier || other.accessor === previous?.accessor)
      await destroySecretId(client, AUTH_MOUNT, name, other.accessor, signal)
  }
  return info
}

function recordExpiry(
  { login, client, signal, unconnected = [], lowDisks, share }: Renewal,
  info: SecretIdInfo,
): Promise<void> {
  const { accessor, createdAt, expiresAt = 0 } = info
  const hub = { name: login.hub, vault: { mount: login.mount } }
  return changeVaultRecord(hostExpiry(login), { client, hub, signal }, (stored) =>
    stored.accessor === accessor &&
    stored.share === share &&
    String(stored.unconnected ?? []) === String(unconnected) &&
    (lowDisks === undefined || String(stored.lowDisks ?? []) === String(lowDisks))
      ? undefined
      : { accessor, createdAt, expiresAt, unconnected, share, lowDisks: lowDisks ?? stored.lowDisks },
  )
}

function isWaiting({ tracked, inherited }: HostLogin, name: string): boolean {
  return [...tracked.filter(({ state }) => state === 'replaced'), ...inherited].some(({ role }) => role === name)
}

/** Brings the record in line with a role's folder, which an installer or an interrupted run may have written. */
function track(at: Renewal, role: string): void {
  const held = heldBy(at, role)?.secretId
  const others = at.login.tracked.flatMap((one): TrackedSecretId[] => {
    if (one.role !== role) return [one]
    if (isSame(one.secretId, held)) return [{ role, secretId: one.secretId, state: 'held' }]
    return [one.state === 'held' ? { ...one, state: 'replaced' } : one]
  })
  const isUnknown = held !== undefined && !others.some(({ secretId }) => isSame(secretId, held))
  save(at, { tracked: isUnknown ? [...others, { role, secretId: held, state: 'held' }] : others })
}

async function renewRole(at: Renewal, role: HostRole): Promise<'issued' | 'kept' | CommandError> {
  const { name, short } = role
  track(at, name)
  const roleId = await readIssuable(at, role)
  if (roleId instanceof CommandError) return roleId
  const held = heldBy(at, name)
  const info = held && (await lookUp(at, name, held.secretId))
  // A pipeline's secret IDs expire.
  const keptMs = Math.min(
    at.login.lifetimeMs,
    info?.expiresAt === undefined ? Infinity : (info.expiresAt - info.createdAt) / 3,
  )
  const isDue = info === undefined || (at.now - info.createdAt > keptMs && !isWaiting(at.login, name))
  const files = credentialFiles(at.folderOf(short))
  makePrivateFolder(files.folder)
  if (isDue) {
    const secretId = newSecretId()
    save(at, { tracked: [...at.login.tracked, { role: name, secretId, state: 'new' }] })
    await register(at, at.login, name, secretId)
    writeDurably(files.secretId, secretId.reveal())
  }
  if (held?.roleId !== roleId) writeDurably(files.roleId, roleId)
  track(at, name)
  changeRecord(files, () => ({ clusterId: at.login.clusterId }))
  return isDue ? 'issued' : 'kept'
}

/** Returns the roles of the destroyed secret IDs. */
async function retireTracked(at: Renewal): Promise<string[]> {
  const retired: string[] = []
  const tracked: TrackedSecretId[] = []
  for (const one of at.login.tracked) {
    const { role, secretId, state, replacedAt = Date.now() } = one
    const isLive = state !== 'held' && (await lookUp(at, role, secretId)) !== undefined
    if (state === 'held') tracked.push(one)
    else if (isLive && state === 'replaced' && !at.mayRetire(replacedAt, role)) tracked.push({ ...one, replacedAt })
    else {
      if (isLive) await destroySecretIdByValue(at.client, AUTH_MOUNT, role, secretId, at.signal)
      if (isLive && state !== 'new') retired.push(role)
      if (state !== 'new') tracked.push({ role, secretId, state: 'destroyed' })
    }
  }
  const isForgotten = (one: TrackedSecretId, index: number): boolean =>
    one.state === 'destroyed' &&
    tracked.slice(index + 1).filter(({ role, state }) => role === one.role && state === 'destroyed').length >=
      REMEMBERED_PER_ROLE
  save(at, { tracked: tracked.filter((one, index) => !isForgotten(one, index)) })
  return retired
}

async function retireInherited(at: Renewal): Promise<string[]> {
  const { client, signal } = at
  const retired: string[] = []
  const inherited: HostLogin['inherited'][number][] = []
  for (const { role, accessor, replacedAt = Date.now() } of at.login.inherited) {
    // Denied if a later invitation no longer lists it.
    const info = await unlessDenied(() =>
      lookupSecretIdAccessor(client, AUTH_MOUNT, role, accessor, signal).catch(unlessRoleGone),
    )
    const held = heldBy(at, role)
    if (typeof info !== 'object' || (held && (await lookUp(at, role, held.secretId)))?.accessor === accessor) continue
    if (at.mayRetire(replacedAt, role)) {
      await destroySecretId(client, AUTH_MOUNT, role, accessor, signal)
      retired.push(role)
    } else inherited.push({ role, accessor, replacedAt })
  }
  save(at, { inherited })
  return retired
}
