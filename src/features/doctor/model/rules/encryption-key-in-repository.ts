/**
 * Finds committed Airflow keys: those that encrypt database rows and those that sign sessions. This includes a key
 * written as a variable's default, as in `${FERNET_KEY:-…}`.
 */
import { inRepository, noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'
import { isLiteral, withDefaults } from '../values.ts'

const SIGNING = /^AIRFLOW_\w*_(?:WEBSERVER_+SECRET_KEY|API_+SECRET_KEY|JWT_SECRET)$/

export const encryptionKeyInRepository: Rule = {
  code: 'encryption-key-in-repository',
  level: 'error',
  *check(facts) {
    for (const { name, value, at } of inRepository(facts, 'settings')) {
      const isKey = name.endsWith('FERNET_KEY')
        ? /^[\w+/-]{43}=(?:,|$)/.test(withDefaults(value))
        : SIGNING.test(name) && isLiteral(value)
      if (isKey) yield { at, id: name, text: `${name} is committed in plaintext`, level: noteInSample(at) }
    }
  },
}
