/**
 * Finds passwords containing `$word`, which compose expands as a variable. The word is part of the password, so
 * messages must not include it.
 */
import { isSecretName } from '../../../../airflow/detect/index.ts'
import { noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'
import { loginOf } from '../values.ts'

export const passwordChangedByDollar: Rule = {
  code: 'password-changed-by-dollar',
  level: 'warning',
  *check({ settings }) {
    const set = new Set(settings.map(({ name }) => name))
    for (const { name: id, value, at, isFilledIn } of settings) {
      if (isFilledIn !== true) continue
      const password = loginOf(value).password || (isSecretName(id) ? value : '')
      if (/^\$[A-Z_][A-Z\d_]*(?:\/|$)/.test(password)) continue
      const names = password.replaceAll('$$', '').match(/(?<=\$)[A-Za-z_]\w*/g) ?? []
      if (names.some((name) => !set.has(name)))
        yield {
          at,
          id,
          text: `the password in ${id} contains an unescaped $, so part of the password is expanded as a variable and lost`,
          level: noteInSample(at),
        }
    }
  },
}
