/**
 * Caches the outlines of Python files and the results of parsing them.
 *
 * Files are cached in groups, because one record per file would cost more than it saves. A group's record is valid while
 * the group's files are unchanged. Its results also need every module lookup behind them to find the same file, with
 * the same content.
 */
import { hash } from 'node:crypto'
import { groupBy } from '../../base/collections/groups.ts'
import type { Cache } from '../../base/system/cache.ts'
import type { CodeFile, CodeMount } from './facts.ts'
import { mountedPath } from './mounts.ts'
import type { BatchResult, ReadFile } from './read-batch.ts'
import { type FindModule, type Outline, outlineOf } from './survey.ts'

const GROUPS = 64

/** The file that `from` found for `module`, if any, and the digest of that file. */
type Lookup = readonly [from: string, module: string, path: string | undefined, digest: string | undefined]

interface GroupRecord {
  readonly outlines: ReadonlyMap<string, Outline>
  readonly read: ReadonlyMap<string, ReadFile>
  readonly lookups: readonly Lookup[]
}

interface Group {
  readonly name: string
  readonly key: Buffer
  readonly paths: readonly string[]
  record: GroupRecord | undefined
}

export class PythonCache {
  /** In the order of the files. */
  readonly outlines: ReadonlyMap<string, Outline>
  readonly #cache: Cache | undefined
  readonly #files: ReadonlyMap<string, CodeFile>
  readonly #digests = new Map<string, string>()
  readonly #groups: Group[] = []
  /** Set if a file was edited during this run. The results may then match neither version. */
  #isEdited = false

  constructor(files: readonly CodeFile[], mounts: readonly CodeMount[], cache: Cache | undefined) {
    this.#cache = cache
    this.#files = new Map(files.map((file) => [file.path, file]))
    const outlines = new Map<string, Outline>()
    for (const [name, members] of groupBy(files, ({ path }) => groupOf(path))) {
      const texts = members.map(({ path, text }) => ({ path, text }))
      const digests = texts.map(({ path, text }) => [path, digestOf(text)] as const)
      const key = hash('sha256', JSON.stringify([digests, mounts]), 'buffer')
      const record = cache?.read(name, key) as GroupRecord | undefined
      for (const [path, digest] of digests) this.#digests.set(path, digest)
      for (const { path, text } of texts)
        outlines.set(path, record?.outlines.get(path) ?? outlineOf({ path: mountedPath(path, mounts), text }))
      this.#groups.push({ name, key, record, paths: members.map(({ path }) => path) })
    }
    this.outlines = pick(outlines, this.#files.keys())
  }

  readonly textOf = (path: string): string => {
    const text = this.#files.get(path)?.text ?? ''
    this.#isEdited ||= digestOf(text) !== this.#digests.get(path)
    return text
  }

  /** Returns the cached results that are still valid. A group that lacks a wanted file returns none. */
  results(wanted: readonly string[], find: FindModule): Map<string, ReadFile> {
    const needed = new Set(wanted)
    const isSame = ([from, module, path, digest]: Lookup): boolean =>
      find(module, from) === path && this.#digests.get(path ?? '') === digest
    const valid: [string, ReadFile][] = []
    for (const group of this.#groups) {
      const { record, paths } = group
      if (record?.lookups.every(isSame) === true && paths.every((path) => record.read.has(path) || !needed.has(path)))
        for (const one of record.read) valid.push(one)
      else group.record = undefined
    }
    return new Map(valid)
  }

  /** Replaces the records that `results` could not use. */
  store(batches: readonly BatchResult[]): void {
    if (this.#cache === undefined || this.#isEdited) return
    const read = new Map(batches.flatMap((batch) => [...batch.read]))
    for (const { name, key, paths, record } of this.#groups) {
      if (record !== undefined) continue
      const lookups = this.#lookupsBehind(paths, batches)
      const fresh: GroupRecord = { outlines: pick(this.outlines, paths), read: pick(read, paths), lookups }
      this.#cache.write(name, key, fresh)
    }
  }

  /** Returns the lookups of these files, of the files that they found, and so on. */
  #lookupsBehind(paths: readonly string[], batches: readonly BatchResult[]): Lookup[] {
    const reached = new Set(paths)
    const all: Lookup[] = []
    for (const from of reached)
      for (const [module, path] of new Map(batches.flatMap(({ lookups }) => [...(lookups.get(from) ?? [])]))) {
        all.push([from, module, path, this.#digests.get(path ?? '')])
        if (path !== undefined) reached.add(path)
      }
    return all
  }
}

function groupOf(path: string): string {
  return `python ${hash('sha256', path, 'buffer').readUInt8() % GROUPS}`
}

function digestOf(text: string): string {
  return hash('sha256', text, 'base64')
}

function pick<Value>(all: ReadonlyMap<string, Value>, keys: Iterable<string>): Map<string, Value> {
  const picked = new Map<string, Value>()
  for (const key of keys) {
    const value = all.get(key)
    if (value !== undefined) picked.set(key, value)
  }
  return picked
}
