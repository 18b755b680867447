/**
 * Converts a number to a string in connection fields that expect a string. Examples are `login: 12345`, and `schema: 0`
 * for Redis. Airflow 2.11 and 3.3 do the same, but reject a number as the password.
 */
import { parseJsonText } from '../../airflow/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import type { Note } from './found.ts'
import { compactJson, jsonPlain } from './json-text.ts'
import { readLocatedJson } from './located-json.ts'

const FIELDS = ['host', 'login', 'schema', 'description'] as const

export function quoteNumbers(json: Sensitive<string>): {
  readonly json: Sensitive<string>
  readonly notes: readonly Note[]
} {
  const text = json.reveal()
  // Use Plenum's own JSON parser, which keeps every digit. `JSON.parse` would round long numbers.
  const tree = parseJsonText(text) === undefined ? undefined : readLocatedJson({ shown: '', text, findings: [] })
  if (tree?.kind !== 'map') return { json, notes: [] }
  const entries = new Map(tree.entries)
  const notes: Note[] = []
  for (const field of FIELDS) {
    const item = entries.get(field)
    if (item?.node.kind !== 'scalar' || !item.node.isPlain || !/^-?\d/.test(item.node.text)) continue
    entries.set(field, { ...item, node: { ...item.node, text: pythonText(item.node.text), isPlain: false } })
    notes.push({
      kind: 'normalised',
      text: `the ${field} is a number and is stored as a string; quote it in the source to keep leading or trailing zeros`,
    })
  }
  return { json: notes.length === 0 ? json : sensitive(compactJson({ ...tree, entries }, jsonPlain)), notes }
}

/** Formats a JSON number like Python's `str`: `10.50` becomes `10.5`, and `1e3` becomes `1000.0`. */
function pythonText(number: string): string {
  if (/^-?\d+$/.test(number)) return number
  const text = String(Number(number))
  return /^-?\d+$/.test(text) ? `${text}.0` : text
}
