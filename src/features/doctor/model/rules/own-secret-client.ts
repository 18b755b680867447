/**
 * Finds code that creates its own client for a secret store. This is normally reported as a note. A client created at
 * parse time gets a warning, because a failure in the client can break every DAG in the file.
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
