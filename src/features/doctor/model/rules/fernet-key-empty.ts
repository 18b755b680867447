/** Finds an empty Fernet key, which disables encryption and overrides any key in airflow.cfg. */
import { isSample, noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'
import { withDefaults } from '../values.ts'

const id = 'AIRFLOW__CORE__FERNET_KEY'

export const fernetKeyEmpty: Rule = {
  code: 'fernet-key-empty',
  level: 'error',
  *check({ settings, services }) {
    const keys = settings.filter(({ name }) => name.startsWith(id))
    for (const { name, value, at, source } of keys) {
      if (name !== id || withDefaults(value) !== '' || (source === 'cfg' && keys.length > 1)) continue
      const isSet = settings.some(
        (other) =>
          other.source === 'env' && other.value !== '' && !isSample(other.at) && value === `\${${other.name}:-}`,
      )
      yield {
        at,
        id,
        text:
          value === ''
            ? 'the Fernet key is empty'
            : 'the Fernet key comes from an environment variable, and is empty if that variable is not set',
        level: isSet ? 'note' : noteInSample(at),
      }
    }
    const [first, ...others] = services.filter(({ isAirflow, envFiles }) => isAirflow && envFiles.length === 0)
    if (keys.length === 0 && first !== undefined && others.some(({ name }) => name !== first.name))
      yield {
        at: first.at,
        id,
        level: 'note',
        text: 'no file sets a Fernet key, so each container generates a different one',
      }
  },
}
