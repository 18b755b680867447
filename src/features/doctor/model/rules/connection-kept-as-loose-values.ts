/**
 * Finds variables that should be one connection. These are variables with a common prefix, such as `db_host` and
 * `db_password`, and JSON variables that have such keys.
 */
import { type Use } from '../../../../sources/dags/index.ts'
import type { Rule } from '../rule.ts'
import { append } from '../../../../base/collections/groups.ts'

const PART =
  /^(?:(.+?)[_.-])??(?:host(?:name)?|port|user(?:name)?|login|pass(?:word|wd)?|pwd|db(?:_?name)?|database|schema|account)$/i
const PASSWORD = /(?:pass(?:word|wd)?|pwd)$/i

export const connectionKeptAsLooseValues: Rule = {
  code: 'connection-kept-as-loose-values',
  level: 'warning',
  *check({ dags }) {
    const groups = new Map<string, Use[]>()
    for (const use of dags.uses) {
      if (use.kind === 'connection' || use.how === 'written' || use.isInScript || use.id.startsWith('AIRFLOW__'))
        continue
      const stem = PART.exec(use.id)?.[1]
      if (stem !== undefined || use.keys?.length)
        append(groups, `${use.kind} ${stem?.toLowerCase() ?? `{${use.id}}`}`, use)
    }
    for (const uses of groups.values()) {
      const [at] = uses
      const parts = [...new Set(uses.flatMap(({ id, keys = [] }) => [id, ...keys]))].filter((name) => PART.test(name))
      const password = parts.find((name) => PASSWORD.test(name))
      if (at === undefined || password === undefined || parts.every((name) => PASSWORD.test(name))) continue
      const isJson = !PART.test(at.id)
      yield {
        at,
        // Report environment variables only as a note, because the rule `secret-read-from-environment` already reports
        // the password.
        level: at.kind === 'environment' ? 'note' : undefined,
        id: isJson ? at.id : password,
        text: `${parts.join(', ')}${isJson ? ` in ${at.id}` : ''} appear to be fields of a single connection`,
      }
    }
  },
}
