/** Finds secrets that code reads from environment variables, which bypasses Vault and Airflow's log masking. */
import { suggestsSecret, objectOfName } from '../../../../sources/dags/index.ts'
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
          text: `${at.by} reads ${id} directly from the environment; this will stop working when the ${object.kind} moves to Vault`,
          hint: `read the ${object.kind} ${object.id} through Airflow instead`,
        }
      else if (suggestsSecret(id) && !isKeyId(id, ids))
        yield { at, id, text: `${at.by} reads the secret ${id} from the environment` }
    }
  },
}
