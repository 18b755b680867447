/** Describes what sync did: a line for each event, in words or as JSON. Pure. */
import type { Paint, Row } from '../../../core/plan/index.ts'
import type { ConflictWhat, Health, LeftWhy, Outcome, OutcomeKind, SyncEvent } from '../model/index.ts'
import { table } from '../../../base/text/table.ts'
import { plural } from '../../../base/text/plural.ts'

const CONFLICTS: Readonly<Record<ConflictWhat, string>> = {
  'both-changed': 'changed in Airflow and in Vault since they were last in step',
  'goes-back': 'the row has a secret that was revoked, or replaced in Vault',
  'never-in-step': 'Airflow and Vault have had two values since before sync',
  'deleted-in-vault': 'changed in Airflow, deleted in Vault',
  'deleted-in-airflow': 'changed in Vault, deleted in Airflow',
}

const LEFT: Readonly<Record<LeftWhy | 'secret-in-vault', string>> = {
  'vault-ahead': 'changed only in Vault, or kept there without a row: Airflow reads the value in Vault',
  'deleted-in-vault': 'deleted only in Vault: delete it in Airflow too, or save it there again',
  kept: 'deleted in Airflow; Vault had it before sync and keeps it',
  declared: 'plenum.yaml says where its value comes from: the row in Airflow is shadowed',
  'other-hub': "another hub's object has this name in Vault",
  'secret-in-vault': 'changed only in Vault, and the change contains a secret: not written to Airflow',
}

type OutcomeTexts = { readonly [Kind in OutcomeKind]: (outcome: Extract<Outcome, { kind: Kind }>) => string }

const OUTCOME_TEXTS: OutcomeTexts = {
  'in-step': () => 'in step',
  nothing: () => 'nothing to do',
  created: ({ version, project }) => `created, version ${version}, project ${project}`,
  updated: ({ version, conflict }) => `version ${version}${decided(conflict, 'Airflow')}`,
  deleted: ({ version, conflict }) => `deleted (version ${version} can be undeleted)${decided(conflict, 'Airflow')}`,
  recorded: ({ conflict }) => `in step${decided(conflict, 'Vault')}`,
  described: () => 'description or team changed',
  'carried-back': ({ version, fields }) => `version ${version} of Vault written to Airflow: ${fields.join(', ')}`,
  left: ({ why }) => LEFT[why],
  conflict: ({ what }) => `conflict: ${CONFLICTS[what]}`,
  held: () => 'its row was deleted together with many others: kept until --delete-gone or --keep-gone decides',
  raced: () => 'somebody else changed it at the same time; the next pass looks at it again',
  failed: ({ text }) => text,
}

function decided(conflict: ConflictWhat | undefined, winner: string): string {
  return conflict === undefined ? '' : `; ${winner} wins (${CONFLICTS[conflict]})`
}

type Sign = Pick<Row, 'sign' | 'tone'>

/** `counted` follows the number of such objects in a total. */
const LOOKS: Readonly<Record<OutcomeKind, Sign & { readonly counted: string }>> = {
  'in-step': { sign: '=', tone: 'dim', counted: 'in step' },
  nothing: { sign: '=', tone: 'dim', counted: 'without a row' },
  created: { sign: '+', tone: 'good', counted: 'created' },
  updated: { sign: '~', tone: 'warn', counted: 'updated' },
  deleted: { sign: '-', tone: 'bad', counted: 'deleted' },
  recorded: { sign: '=', tone: 'dim', counted: 'recorded' },
  described: { sign: '~', tone: 'warn', counted: 'with a new description or team' },
  'carried-back': { sign: '<', tone: 'warn', counted: 'written to Airflow' },
  left: { sign: '.', tone: 'dim', counted: 'left' },
  conflict: { sign: '!', tone: 'bad', counted: 'in conflict' },
  held: { sign: '!', tone: 'bad', counted: 'held' },
  raced: { sign: '.', tone: 'dim', counted: 'to be looked at again' },
  failed: { sign: 'x', tone: 'bad', counted: 'failed' },
}

export function objectLine(address: string, outcome: Outcome, paint: Paint): string {
  const words = OUTCOME_TEXTS[outcome.kind] as (outcome: Outcome) => string
  return lineOf(address, LOOKS[outcome.kind], words(outcome), paint)
}

function lineOf(address: string, { sign, tone }: Sign, words: string, paint: Paint): string {
  const at = address.indexOf(':')
  const row = [`  ${paint[tone](sign)} ${address.slice(0, at)}`, address.slice(at + 1), words]
  return table([row], { minWidths: ['  + connection'.length], colored: true }).join('')
}

/** A line for a deleted object that can be restored. */
export function deletedLine(address: string, version: number, paint: Paint): string {
  return lineOf(address, { sign: '+', tone: 'good' }, `version ${version}`, paint)
}

/** What can be done about a conflict. */
export const CONFLICT_HINT =
  'save the value that is right in Airflow and in Vault, or let --on-conflict airflow-wins or vault-wins decide'

/** `1012 objects: 1000 in step, 10 created, 2 in conflict`. */
export function countText(outcomes: Iterable<readonly [string, Outcome]>): string {
  const counts = new Map<OutcomeKind, number>()
  let all = 0
  for (const [, { kind }] of outcomes) {
    if (kind === 'nothing') continue
    const name = kind === 'recorded' ? 'in-step' : kind
    counts.set(name, (counts.get(name) ?? 0) + 1)
    all += 1
  }
  const parts = [...counts].map(([kind, count]) => `${count} ${LOOKS[kind].counted}`)
  return `${plural(all, 'object')}${parts.length === 0 ? '' : `: ${parts.join(', ')}`}`
}

/** `ok: the last pass began 1.2 s ago`, and what is wrong below it. */
export function healthText({ status, lagSeconds, conflicts, problems, trouble }: Health): string {
  const last = lagSeconds === null ? 'no pass is complete yet' : `the last pass began ${seconds(lagSeconds * 1000)} ago`
  const waiting = problems === 0 ? '' : `; ${problems} to look at, ${conflicts} of them in conflict`
  const why = trouble === null ? [] : [trouble.text, ...(trouble.hint ?? '').split('\n')]
  return [`${status}: ${last}${waiting}`, ...why.filter((line) => line !== '').map((line) => `  ${line}`)].join('\n')
}

export function seconds(ms: number): string {
  return ms < 950 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`
}

/** One line of JSON, for `--json`. `now`: Unix ms. */
export function eventJson(event: SyncEvent, now: number): string {
  const at = new Date(now).toISOString()
  if (event.kind === 'pass') {
    // Only the number of findings, because each of them was an event of its own.
    const { kind, looked, findings } = event.result
    return JSON.stringify({ at, event: 'pass', kind, looked, findings: findings?.length, durationMs: event.durationMs })
  }
  const { kind, ...rest } = event
  return JSON.stringify({ at, event: kind, ...rest })
}
