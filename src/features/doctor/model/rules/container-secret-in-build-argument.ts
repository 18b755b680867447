/** Finds secrets passed as build arguments, whose values are recorded in the image history. */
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
        yield { at, id, text: `the secret ${id} is passed as a build argument`, level: noteInSample(at) }
  },
}
