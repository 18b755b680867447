/**
 * Finds secrets that a DAG reads at parse time and passes to a task's templated arguments. Airflow stores those
 * arguments in plaintext in the serialized DAG.
 */
import type { Rule } from '../rule.ts'
import { describeLeakedSecret } from '../leak-description.ts'

export const secretStoredInDagRecord: Rule = {
  code: 'secret-stored-in-dag-record',
  level: 'error',
  *check({ dags }) {
    for (const at of dags.leaks) {
      if (at.to === 'templated-argument' && at.atParseTime)
        yield {
          at,
          id: at.through,
          text: `${describeLeakedSecret(at)} is passed to ${at.through}, which Airflow stores in plaintext`,
        }
    }
  },
}
