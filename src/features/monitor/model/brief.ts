/** Selects what `plenum status` shows without --verbose. Pure. */
import { abridged } from '../../../base/text/plural.ts'
import type { CheckName, Outcomes } from '../../../core/health/checks.ts'
import { askAgain } from '../../../core/health/last-probe.ts'
import type { Finding } from '../../../core/health/outcome.ts'
import { NOT_ASKED } from '../../../hub/formats/check-result.ts'
import { datedMessage } from './sections.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface Brief {
  readonly problems: readonly Finding[]
  /** Notes that call for action, but leave the exit status at 0. */
  readonly warnings: readonly Finding[]
  readonly unchecked: string
}

/** A dead secret ID fails all of these. The first one that fails for a role has the fix. */
const OF_ROLE: readonly CheckName[] = ['role-secret-id', 'role-files', 'credentials']

const isProblem = ({ state }: Finding): boolean => state === 'problem'

/** `skipped` says why the checks ended early. */
export function briefOf(outcomes: Outcomes, skipped: string | undefined, now: number): Brief {
  const ofRoles = OF_ROLE.flatMap((name) => outcomes.get(name)?.findings.filter(isProblem) ?? [])
  const echoes = ofRoles.filter((one) => one.subject && one !== ofRoles.find(({ subject }) => subject === one.subject))
  const all = [...outcomes.values()].flatMap(({ findings }) => findings)
  const distinct = [...new Map(all.map((one) => [one.message, one])).values()].filter((one) => !echoes.includes(one))
  const shown = distinct.map((one) => ({
    ...one,
    message: datedMessage(one, now),
    hint: one.hint?.replace(`\n${askAgain()}`, '') ?? null,
  }))
  const gaps = new Set([...(outcomes.get('airflow')?.findings ?? []), ...all].flatMap(gapOf))
  gaps.add(skipped === undefined ? 'whether connections work' : `the rest (${skipped})`)
  return {
    problems: shown.filter(isProblem),
    warnings: shown.filter(({ state, hint, isRoutine }) => state === 'note' && hint !== null && !isRoutine),
    unchecked: abridged([...gaps], 5),
  }
}

function gapOf({ state, message, hint, gap }: Finding): string | [] {
  if (hint?.endsWith(askAgain())) return `Airflow since the last ${plenum('verify')}`
  if (gap !== undefined || state !== 'not-checked') return gap ?? []
  return message.startsWith(NOT_ASKED) ? `Airflow (${message.slice(NOT_ASKED.length + 2)})` : message
}
