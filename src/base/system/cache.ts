/**
 * The user's cache, in `$XDG_CACHE_HOME/plenum` or `~/.cache/plenum`. It only saves time: a file that is missing,
 * damaged, accessible to other users or written by another build of Plenum is a cache miss.
 *
 * Callers must store no secrets, and must key what they store by the content that it was computed from.
 */
import { createHash, randomUUID } from 'node:crypto'
import {
  existsSync,
  lstatSync,
  mkdirSync,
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
import { isInside } from './programs.ts'

export interface Cache {
  read(name: string): Buffer | undefined
  /** Replaces the content of `name`. Does nothing if the cache is not writable. */
  write(name: string, content: string | Uint8Array): void
}

const NO_CACHE: Cache = { read: () => undefined, write: () => undefined }
const CHECKSUM_BYTES = 32
const MAX_AGE_MS = 30 * 24 * 3600 * 1000

export function cacheFolder(env: NodeJS.ProcessEnv): string {
  const { XDG_CACHE_HOME: base = '' } = env
  return join(isAbsolute(base) ? base : join(env['HOME'] || homedir(), '.cache'), 'plenum')
}

/**
 * Opens one section of the cache. `subject` is the folder that the command works on. The cache is not used if it is
 * inside that folder's work tree, where anyone who can commit could supply its content.
 */
export function openCache(section: string, subject: string, env: NodeJS.ProcessEnv): Cache {
  if (env['PLENUM_NO_CACHE']) return NO_CACHE
  const folder = unlessUnavailable(() => {
    const path = join(cacheFolder(env), section)
    return isInside(workTreeOf(withoutLinks(subject)), withoutLinks(path)) ? undefined : path
  })
  if (folder === undefined) return NO_CACHE
  const fileOf = (name: string): string => join(folder, createHash('sha256').update(name).digest('hex'))
  let isPruned = false
  return {
    read: (name) =>
      unlessUnavailable(() => {
        const stats = lstatSync(fileOf(name), { throwIfNoEntry: false })
        if (stats?.isFile() !== true || !isPrivate(stats) || !isPrivate(lstatSync(folder))) return undefined
        const bytes = readFileSync(fileOf(name))
        const content = bytes.subarray(CHECKSUM_BYTES)
        return checksumOf(name, content).equals(bytes.subarray(0, CHECKSUM_BYTES)) ? content : undefined
      }),
    write: (name, content) =>
      unlessUnavailable(() => {
        if (!createOwnFolder(folder)) return
        if (!isPruned) prune(folder)
        isPruned = true
        replace(fileOf(name), Buffer.concat([checksumOf(name, content), Buffer.from(content)]))
      }),
  }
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

/** Creates nothing in another user's home folder: after `sudo -E`, that user could no longer write to `~/.cache`. */
function createOwnFolder(folder: string): boolean {
  let existing = folder
  while (!existsSync(existing)) existing = dirname(existing)
  const { uid } = lstatSync(existing)
  if (uid !== 0 && uid !== process.getuid?.()) return false
  mkdirSync(folder, { recursive: true, mode: 0o700 })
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

function prune(folder: string): void {
  for (const name of readdirSync(folder)) {
    const stats = lstatSync(join(folder, name), { throwIfNoEntry: false })
    if (stats?.isFile() === true && Date.now() - stats.mtimeMs > MAX_AGE_MS) rmSync(join(folder, name), { force: true })
  }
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

let build: string | undefined

function checksumOf(name: string, content: string | Uint8Array): Buffer {
  // The build writes a digest of the sources to this file. Unbuilt sources share no cache between processes.
  build ??= unlessUnavailable(() => readFileSync(new URL('../../build-id', import.meta.url), 'utf8')) ?? randomUUID()
  return createHash('sha256').update(`${build}\0${name}\0`).update(content).digest()
}
