/** Gives each variable that points to another entry a row in the entry list. Pure. */
import { isEnvVarEntry } from '../../src/hub/env-var-entry.ts'
import { envVarsIn, indexOfVariable } from '../model/env-vars.ts'
import { inListOrder, type Row } from './entries-rows.ts'

export function withEnvVarRows(rows: readonly Row[]): Row[] {
  return inListOrder(rows.flatMap((row) => [row, ...pointerRows(row)]))
}

function pointerRows({ entry, project, items }: Row): Row[] {
  const rows = new Map<string, Row>()
  for (const whole of items)
    for (const variable of envVarsIn(whole.entry).slice(isEnvVarEntry(entry) ? 1 : 0)) {
      // Sorted between Airflow's variables and the service secrets.
      const key = `1~ ${variable.name} ${entry.id}`
      const row = rows.get(key) ?? { key, entry, project, items: [], variable }
      row.items.push({ ...whole, whole, indexed: indexOfVariable(whole.indexed, variable) })
      rows.set(key, row)
    }
  return [...rows.values()]
}
