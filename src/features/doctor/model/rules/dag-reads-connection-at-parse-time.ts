/** A connection that is read while a DAG file loads costs a request each time, unless Vault is never asked for any. */
import { parseTimeReads } from '../parse-time.ts'
import type { Rule } from '../rule.ts'

export const dagReadsConnectionAtParseTime: Rule = {
  code: 'dag-reads-connection-at-parse-time',
  level: 'warning',
  *check({ dags, backends }) {
    const level =
      backends.length > 0 && backends.every(({ kwargs }) => kwargs['connections_path'] === null) ? 'note' : undefined
    for (const at of parseTimeReads(dags.uses, 'connection')) {
      const what = at.id === '*' ? 'a connection' : `the connection ${at.id}`
      yield { at, id: at.id, level, text: `${at.by} reads ${what} each time that the file is loaded` }
    }
  },
}
