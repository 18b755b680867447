/** Runs one operation that changes an entry, as far as its review or, if that was confirmed, to its end. */
import type { ChangeOptions, EntryChanged, EntryReview } from '../../../core/entries/review.ts'
import { type Confirmation, type EntryName, type Refusal, digestOf, named, refusalOf } from './action.ts'
import type { Visit } from '../visit.ts'
export interface Reviewed extends EntryName {
  readonly environment: string
  /** `ready` waits for a confirmation. */
  readonly status: 'ready' | 'saved' | 'unchanged' | 'refused'
  readonly action?: EntryReview['action']
  /** What a confirmation must contain. It covers the version, so it is valid only until the entry changes. */
  readonly digest?: string
  /** The version that the change follows, and the newest one afterwards. */
  readonly follows?: number
  readonly version?: number
  readonly fields?: readonly Pick<EntryReview['fields'][number], 'name' | 'change'>[]
  /** The files that the change edits. */
  readonly files?: readonly string[]
  readonly notes?: readonly string[]
  /** The steps that failed after the entry was saved. */
  readonly unfinished?: readonly string[]
  readonly refusal?: Refusal
  /** The copy is held back, because the environment would get another one's secret or loopback host. */
  readonly isHeld?: boolean
  /** Set for a new environment variable: whether its value looks like a setting. */
  readonly isSetting?: boolean
}

export async function reviewed(
  visit: Visit,
  { kind, id, project }: EntryName,
  confirm: Confirmation | undefined,
  operation: (options: ChangeOptions) => Promise<EntryChanged>,
): Promise<Reviewed> {
  const entry = { kind, id, project, environment: visit.open.environment }
  const digestOfReview = ({ action, follows, fields }: EntryReview): string =>
    digestOf([entry, action, follows, fields])
  try {
    const changed = await operation({
      ...named(visit, entry)[1],
      approve: async (review) => confirm?.digests.includes(digestOfReview(review)) === true,
    })
    const { action, follows, version, fields, files, notes, afterwards = [], unfinished } = changed
    const status = changed.status === 'declined' ? 'ready' : changed.status
    if (status === 'unchanged') return { ...entry, status, version }
    const review = { action, follows, fields, files, notes: [...notes, ...afterwards] }
    return { ...entry, status, ...review, digest: digestOfReview(changed), version, unfinished }
  } catch (error) {
    return { ...entry, status: 'refused', refusal: refusalOf(error) }
  }
}
