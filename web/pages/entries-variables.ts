/** Gives each environment variable a row in the entry list. A secret that only holds variables gets none. Pure. */
import { WHOLE_URL } from '../../src/base/text/whole-url.ts'
import type { EnvVar } from '../../src/hub/hub.ts'
import { envVarsIn, historyOfField, holdsEnvVars, indexOfVariable, unlistedVariable } from '../model/env-vars.ts'
import { isUri } from '../model/form.ts'
import type { Item } from '../vault/inventory.ts'
import { inListOrder, type Row } from './entries-rows.ts'

export function withEnvVarRows(rows: readonly Row[]): Row[] {
  return inListOrder(
    rows.flatMap((row) => {
      const variables = variableRows(row)
      return holdsEnvVars(row.entry) && variables.length > 0 ? variables : [row, ...variables]
    }),
  )
}

function variableRows({ entry, project, items }: Row): Row[] {
  const rows = new Map<string, Row>()
  for (const item of items) {
    const listed = envVarsIn(item.entry)
    const fields = new Set(listed.map(({ field }) => field))
    const others = holdsEnvVars(item.entry) ? [...(item.names ?? [])].filter((name) => !fields.has(name)) : []
    for (const variable of [...listed, ...others.map((name) => unlistedVariable(name))]) {
      // Sorted between Airflow's variables and the service secrets.
      const key = `1~ ${variable.name} ${entry.id}`
      const row = rows.get(key) ?? { key, entry, project, items: [], variable }
      row.items.push(itemOf(item, variable, fields.has(variable.field)))
      rows.set(key, row)
    }
  }
  return [...rows.values()]
}

function itemOf(whole: Item, variable: EnvVar, isListed: boolean): Item {
  const { history, names, lacks } = whole
  const { declared: _, ...undeclared } = whole.entry
  const item = {
    ...whole,
    whole,
    entry: isListed ? whole.entry : undeclared,
    indexed: indexOfVariable(whole.indexed, variable),
  }
  if (history?.state !== 'there') return item
  if (names === undefined) return { ...item, history: undefined, lacks: lacks === 'right' ? lacks : 'history' }
  const { field } = variable
  // A field may be a part of a URI or of a JSON text.
  const isInText =
    whole.entry.kind === 'connection' &&
    (field === WHOLE_URL || isUri([...names]) || names.has(field.replace(/\..*/, '')))
  return { ...item, history: names.has(field) || isInText ? (historyOfField(history, field) ?? history) : undefined }
}
