/** Keeps the maintenance service from sending a password to a server that only a pipeline has named. Pure. */
import { sensitive } from '../../base/sensitive/index.ts'
import { type Entry, titleOf } from '../../core/entries/entry.ts'
import { asConnection, isTargetField } from '../../hub/database-users.ts'
import { textOf } from '../../hub/index.ts'
import type { Connection } from './model/database.ts'
import { ProviderError } from './model/rotator.ts'

/** Only a field that plenum.yaml writes out or omits can be compared. @throws {ProviderError} */
export function requirePinnedTarget(entry: Entry, stored: Connection): void {
  const { declared } = entry
  if (declared === undefined || declared.external) return
  const fields = asConnection(declared.kind, declared.fields)
  if (fields.has('uri')) return
  const differing = [...new Set([...stored.keys(), ...fields.keys()])].filter(isTargetField).filter((name) => {
    const [field, value] = [fields.get(name), stored.get(name)?.reveal() ?? '']
    if (field === undefined) return value !== '' && ![...fields.keys()].some((one) => name.startsWith(`${one}.`))
    return (
      field.kind === 'literal' && typeof field.value !== 'object' && textOf(sensitive(field.value)).reveal() !== value
    )
  })
  if (differing.length > 0)
    throw new ProviderError(
      `the ${differing.join(', ')} of ${titleOf(entry)} in Vault is not what the service's plenum.yaml says. Undo that change, or update the service`,
    )
}
