/** Finds root where a file asks for it. A service that only prepares folders needs it, as `airflow-init` does. */
import { noteInDevelopment } from '../places.ts'
import type { Rule } from '../rule.ts'

export const containerRunsAsRoot: Rule = {
  code: 'container-runs-as-root',
  level: 'warning',
  *check({ users }) {
    for (const { text, at, service } of users)
      if (/^(?:root|0)(?::|$)/.test(text) && !/(?:^|[-_])(?:init|setup)(?:[-_]|$)/.test(service ?? ''))
        yield { at, text: 'the user is root', level: noteInDevelopment(at) }
  },
}
