/**
 * Compares entries between environments. Each value is hashed as soon as it is read, with a temporary key that is
 * discarded after the comparison.
 */
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { canonicalJson, type Fingerprint, sensitive } from '../../src/base/sensitive/index.ts'
import { type Digested, sharedSecrets } from '../../src/hub/comparison.ts'
import { mustDiffer } from '../../src/hub/field-secrecy.ts'
import { fieldsOf as storedFields, textOf } from '../../src/hub/stored-fields.ts'
import { declaredType, type Entry } from '../model/entry.ts'
import { changesBetween, type Fields, fieldsOf } from '../model/fields.ts'
import type { EntrySnapshot } from './catalogs.ts'
import { MAX_PARALLEL_REQUESTS, readValues } from './kv.ts'
import { isRequestFailure, RequestFailure } from './request.ts'

type Digest = (text: string) => Promise<Fingerprint>

async function newDigest(): Promise<Digest> {
  const key = await crypto.subtle.generateKey({ name: 'HMAC', hash: 'SHA-256' }, false, ['sign'])
  return async (text) =>
    new Uint8Array(await crypto.subtle.sign('HMAC', key, new TextEncoder().encode(text))).join() as Fingerprint
}

/** Returns the names of the fields that differ. */
export async function differences(one: EntrySnapshot, other: EntrySnapshot): Promise<string[]> {
  const digest = await newDigest()
  const digests = async ({ env, entry, history }: EntrySnapshot): Promise<Fields> => {
    const fields = fieldsOf(await readValues(env, entry.path, history?.number))
    const pairs = Array.from(fields, async ([name, value]) => [name, await digest(JSON.stringify(value))] as const)
    return new Map(await Promise.all(pairs))
  }
  return [...changesBetween(await digests(one), await digests(other)).keys()]
}

/** An entry in one environment. */
export interface Located {
  readonly env: string
  readonly entry: Entry
}

/** The result of a comparison. Contains no values and no digests. */
export interface Comparison {
  readonly read: number
  /**
   * For each secret value that appears in several environments, lists every entry and field that contains the value.
   */
  readonly shared: readonly (readonly (Located & { readonly field: string })[])[]
  /** The entries whose fields differ, with the fields that each environment lacks. */
  readonly shapes: readonly (readonly (Located & { readonly lacking: readonly string[] })[])[]
  readonly unread: readonly (Located & { readonly isDenied: boolean })[]
}

type DigestedFields = NonNullable<Digested['fields']>

/**
 * Compares entries with the same rules as `plenum compare`. Each element of `rows` is one entry in all its
 * environments.
 */
export async function compareAll(
  rows: readonly (readonly Located[])[],
  { signal, onProgress }: { readonly signal: AbortSignal; readonly onProgress: (done: number) => void },
): Promise<Comparison> {
  const digest = await newDigest()
  const read = new Map<Located, DigestedFields>()
  const unread: Comparison['unread'][number][] = []
  // Skip an environment once it is unavailable, because each further request would wait for its own timeout.
  const unavailable = new Set<string>()
  let done = 0
  await mapBounded(rows.flat(), MAX_PARALLEL_REQUESTS, async (one) => {
    signal.throwIfAborted()
    const { env, entry } = one
    try {
      if (unavailable.has(env)) unread.push({ env, entry, isDenied: false })
      else read.set(one, await readDigests(one, digest))
    } catch (error) {
      if (!(error instanceof RequestFailure)) throw error
      if (isRequestFailure(error, 'unavailable', 'ended')) unavailable.add(env)
      if (!isRequestFailure(error, 'absent')) unread.push({ env, entry, isDenied: isRequestFailure(error, 'denied') })
    }
    onProgress((done += 1))
  })
  signal.throwIfAborted()
  const all = rows.flat().filter((one) => read.has(one))
  return { read: read.size, shared: sharedAmong(all, read), shapes: rows.flatMap((row) => shapeOf(row, read)), unread }
}

async function readDigests({ env, entry }: Located, digest: Digest): Promise<DigestedFields> {
  const fields = storedFields(entry, sensitive(await readValues(env, entry.path)))
  const stored = fields.get('conn_type')
  const type = stored === undefined ? (declaredType(entry) ?? '') : textOf(stored).reveal()
  const pairs = Array.from(fields, async ([field, value]) => {
    const isSecret = mustDiffer({ ...entry, type, field, source: entry.declared?.fields[field] }, value)
    return [field, { digest: await digest(canonicalJson(value.reveal())), isSecret }] as const
  })
  return new Map(await Promise.all(pairs))
}

function sharedAmong(all: readonly Located[], read: ReadonlyMap<Located, DigestedFields>): Comparison['shared'] {
  // With `teams: apart` ids are not unique, so use the array index as the id.
  const columns = all.map((one, index) => ({
    environment: one.env,
    entries: new Map([['', { kind: one.entry.kind, id: String(index), isDeclared: false, fields: read.get(one) }]]),
  }))
  return sharedSecrets(columns).map((places) =>
    places.flatMap(({ id, field }) => {
      const one = all[Number(id)]
      return one ? { env: one.env, entry: one.entry, field } : []
    }),
  )
}

function shapeOf(row: readonly Located[], read: ReadonlyMap<Located, DigestedFields>): Comparison['shapes'] {
  const present = row.filter((one) => read.has(one))
  const names = [...new Set(present.flatMap((one) => [...(read.get(one)?.keys() ?? [])]))].sort()
  const gaps = present
    .map((one) => ({ env: one.env, entry: one.entry, lacking: names.filter((name) => !read.get(one)?.has(name)) }))
    .filter(({ lacking }) => lacking.length > 0)
  return gaps.length === 0 ? [] : [gaps]
}
