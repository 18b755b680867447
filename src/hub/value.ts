/**
 * Reads one value of plenum.yaml: a reference such as `{ env: NAME }`, which says where the value comes from, or a
 * literal. This is the only place that tells the two apart.
 *
 * In `extra` and in variables any JSON may stand, so there a mapping is a reference only when its single key is a kind
 * of reference. `{ literal: … }` says that the value in it is neither a reference nor a secret. Everywhere else a
 * mapping has to be a reference, or `{ literal: … }` in the place of a text.
 */
import { resolve } from 'node:path'
import type { Json } from '../base/sensitive/index.ts'
import { alphabetOf, MIN_CHARACTERS } from './alphabets.ts'
import { FILE_ENCODINGS, LAST_NEWLINES } from './file-text.ts'
import type { Reference } from './hub.ts'
import type { Complaint, DocPath } from './messages.ts'
import { ENV_NAME, LENGTH_RANGE, DEFAULT_LENGTH } from './schema.ts'
import { nearestWord, nearIds } from '../airflow/index.ts'

type ReferenceKind = Exclude<Reference['kind'], 'literal'>
export const REFERENCE_KINDS: readonly ReferenceKind[] = ['env', 'file', 'generate', 'prompt', 'vault']

/**
 * What a value is for, which decides the references that are allowed. `json`: any literal is allowed as well.
 * `credential`: only what can be read before Vault can be reached; a connection's `uri` has the same limits.
 */
export type ValuePlace = 'text' | 'port' | 'json' | 'credential'

const ALLOWED: Readonly<Record<ValuePlace, readonly ReferenceKind[]>> = {
  text: REFERENCE_KINDS,
  json: REFERENCE_KINDS,
  port: ['env', 'file', 'vault'],
  credential: ['env', 'file'],
}

export type Mapping = { readonly [key: string]: Json }

type ValueReading =
  | { readonly kind: 'reference'; readonly reference: Reference }
  /** `isSaid`: written as `{ literal: … }`, which says that the value is neither a reference nor a secret. */
  | { readonly kind: 'literal'; readonly value: Json; readonly isSaid?: true }
  /** Only for `json`: a mapping that is no reference itself, but may have some in it. */
  | { readonly kind: 'mapping'; readonly value: Mapping }
  /** `below`: the part of the value that is wrong. */
  | { readonly kind: 'wrong'; readonly below: DocPath; readonly complaint: Complaint }

/** Relative file names begin at `folder`. */
export function readValue(raw: Json, place: ValuePlace, folder: string): ValueReading {
  if (!isMapping(raw)) return Array.isArray(raw) ? readList(raw) : { kind: 'literal', value: raw }
  const keys = Object.keys(raw)
  const kinds = REFERENCE_KINDS.filter((kind) => Object.hasOwn(raw, kind))
  if (kinds.length > 1)
    return wrong([], `a reference has one kind, and here are ${kinds.join(' and ')}`, literalHint(place))
  const [kind] = kinds
  const mayBeLiteral = place === 'json' || place === 'text'
  if (mayBeLiteral && keys.length === 1 && Object.hasOwn(raw, 'literal'))
    return { kind: 'literal', value: raw['literal'] ?? null, isSaid: true }
  if (place === 'json') {
    if (kind === undefined || keys.length > 1) return { kind: 'mapping', value: raw }
  }
  if (kind === undefined) return unknownKind(keys, place)
  const beside = keys.find((key) => key !== kind && !(kind === 'file' && FILE_FORM.includes(key)))
  if (beside !== undefined) return wrong([], `a reference with ${kind} can have no other key`)
  if (!ALLOWED[place].includes(kind)) {
    return wrong([], `${kind} cannot be used here`, `use ${ALLOWED[place].join(' or ')}`)
  }
  // This is the short form of a file with its encoding: no other reference may have several keys.
  if (keys.length > 1) return readFile(raw['file'] ?? null, raw, [], folder)
  return READERS[kind](raw[kind] ?? null, folder, literalHint(place))
}

/**
 * Whether a mapping looks like the short form `{ file: …, encoding: … }`. Where any JSON may stand it is the value
 * itself, although its author most often meant the file.
 */
