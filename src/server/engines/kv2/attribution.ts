/** Records who created each version and who last updated the key, as Vault 1.21 and later do. Pure. */
import type { LogicalRequest } from '../../logical/index.ts'
import type { Attribution, KeyMetadata, Transition } from './versions.ts'

export function authorOf({ caller, operation }: LogicalRequest): Attribution | undefined {
  if (caller === undefined) return undefined
  const { displayName: actor, entityId } = caller
  return entityId === '' ? { actor, operation } : { actor, operation, entity_id: entityId }
}

/**
 * Records the caller as the author of a change to existing versions. Records nothing if `transition` leaves the secret
 * unchanged.
 */
export function attributed(request: LogicalRequest, before: KeyMetadata, transition: Transition): Transition {
  const { next } = transition
  const updatedBy = authorOf(request)
  return updatedBy === undefined || next === before ? transition : { ...transition, next: { ...next, updatedBy } }
}
