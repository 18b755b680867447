/**
 * What a promotion remembers of an entry, in its custom_metadata in the target. Pure.
 *
 *   plenum-promoted: 1 dev 7 3         format 1; version 7 in dev became version 3 here
 *   plenum-promoted: 1 dev 7 3 open    the versions after 7 are being written behind version 3
 */
import { type CustomMetadata, PROMOTED } from '../../hub/index.ts'

export interface PromotionRecord {
  readonly source: number
  readonly target: number
  readonly isOpen: boolean
}

/** Undefined when the last promotion was not `from` this environment. */
export function recordIn(metadata: CustomMetadata, from: string): PromotionRecord | undefined {
  const [, name, source, target, open] = /^1 (\S+) (\d{1,15}) (\d{1,15})( open)?$/.exec(metadata[PROMOTED] ?? '') ?? []
  return name === from ? { source: Number(source), target: Number(target), isOpen: open !== undefined } : undefined
}

export function recordMark(from: string, { source, target, isOpen }: PromotionRecord): CustomMetadata {
  return { [PROMOTED]: `1 ${from} ${source} ${target}${isOpen ? ' open' : ''}` }
}