export function isFileInShort(mapping: Mapping): boolean {
  const { file, encoding, newline, ...rest } = mapping
  const isForm = isOneOf(encoding, FILE_ENCODINGS) || isOneOf(newline, LAST_NEWLINES)
  return typeof file === 'string' && isForm && Object.keys(rest).length === 0
}

export function isMapping(value: Json | undefined): value is Mapping {
  return value !== null && typeof value === 'object' && !Array.isArray(value)
}

/** A copy of `plain` in which the keys lead to `value`. Undefined removes the last key. */
export function withValue(
  plain: Json | undefined,
  [key = '', ...rest]: readonly string[],
  value: Json | undefined,
): Mapping {
  const old = isMapping(plain) ? plain : {}
  const now = rest.length === 0 ? value : withValue(old[key], rest, value)
  return now === undefined
    ? Object.fromEntries(Object.entries(old).filter(([name]) => name !== key))
    : { ...old, [key]: now }
}

export function valueAt(plain: Json | undefined, path: DocPath): Json | undefined {
  let value: Json | undefined = plain
  for (const part of path) {
    if (typeof part === 'number') value = Array.isArray(value) ? (value as readonly Json[])[part] : undefined
    else value = isMapping(value) && Object.hasOwn(value, part) ? value[part] : undefined
  }
  return value
}

/** The path to a mapping inside of a literal that looks like a reference, although none is followed there. */
export function findReference(value: Json): DocPath | undefined {
  if (Array.isArray(value)) return findBelow(value.map((item: Json, index) => [index, item] as const))
  if (!isMapping(value)) return undefined
  const keys = Object.keys(value)
  if (keys.length === 1 && REFERENCE_KINDS.some((kind) => kind === keys[0])) return []
  return findBelow(Object.entries(value))
}

function findBelow(entries: readonly (readonly [string | number, Json])[]): DocPath | undefined {
  for (const [key, value] of entries) {
    const below = findReference(value)
    if (below !== undefined) return [key, ...below]
  }
  return undefined
}

function readList(list: readonly Json[]): ValueReading {
  const below = findReference(list)
  if (below === undefined) return { kind: 'literal', value: list }
  return wrong(
    below,
    'a reference cannot be inside a list',
    'make the whole value a reference, or write { literal: … } for the list as it is',
  )
}

type ValueReader = (raw: Json, folder: string, hint: string | undefined) => ValueReading

const READERS: Readonly<Record<ReferenceKind, ValueReader>> = {
  env: (name, _, hint) => {
    if (typeof name === 'string' && ENV_NAME.test(name)) return found({ kind: 'env', name })
    return wrong(['env'], 'env needs the name of an environment variable: letters, digits and _, no digit first', hint)
  },
  file: (raw, folder, hint) => {
    if (!isMapping(raw)) return readFile(raw, {}, [], folder, hint)
    const unknown = Object.keys(raw).find((key) => key !== 'path' && !FILE_FORM.includes(key))
    if (unknown === undefined) return readFile(raw['path'] ?? null, raw, ['file'], folder, hint)
    const known = ['path', ...FILE_FORM]
    return wrong(['file'], 'file can only have path, encoding and newline', didYouMean(unknown, known) ?? hint)
  },
  prompt: (question, _, hint) => {
    if (typeof question === 'string' && question !== '') return found({ kind: 'prompt', question })
    return wrong(['prompt'], 'prompt needs the question that is asked', hint)
  },
  generate: (raw, _, hint) => {
    if (!isMapping(raw))
      return wrong(
        ['generate'],
        'generate needs a mapping',
        hint ?? 'write { generate: {} }, or give it length and alphabet',
      )
    const { length = DEFAULT_LENGTH, alphabet = 'alphanumeric', ...rest } = raw
    const [unknown] = Object.keys(rest)
    if (unknown !== undefined)
      return wrong(
        ['generate'],
        'generate can only have length and alphabet',
        didYouMean(unknown, ['length', 'alphabet']),
      )
    if (
      typeof length !== 'number' ||
      !Number.isInteger(length) ||
      length < LENGTH_RANGE.least ||
      length > LENGTH_RANGE.most
    ) {
      return wrong(
        ['generate', 'length'],
        `length is a whole number from ${LENGTH_RANGE.least} to ${LENGTH_RANGE.most}`,
      )
    }
    const characters = typeof alphabet === 'string' ? alphabetOf(alphabet) : undefined
    if (characters !== undefined) return found({ kind: 'generate', length, alphabet: characters })
    return wrong(
      ['generate', 'alphabet'],
      `alphabet is alphanumeric, hex, base64url, printable, or at least ${MIN_CHARACTERS} different visible ASCII characters`,
    )
  },
  vault: (raw, _, hint) => {
    if (!isMapping(raw))
      return wrong(
        ['vault'],
        'vault needs a path and a field',
        hint ?? 'write { vault: { path: team/other, field: password } }',
      )
    const { path, field, ...rest } = raw
    const [unknown] = Object.keys(rest)
    if (unknown !== undefined)
      return wrong(['vault'], 'vault can only have path and field', didYouMean(unknown, ['path', 'field']))
    if (typeof path !== 'string' || path === '')
      return wrong(['vault', 'path'], 'path is needed: where the other entry lies below the mount')
    if (typeof field !== 'string' || field === '')
      return wrong(['vault', 'field'], 'field is needed: which value of the other entry')
    return found({ kind: 'vault', path, field })
  },
}

