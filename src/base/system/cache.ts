/**
 * The user's cache, in `$XDG_CACHE_HOME/plenum` or `~/.cache/plenum`. It only saves time: a record that is missing,
 * stale, damaged, accessible to other users or written by another build of Plenum is a cache miss.
 *
 * Each record is encrypted with a digest of the files that it was computed from. It cannot be opened after they change,
 * or without having them. Callers must still store no secrets.
 */
import { createCipheriv, createDecipheriv, hash, randomBytes, randomUUID } from 'node:crypto'
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  type Stats,
  writeFileSync,
} from 'node:fs'
import { homedir } from 'node:os'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { deserialize, serialize } from 'node:v8'
import { isInside } from './programs.ts'

/** `key` is the SHA-256 digest of everything that the value was computed from. */
export interface Cache {
  /** Returns a copy of the value that was written with this name and key, or undefined. */
  read(name: string, key: Uint8Array): unknown
  /** Replaces the value of `name`. Does nothing if the cache is not writable. */
  write(name: string, key: Uint8Array, value: unknown): void
}

const IV_BYTES = 12
const TAG_BYTES = 16
const MAX_FILE_BYTES = 256 * 1024 * 1024
/** The number of folders whose records are kept. */
const MAX_SUBJECTS = 50

function cacheFolder(env: NodeJS.ProcessEnv): string {
  const { XDG_CACHE_HOME: base = '' } = env
  return join(isAbsolute(base) ? base : join(env['HOME'] || homedir(), '.cache'), 'plenum')
}

/**
 * Opens the cache for `subject`, the folder that the command works on. Returns undefined if the cache is turned off, or
 * if it would be inside that folder's work tree, where anyone who can commit could supply its content.
 */
export function openCache(subject: string, env: NodeJS.ProcessEnv): Cache | undefined {
  if (env['PLENUM_NO_CACHE'] || !(env['HOME'] || env['XDG_CACHE_HOME'])) return undefined
  const all = join(cacheFolder(env), 'parsed')
  const isOutside = unlessUnavailable(() => !isInside(workTreeOf(withoutLinks(subject)), withoutLinks(all)))
  if (isOutside !== true) return undefined
  const folder = join(all, hash('sha256', resolve(subject)))
  return {
    read: (name, key) =>
      unlessUnavailable(() => {
        const bytes = isPrivate(lstatSync(folder)) ? readPrivateFile(join(folder, hash('sha256', name))) : undefined
        const plaintext = bytes && decrypt(bytes, name, key)
        return plaintext && deserialize(plaintext)
      }),
    write: (name, key, value) =>
      unlessUnavailable(() => {
        if (createOwnFolder(folder)) replace(join(folder, hash('sha256', name)), encrypt(serialize(value), name, key))
      }),
  }
}

function encrypt(plaintext: Buffer, name: string, key: Uint8Array): Buffer {
  const iv = randomBytes(IV_BYTES)
  const cipher = createCipheriv('aes-256-gcm', key, iv).setAAD(contextOf(name))
  return Buffer.concat([iv, cipher.update(plaintext), cipher.final(), cipher.getAuthTag()])
}

/** Returns undefined if the record is damaged, or has another name, key or build. */
function decrypt(record: Buffer, name: string, key: Uint8Array): Buffer | undefined {
  if (record.length < IV_BYTES + TAG_BYTES) return undefined
  const decipher = createDecipheriv('aes-256-gcm', key, record.subarray(0, IV_BYTES))
  decipher.setAAD(contextOf(name)).setAuthTag(record.subarray(-TAG_BYTES))
  const plaintext = decipher.update(record.subarray(IV_BYTES, -TAG_BYTES))
  try {
    decipher.final()
    return plaintext
  } catch {
    // `final` throws only if the tag does not match.
    return undefined
  }
}

let build: string | undefined

function contextOf(name: string): Buffer {
  // The build writes a digest of the sources to this file. Unbuilt sources share no cache between processes.
  build ??= unlessUnavailable(() => readFileSync(new URL('../../build-id', import.meta.url), 'utf8')) ?? randomUUID()
  return Buffer.from(`${build} ${process.version} ${name}`)
}

/** Returns undefined after an operating system error, such as a full disk or a read-only home folder. */
function unlessUnavailable<T>(action: () => T): T | undefined {
  try {
    return action()
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return undefined
    throw error
  }
}

function isPrivate({ uid, mode }: Stats): boolean {
  return uid === process.getuid?.() && (mode & 0o077) === 0
}

function readPrivateFile(path: string): Buffer | undefined {
  const file = openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  try {
    const stats = fstatSync(file)
    return stats.isFile() && isPrivate(stats) && stats.size <= MAX_FILE_BYTES ? readFileSync(file) : undefined
  } finally {
    closeSync(file)
  }
}

/** Creates nothing in another user's home folder: after `sudo -E`, that user could no longer write to `~/.cache`. */
function createOwnFolder(folder: string): boolean {
  let existing = folder
  while (!existsSync(existing)) existing = dirname(existing)
  if (existing !== folder) {
    const { uid } = lstatSync(existing)
    if (uid !== 0 && uid !== process.getuid?.()) return false
    mkdirSync(folder, { recursive: true, mode: 0o700 })
    prune(dirname(folder))
  }
  return isPrivate(lstatSync(folder))
}

function replace(file: string, bytes: Uint8Array): void {
  const temporary = `${file}.${randomUUID()}`
  try {
    writeFileSync(temporary, bytes, { mode: 0o600, flag: 'wx' })
    renameSync(temporary, file)
  } finally {
    rmSync(temporary, { force: true })
  }
}

/** Removes the records of the subjects that were written least recently. */
function prune(all: string): void {
  const folders = readdirSync(all)
    .filter((name) => /^[\da-f]{64}$/.test(name))
    .map((name) => ({ name, writtenAt: lstatSync(join(all, name), { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.writtenAt - a.writtenAt)
  for (const { name } of folders.slice(MAX_SUBJECTS)) rmSync(join(all, name), { recursive: true, force: true })
}

/** Resolves the symbolic links in the part of a path that exists. */
function withoutLinks(path: string): string {
  const whole = resolve(path)
  return existsSync(whole) ? realpathSync.native(whole) : join(withoutLinks(dirname(whole)), basename(whole))
}

/** Returns the root of the git work tree that contains `folder`, or `folder` itself if there is none. */
function workTreeOf(folder: string): string {
  for (let at = folder; at !== dirname(at); at = dirname(at)) if (existsSync(join(at, '.git'))) return at
  return folder
}
