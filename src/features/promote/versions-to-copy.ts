/**
 * Decides which versions of an entry a promotion writes. Pure.
 *
 * - If the entry is new to the target, all source versions are written. After an interruption, the rest of them are.
 * - Otherwise only the latest source version is written, because the target's tasks would briefly read an older one.
 *   Nothing is written if the two values already match.
 */
import type { SecretData } from '../../vault/index.ts'
import { isSame } from '../../core/entries/content.ts'
import type { PromotionRecord } from './record.ts'

/** A source version, with the data that it will have in the target. */
export interface Version {
  readonly version: number
  readonly data: SecretData
}

interface Present {
  /** The target's latest version, or 0 if there is none. */
  readonly version: number
  /** The data of the latest version. Undefined if that version is deleted. */
  readonly data: SecretData | undefined
  readonly record: PromotionRecord | undefined
}

/**
 * Returns the versions to write. `source` is ordered oldest first. `isOwn` is true if the target's current value did
 * not come from a promotion from this source.
 */
export function dueVersions(
  source: readonly Version[],
  present: Present,
): { readonly due: readonly Version[]; readonly isOwn: boolean } {
  if (present.version === 0) return { due: source, isOwn: false }
  const differs = ({ data }: Version): boolean => !isSame(data, present.data)
  const rest = notYetWritten(source, present)
  const isHalfCreated = present.record?.isOpen === true && present.record.target === 0
  return { due: isHalfCreated && rest?.length ? rest : source.slice(-1).filter(differs), isOwn: rest === undefined }
}

function notYetWritten(source: readonly Version[], { version, data, record }: Present): Version[] | undefined {
  if (record === undefined || data === undefined || version < record.target) return undefined
  const later = source.filter((one) => one.version > record.source)
  if (version === record.target) return later
  if (!record.isOpen) return undefined
  // Find where the interrupted promotion stopped by comparing values. Counting versions is not enough: someone else may
  // have written to the target, or the source may have dropped old versions since then.
  const last = later.slice(0, version - record.target).findLastIndex((one) => isSame(one.data, data))
  return last === -1 ? undefined : later.slice(last + 1)
}
