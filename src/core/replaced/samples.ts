/** Finds the values that a write would take from a sample file, such as `.env.example`. Pure. */
import type { ValueSource, VaultTarget } from '../../hub/index.ts'
import { isDevelopment } from '../../hub/local-vault.ts'
import type { Hold } from '../plan/index.ts'
import { changedFields, type Write } from './returns.ts'
import { isSecretValue } from './secrets.ts'

/**
 * Returns the changes that must be refused. A local Vault takes any sample value. A shared one for development takes
 * those that replace no secret, and any other takes only the settings of a new entry.
 */
export function refusedSamples(
  { entry, present, after }: Omit<Write, 'isPending'>,
  { target, environment }: { readonly target: VaultTarget; readonly environment: string },
  sourceOf: (field: string) => ValueSource,
): Hold['samples'] {
  if (target.kind !== 'remote') return []
  const isSecret = (field: string): boolean =>
    [after, present].some((fields) => fields !== undefined && isSecretValue(entry, fields, field))
  const isRefused = (field: string): boolean =>
    isDevelopment(environment)
      ? isSecret(field) && present?.has(field) === true
      : isSecret(field) || present !== undefined
  return changedFields(present, after)
    .filter((field) => sourceOf(field).isSample && isRefused(field))
    .map((field) => ({ field, source: sourceOf(field).text }))
}
