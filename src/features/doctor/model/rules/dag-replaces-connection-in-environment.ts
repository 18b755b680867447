/** A backend is asked before the environment, so what a DAG file puts there stops working without a word. */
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
          text: `the file sets ${at.id}, which a ${object.kind} ${object.id} in Vault would overrule`,
        }
    }
    for (const at of dags.leaks) {
      if (at.to !== 'environment' || !at.atParseTime || objectOfName(at.through) !== undefined) continue
      if (isKeyId(at.through)) continue
      yield {
        at,
        id: at.through,
        text: `the file puts ${at.secret} into ${at.through}, where all its tasks and their programs see it`,
        hint: 'give it to the one task that needs it, as Jinja in `env`',
      }
    }
  },
}
