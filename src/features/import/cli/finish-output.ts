/**
 * Shows a clean-up: its plan before the question, its result, and the document for `--json`. None of them has a secret
 * value.
 */
import type { ByHand, FinishOutcome, FinishPlan, LeftPlace } from '../../../sources/clean-up/index.ts'
import type { ServiceReader } from '../../../sources/read/index.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { count, extentOf } from '../../../terminal/confirm.ts'

export function tellFinishPlan({ files, rows, byHand, left }: FinishPlan, screen: Screen): void {
  for (const { diff, notes } of files) {
    screen.print(diff)
    for (const note of notes) screen.warn(note)
  }
  if (rows.length > 0) {
    screen.print(`${count(rows.length, 'row')} of the database:`)
    for (const { kind, id } of rows.slice(0, MAX_ROWS)) screen.print(`  - ${kind.padEnd(10)}  ${id}`)
    if (rows.length > MAX_ROWS) screen.print(`  and ${rows.length - MAX_ROWS} more`)
  }
  for (const { kind, id, where, reason, text } of left)
    if (reason !== 'still-read') screen.insist(`! ${kind.padEnd(10)}  ${id}  left in ${where}: ${text}`)
  tellStillRead(
    left.filter(({ reason }) => reason === 'still-read'),
    screen,
  )
  for (const one of byHand) screen.insist(byHandText(one))
}

const MAX_ROWS = 40

function tellStillRead(places: readonly LeftPlace[], screen: Screen): void {
  if (places.length === 0) return
  screen.print('left where it is, because the program that reads it does not read Vault:')
  const width = Math.max(...places.slice(0, MAX_ROWS).map(({ name = '' }) => name.length))
  for (const { name = '', where, text } of places.slice(0, MAX_ROWS))
    screen.print(`  = ${name.padEnd(width)}  ${where}: ${text}`)
  if (places.length > MAX_ROWS) screen.print(`  and ${places.length - MAX_ROWS} more`)
  screen.print('  once its program reads Vault, --moved NAME removes it as well')
}

/**
 * Warns if no service tells Airflow to ask Vault, which is why its connections and variables stay.
 */
export function warnOfAirflow(services: readonly ServiceReader[], screen: Screen): void {
  const airflow = services.filter(({ mayRunAirflow, variables }) => mayRunAirflow && variables.some(isForAirflow))
  const isTold = airflow.some(({ variables }) => variables.some(({ name }) => name === 'AIRFLOW__SECRETS__BACKEND'))
  if (airflow.length === 0 || isTold) return
  const names = new Set(airflow.map(({ name }) => name))
  screen.warn(
    `no service sets AIRFLOW__SECRETS__BACKEND: does Airflow (${[...names].join(', ')}) ask Vault yet?`,
    '`plenum airflow config compose` prints the settings; give them to Airflow first, and check with `plenum verify --airflow`',
  )
}

function isForAirflow({ name }: ServiceReader['variables'][number]): boolean {
  return name.startsWith('AIRFLOW_')
}

function byHandText({ where, ids, text }: ByHand): string {
  return `! by hand: ${where.join(', ')} (${ids.slice(0, 5).join(', ')}${ids.length > 5 ? ', …' : ''}): ${text}`
}

export function tellOutcome(outcome: FinishOutcome, screen: Screen): void {
  screen.say(`cleaned up: ${extentOf(outcome) || 'nothing was left to remove'}`)
  screen.say(`\`--undo ${outcome.id}\` puts it back; the record lies in Vault`)
  for (const { where, text } of outcome.left) screen.insist(`x ${where}: ${text}`)
}

export function finishDocument(
  { files, rows, byHand, left }: FinishPlan,
  continued: readonly FinishOutcome[],
  outcome: FinishOutcome | undefined,
): unknown {
  return {
    files: files.map(({ path, names, notes }) => ({ path, names, notes })),
    rows: rows.map(({ kind, id, where }) => ({ kind, id, where })),
    byHand,
    left,
    continued,
    outcome: outcome ?? null,
  }
}
