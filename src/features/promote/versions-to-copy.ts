/**
 * Decides which versions of an entry a promotion writes. Pure.
 *
 * | the target has                               | it gets                                   |
 * |----------------------------------------------|-------------------------------------------|
 * | no version                                   | all versions                              |
 * | what a promotion wrote, also one cut off     | the versions that followed in the source  |
 * | a version of its own, or a deleted one       | the newest alone, unless that is equal    |
 *
 * Old versions never go on top of a value of the target's own, because its tasks would read them meanwhile.
 */
import type { SecretData } from '../../vault/index.ts'
import { isSame } from '../../core/entries/content.ts'
import type { PromotionRecord } from './record.ts'

/** A version of the source, with the data that it has in the target. */
export interface Version {
  readonly version: number
  readonly data: SecretData
}

interface Present {
  /** 0 for none. */
  readonly version: number
  /** Undefined when it is deleted. */
  readonly data: SecretData | undefined
  readonly record: PromotionRecord | undefined
}

/** `source` has the oldest first. `isOwn`: no promotion from this source made the target what it is. */
export function dueVersions(
  source: readonly Version[],
  present: Present,
): { readonly due: readonly Version[]; readonly isOwn: boolean } {
  if (present.version === 0) return { due: source, isOwn: false }
  const differs = ({ data }: Version): boolean => !isSame(data, present.data)
  const rest = notYetWritten(source, present)
  const isNews = rest !== undefined && rest.length > 0 && (present.record?.isOpen === true || rest.some(differs))
  return { due: isNews ? rest : source.slice(-1).filter(differs), isOwn: rest === undefined }
}

function notYetWritten(source: readonly Version[], { version, data, record }: Present): Version[] | undefined {
  if (record === undefined || data === undefined || version < record.target) return undefined
  const later = source.filter((one) => one.version > record.source)
  if (version === record.target) return later
  if (!record.isOpen) return undefined
  // Only the value tells a version of the promotion from somebody else's. The source may have dropped some since.
  const last = later.slice(0, version - record.target).findLastIndex((one) => isSame(one.data, data))
  return last === -1 ? undefined : later.slice(last + 1)
}
