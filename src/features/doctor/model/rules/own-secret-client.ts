/** A client of the project's own is a choice. At parse time it is a risk for every DAG of the file. */
import type { Rule } from '../rule.ts'

export const ownSecretClient: Rule = {
  code: 'own-secret-client',
  level: 'note',
  *check({ dags }) {
    for (const at of dags.clients) {
      const text = `the code has its own client for ${at.store}`
      if (at.atParseTime)
        yield { at, id: at.store, level: 'warning', text: `${text}, and makes it each time that the file is loaded` }
      else yield { at, id: at.store, text }
    }
  },
}
