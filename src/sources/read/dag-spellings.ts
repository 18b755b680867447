/**
 * Finds out how DAGs spell the ids that they ask for (`tide_table`, `Tide_Table`). An environment variable answers for
 * every spelling of its id, but a path in Vault only for one.
 *
 * Files are searched, not parsed as Python. A file asks for an id with a quoted text that is the id and nothing else,
 * with such a value in YAML, and with a reference in a template (`{{ var.value.X }}`, `{{ conn.X.host }}`).
 * Identifiers, comments and `os.environ["X"]` do not count. A key of a mapping mostly names something else (`env={"X":
 * "{{ var.value.x }}"}`): it counts only where nothing else asks for that id.
 *
 * Invariant: in doubt a spelling counts. One too many is only an entry that nobody reads; one too few breaks a DAG.
 */
import { mentionsInJinja } from '../dags/templates.ts'
import type { DagFile } from './dag-mentions.ts'

/** By id in capitals, as in the name of its environment variable: its spellings, and the first file that has each. */
export type AskedSpellings = ReadonlyMap<string, ReadonlyMap<string, string>>

/** Finds how the files spell these ids. `ids` may be in any case. */
export function askedSpellings(files: readonly DagFile[], ids: readonly string[]): AskedSpellings {
  const wanted = new Set(ids.map((id) => id.toUpperCase()))
  const asked = new Map<string, Map<string, string>>()
  const keys = new Map<string, Map<string, string>>()
  for (const { path, text } of files) {
    for (const { id, isKey } of askedIn(path, text)) {
      const capitals = id.toUpperCase()
      if (!wanted.has(capitals)) continue
      const all = isKey ? keys : asked
      const spellings = all.get(capitals) ?? new Map<string, string>()
      all.set(capitals, spellings)
      if (!spellings.has(id)) spellings.set(id, path)
    }
  }
  return new Map([...keys, ...asked])
}

interface Asked {
  readonly id: string
  readonly isKey: boolean
}

function* askedIn(path: string, text: string): Generator<Asked> {
  // In SQL a quoted text is a value and asks for nothing.
  if (!/\.sql$/i.test(path)) yield* quotedIn(text)
  if (/\.ya?ml$/i.test(path)) yield* scalarsIn(text)
  for (const { id } of mentionsInJinja(text)) yield { id, isKey: false }
}

/** First what is skipped (comments, the process environment, texts of several lines), then a quoted text. */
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

function* quotedIn(text: string): Generator<Asked> {
  for (const { groups } of text.matchAll(QUOTED)) {
    if (groups?.['text'] !== undefined) yield { id: groups['text'], isKey: groups['colon'] !== undefined }
  }
}

/** What separates the unquoted scalars of YAML. `quotedIn` finds the quoted ones. */
const BETWEEN = /((?:^|\s)#.*|[\n,[\]{}]|:(?=\s))/m

function* scalarsIn(text: string): Generator<Asked> {
  const parts = text.split(BETWEEN)
  for (let at = 0; at < parts.length; at += 2) {
    // Removes the dash of a list, an anchor or a tag before the id.
    yield { id: (parts[at] ?? '').trim().replace(/^(?:[-&!]\S*\s+)+/, ''), isKey: parts[at + 1] === ':' }
  }
}
