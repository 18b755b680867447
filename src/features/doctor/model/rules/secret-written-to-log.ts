/**
 * Finds secrets that are written to the log. Airflow's log masking is not enough: it hides only exact matches of known
 * secrets.
 */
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
