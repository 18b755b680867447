/**
 * Finds how DAGs capitalize the ids that they look up (`tide_table`, `Tide_Table`). This matters because Airflow finds
 * an environment variable however the id is capitalized, whereas a Vault path is case-sensitive.
 *
 * Files are searched, not parsed as Python. A lookup is a string literal or YAML value that equals the id, or a
 * template reference (`{{ var.value.X }}`, `{{ conn.X.host }}`). Identifiers, comments and `os.environ["X"]` do not
 * count. A mapping key is usually not a lookup (`env={"X": "{{ var.value.x }}"}`), so it counts only if there is no
 * other lookup of that id.
 *
 * Invariant: when in doubt, a spelling is included. An extra spelling does no more harm than creating an unused entry,
 * whereas a missing spelling breaks a DAG.
 */
import { mentionsInJinja } from '../dags/templates.ts'
import type { DagFile } from './dag-mentions.ts'

/** Maps each upper-cased id to its spellings, and maps each spelling to the first file that uses that spelling. */
export type DagSpellings = ReadonlyMap<string, ReadonlyMap<string, string>>

/** Finds how the files spell these ids. `ids` may be in any case. */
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
 * Matches a string literal. The earlier alternatives consume text that must be skipped: comments, environment lookups
 * and triple-quoted strings.
 */
const QUOTED = new RegExp(
  [
    /#.*/,
    /environ(?:\.\w+\(|\[)\s*(?:"[^"\n]*"|'[^'\n]*')/,
    /getenv\(\s*(?:"[^"\n]*"|'[^'\n]*')/,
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
