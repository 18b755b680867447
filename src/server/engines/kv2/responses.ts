/** Builds the API representations of versions, keys and settings. Fields are in the same order as in Vault. */
import type { JsonObject } from '../../../base/json/index.ts'
import type { KeyMetadata, MountConfig } from './versions.ts'
import { goDuration } from '../../logical/duration.ts'

/** Returns a version's metadata, or `undefined` if the key has no such version. */
export function versionResponse(meta: KeyMetadata, version: number): JsonObject | undefined {
  const found = meta.versions.get(version)
  if (found === undefined) return undefined
  return object({
    created_time: timeText(found.createdTime),
    custom_metadata: customMetadataResponse(meta),
    deletion_time: timeText(found.deletionTime),
    destroyed: found.destroyed,
    version,
  })
}

export function keyResponse(meta: KeyMetadata): JsonObject {
  const versions = object({})
  for (const [version, { createdTime, deletionTime, destroyed, createdBy }] of meta.versions) {
    versions[String(version)] = object({
      ...(createdBy && { created_by: object(createdBy) }),
      created_time: timeText(createdTime),
      deletion_time: timeText(deletionTime),
      destroyed,
    })
  }
  return object({
    cas_required: meta.casRequired,
    created_time: timeText(meta.createdTime),
    current_version: meta.currentVersion,
    custom_metadata: customMetadataResponse(meta),
    delete_version_after: durationText(meta.deleteVersionAfter),
    ...(meta.updatedBy && { last_updated_by: object(meta.updatedBy) }),
    max_versions: meta.maxVersions,
    oldest_version: meta.oldestVersion,
    updated_time: timeText(meta.updatedTime),
    versions,
  })
}

export function configResponse(config: MountConfig): JsonObject {
  return object({
    cas_required: config.casRequired,
    delete_version_after: durationText(config.deleteVersionAfter),
    max_versions: config.maxVersions,
  })
}

/** Copies `members` to an object with no prototype, so that any field name is safe (security statement S55). */
export function object(members: JsonObject): JsonObject {
  // `Object.create(null)` would make a hash table, which is slower to fill and to serialize.
  return Object.setPrototypeOf({ ...members }, null)
}

/** Formats whole seconds as a Go duration: `0s`, `45s`, `30m0s`, `768h0m0s`, `-1s`. */
export function durationText(seconds: number): string {
  return `${seconds < 0 ? '-' : ''}${goDuration(Math.abs(seconds))}`
}

function customMetadataResponse({ customMetadata }: KeyMetadata): JsonObject | null {
  // Vault does not distinguish missing custom metadata from an empty map.
  if (customMetadata === null || customMetadata.size === 0) return null
  const answer = object({})
  for (const [key, value] of customMetadata) answer[key] = value
  return answer
}

function timeText(time: number | undefined): string {
  return time === undefined ? '' : new Date(time).toISOString()
}
