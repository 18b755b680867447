/** Vault's limits for the custom metadata of a secret. They are no settings, and the same on every server. Pure. */
import { isChangeRecord } from './marks.ts'

export const MAX_METADATA_KEYS = 64
export const MAX_METADATA_KEY_BYTES = 128
export const MAX_METADATA_VALUE_BYTES = 512

/** Why Vault would refuse this key or value: `has 600 bytes, …`. */
export function metadataTextProblem(text: string, most: number = MAX_METADATA_VALUE_BYTES): string | undefined {
  const bytes = Buffer.byteLength(text)
  if (bytes === 0 || bytes > most) return `has ${bytes} bytes, and Vault's custom metadata allows 1 to ${most}`
  const [hidden] = /[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u.exec(text) ?? []
  const code = hidden?.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')
  return code && `has the unprintable character U+${code}, which Vault's custom metadata does not allow`
}

/** Change records do not count, because they give way to other keys. */
export function metadataProblem(metadata: Readonly<Record<string, string>>): string | undefined {
  const entries = Object.entries(metadata).filter(([key]) => !isChangeRecord(key))
  if (entries.length > MAX_METADATA_KEYS)
    return `its custom metadata would have ${entries.length} keys, and Vault allows ${MAX_METADATA_KEYS}`
  for (const [key, value] of entries) {
    const problem = metadataTextProblem(key, MAX_METADATA_KEY_BYTES) ?? metadataTextProblem(value)
    if (problem !== undefined) return `its metadata ${JSON.stringify(key)} ${problem}`
  }
  return undefined
}

export const METADATA_HINT = "remove or shorten custom metadata in Vault, so that Plenum's marks fit"
