/** Finds the secrets that a write would leave empty, as when a pipeline lacks one and sets its variable to "". Pure. */
import { isSecretName } from '../../airflow/detect/index.ts'
import { URI_FIELD } from '../../hub/connection-uri.ts'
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
  const hasSecretName = (field: string): boolean =>
    (entry.kind === 'variable' ? [entry.id] : splitFieldPath(field)).some(isSecretName)
  const needed =
    present === undefined
      ? [...entry.fields.keys()].filter((field) => !mayStartEmpty && hasSecretName(field))
      : [...present.keys()].filter((field) => !isEmpty(present, field) && isSecretValue(entry, present, field))
  const uri = entry.kind === 'connection' ? entry.fields.get(URI_FIELD) : undefined
  return needed.filter((field) => {
    const source = (entry.fields.get(field) ?? uri)?.kind
    return (source === 'env' || source === 'file') && isEmpty(after, field)
  })
}
