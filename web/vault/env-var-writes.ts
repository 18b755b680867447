/** Prepares the writes that affect one environment variable, and no other field of its secret. */
import type { EnvVar } from '../../src/hub/hub.ts'
import { envVarsIn } from '../model/env-vars.ts'
import { dataOf, fieldsOf } from '../model/fields.ts'
import { dagsOf, type Indexed } from '../model/published.ts'
import { usersText } from '../model/usage.ts'
import type { EntrySnapshot } from './catalogs.ts'
import { readValues } from './kv.ts'
import {
  deletionSteps,
  errorsAsWarnings,
  preparePatch,
  prepareUndelete,
  skipped,
  withOldValues,
  type Write,
} from './writes.ts'

export function prepareRemoval(seen: EntrySnapshot, variable: EnvVar, indexed: Indexed | undefined): Write {
  const { name, field } = variable
  const twin = envVarsIn(seen.entry).find((one) => one.field === field && one.name !== name)
  if (twin)
    return skipped(seen, `${twin.name} has the same field. Run \`plenum remove ${name}\`, which keeps the value.`)
  const usage = dagsOf(indexed)
  const users = usage && usersText(usage, 20)
  const hasValue = seen.names.includes(field)
  // As with `plenum remove`, the secret goes with its last variable.
  const isLast = hasValue && seen.names.length === 1 && envVarsIn(seen.entry).length <= 1
  const steps = !hasValue
    ? [{ name: 'the entry', run: async () => undefined }]
    : isLast
      ? deletionSteps(seen, 'delete', seen.history?.number ?? 0)
      : preparePatch(seen, new Map([[field, null]])).steps
  return {
    seen,
    action: `Remove ${name}`,
    variable: { ...variable, change: 'unlist' },
    changes: new Map([[field, 'removed']]),
    warnings: users ? [`Used by ${users}.`] : [],
    notes: hasValue ? ['Other branches lose the value too. You can restore it from its history.'] : [],
    steps,
  }
}

/** Prepares to take the variable's value from an earlier version, or from another environment. */
export async function prepareValueFrom(
  seen: EntrySnapshot,
  variable: EnvVar,
  { env, entry, version }: Pick<EntrySnapshot, 'env' | 'entry'> & { readonly version: number },
): Promise<Write> {
  const value = fieldsOf(await readValues(env, entry.path, version)).get(variable.field)
  if (value === undefined) return skipped(seen, `${variable.name} had no value in version ${version}.`)
  const patch = new Map([[variable.field, value]])
  const write = errorsAsWarnings(preparePatch(seen, patch))
  return relisting(env === seen.env ? withOldValues(write, dataOf(patch)) : write, variable)
}

export function prepareReturn(seen: EntrySnapshot, variable: EnvVar): Write {
  return relisting(prepareUndelete(seen), variable)
}

function relisting(write: Write, variable: EnvVar): Write {
  const isListed = envVarsIn(write.seen.entry).some(({ name }) => name === variable.name)
  return isListed ? write : { ...write, variable: { ...variable, change: 'relist' } }
}
