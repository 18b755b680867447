/**
 * Finds code that creates its own client for a secret store. The finding is normally a note. It is a warning if the
 * client is created at parse time, because that can break every DAG in the file.
 */
import type { Rule } from '../rule.ts'

export const ownSecretClient: Rule = {
  code: 'own-secret-client',
  level: 'note',
  *check({ dags }) {
    for (const at of dags.clients) {
      const text = `the code creates its own client for ${at.store}`
      if (at.atParseTime) yield { at, id: at.store, level: 'warning', text: `${text} every time the file is parsed` }
      else yield { at, id: at.store, text }
    }
  },
}
