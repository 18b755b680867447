/**
 * Renders a plan as text: one line for each change, followed by a summary line.
 *
 * Invariant: no value is shown, because a plan contains none, and names from Vault cannot inject terminal control
 * sequences. Long output is truncated per group, so that a thousand new entries never hide a deletion.
 */
import { visible } from '../../base/sensitive/index.ts'
import { isEmptyPlan } from './make.ts'
import type { Change, Plan } from './plan.ts'
import { summaryOf } from './summary.ts'
import {
  blockedRow,
  changeRow,
  driftRow,
  envVarRow,
  hostRow,
  pendingEnvVarRow,
  fromUiRow,
  hiddenRow,
  missingRow,
  type Row,
  shadowRow,
  unmanagedRow,
} from './rows.ts'
import { table } from '../../base/text/table.ts'
import { plural } from '../../base/text/plural.ts'
import type { Paint } from '../../base/text/paint.ts'

export interface RenderPlanOptions {
  readonly paint: Paint
  /** Whether to show every line instead of truncating long groups. */
  readonly all: boolean
  /** The current time in Unix milliseconds, for relative times such as `2 days ago`. */
  readonly now: number
}

/** The maximum number of rows shown per group. */
const MAX_LINES = 40
const MAX_ID_WIDTH = 48
const KIND_WIDTH = '  + connection'.length

/** Renders the plan, without a trailing newline. */
export function renderPlan(plan: Plan, options: RenderPlanOptions): string {
  const { paint, all, now } = options
  const last = isEmptyPlan(plan) ? nothingToDo(plan, paint) : paint.bold(summaryText(plan))
  return renderRows(groupsOf(plan, now, all), last, options)
}

/** Renders the rows as an aligned table, followed by the line `last`. */
export function renderRows(
  rowGroups: readonly (readonly Row[])[],
  last: string,
  { paint, all }: Omit<RenderPlanOptions, 'now'>,
): string {
  const groups = rowGroups.filter(({ length }) => length > 0)
  const shown = groups.map((rows) => (all ? rows : rows.slice(0, MAX_LINES)))
  const cells = shown.flatMap((rows, index) => {
    const hidden = (groups[index]?.length ?? 0) - rows.length
    const listed = rows.flatMap((row, at) => cellsOf(row, paint, row.hint !== rows[at + 1]?.hint))
    return hidden === 0 ? listed : [...listed, [paint.dim(`    … and ${hidden} more (use --all to show them)`)]]
  })
  const lines = table(cells, { minWidths: [KIND_WIDTH], maxWidths: [KIND_WIDTH, MAX_ID_WIDTH], colored: true })
  return [...(shown.length === 0 ? [] : [lines.join('\n'), '']), last].join('\n')
}

function groupsOf(plan: Plan, now: number, all: boolean): Row[][] {
  const changes = (action: Change['action']): Row[] =>
    plan.changes.filter((change) => change.action === action).map((change) => changeRow(change, all))
  const fromUi = new Set(plan.fromUi)
  const { envVars = [], pendingEnvVars = [] } = plan
  const created = new Set(changes('create').flatMap(({ kind, id }) => (kind === 'env' ? id : [])))
  return [
    changes('update'),
    changes('create'),
    changes('mark'),
    changes('delete'),
    // In a group of their own, so that many new names never hide a removal.
    envVars.filter(({ name, change }) => change !== 'removed' && !created.has(name)).map(envVarRow),
    envVars.filter(({ change }) => change === 'removed').map(envVarRow),
    (plan.hosts ?? []).map(hostRow),
    plan.drifted.map((drift) => driftRow(drift, now, all)),
    plan.blocked.map(blockedRow),
    plan.missing.map((address) => missingRow(address, plan)),
    plan.shadowing.map(shadowRow),
    plan.unmanaged.filter((address) => !fromUi.has(address)).map(unmanagedRow),
    [...fromUi].map(fromUiRow),
    pendingEnvVars.map(pendingEnvVarRow),
    plan.hidden.map(hiddenRow),
  ]
}

/**
 * Returns the table cells of a row and its hint. If consecutive rows share a hint, `hasHint` is true only for the last
 * of them.
 */
function cellsOf(row: Row, paint: Paint, hasHint: boolean): string[][] {
  const { sign, tone, kind, id, text, note, hint } = row
  const rest = [text, note === '' ? '' : paint.dim(note)].filter((part) => part !== '').join('   ')
  const hints = hint === '' || !hasHint ? [] : hint.split('\n')
  return [[`  ${paint[tone](sign)} ${kind}`, visible(id), rest], ...hints.map((line) => ['', '', paint.dim(line)])]
}

function nothingToDo(plan: Plan, paint: Paint): string {
  return `${paint.good('no changes:')} Vault matches plenum.yaml (${plural(plan.unchanged, 'resource')})`
}

/** Returns a summary such as `1 to add, 1 to change, 1 to delete, 1 drifted, 24 unchanged`. Zero counts are omitted. */
function summaryText(plan: Plan): string {
  const summary = summaryOf(plan)
  const parts: readonly (readonly [number, string])[] = [
    [summary.create, 'to add'],
    [summary.update, 'to change'],
    [plan.lostRevocations?.length ?? 0, 'to revoke again'],
    [plan.envVars?.length ?? 0, 'to publish under env_vars'],
    [plan.hosts?.length ?? 0, 'to send to hosts'],
    [summary.mark, 'to mark'],
    [summary.delete, 'to delete'],
    [summary.drifted, 'drifted'],
    [summary.blocked, 'blocked'],
    [summary.missing, 'missing'],
    [summary.unchanged, 'unchanged'],
  ]
  return parts
    .filter(([count]) => count > 0)
    .map(([count, word]) => `${count} ${word}`)
    .join(', ')
}
