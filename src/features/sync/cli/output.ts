/** Formats sync events as text or JSON, one line per event. Pure. */
import type { Paint, Row } from '../../../core/plan/index.ts'
import type { SyncConflictKind, Health, SkipReason, Outcome, OutcomeKind, SyncEvent } from '../model/index.ts'
import { FORMAT_VERSION } from '../../../terminal/screen.ts'
import { table } from '../../../base/text/table.ts'
import { plural } from '../../../base/text/plural.ts'

const CONFLICTS: Readonly<Record<SyncConflictKind, string>> = {
  'both-changed': 'changed in both Airflow and Vault since they were last in sync',
  'goes-back': 'the row in Airflow contains a secret that was revoked or replaced in Vault',
  'never-in-step': 'Airflow and Vault already had different values before the first sync',
  'deleted-in-vault': 'changed in Airflow, deleted in Vault',
  'deleted-in-airflow': 'changed in Vault, deleted in Airflow',
}

const LEFT: Readonly<Record<SkipReason | 'secret-in-vault', string>> = {
  'vault-ahead': 'changed only in Vault, or deleted only in Airflow: Airflow uses the value in Vault',
  'deleted-in-vault': 'deleted only in Vault: delete it in Airflow too, or save it again in Airflow',
  kept: 'deleted in Airflow, but kept in Vault because sync did not create it',
  declared: "plenum.yaml defines this entry's value, so the row in Airflow's database is ignored",
  'other-hub': 'an entry with this name in Vault belongs to another hub',
  'secret-in-vault': 'changed only in Vault; not copied to Airflow because the change contains a secret',
}

type OutcomeTexts = { readonly [Kind in OutcomeKind]: (outcome: Extract<Outcome, { kind: Kind }>) => string }

const OUTCOME_TEXTS: OutcomeTexts = {
  'in-step': () => 'in sync',
  nothing: () => 'nothing to do',
  created: ({ version, project }) => `created, version ${version}, project ${project}`,
  updated: ({ version, conflict }) => `updated to version ${version}${conflictWinnerSuffix(conflict, 'Airflow')}`,
  deleted: ({ version, conflict }) =>
    `deleted (version ${version} can be undeleted)${conflictWinnerSuffix(conflict, 'Airflow')}`,
  recorded: ({ conflict }) => `in sync${conflictWinnerSuffix(conflict, 'Vault')}`,
  described: () => 'description or team changed',
  'carried-back': ({ version, fields }) => `copied version ${version} from Vault to Airflow: ${fields.join(', ')}`,
  left: ({ why }) => LEFT[why],
  conflict: ({ what }) => `conflict: ${CONFLICTS[what]}`,
  held: () => 'part of a bulk deletion in Airflow: kept in Vault until you pass --delete-gone or --keep-gone',
  raced: () => 'changed concurrently by another client; will retry in the next sync cycle',
  failed: ({ text }) => text,
}

function conflictWinnerSuffix(conflict: SyncConflictKind | undefined, winner: string): string {
  return conflict === undefined ? '' : `; ${winner} wins (${CONFLICTS[conflict]})`
}

type Sign = Pick<Row, 'sign' | 'tone'>

/** How each kind of outcome is displayed. `counted` is the label after the count in the summary line. */
const OUTCOME_STYLES: Readonly<Record<OutcomeKind, Sign & { readonly counted: string }>> = {
  'in-step': { sign: '=', tone: 'dim', counted: 'in sync' },
  nothing: { sign: '=', tone: 'dim', counted: 'not in Airflow' },
  created: { sign: '+', tone: 'good', counted: 'created' },
  updated: { sign: '~', tone: 'warn', counted: 'updated' },
  deleted: { sign: '-', tone: 'bad', counted: 'deleted' },
  recorded: { sign: '=', tone: 'dim', counted: 'recorded' },
  described: { sign: '~', tone: 'warn', counted: 'with a new description or team' },
  'carried-back': { sign: '<', tone: 'warn', counted: 'written to Airflow' },
  left: { sign: '.', tone: 'dim', counted: 'skipped' },
  conflict: { sign: '!', tone: 'bad', counted: 'in conflict' },
  held: { sign: '!', tone: 'bad', counted: 'held' },
  raced: { sign: '.', tone: 'dim', counted: 'to be retried' },
  failed: { sign: 'x', tone: 'bad', counted: 'failed' },
}

export function objectLine(address: string, outcome: Outcome, paint: Paint): string {
  const words = OUTCOME_TEXTS[outcome.kind] as (outcome: Outcome) => string
  return lineOf(address, OUTCOME_STYLES[outcome.kind], words(outcome), paint)
}

function lineOf(address: string, { sign, tone }: Sign, words: string, paint: Paint): string {
  const at = address.indexOf(':')
  const row = [`  ${paint[tone](sign)} ${address.slice(0, at)}`, address.slice(at + 1), words]
  return table([row], { minWidths: ['  + connection'.length], colored: true }).join('')
}

/** Formats the line for a deleted entry that can be restored. */
export function deletedLine(address: string, version: number, paint: Paint): string {
  return lineOf(address, { sign: '+', tone: 'good' }, `version ${version}`, paint)
}

export const CONFLICT_HINT =
  'save the correct value in both Airflow and Vault, or pass --on-conflict airflow-wins or vault-wins'

/** Returns a summary such as `1012 entries: 1000 in sync, 10 created, 2 in conflict`. */
export function countText(outcomes: Iterable<readonly [string, Outcome]>): string {
  const counts = new Map<OutcomeKind, number>()
  let all = 0
  for (const [, { kind }] of outcomes) {
    if (kind === 'nothing') continue
    const name = kind === 'recorded' ? 'in-step' : kind
    counts.set(name, (counts.get(name) ?? 0) + 1)
    all += 1
  }
  const parts = [...counts].map(([kind, count]) => `${count} ${OUTCOME_STYLES[kind].counted}`)
  return `${plural(all, 'entry', 'entries')}${parts.length === 0 ? '' : `: ${parts.join(', ')}`}`
}

/** Returns a status line such as `ok: the last sync cycle began 1.2 s ago`, followed by the current error, if any. */
export function healthText({ status, lagSeconds, conflicts, problems, trouble }: Health): string {
  const last =
    lagSeconds === null
      ? 'no sync cycle has completed yet'
      : `the last sync cycle began ${seconds(lagSeconds * 1000)} ago`
  const waiting = problems === 0 ? '' : `; ${problems} needing attention (${conflicts} in conflict)`
  const why = trouble === null ? [] : [trouble.text, ...(trouble.hint ?? '').split('\n')]
  return [`${status}: ${last}${waiting}`, ...why.filter((line) => line !== '').map((line) => `  ${line}`)].join('\n')
}

export function seconds(ms: number): string {
  return ms < 950 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`
}

/** Formats an event as one line of JSON, for `--json`. `now` is in Unix ms. */
export function eventJson(event: SyncEvent, now: number): string {
  const line = (fields: object): string =>
    JSON.stringify({ at: new Date(now).toISOString(), ...fields, formatVersion: FORMAT_VERSION })
  if (event.kind === 'pass') {
    // Only the number of findings is included, because each finding was already emitted as its own event.
    const { kind, looked, findings } = event.result
    return line({ event: 'pass', kind, looked, findings: findings?.length, durationMs: event.durationMs })
  }
  const { kind, ...rest } = event
  return line({ event: kind, ...rest })
}
