/**
 * Finds how DAGs capitalize the ids that they look up (`tide_table`, `Tide_Table`). Either spelling finds an
 * environment variable, but Vault paths are case-sensitive.
 *
 * Python is not parsed. The files are searched for string literals and YAML values that equal the id, and for template
 * references (`{{ var.value.X }}`, `{{ conn.X.host }}`). Identifiers, comments and `os.environ["X"]` are ignored. A
 * mapping key, like `X` in `env={"X": "{{ var.value.x }}"}`, is usually not a lookup. The key's spelling counts only if
 * the id appears nowhere else.
 *
 * Invariant: when in doubt, a spelling is included. An extra spelling only creates an unused entry, but a missing
 * spelling breaks a DAG.
 */
import { F_STRING, fieldsIn } from '../dags/f-strings.ts'
import { mentionsInJinja } from '../dags/templates.ts'
import type { DagFile } from './dag-mentions.ts'

/** A two-level map: upper-cased id → spelling used in the DAGs → first file with that spelling. */
export type DagSpellings = ReadonlyMap<string, ReadonlyMap<string, string>>

/** Finds how the DAG files capitalize each id. The capitalization in `ids` does not matter. */
export function findDagSpellings(files: readonly DagFile[], ids: readonly string[]): DagSpellings {
  const wanted = new Set(ids.map((id) => id.toUpperCase()))
  const asked = new Map<string, Map<string, string>>()
  const keys = new Map<string, Map<string, string>>()
  for (const { path, text } of files) {
    for (const { id, isKey } of idUsesIn(path, text)) {
      const upper = id.toUpperCase()
      if (!wanted.has(upper)) continue
      const all = isKey ? keys : asked
      const spellings = all.get(upper) ?? new Map<string, string>()
      all.set(upper, spellings)
      if (!spellings.has(id)) spellings.set(id, path)
    }
  }
  return new Map([...keys, ...asked])
}

interface IdUse {
  readonly id: string
  readonly isKey: boolean
}

function* idUsesIn(path: string, text: string): Generator<IdUse> {
  // Skip string literals in SQL, because they are data and not lookups.
  if (!/\.sql$/i.test(path)) yield* quotedIn(text)
  if (/\.ya?ml$/i.test(path)) yield* scalarsIn(text)
  for (const { id } of mentionsInJinja(text)) yield { id, isKey: false }
}

/**
 * Matches a string literal. The pattern also matches comments, environment lookups and plain triple-quoted strings, but
 * only to skip over them.
 */
const QUOTED = new RegExp(
  [
    /#.*/,
    /environ(?:\.\w+\(|\[)\s*(?:"[^"\n]*"|'[^'\n]*')/,
    /getenv\(\s*(?:"[^"\n]*"|'[^'\n]*')/,
    new RegExp(String.raw`${F_STRING}(?<after>\s*:)?`),
    /"""[\s\S]*?"""|'''[\s\S]*?'''/,
    /(?<quote>["'])(?<text>(?:\\.|(?!\k<quote>)[^\\\n])*)\k<quote>(?<colon>\s*:)?/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'g',
)

function* quotedIn(text: string): Generator<IdUse> {
  for (const { groups } of text.matchAll(QUOTED)) {
    if (groups?.['text'] !== undefined) yield { id: groups['text'], isKey: groups['colon'] !== undefined }
    if (groups?.['body'] === undefined) continue
    yield { id: groups['body'], isKey: groups['after'] !== undefined }
    for (const field of fieldsIn(groups['body'])) yield* quotedIn(field)
  }
}

/** Matches the separators between unquoted YAML scalars. `quotedIn` handles quoted scalars. */
const BETWEEN = /((?:^|\s)#.*|[\n,[\]{}]|:(?=\s))/m

function* scalarsIn(text: string): Generator<IdUse> {
  const parts = text.split(BETWEEN)
  for (let at = 0; at < parts.length; at += 2) {
    // Strip any list dash, anchor or tag in front of the id.
    yield { id: (parts[at] ?? '').trim().replace(/^(?:[-&!]\S*\s+)+/, ''), isKey: parts[at + 1] === ':' }
  }
}
