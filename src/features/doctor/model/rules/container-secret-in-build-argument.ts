/** The history of an image keeps the value of each build argument. */
import { isSecretName } from '../../../../airflow/detect/index.ts'
import { isKeyId } from '../key-ids.ts'
import { noteInSample } from '../places.ts'
import type { Rule } from '../rule.ts'

export const containerSecretInBuildArgument: Rule = {
  code: 'container-secret-in-build-argument',
  level: 'warning',
  *check({ buildArguments }) {
    for (const { text: id, at } of buildArguments)
      if ((isSecretName(id) && !isKeyId(id)) || id.startsWith('AIRFLOW_CONN_'))
        yield { at, id, text: `${id} is a build argument`, level: noteInSample(at) }
  },
}
