/** Checks that an import covers everything that `--only` names. Pure. */
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { listEnvVars } from '../../hub/env-var-name.ts'
import { type FoundEntry, isSelected } from '../../sources/read/index.ts'
import type { OpenedImport } from './opened-import.ts'
import type { ImportOptions } from './options.ts'

type Named = Pick<FoundEntry, 'kind' | 'id'>

/** @throws {CommandError} if a pattern selects nothing */
export function requireOnlyMatched({ readings, selection, hub }: OpenedImport, options: ImportOptions): void {
  const { only = [], check = false, finish } = options
  if (only.length === 0) return
  const keyOf = ({ kind, id }: Named, where: string): string => `${kind}:${id} ${where}`
  const skipped = new Set(selection.leftOut.map((one) => keyOf(one, one.where)))
  const taken = readings.flatMap(({ found }) => found).filter((one) => !skipped.has(keyOf(one, one.origin.where)))
  // `import finish` may have removed a declared entry from the source already.
  const declared = check || finish !== undefined ? (hub.current?.hub.entries ?? []) : []
  const variables = listEnvVars(declared).map(({ name }): Named => ({ kind: 'name', id: name }))
  const all: readonly Named[] = [...selection.entries, ...taken, ...declared, ...variables]
  const unmatched = only.filter(
    (pattern) => !all.some((one) => isSelected(namesOf(one), one.kind, { only: [pattern], except: [] })),
  )
  if (unmatched.length > 0)
    throw new CommandError('entry-unknown', visible(`--only ${unmatched.join(', ')} selects nothing from the source`), {
      hint: 'check the pattern, and the report for why an entry is skipped. Nothing was changed',
    })
}

/** An ID from an environment variable may be spelled in either case. */
function namesOf({ id }: Named): string[] {
  return [id, id.toLowerCase(), id.toUpperCase()]
}
