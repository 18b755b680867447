/** Builds an entry that an earlier release made of the values that Python read one by one. Pure. */
import { type Json, sensitive } from '../../../../base/sensitive/index.ts'
import { suggestedTargets } from '../../../../sources/dags/edits/entries.ts'
import type { ImportedEntry } from '../../../../sources/read/index.ts'
import { imported, type Wanted } from './given-values.ts'

/** `names` are those that left the code. Returns undefined unless each part of the entry has a value. */
export function rewrittenEntry(
  entry: Wanted,
  names: readonly string[],
  valueOf: (name: string) => string | undefined,
): ImportedEntry | undefined {
  if (entry.kind === 'variable') {
    const value = valueOf(names.find((name) => name.toLowerCase() === entry.id) ?? '')
    return value === undefined ? undefined : imported(entry, sensitive({ value }))
  }
  const [fields, extra]: [Record<string, Json>, Record<string, Json>] = [{}, {}]
  for (const [name, { id, field }] of suggestedTargets(names)) {
    if (id !== entry.id || field === undefined) continue
    const value = valueOf(name)
    if (value === undefined || (field === 'port' && !/^\d+$/.test(value))) return undefined
    if (field.startsWith('extra.')) extra[field.slice('extra.'.length)] = value
    else fields[field] = field === 'port' ? Number(value) : value
  }
  if (entry.kind === 'secret' || Object.keys(fields).length === 0) return undefined
  return imported(
    entry,
    sensitive({ conn_type: 'generic', ...fields, ...(Object.keys(extra).length > 0 && { extra }) }),
  )
}
