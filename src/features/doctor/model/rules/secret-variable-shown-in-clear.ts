/** Airflow masks a variable only if its key has one of a few words. Each key is told once. */
import { isMaskedBy } from '../../../../airflow/index.ts'
import { namesSecret } from '../../../../sources/dags/index.ts'
import { isKeyId } from '../key-ids.ts'
import type { Rule } from '../rule.ts'

export const secretVariableShownInPlaintext: Rule = {
  code: 'secret-variable-shown-in-clear',
  level: 'warning',
  *check({ dags, settings, airflow = '3.3' }) {
    const added = settings
      .filter(({ name }) => name === 'AIRFLOW__CORE__SENSITIVE_VAR_CONN_NAMES')
      .flatMap(({ value }) => value.toLowerCase().match(/\w+/g) ?? [])
    const ids = new Set(dags.uses.map(({ id }) => id))
    const told = new Set<string>()
    for (const at of dags.uses) {
      const { kind, id, into = '' } = at
      if (kind !== 'variable' || id.includes('*') || told.has(id) || isKeyId(id, ids)) continue
      if (!(namesSecret(id) || namesSecret(into)) || isMaskedBy(airflow, id, added)) continue
      told.add(id)
      yield { at, id, text: `the variable ${id} seems to be a secret, but Airflow does not mask a key of this name` }
    }
  },
}
