/** Parses the settings that mounts and keys have in common. Only the fields present in the request are returned. */
import { boolField, intField, signedDurationField } from '../../logical/fields.ts'
import { invalidRequest, type JsonObject } from '../../logical/index.ts'
import type { MountConfig } from './versions.ts'

const MAX_UINT32 = 4_294_967_295
/** Vault stores durations as 64-bit nanoseconds. */
const MAX_SECONDS = 9_223_372_036

/** @throws {LogicalError} */
export function settingsParameter(data: JsonObject): Partial<MountConfig> {
  const maxVersions = intField(data, 'max_versions')
  const casRequired = boolField(data, 'cas_required')
  const deleteVersionAfter = signedDurationField(data, 'delete_version_after')
  if (maxVersions !== undefined && (maxVersions < 0 || maxVersions > MAX_UINT32)) {
    throw invalidRequest(`max_versions must be between 0 and ${MAX_UINT32}`)
  }
  if (deleteVersionAfter !== undefined && Math.abs(deleteVersionAfter) > MAX_SECONDS) {
    throw invalidRequest(`delete_version_after must not be longer than ${MAX_SECONDS} seconds`)
  }
  return {
    ...(maxVersions === undefined ? {} : { maxVersions }),
    ...(casRequired === undefined ? {} : { casRequired }),
    ...(deleteVersionAfter === undefined ? {} : { deleteVersionAfter: Math.trunc(deleteVersionAfter) }),
  }
}

/** Returns the default value for each setting that a merge patch sets to null. */
export function clearedSettings(data: JsonObject): Partial<MountConfig> {
  return {
    ...(data['max_versions'] === null ? { maxVersions: 0 } : {}),
    ...(data['cas_required'] === null ? { casRequired: false } : {}),
    ...(data['delete_version_after'] === null ? { deleteVersionAfter: 0 } : {}),
  }
}

export function casWarnings(config: MountConfig, changes: Partial<MountConfig>): readonly string[] {
  if (!config.casRequired || changes.casRequired !== false) return []
  return ['"cas_required" set to false, but is mandated by backend config. This value will be ignored.']
}
