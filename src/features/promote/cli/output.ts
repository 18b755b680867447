/** Formats promotion plans and environment comparisons for the terminal. Pure. */
import type { ComparedEntry, EnvironmentComparison, SecretLocation } from '../../../hub/comparison.ts'
import type { PromotionStep } from '../plan-entry.ts'
import type { PromotionPlan } from '../promote.ts'
import { changeRow, type Paint, renderRows, revertsHint, revertsText, type Row } from '../../../core/plan/index.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { table } from '../../../base/text/table.ts'
import { plural } from '../../../base/text/plural.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { isEnvVarEntry } from '../../../hub/env-var-entry.ts'

const ACTIONS: readonly (readonly [PromotionStep['action'], sign: string, Row['tone'], counted: string])[] = [
  ['update', '~', 'warn', 'to change'],
  ['create', '+', 'good', 'to add'],
  ['mark', '=', 'dim', 'metadata only'],
  ['conflict', '!', 'warn', 'in conflict'],
  ['held', '!', 'warn', 'held back'],
  ['blocked', 'x', 'bad', 'blocked'],
  ['skip', '?', 'dim', 'not promoted'],
  ['unchanged', '', 'dim', 'unchanged'],
]

export function promotionText(plan: PromotionPlan, paint: Paint, all: boolean): string {
  const groups = [plan.setUp.map((change) => changeRow(change, all))]
  const counts = plan.setUp.length === 0 ? [] : [`${plan.setUp.length} to set up`]
  for (const [action, sign, tone, counted] of ACTIONS) {
    const steps = plan.steps.filter((step) => step.action === action)
    if (steps.length > 0) counts.push(`${steps.length} ${counted}`)
    if (action !== 'unchanged')
      groups.push(steps.map((step) => ({ sign, tone, ...subjectOf(step), ...stepText(step, plan) })))
  }
  return renderRows(groups, paint.bold(`${plan.from} -> ${plan.to}: ${counts.join(', ') || 'no entries'}`), {
    paint,
    all,
  })
}

function subjectOf({ kind, id, envVar }: PromotionStep): Pick<Row, 'kind' | 'id'> {
  return envVar === undefined ? { kind, id } : { kind: 'env', id: envVar }
}

function stepText(step: PromotionStep, { from, to }: PromotionPlan): Pick<Row, 'text' | 'note' | 'hint'> {
  const {
    action,
    reason,
    follows,
    versions,
    gone,
    leavesHistory,
    fields,
    own,
    kept = [],
    entered = [],
    returns = [],
  } = step
  if (action === 'mark') {
    const state = kept.length === 0 ? 'value is up to date' : `keeps its own ${visible(kept.join(', '))}`
    return { text: `${state}; only metadata will be written`, note: '', hint: '' }
  }
  if (reason !== null && returns.length > 0) return { text: visible(reason), note: '', hint: revertsHint(returns) }
  if (reason !== null) {
    const scope = kept.length === 0 ? '' : ` (including ${visible(kept.join(', '))}, if you name the entry)`
    const single =
      step.kind === 'secret' && fields.length > 1 ? `to change only one, use ${plenum('set', to)}; otherwise ` : ''
    const hint =
      action === 'conflict'
        ? `${single}pass --overwrite to replace the target's value${scope}${step.envVar ? '' : '; to keep that value, declare an override in plenum.yaml'}`
        : ''
    return { text: visible(fields.length === 0 ? reason : `${reason}: ${fields.join(', ')}`), note: '', hint }
  }
  const parts = [
    versions.length === 0 ? `as declared for ${to}` : plural(versions.length, 'version'),
    fields.length > 0 && `changes ${fields.join(', ')}`,
    versions.length > 0 && own.length > 0 && `${own.join(', ')} as declared for ${to}`,
    entered.length > 0 && `${entered.join(', ')} as entered`,
    kept.length > 0 && `keeps ${to}'s ${kept.join(', ')}`,
    gone.length > 0 && `skips ${gone.length === 1 ? 'version' : 'versions'} ${gone.join(', ')} (deleted in ${from})`,
    leavesHistory && `older versions are not copied to ${to}`,
  ]
  const note = follows === 0 ? '' : `(version ${follows} -> ${follows + Math.max(1, versions.length)})`
  return { text: visible(parts.filter(Boolean).join('; ')), note, hint: visible(revertsText(returns)) }
}

/** Has a row for each variable, in place of a secret that only holds variables. */
export function comparedRows({
  entries,
  envVars = [],
}: EnvironmentComparison): (Omit<ComparedEntry, 'kind'> & { kind: string })[] {
  const listed = new Set(envVars.map(({ id }) => id))
  return [
    ...entries.filter((one) => !isEnvVarEntry(one) || !listed.has(one.id)),
    ...envVars.map(({ name, cells }) => ({ kind: 'env', id: name, cells, differing: [] })),
  ]
}

export function comparisonText(
  comparison: EnvironmentComparison,
  paint: Paint,
  { all, equal }: { readonly all: boolean; readonly equal: boolean },
): string {
  const { environments } = comparison
  const sharedSecrets = equal ? [] : comparison.sharedSecrets
  const shared = equal ? '' : `; ${plural(sharedSecrets.length, 'secret')} shared`
  const entries = comparedRows(comparison)
  const unequal = entries.filter(({ cells }) => cells.some((cell) => cell !== 1))
  const rows = (all ? entries : unequal).map(({ kind, id, cells, differing }) => [
    kind,
    id,
    ...cells.map(cellText),
    differing.join(', '),
  ])
  const missing = entries.filter(({ cells }) => cells.includes('missing')).length
  const summary = `${plural(entries.length, 'entry', 'entries')}: ${entries.length - unequal.length} equal, ${unequal.length - missing} different, ${missing} missing in some environments${shared}`
  const blocks = [
    rows.length === 0
      ? []
      : [
          ...table([['KIND', 'ID', ...environments, 'DIFFERS IN'], ...rows]),
          paint.dim('Equal values have the same letter. "-" means not declared in that environment.'),
        ],
    sharedSecrets.map((places) => `${paint.warn('!')} same secret: ${placesText(places)}`),
    [paint.bold(summary)],
  ]
  return blocks.flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n')
}

function cellText(cell: ComparedEntry['cells'][number]): string {
  return typeof cell === 'number' ? (cell + 9).toString(36).toUpperCase() : cell === 'missing' ? cell : '-'
}

function placesText(places: readonly SecretLocation[]): string {
  const environments = new Map<string, string[]>()
  for (const { environment, kind, id, field, envVar } of places) {
    const name = envVar ?? (kind === 'variable' ? `variable ${id}` : `${field} of ${kind} ${id}`)
    environments.set(name, [...(environments.get(name) ?? []), environment])
  }
  return visible([...environments].map(([name, where]) => `${name} in ${where.join(', ')}`).join('; '))
}
