/** Says when an entry is rotated next, from the state that was published with the index. Pure. */
import type { BrowsedEntry } from '../../entries/index.ts'
import { type Entry, isLive, versionOf } from '../../../core/entries/entry.ts'
import { type LoginState, readLoginMark } from '../../../hub/index.ts'
import { indexedVersion } from '../../../core/entry-index/index.ts'
import { spanText } from '../../../base/text/span.ts'
export interface NextRotation {
  /** Short enough for a table cell. */
  readonly text: string
  /** A full sentence that explains `text`. */
  readonly detail: string
  /** `quiet`: no date is known, and nothing is wrong. */
  readonly tone?: 'quiet' | 'warn' | 'bad'
}

/** Returns undefined for an entry without a rotation rule. */
export function nextRotation({ entry, row }: BrowsedEntry, now: number): NextRotation | undefined {
  const rule = entry.declared?.rotate
  if (rule === undefined) return undefined
  const state = row?.rotation?.state
  const unknown = (detail: string): NextRotation => ({ text: 'unknown', detail, tone: 'quiet' })
  if (!isLive(entry.stored)) return unknown('There is no value to rotate.')
  if (state === undefined) return unknown('The rotation status was not published yet. Run plenum rotate to see it.')
  const checked = `Checked ${spanText(Math.max(0, now - state.checkedAt) / 1000)} ago.`
  // A later change may have been a rotation.
  const isChanged = indexedVersion(row, entry) === undefined
  const problem = (text: string, detail: string, tone: 'quiet' | 'warn' | 'bad'): NextRotation =>
    isChanged
      ? {
          text: `was ${text}`,
          detail: `${detail} ${checked} The entry has changed since.`,
          tone: tone === 'bad' ? 'warn' : tone,
        }
      : { text, detail: `${detail} ${checked}`, tone }
  const login = loginOf(entry) ?? state.login
  if (state.isStopped) return problem('stopped', 'A rotation stopped before it finished.', 'bad')
  if (login === 'stale') return problem('rejected', 'The target service rejected the stored credentials.', 'bad')
  if (state.stage !== null) return problem('in progress', `A rotation is in progress (${state.stage}).`, 'quiet')
  if (state.dueAt !== null && state.dueAt <= now)
    return problem('overdue', `The rotation was due ${spanText((now - state.dueAt) / 1000)} ago.`, 'warn')
  if (login === 'expiring') return problem('expiring', 'The credentials expire before the next rotation.', 'warn')
  if (rule.everyMs === undefined)
    return { text: 'on demand', detail: 'The rotation rule has no schedule.', tone: 'quiet' }
  if (state.dueAt === null) return unknown(`The entry had no value at the last check. ${checked}`)
  const left = `in ${spanText(Math.max(60, (state.dueAt - now) / 1000))}`
  return isChanged
    ? { text: `${left}?`, detail: `Due ${left}, unless the latest change was a rotation. ${checked}`, tone: 'quiet' }
    : { text: left, detail: `Due ${left}. ${checked}` }
}

/** Returns what the entry's metadata says about the last test of its login. */
export function loginOf(entry: Entry): LoginState | undefined {
  const mark = isLive(entry.stored) ? readLoginMark(entry.stored?.customMetadata ?? {}) : undefined
  return mark && (mark.version === versionOf(entry) ? mark.state : 'untested')
}
