/** Finds secrets that are written to the log. Airflow masks only exact matches of the secrets that it knows about. */
import type { Rule } from '../rule.ts'
import { describeLeakedSecret } from '../leak-description.ts'

export const secretWrittenToLog: Rule = {
  code: 'secret-written-to-log',
  level: 'error',
  *check({ dags }) {
    for (const at of dags.leaks) {
      if (at.to === 'log')
        yield { at, id: at.secret, text: `${at.through}() writes ${describeLeakedSecret(at)} to the log` }
    }
  },
}