const FILE_FORM: readonly string[] = ['encoding', 'newline']

/** `form` has `encoding` and `newline`. `below` is the path to `form` inside of the reference, for messages. */
function readFile(path: Json, form: Mapping, below: DocPath, folder: string, hint?: string): ValueReading {
  const { encoding, newline } = form
  if (typeof path !== 'string' || path === '') return wrong(['file'], 'file needs the path of a file', hint)
  if (encoding !== undefined && !isOneOf(encoding, FILE_ENCODINGS)) {
    const text = `encoding is ${FILE_ENCODINGS.join(', ')}, or left out for UTF-8`
    return wrong([...below, 'encoding'], text, 'save the file as UTF-8 when it is of another one')
  }
  if (newline !== undefined && !isOneOf(newline, LAST_NEWLINES)) {
    return wrong([...below, 'newline'], `newline is ${LAST_NEWLINES.join(' or ')}`)
  }
  return found({ kind: 'file', path: resolve(folder, path), encoding, newline })
}

function isOneOf<Word extends string>(value: Json | undefined, words: readonly Word[]): value is Word {
  return words.some((word) => word === value)
}

function unknownKind(keys: readonly string[], place: ValuePlace): ValueReading {
  const kinds = ALLOWED[place].join(', ')
  const [key] = keys
  if (key === undefined) return wrong([], `a reference is missing: one of ${kinds}`)
  if (key === 'external') {
    return wrong([key], 'external is for a whole connection, variable or secret, not for one field of it')
  }
  if (key === 'literal') return wrong([key], 'literal is not possible here: write the value as it is')
  // The key is not named: in the place of a reference it may be the secret itself.
  return wrong([], `this is not a kind of reference; there are ${kinds}`, didYouMean(key, ALLOWED[place]))
}

/** Where any JSON may be written, a misspelled keyword is data. This finds one by the value that follows it. */
export function misspelledKeyword(mapping: Mapping): string | undefined {
  const [only, ...more] = Object.entries(mapping).filter(([key]) => key !== 'value')
  if (only === undefined || more.length > 0) return undefined
  const [key, value] = only
  const fits =
    'value' in mapping
      ? { shared: value === true, share_with: Array.isArray(value) }
      : {
          external: value === true,
          env: typeof value === 'string' && /^[A-Z][A-Z\d]*_\w+$/.test(value),
          file: typeof value === 'string' && /^\.{1,2}\//.test(value),
          generate: isMapping(value),
          vault: isMapping(value) && 'path' in value && 'field' in value,
        }
  return nearIds(
    key,
    Object.entries(fits).flatMap(([keyword, fit]) => (fit ? [keyword] : [])),
  )[0]?.id
}

export function didYouMean(word: string, known: readonly string[]): string | undefined {
  const nearest = nearestWord(word, known)
  return nearest === undefined ? undefined : `did you mean ${nearest}?`
}

function literalHint(place: ValuePlace): string | undefined {
  return place === 'json'
    ? 'is this the value itself, and not a reference? then write { literal: { … } } around it'
    : undefined
}

function found(reference: Reference): ValueReading {
  return { kind: 'reference', reference }
}

function wrong(below: DocPath, text: string, hint?: string): ValueReading {
  return { kind: 'wrong', below, complaint: { code: 'hub-reference', text, hint } }
}
