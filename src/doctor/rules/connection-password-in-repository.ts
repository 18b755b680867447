/** Finds passwords in the forms of Airflow, which general scanners miss: addresses, exports and commands. */
import { isSecretName } from '../../detect/index.ts'
import { inRepository, noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'
import { isLiteral, isNearHost, loginOf } from '../values.ts'

export const connectionPasswordInRepository: Rule = {
  code: 'connection-password-in-repository',
  level: 'error',
  *check(facts) {
    for (const { name, value, at } of inRepository(facts, 'settings')) {
      const isOwn = /SQL_ALCHEMY_CONN$|__(?:BROKER_URL|RESULT_BACKEND)$/.test(name)
      if (!isOwn && !/^AIRFLOW_(?:CONN|VAR)_/.test(name)) continue
      const { password, host } =
        name.startsWith('AIRFLOW_VAR_') && isSecretName(name) ? { password: value, host: '' } : loginOf(value)
      // Such a password is no secret. Another rule says if its database can be reached.
      const isDefault = host !== '' && isNearHost(host) && /^(?:airflow|postgres|guest)$/.test(password)
      if (isLiteral(password) && !isDefault)
        yield { at, id: name, text: `${name} has a password in clear`, level: noteInSample(at) }
    }
    for (const { id, text, at } of inRepository(facts, 'passwords'))
      if (isLiteral(text) && text !== id)
        yield { at, id, text: `${id} has a password in clear`, level: noteInSample(at) }
  },
}
