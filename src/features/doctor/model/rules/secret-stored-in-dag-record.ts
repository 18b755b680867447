/** Airflow stores the templated arguments of each task as they are when the file is loaded. */
import type { Rule } from '../rule.ts'

export const secretStoredInDagRecord: Rule = {
  code: 'secret-stored-in-dag-record',
  level: 'error',
  *check({ dags }) {
    for (const at of dags.leaks) {
      if (at.to === 'templated-argument' && at.atParseTime)
        yield { at, id: at.through, text: `${at.secret} goes into ${at.through}, which Airflow stores in plaintext` }
    }
  },
}
