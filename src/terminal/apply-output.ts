/** Formats the result of applying a plan: a summary, and one line for each change that was not applied. Pure. */
import type { Action, ApplyResult, NotDone } from '../core/apply/result.ts'
import { idOf, type Paint } from '../core/plan/index.ts'
import { table } from '../base/text/table.ts'
import { plural } from '../base/text/plural.ts'

const DONE_LABELS: Readonly<Record<Action, string>> = {
  create: 'created',
  update: 'changed',
  mark: 'marked',
  delete: 'deleted',
}

/** The kinds of Vault objects, in creation order. */
const KINDS: readonly (readonly [kind: string, one: string, many: string])[] = [
  ['mount', 'mount', 'mounts'],
  ['auth', 'auth method', 'auth methods'],
  ['policy', 'policy', 'policies'],
  ['role', 'role', 'roles'],
  ['connection', 'connection', 'connections'],
  ['variable', 'variable', 'variables'],
  ['secret', 'secret', 'secrets'],
]

/**
 * Returns a one-line summary, such as `26 of 26 created: 1 mount, 6 policies (0.4 s)`, `3 of 4 applied: 1 created, 2
 * changed (0.1 s)` or `no changes`.
 */
export function applySummary({ done, notDone, left, milliseconds }: ApplyResult): string {
  const total = done.length + notDone.length + left
  if (total === 0) return 'no changes'
  const share = `${done.length} of ${total}`
  const time = `(${(milliseconds / 1000).toFixed(1)} s)`
  const actions = [...new Set(done.map(({ action }) => action))]
  const [only] = actions
  if (only === undefined) return `${share} applied ${time}`
  if (actions.length === 1)
    return `${share} ${DONE_LABELS[only]}: ${countKinds(done.map(({ address }) => address))} ${time}`
  const counts = actions.map((action) => `${done.filter((one) => one.action === action).length} ${DONE_LABELS[action]}`)
  return `${share} applied: ${counts.join(', ')} ${time}`
}

/** Returns one line for each change that was not applied, followed by its hint. */
export function notDoneLines(notDone: readonly NotDone[], paint: Paint): string[] {
  const lines = notDone.slice(0, MAX_LINES).flatMap((one) => problemLines([one], MARKS[one.status](paint), paint))
  const rest = notDone.length - MAX_LINES
  return rest > 0 ? [...lines, `and ${rest} more; pass --json to see all`] : lines
}

const MAX_LINES = 40
const MARKS: Readonly<Record<NotDone['status'], (paint: Paint) => string>> = {
  failed: (paint) => paint.bad('x'),
  drifted: (paint) => paint.warn('!'),
  skipped: (paint) => paint.dim('-'),
}

export interface AddressProblem {
  readonly address: string
  readonly message: string
  readonly hint: string | undefined
}

/**
 * Formats each problem as `x connection  project_trading_ibkr  message`, with the hint below it. If consecutive
 * problems have the same hint, it is shown once, after the last of them.
 */
export function problemLines(problems: readonly AddressProblem[], mark: string, paint: Paint): string[] {
  return problems.flatMap(({ address, message, hint }, index) => {
    const hints = hint === undefined || hint === problems[index + 1]?.hint ? [] : hint.split('\n')
    const rows = [
      [`${mark} ${kindOf(address)}`, idOf(address), message],
      ...hints.map((line) => ['', '', paint.dim(line)]),
    ]
    return table(rows, { minWidths: ['x connection'.length], colored: true })
  })
}

function kindOf(address: string): string {
  return address.slice(0, Math.max(0, address.indexOf(':')))
}

function countKinds(addresses: readonly string[]): string {
  return KINDS.flatMap(([kind, one, many]) => {
    const count = addresses.filter((address) => kindOf(address) === kind).length
    return count === 0 ? [] : [plural(count, one, many)]
  }).join(', ')
}
