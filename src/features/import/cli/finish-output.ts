/**
 * Output for a clean-up: the plan shown before confirmation, the result, and the `--json` document. None of it contains
 * secret values.
 */
import type { ManualStep, FinishOutcome, FinishPlan, SkippedLocation } from '../../../sources/clean-up/index.ts'
import type { ServiceReader } from '../../../sources/read/index.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { table } from '../../../base/text/table.ts'
import { plural } from '../../../base/text/plural.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

interface Extent {
  readonly files: readonly string[]
  readonly rows: number
  readonly database?: { readonly label: string } | undefined
}

/** Describes what a clean-up affects, for example `.env, 3 rows in PostgreSQL at db.example.com:5432/airflow`. */
export function extentOf({ files, rows, database }: Extent): string {
  const inDatabase = database === undefined ? '' : ` in ${database.label}`
  return [...files, ...(rows > 0 ? [`${plural(rows, 'row')}${inDatabase}`] : [])].join(', ')
}

export function reportFinishPlan({ files, rows, byHand, left }: FinishPlan, screen: Screen): void {
  for (const { diff, notes } of files) {
    screen.print(diff)
    for (const note of notes) screen.warn(note)
  }
  if (rows.length > 0) {
    screen.print(`${plural(rows.length, 'row')} in the database:`)
    const listed = rows.slice(0, MAX_ROWS).map(({ kind, id }) => [`  - ${kind}`, id])
    screen.print(table(listed, { minWidths: ['  - connection'.length] }).join('\n'))
    if (rows.length > MAX_ROWS) screen.print(`  and ${rows.length - MAX_ROWS} more`)
  }
  const stuck = left
    .filter(({ reason }) => reason !== 'still-read')
    .map(({ kind, id, where, text }) => [`! ${kind}`, `${id}  not removed from ${where}: ${text}`])
  for (const line of table(stuck, { minWidths: ['! connection'.length] })) screen.sayAlways(line)
  reportStillRead(
    left.filter(({ reason }) => reason === 'still-read'),
    screen,
  )
  for (const one of byHand) screen.sayAlways(byHandText(one))
}

const MAX_ROWS = 40

function reportStillRead(places: readonly SkippedLocation[], screen: Screen): void {
  if (places.length === 0) return
  screen.print('not removed, because the programs that use these values do not read Vault:')
  const rows = places.slice(0, MAX_ROWS).map(({ name = '', where, text }) => [`  = ${name}`, `${where}: ${text}`])
  screen.print(table(rows).join('\n'))
  if (places.length > MAX_ROWS) screen.print(`  and ${places.length - MAX_ROWS} more`)
  screen.print('  after you switch a program to Vault, pass --moved NAME to remove the variable that it used')
}

/**
 * Warns if no compose service configures Airflow's secrets backend. In that case, the clean-up does not remove
 * Airflow's connections and variables.
 */
export function warnIfBackendUnset(services: readonly ServiceReader[], screen: Screen): void {
  const airflow = services.filter(({ mayRunAirflow, variables }) => mayRunAirflow && variables.some(isForAirflow))
  const hasBackend = airflow.some(({ variables }) => variables.some(({ name }) => name === 'AIRFLOW__SECRETS__BACKEND'))
  if (airflow.length === 0 || hasBackend) return
  const names = new Set(airflow.map(({ name }) => name))
  screen.warn(
    `no service sets AIRFLOW__SECRETS__BACKEND, so Airflow (${[...names].join(', ')}) may not read Vault yet`,
    `first apply the settings from ${plenum('airflow config compose')}, then check them with ${plenum('verify --airflow')}`,
  )
}

function isForAirflow({ name }: ServiceReader['variables'][number]): boolean {
  return name.startsWith('AIRFLOW_')
}

function byHandText({ where, ids, text }: ManualStep): string {
  return `! manual step: ${where.join(', ')} (${ids.slice(0, 5).join(', ')}${ids.length > 5 ? ', …' : ''}): ${text}`
}

/** `databaseFlags` are the options that `import undo` needs to find the database again. */
export function reportFinishOutcome(outcome: FinishOutcome, databaseFlags: readonly string[], screen: Screen): void {
  const undo = [commandLine('import undo'), outcome.id, ...databaseFlags].join(' ')
  screen.say(`cleaned up: ${extentOf(outcome) || 'nothing was left to remove'}`)
  screen.say(`to undo the clean-up, run \`${undo}\` (the undo record is stored in Vault)`)
  for (const { where, text } of outcome.left) screen.sayAlways(`x ${where}: ${text}`)
}

export function finishDocument(
  { files, rows, byHand, left }: FinishPlan,
  continued: readonly FinishOutcome[],
  outcome: FinishOutcome | undefined,
): object {
  return {
    files: files.map(({ path, names, notes }) => ({ path, names, notes })),
    rows: rows.map(({ kind, id, where }) => ({ kind, id, where })),
    byHand,
    left,
    continued,
    outcome: outcome ?? null,
  }
}
