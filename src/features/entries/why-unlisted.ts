/** Explains a name that an env file sets, but that plenum.yaml does not list under `env_vars`. */
import { dirname, join, resolve } from 'node:path'
import { shellQuote } from '../../airflow/index.ts'
import { isReservedName } from '../../base/text/reserved-variables.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { ENV_PREFIX } from '../../hub/env-var-name.ts'
import { readEnvLayers } from '../../hub/index.ts'
import { ENV_NAME } from '../../hub/schema/schema.ts'
import type { Verdict } from './why-trace.ts'

/** Returns undefined if nothing suggests that the name is an environment variable. */
export function explainUnlisted(
  { hub, target, files }: OpenHub,
  given: string,
): (Verdict & { id: string }) | undefined {
  const id = given.startsWith(ENV_PREFIX) ? given.slice(ENV_PREFIX.length) : given
  if (!ENV_NAME.test(id)) return undefined
  const folders = (target.airflowLocation?.compose?.files ?? []).map((path) => dirname(resolve(hub.folder, path)))
  const file = [...[hub.folder, ...folders].map((folder) => join(folder, '.env')), ...hub.envFiles].find(
    (path) => readEnvLayers([path], { get: () => undefined }, files).get(id) !== undefined,
  )
  if (file === undefined)
    return id === given
      ? undefined
      : {
          id,
          outcome: 'unknown',
          reason: 'plenum.yaml does not list it under env_vars',
          mend: `run \`plenum set ${given}\``,
        }
  const stayed = `it stayed in ${shown(file)}, so a program gets it only if it loads that file, as Compose can. Plenum did not check that`
  const users = hub.entries.filter(({ fields }) =>
    [...fields.values()].some((one) => one.kind === 'env' && one.name === id),
  )
  const mend =
    users[0] !== undefined
      ? `plenum.yaml takes a value of ${users[0].kind} ${users[0].id} from it: run \`plenum show ${shellQuote(users[0].id)}\``
      : isReservedName(id)
        ? 'leave it there: the name is reserved, so env_vars cannot list it'
        : `to move it to Vault, run \`plenum import env-file ${shellQuote(shown(file))} --names env --only ${id}\``
  return { id, outcome: 'unknown', reason: stayed, mend }
}
