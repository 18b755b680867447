/**
 * Makes the custom_metadata of an imported entry, to which Plenum's marks are added later: description and team of the
 * object (a variable's data has no place for them, and Airflow has no use for a team's name in Vault), and what others
 * had written there in another Vault.
 *
 * Vault takes 64 keys of up to 128 bytes, and values of 1 to 512 bytes of visible characters. Description and team are
 * cut to that; a key of others is kept whole or not at all.
 */
import { type CustomMetadata, OWN_KEYS } from '../../hub/index.ts'
import type { FoundEntry, Note } from './found.ts'
import {
  MAX_METADATA_KEY_BYTES as MAX_KEY_BYTES,
  MAX_METADATA_KEYS,
  MAX_METADATA_VALUE_BYTES as MAX_BYTES,
  metadataTextProblem,
} from '../../hub/metadata-limits.ts'

export interface EntryMetadata {
  readonly metadata: Readonly<Record<string, string>>
  readonly notes: readonly Note[]
}

/** Vault's 64 keys, less those for Plenum's marks and one that is needed while older versions are written. */
const MAX_KEYS = MAX_METADATA_KEYS - OWN_KEYS.length - 1

/** Takes description and team of the first object that has them. A connection's description is in its data already. */
export function entryMetadata(
  all: readonly Pick<FoundEntry, 'kind' | 'description' | 'team' | 'customMetadata'>[],
): EntryMetadata {
  const own = described(all)
  const others = ofOthers(
    all.flatMap(({ customMetadata }) => (customMetadata === undefined ? [] : [customMetadata])),
    Object.keys(own.metadata),
  )
  return { metadata: { ...others.metadata, ...own.metadata }, notes: [...own.notes, ...others.notes] }
}

/** `taken`: keys that are there already. */
function ofOthers(all: readonly CustomMetadata[], taken: readonly string[]): EntryMetadata {
  const given = new Map<string, string>()
  for (const [key, value] of all.flatMap((one) => Object.entries(one))) if (!given.has(key)) given.set(key, value)
  const wanted = [...given].filter(([key]) => !taken.includes(key))
  const fitting = wanted.filter(([key, value]) => isTaken(key, MAX_KEY_BYTES) && isTaken(value, MAX_BYTES))
  const kept = fitting.slice(0, Math.max(0, MAX_KEYS - taken.length))
  const limits = `Vault keeps ${MAX_KEY_BYTES} bytes of a key and ${MAX_BYTES} visible ones of a value`
  const left = [
    { lost: wanted.filter((one) => !fitting.includes(one)), why: limits },
    { lost: fitting.slice(kept.length), why: "Vault keeps 64 keys, Plenum's own among them" },
  ]
  const notes = left.flatMap(({ lost, why }): Note[] =>
    lost.length === 0
      ? []
      : [{ kind: 'kept-aside', text: `its custom metadata ${named(lost)} is not imported: ${why}` }],
  )
  return { metadata: Object.fromEntries(kept), notes }
}

function isTaken(text: string, most: number): boolean {
  return metadataTextProblem(text, most) === undefined
}

const MAX_NAMED = 10

function named(entries: readonly (readonly [string, string])[]): string {
  const names = entries.slice(0, MAX_NAMED).map(([key]) => JSON.stringify(key.slice(0, MAX_KEY_BYTES)))
  return [...names, ...(entries.length > MAX_NAMED ? [`and ${entries.length - MAX_NAMED} more`] : [])].join(', ')
}

function described(all: readonly Pick<FoundEntry, 'kind' | 'description' | 'team'>[]): EntryMetadata {
  const first = (key: 'description' | 'team'): string =>
    all.map((one) => one[key] ?? '').find((one) => one !== '') ?? ''
  const isConnection = all.some(({ kind }) => kind === 'connection')
  const written = { description: isConnection ? '' : first('description'), team: first('team') }
  const metadata: Record<string, string> = {}
  const notes: Note[] = []
  for (const [key, text] of Object.entries(written)) {
    const line = text.replaceAll(/[^\p{L}\p{M}\p{N}\p{P}\p{S}]+/gu, ' ').trim()
    const kept = cut(line)
    if (kept !== '') metadata[key] = kept
    if (kept !== line)
      notes.push({ kind: 'kept-aside', text: `its ${key} is cut to ${MAX_BYTES} bytes, which Vault keeps of it` })
    else if (line !== text.trim())
      notes.push({
        kind: 'kept-aside',
        text: `line breaks and control characters of its ${key} become blanks in Vault`,
      })
  }
  return { metadata, notes }
}

/** Shortens a text between characters, never inside of one. */
function cut(text: string): string {
  if (Buffer.byteLength(text) <= MAX_BYTES) return text
  let bytes = 0
  let kept = ''
  for (const character of text) {
    bytes += Buffer.byteLength(character)
    if (bytes > MAX_BYTES) break
    kept += character
  }
  return kept.trimEnd()
}
