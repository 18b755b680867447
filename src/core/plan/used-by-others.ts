/** Finds the entries that other projects copy values from, so that a single-project plan does not delete them. */
import type { Hub } from '../../hub/index.ts'
import { addressOf } from './address.ts'
import type { PlanOptions } from './plan.ts'

export function usedByOthers(
  { entries }: Hub,
  isPlanned: (project: string) => boolean,
): NonNullable<PlanOptions['usedByOthers']> {
  return new Map(
    entries
      .filter((entry) => !isPlanned(entry.project))
      .flatMap(({ kind, id, fields }) =>
        [...fields.values()].flatMap((field) =>
          field.kind === 'vault' ? [[field.path, addressOf(kind, id)] as const] : [],
        ),
      ),
  )
}
