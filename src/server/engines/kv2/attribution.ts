/** Records who wrote a version, and who last changed any, as Vault does from 1.21 on. Pure. */
import type { LogicalRequest } from '../../logical/index.ts'
import type { KeyMetadata, Transition } from './versions.ts'

/** A transition that changes nothing stays one. */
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
