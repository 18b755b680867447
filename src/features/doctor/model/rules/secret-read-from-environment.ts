/** What code takes from its environment goes past Vault and past the masking of logs. */
import { namesSecret, objectOfName } from '../../../../sources/dags/index.ts'
import { isKeyId } from '../key-ids.ts'
import type { Rule } from '../rule.ts'

export const secretReadFromEnvironment: Rule = {
  code: 'secret-read-from-environment',
  level: 'warning',
  *check({ dags }) {
    const ids = new Set(dags.uses.map(({ id }) => id))
    for (const at of dags.uses) {
      const { kind, how, id } = at
      if (kind !== 'environment' || how === 'written' || at.isInScript || id.startsWith('AIRFLOW__')) continue
      const object = objectOfName(id)
      if (object !== undefined)
        yield {
          at,
          id,
          level: 'error',
          text: `${at.by} reads ${id}, and finds nothing once the ${object.kind} is in Vault`,
          hint: `ask Airflow for the ${object.kind} ${object.id}`,
        }
      else if (namesSecret(id) && !isKeyId(id, ids))
        yield { at, id, text: `${at.by} reads the secret ${id} from the environment` }
    }
  },
}
