/** Finds secrets that code reads from environment variables, which bypasses Vault and Airflow's log masking. */
import { suggestedTargets, type Target } from '../../../../sources/dags/edits/entries.ts'
import { lookupCode } from '../../../../sources/dags/edits/lookups.ts'
import { suggestsSecret, objectOfName, type Use } from '../../../../sources/dags/index.ts'
import { isKeyId } from '../key-ids.ts'
import type { Rule } from '../rule.ts'
import { plenum } from '../../../../base/findings/command-line.ts'

export const secretReadFromEnvironment: Rule = {
  code: 'secret-read-from-environment',
  level: 'warning',
  *check({ dags, airflow, hubVersions, hubEnvVars }) {
    const ids = new Set(dags.uses.map(({ id }) => id))
    const reads = dags.uses.filter(
      ({ kind, how, id, isInScript }) =>
        kind === 'environment' && how !== 'written' && !isInScript && !id.startsWith('AIRFLOW__'),
    )
    const targets = suggestedTargets(reads.map(({ id }) => id))
    // Airflow 2's imports also work on Airflow 3.
    const major = (airflow ?? hubVersions[0])?.startsWith('3') === true ? 3 : 2
    for (const at of reads) {
      const { id } = at
      const object = objectOfName(id)
      const target = targets.get(id)
      const hint = target && replacementFor(at, target, major)
      if (hubEnvVars.includes(id))
        yield {
          at,
          id,
          hint: hint && `to avoid restarts, first store it with ${plenum('add')}, then ${hint}`,
          level: 'note',
          text: `${at.by} reads ${id}, which Airflow gets from Vault only when it starts`,
        }
      else if (object !== undefined)
        yield {
          at,
          id,
          level: 'error',
          text: `${at.by} reads ${id} directly from the environment; this will stop working when the ${object.kind} moves to Vault`,
          hint: hint ?? `read the ${object.kind} ${object.id} through Airflow instead`,
        }
      else if (suggestsSecret(id) && !isKeyId(id, ids))
        yield { at, id, hint, text: `${at.by} reads the secret ${id} from the environment` }
    }
  },
}

function replacementFor({ id, file, hasDefault, atParseTime }: Use, target: Target, airflow: 2 | 3): string {
  const isWhole = objectOfName(id)?.kind === 'connection'
  const kind = isWhole || target.field !== undefined ? 'connection' : 'variable'
  if (!file.endsWith('.py')) {
    const field = target.field?.replace('extra.', 'extra_dejson.') ?? 'get_uri()'
    const jinja = kind === 'variable' ? `var.value.${target.id}` : `conn.${target.id}.${field}`
    return `replace $${id} with \`{{ ${jinja} }}\`, in an argument that supports templates`
  }
  const { code, importLine } = lookupCode(kind, target, airflow)
  return [
    `read ${id} with \`${code}\` (\`${importLine}\`)`,
    ...(isWhole ? ['that returns an object, not a URI'] : []),
    ...(hasDefault && kind === 'variable' ? ['pass the default as the second argument'] : []),
    ...(atParseTime ? ['move the read into a task, because it now runs every time the file is parsed'] : []),
  ].join('; ')
}
