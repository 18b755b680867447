/** Explains a name that an env file sets, but that plenum.yaml does not list under `env_vars`. */
import { shellQuote } from '../../airflow/index.ts'
import { isReadAtStart, isReservedName } from '../../base/text/reserved-variables.ts'
import { envFilesWith } from '../../core/entries/outside-vault.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { ENV_PREFIX, listEnvVars } from '../../hub/env-var-name.ts'
import { ENV_NAME } from '../../hub/schema/schema.ts'
import type { Verdict } from './why-trace.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { storedEnvName } from '../../hub/env-var-entry.ts'

/** Returns undefined if nothing suggests that the name is an environment variable. */
export function explainUnlisted(open: OpenHub, given: string): (Verdict & { id: string }) | undefined {
  const id = given.startsWith(ENV_PREFIX) ? given.slice(ENV_PREFIX.length) : given
  if (!ENV_NAME.test(id)) return undefined
  const [file] = envFilesWith(open, id)
  if (file !== undefined) {
    const reason = `it stayed in ${shown(file)}, so a program gets it only if it loads that file, as Compose can. Plenum did not check that`
    return { id, outcome: 'unknown', reason, hint: howToMove(open, id, file) }
  }
  const renamed = listEnvVars(open.hub.entries).find(
    ({ field, entry }) => entry.kind === 'secret' && (storedEnvName(entry) ?? field) === id,
  )
  if (renamed === undefined && id === given) return undefined
  const hint = renamed ? `its value is now called ${renamed.name}` : `run ${plenum(`set ${given}`)}`
  return { id, outcome: 'unknown', reason: 'plenum.yaml does not list it under env_vars', hint }
}

function howToMove({ hub, target }: OpenHub, name: string, file: string): string {
  const user = hub.entries.find(({ fields }) =>
    [...fields.values()].some((one) => one.kind === 'env' && one.name === name),
  )
  if (user !== undefined)
    return `plenum.yaml takes a value of ${user.kind} ${user.id} from it: run ${plenum(`show ${shellQuote(user.id)}`)}`
  if (isReservedName(name)) return 'leave it there: the name is reserved, so env_vars cannot list it'
  if (isReadAtStart(name)) return 'leave it there: a process needs it from its start, before Vault is read'
  const copy = plenum(`import env-file ${shellQuote(shown(file))} --names env --only ${name}`)
  // Other containers and compose lines may need the value, and only adopt looks for them.
  return target.airflowLocation?.compose === undefined
    ? `to copy it to Vault, run ${copy}`
    : `run ${plenum('adopt --all')}, which moves a secret or says why it stays. A setting may stay. If adopt takes this secret for one, first run ${copy} and commit`
}
