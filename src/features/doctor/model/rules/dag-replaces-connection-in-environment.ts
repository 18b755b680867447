/**
 * Finds DAG files that put connections, variables or secrets into the environment. Airflow checks the secrets backend
 * first, so an entry in Vault silently overrides such a value.
 */
import { objectOfName } from '../../../../sources/dags/index.ts'
import { isKeyId } from '../key-ids.ts'
import type { Rule } from '../rule.ts'

export const dagReplacesConnectionInEnvironment: Rule = {
  code: 'dag-replaces-connection-in-environment',
  level: 'error',
  *check({ dags }) {
    for (const at of dags.uses) {
      const object =
        at.kind === 'environment' && at.how === 'written' && at.atParseTime ? objectOfName(at.id) : undefined
      if (object !== undefined)
        yield {
          at,
          id: at.id,
          text: `the file sets the environment variable ${at.id}, but Airflow ignores it if the ${object.kind} ${object.id} exists in Vault`,
        }
    }
    for (const at of dags.leaks) {
      if (at.to !== 'environment' || !at.atParseTime || objectOfName(at.through) !== undefined) continue
      if (isKeyId(at.through)) continue
      yield {
        at,
        id: at.through,
        text: `the file copies ${at.secret} into the environment variable ${at.through}, where all tasks in the file and their subprocesses can read it`,
        hint: 'pass the secret only to the task that needs it, using a Jinja template in `env`',
      }
    }
  },
}
