/** Finds secrets that a task returns or pushes to XCom. Airflow stores the XCom values of every run. */
import type { Rule } from '../rule.ts'
import { describeLeakedSecret } from '../leak-description.ts'

export const taskReturnsSecret: Rule = {
  code: 'task-returns-secret',
  level: 'error',
  *check({ dags }) {
    for (const at of dags.leaks) {
      if (at.to === 'xcom')
        yield { at, id: at.secret, text: `${at.through} puts ${describeLeakedSecret(at)} into XCom` }
    }
  },
}
