/** Adds to a plan where each value that it writes is declared, for an environment that has overrides. Pure. */
import {
  type DeclaredEntry,
  describeReference,
  formatPosition,
  type Hub,
  isOverridden,
  URI_FIELD,
} from '../../hub/index.ts'
import { addressOf } from './address.ts'
import type { Origin, Plan } from './plan.ts'

export function withOrigins(plan: Plan, hub: Hub): Plan {
  const declared = new Map(hub.entries.map((entry) => [addressOf(entry.kind, entry.id), entry]))
  const changes = plan.changes.map((change) => {
    const { action, address, place, fields } = change
    const entry = declared.get(address)
    if (entry?.external !== false || place !== undefined || (action !== 'create' && action !== 'update')) return change
    const names = action === 'create' ? [...entry.fields.keys()] : fields.map(({ field }) => field)
    return { ...change, origins: names.map((field) => originOf(hub, entry, field)) }
  })
  return { ...plan, changes }
}

function originOf(hub: Hub, entry: DeclaredEntry, field: string): Origin {
  const override = isOverridden(entry, field) ? entry.override : undefined
  const reference = entry.fields.get(field) ?? entry.fields.get(URI_FIELD)
  return {
    field,
    at: formatPosition((override ?? entry).at, hub.folder),
    overrides: override?.environment ?? null,
    reference: reference === undefined || reference.kind === 'literal' ? null : describeReference(reference, hub),
  }
}
