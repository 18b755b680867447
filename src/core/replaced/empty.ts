/** Finds the secrets that a write would leave empty, as when a pipeline lacks one and sets its variable to "". Pure. */
import { isSecretName } from '../../airflow/detect/index.ts'
import { type DeclaredEntry, splitFieldPath } from '../../hub/index.ts'
import type { Write } from './returns.ts'
import { type Fields, isSecretValue } from './secrets.ts'

/** A new entry may have an empty secret if `mayStartEmpty`, because a local database often has no password. */
export function emptiedSecrets(
  entry: DeclaredEntry,
  { present, after }: Pick<Write, 'present' | 'after'>,
  mayStartEmpty: boolean,
): string[] {
  const isEmpty = (fields: Fields, field: string): boolean => (fields.get(field)?.reveal() ?? '') === ''
  const isNeeded = (field: string): boolean =>
    present === undefined
      ? !mayStartEmpty && (entry.kind === 'variable' ? [entry.id] : splitFieldPath(field)).some(isSecretName)
      : !isEmpty(present, field) && isSecretValue(entry, present, field)
  // A `uri`, or a file that holds a whole `extra`, is stored under other names.
  const isStoredAsIs = (field: string): boolean => entry.kind !== 'connection' || !['uri', 'extra'].includes(field)
  return [...entry.fields].flatMap(([field, { kind }]) =>
    (kind === 'env' || kind === 'file') && isStoredAsIs(field) && isEmpty(after, field) && isNeeded(field) ? field : [],
  )
}
