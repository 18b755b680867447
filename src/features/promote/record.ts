/**
 * The promotion record, which is stored in the target entry's custom_metadata. Pure.
 *
 * - `plenum-promoted: 1 dev 7 3`: format 1; version 7 in dev became version 3 in the target.
 * - `plenum-promoted: 1 dev 7 3 open`: a promotion is in progress. It copies dev's versions from 8 onward, and writes
 *   them to the target starting at version 4.
 */
import { type CustomMetadata, PROMOTED } from '../../hub/index.ts'

export interface PromotionRecord {
  readonly source: number
  readonly target: number
  readonly isOpen: boolean
}

/** Parses the promotion record. Returns undefined unless the last promotion came from the environment `from`. */
export function recordIn(metadata: CustomMetadata, from: string): PromotionRecord | undefined {
  const [, name, source, target, open] = /^1 (\S+) (\d{1,15}) (\d{1,15})( open)?$/.exec(metadata[PROMOTED] ?? '') ?? []
  return name === from ? { source: Number(source), target: Number(target), isOpen: open !== undefined } : undefined
}

export function recordMark(from: string, { source, target, isOpen }: PromotionRecord): CustomMetadata {
  return { [PROMOTED]: `1 ${from} ${source} ${target}${isOpen ? ' open' : ''}` }
}
