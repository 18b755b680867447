/** Describes each environment variable of an entry by itself, from the entry's metadata. Pure. */
import { mayHaveField, type Values } from '../../core/entries/content.ts'
import { type Entry, isLive } from '../../core/entries/entry.ts'
import { type EntrySummary, sourceOf } from '../../core/entries/summary.ts'
import { authorshipOf, firstWrite, writerOf } from '../../core/entries/writers.ts'
import { mayHaveChanged } from '../../hub/formats/change-records.ts'
import { isEnvSecret } from '../../hub/env-secret.ts'
import type { Hub } from '../../hub/index.ts'
import type { SecretVersion, SecretVersions } from '../../vault/index.ts'

/** `fields` is undefined if the names of the entry's fields are unknown. */
export function withEnvVarSummaries(
  hub: Hub,
  entry: Entry,
  summary: EntrySummary,
  fields: Values | undefined,
): EntrySummary {
  const { declared, stored } = entry
  if (declared?.envVars === undefined) return summary
  const onlyEnvVars = isEnvSecret(declared)
  const envVars = declared.envVars.map((one) => {
    const isMissing = !isLive(stored) || (fields !== undefined && !mayHaveField(fields, one.field))
    const last = isMissing ? undefined : versionsOfField(stored, one.field).at(-1)
    return {
      ...one,
      source: onlyEnvVars ? sourceOf(hub, entry, one.field) : `${one.field} of ${entry.id}`,
      version: last?.version ?? null,
      writtenAt: stored && last ? authorshipOf(stored, last, writerOf).writtenAt : null,
      ...(stored && last && !mayHaveSet(stored, last, one.field) && { isOlder: true as const }),
      problem: isMissing ? 'no value' : summary.problem,
    }
  })
  return { ...summary, envVars, ...(onlyEnvVars && { onlyEnvVars }) }
}

/** Returns the versions that may have changed the field, oldest first. The oldest one stands for those that Vault dropped. */
export function versionsOfField(stored: SecretVersions | undefined, field: string): SecretVersion[] {
  if (stored === undefined) return []
  return stored.versions.filter((one, index) => (index === 0 && one.version > 1) || mayHaveSet(stored, one, field))
}

export function mayHaveSet(stored: SecretVersions, one: SecretVersion, field: string): boolean {
  return mayHaveChanged(firstWrite(stored, one).trace.record, field)
}
