/** Records who created each version and who last updated the key, as Vault 1.21 and later do. Pure. */
import type { LogicalRequest } from '../../logical/index.ts'
import type { KeyMetadata, Transition } from './versions.ts'

/**
 * Records the caller as the author of a change to a secret. Records nothing if `transition` leaves the secret
 * unchanged.
 */
export function attributed(
  { caller, operation }: LogicalRequest,
  before: KeyMetadata | undefined,
  transition: Transition,
): Transition {
  const { next } = transition
  if (caller === undefined || next === before) return transition
  const by = { actor: caller.displayName, operation, ...(caller.entityId === '' ? {} : { entity_id: caller.entityId }) }
  const added = next.currentVersion === before?.currentVersion ? undefined : next.versions.get(next.currentVersion)
  const versions =
    added === undefined ? next.versions : new Map(next.versions).set(next.currentVersion, { ...added, createdBy: by })
  return { ...transition, next: { ...next, versions, updatedBy: by } }
}
