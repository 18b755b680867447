/**
 * Annotates a plan with the file position of each changed value. Updates are always annotated. A new entry is annotated
 * in two cases:
 * - The environment has overrides.
 * - The entry uses references, and its project has its own YAML file.
 */
import {
  type DeclaredEntry,
  describeReference,
  formatPosition,
  isOverridden,
  referenceUses,
  type ResolveOptions,
  URI_FIELD,
  valueSource,
} from '../../hub/index.ts'
import { addressOf } from './address.ts'
import type { Origin, Plan } from './plan.ts'

export function withOrigins(plan: Plan, files: ResolveOptions, hasOverrides: boolean): Plan {
  const declared = new Map(files.hub.entries.map((entry) => [addressOf(entry.kind, entry.id), entry]))
  const withOwnFile = new Set(files.hub.projects.flatMap(({ name, file }) => (file === undefined ? [] : name)))
  const changes = plan.changes.map((change) => {
    const { action, address, place, fields } = change
    const entry = declared.get(address)
    if (entry?.external !== false || place !== undefined || (action !== 'update' && action !== 'create')) return change
    const ofNew = hasOverrides
      ? [...entry.fields.keys()]
      : referenceUses(withOwnFile.has(entry.project) ? [entry] : []).map(({ field }) => field)
    if (action === 'create' && !hasOverrides && ofNew.length === 0) return change
    const names = action === 'create' ? ofNew : fields.map(({ field }) => field)
    return { ...change, origins: names.map((field) => originOf(files, entry, field, action === 'update')) }
  })
  return { ...plan, changes }
}

function originOf(files: ResolveOptions, entry: DeclaredEntry, field: string, hasSource: boolean): Origin {
  const { hub } = files
  const override = isOverridden(entry, field) ? entry.override : undefined
  const reference = entry.fields.get(field) ?? entry.fields.get(URI_FIELD)
  return {
    field,
    at: formatPosition((override ?? entry).at, hub.folder),
    overrides: override?.environment ?? null,
    reference: reference === undefined || reference.kind === 'literal' ? null : describeReference(reference, hub),
    ...(hasSource && reference?.kind === 'env' ? { source: valueSource(entry, field, files).text } : {}),
  }
}
