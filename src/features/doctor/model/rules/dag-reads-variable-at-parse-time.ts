/** A variable that is read while a DAG file loads costs a request each time, unless Vault is never asked for any. */
import { parseTimeReads } from '../parse-time.ts'
import type { Rule } from '../rule.ts'

export const dagReadsVariableAtParseTime: Rule = {
  code: 'dag-reads-variable-at-parse-time',
  level: 'warning',
  *check({ dags, backends }) {
    const level =
      backends.length > 0 && backends.every(({ kwargs }) => kwargs['variables_path'] === null) ? 'note' : undefined
    for (const at of parseTimeReads(dags.uses, 'variable')) {
      const what = at.id === '*' ? 'a variable' : `the variable ${at.id}`
      yield { at, id: at.id, level, text: `${at.by} reads ${what} each time that the file is loaded` }
    }
  },
}
