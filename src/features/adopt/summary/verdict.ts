/**
 * Decides the final result of an adoption. A project is adopted if three conditions hold:
 * - Airflow is connected to Vault.
 * - No lookup has a different result.
 * - Plenum has moved everything that it could move.
 *
 * Skipped steps, values that no file contains, and pre-existing defects are listed as notes and do not block the
 * adoption. A first adoption that has a blocking step changes nothing. Pure.
 */
import { resolve } from 'node:path'
import { withManagedSteps } from '../model/managed.ts'
import { outcomeItems, type RowsOutcome } from '../model/old-rows.ts'
import type { UnmovedEntry } from '../model/movable.ts'
import { planRows } from '../plan/rows.ts'
import { settingRows } from '../survey/entries.ts'
import { chartFlags } from '../project/chart-release.ts'
import {
  exceptFlags,
  type Item,
  NotWirable,
  rerunAdopt,
  someOf,
  type Suggested,
  suggestedText,
  type Step,
} from '../model/step.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { caselessKey, isTest } from '../../../sources/clean-up/index.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import type { Finding } from '../../../sources/read/index.ts'
import { isSelected } from '../../../sources/read/candidate.ts'
import type { Planned, PlanOptions } from '../plan/plan.ts'
import type { AdoptionVerification } from '../trial/verify.ts'
import type { UndefinedEntry } from '../survey/undefined-ids.ts'
import { append } from '../../../base/collections/groups.ts'
import type { Difference } from '../model/observed.ts'
import type { SecretCount } from '../model/secret-count.ts'
import { keyItems } from './key-items.ts'
import { alertItems } from '../plan/record-choices.ts'
import { oldValueItems } from '../plan/old-values.ts'
import { usesKubectl } from '../survey/survey.ts'
import { keepsOwnLogin } from '../../../hub/index.ts'
import { declarationNotes, keptLoginNotes } from './in-place-notes.ts'
import { secretItems } from './secret-items.ts'
import { verificationItems } from './proof-items.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'

export interface Verdict {
  readonly adopted: boolean
  /** The remaining steps that block the adoption. */
  readonly left: readonly Step[]
  readonly notes: readonly Step[]
}

interface Outcome {
  readonly secrets: SecretCount
  readonly proof: AdoptionVerification | undefined
  readonly rows: RowsOutcome | undefined
}

export function verdictOf(planned: Planned, outcome: Outcome, options: PlanOptions): Verdict {
  const { inPlace } = planned.survey
  const items = [
    ...declarationNotes(planned),
    ...(inPlace?.keepsLogin === true ? keptLoginNotes(planned, inPlace) : adoptionItems(planned, outcome, options)),
  ]
  // Only a run that changes no file leaves its exceptions unrecorded.
  const recorded = planned.isFirst || options.dryRun === true ? planned.survey.early.hub.adoptExcept : options.except
  const again = repeated(items, { ...options, except: options.except?.filter((one) => !recorded?.includes(one)) ?? [] })
  const steps = (wanted: Item[0]): Step[] =>
    items.flatMap(([list, kind, text, ...commands]) =>
      list === wanted ? { kind, text, commands: commands.map(again) } : [],
    )
  return { adopted: steps('left').length === 0, left: steps('left'), notes: steps('notes') }
}

/** Whether the steps keep this run from changing anything. The database and a managed service can follow later. */
export function stopsAt({ isFirst }: Planned, left: readonly Step[]): boolean {
  return isFirst && left.some(({ kind }) => kind !== 'database' && kind !== 'deployment')
}

function inFirstAdoption(item: Item, { survey }: Planned): Item {
  const [list, kind, text, ...commands] = item
  if (kind === 'deployment' && survey.skip.length === 0) return ['notes', kind, text, ...commands]
  // These commands need the plenum.yaml that this run does not write.
  const needsHub = commands.some((one) => /^plenum (?:airflow config|why) /.test(`${suggestedText(one)} `))
  if (list !== 'left' || kind !== 'wiring' || !needsHub || survey.hub.current !== undefined) return item
  return [list, kind, text, rerunAdopt('--skip wiring'), ...commands]
}

function adoptionItems(planned: Planned, { secrets, proof, rows }: Outcome, options: PlanOptions): Item[] {
  const own = [wiring, database, values, sources, defects, undefinedValues, sideEffects, keyItems, oldValueItems]
    .flatMap((part) => [...part(planned, options)])
    .concat([...remainingRows(planned, options, rows), ...verificationItems(proof, planned)])
    .concat([...secretItems(planned, secrets, options), ...alertItems(planned, options)])
  const all = withManagedSteps(own, planned, options)
  return planned.isFirst ? all.map((item) => inFirstAdoption(item, planned)) : all
}

/** The only step of an adoption that was reverted, because Airflow's containers did not get the same values. */
export function rejection(differences: readonly Difference[], options: PlanOptions): Step {
  const ids = [...new Set(differences.flatMap(({ id }) => id ?? []))]
  const command = rerunAdopt(...exceptFlags(ids))
  const advice = ids.length === 0 ? 'Fix this, then run' : 'To leave these values in their files, run'
  return {
    kind: 'proof',
    text: `The edits were reverted after a trial in Airflow's containers: ${someOf(differences.map(({ text }) => text))}. ${advice}`,
    commands: [repeated([], options)(command)],
  }
}

/**
 * Returns a function that adds this run's options to suggested `plenum adopt` commands. Otherwise a suggested command
 * could drop an option such as `--except`, and bring back the problem that the option solved.
 */
function repeated(items: readonly Item[], options: PlanOptions): (command: Suggested) => string {
  const { skip = [], except = [], file = [], airflowService = [], wired } = options
  const excepts = items
    .flatMap(([, , , ...commands]) => commands.flatMap((one) => (typeof one === 'string' ? [] : one.flags)))
    .filter((one) => one.startsWith('--except'))
  const given = [
    ...skip.map((step) => `--skip ${step}`),
    ...except.map((pattern) => `--except ${shellQuote(pattern)}`),
    ...(wired === true ? ['--wired'] : []),
    ...(options.backend === undefined ? [] : [`--backend ${options.backend}`]),
    ...(usesKubectl(options) ? ['--kubectl'] : []),
    ...file.map((path) => `--file ${shellQuote(path)}`),
    ...airflowService.map((name) => `--airflow-service ${shellQuote(name)}`),
    ...chartFlags(options).map(([flag, value]) => `${flag} ${shellQuote(value)}`),
  ]
  return (command) => {
    if (typeof command === 'string') return command
    const own = command.flags
    const flags = new Set([...given, ...own, ...(own.some((one) => excepts.includes(one)) ? excepts : [])])
    return suggestedText({ ...command, flags: [...flags] })
  }
}

function* wiring(
  { refusal, unready, unapplied, connection, project, after, hub, survey, isFirst }: Planned,
  { skip = [], wired }: PlanOptions,
): Generator<Item> {
  if (unready !== undefined) {
    const how =
      unready.script === undefined
        ? 'Specify a different auth mount in plenum.yaml'
        : "Ask Vault's administrator to run the script that this command prints to stdout"
    yield ['left', 'wiring', `${unready.text}. ${how}, then run adopt again`, rerunAdopt()]
  }
  const format = project.hasContainers ? ' compose' : project.deployment.kind === 'helm' ? ' helm' : ''
  const byHand = [commandLine(`airflow config${format}`), rerunAdopt('--wired')]
  if (
    refusal !== undefined &&
    (isFirst || project.deployment.kind === 'helm' || after.some(({ readsHub }) => !readsHub))
  ) {
    const commands = refusal instanceof NotWirable ? refusal.commands : byHand
    const how = refusal instanceof NotWirable ? '' : '. To configure Airflow manually, run'
    yield [
      'left',
      'wiring',
      `${project.deployment.kind === 'helm' ? 'The chart values were not changed' : 'Airflow is not connected to Vault yet, so all values remain in their files'}: ${refusal.message}${how}`,
      ...commands,
    ]
  }
  yield* connection?.steps ?? []
  if (unapplied.length > 0)
    yield [
      'left',
      'value',
      `Pods would not find ${someOf(unapplied)} yet. Write these entries to Vault before you upgrade the release`,
      commandLine('apply', hub.environment),
    ]
  if (skip.length > 0) {
    const unwired =
      after.some(({ readsHub }) => !readsHub) && refusal === undefined ? ' Airflow is not connected to Vault yet.' : ''
    yield ['notes', 'skipped', `Skipped: ${skip.join(', ')}.${unwired}`]
  }
  if (connection !== undefined && project.deployment.kind === 'elsewhere')
    yield [
      'notes',
      'wiring',
      `Airflow uses Vault only when it is started with ${plenum('run')}. Prefix each airflow command with \`${commandLine('run')} --\`. If Airflow is also deployed elsewhere, configure it with the settings from ${plenum('airflow config')}`,
    ]
  if (wired === true)
    yield [
      'notes',
      'skipped',
      "Airflow's settings were not checked, because you passed --wired. To check that Airflow can read from Vault, run",
      ...(hub.target.kind === 'embedded' ? [commandLine('up --detach', hub.environment)] : []),
      commandLine(
        `verify${survey.release ? ' --kubectl' : keepsOwnLogin(hub.target) ? '' : ' --airflow PYTHON'}`,
        hub.environment,
      ),
    ]
}

function databaseFlags({ database: source }: Planned['survey']): string {
  const home = source.state === 'read' ? source.airflowHome : undefined
  return home === undefined ? '--dsn URL --fernet-key-file FILE' : `--airflow-home ${shellQuote(home)}`
}

function* remainingRows(planned: Planned, options: PlanOptions, outcome: RowsOutcome | undefined): Generator<Item> {
  const { survey, hub } = planned
  const { remaining, kept, isOrdered, isReachable } = planRows(planned, options)
  const settings = survey.skip.includes('secrets') ? [] : settingRows(survey, hub.hub)
  if (settings.length > 0)
    yield [
      'notes',
      'database',
      `These variables look like settings, so they stay in Airflow's database: ${someOf(settings.map(({ id }) => id))}. If one is a secret, ${plenum('add variable ID', hub.environment)} stores it in Vault`,
    ]
  for (const text of kept) yield ['notes', 'database', text]
  const retry = rerunAdopt(survey.release === undefined ? '--remove-rows' : '--remove-old')
  if (outcome !== undefined)
    yield* outcomeItems(outcome, isOrdered ? 'left' : 'notes', isOrdered ? retry : rerunAdopt())
  if (survey.release !== undefined) return
  const { state } = survey.database
  if (isOrdered && state !== 'none' && !(isReachable && state === 'read'))
    yield [
      'left',
      'database',
      "No rows were deleted: --remove-rows must read a compose project's PostgreSQL or MySQL, or the database of the Airflow on PATH",
    ]
  if (remaining.length > 0)
    yield [
      'notes',
      'database',
      `Airflow's database still contains rows for ${someOf(remaining.map(({ id }) => id))}. Once Airflow is connected to Vault, delete them`,
      isReachable ? retry : commandLine(`import finish airflow-db ${databaseFlags(survey)} --remove`, hub.environment),
    ]
}

/**
 * Reports on Airflow's database. If the code needs an ID that no file defines, the value may be in the database. In
 * that case, the adoption is unfinished until Plenum has read the database. A first adoption finishes without it,
 * because the rows keep working.
 */
function* database({ survey, undefinedIds, held, isFirst }: Planned, options: PlanOptions): Generator<Item> {
  const { skip = [] } = options
  const { database: source, release, live } = survey
  if (source.state === 'exported')
    yield [
      'notes',
      'database',
      "Airflow's database was read from an export. Export it again to include anything created in the UI since then",
    ]
  if (source.state !== 'unread') return
  const ids = [
    ...undefinedIds.filter(({ isNeeded, isUnset }) => isNeeded && !isUnset),
    ...held.filter(({ reason }) => reason === 'unchecked'),
  ].map(({ id }) => id)
  const text = `Airflow's database was not read (${source.why})`
  const commands = [...source.exports, rerunAdopt()]
  const isOptional = ids.length === 0 || skip.includes('secrets')
  if (source.exports.length === 0)
    yield ['notes', 'database', `${text}. A real run imports its connections and variables`]
  else if (release !== undefined && live === undefined)
    yield [
      isOptional ? 'notes' : 'left',
      'database',
      `${usesKubectl(options) ? `Release ${release.name} was not found in namespace ${release.namespace}, so its` : "Airflow's"} database was not read${isOptional ? '' : `, and may contain ${someOf(ids)}`}. To import what was created in the UI from the running release${isOptional ? '' : ' (for a new release, pass --skip database instead)'}, run`,
      rerunAdopt('--kubectl'),
    ]
  else if (isOptional || (isFirst && skip.length === 0))
    yield [
      'notes',
      'database',
      `${text}${isOptional ? '' : `, and may contain ${someOf(ids)}`}. If you created connections or variables in the UI, export them while Airflow is running`,
      ...commands,
    ]
  else
    yield [
      'left',
      'database',
      `${text}, and may contain ${someOf(ids)}. Export the database while Airflow is running. If it has no connections or variables, as in a fresh clone, run only the last command`,
      ...source.exports,
      rerunAdopt('--skip database'),
    ]
}

function* values(
  { held, copies, survey, opened, connection, project, env }: Planned,
  options: PlanOptions,
): Generator<Item> {
  const { except = [], skip = [] } = options
  if (skip.includes('secrets')) return
  if (except.length > 0) yield ['notes', 'skipped', `Excluded by adopt_except in plenum.yaml: ${someOf(except)}`]
  const wanted = held.filter(
    ({ kind, id }) => kind === 'environment' || isSelected([id, id.toUpperCase()], kind, { only: [], except }),
  )
  const delivered = new Set(
    env.moves.flatMap(({ name }) => [`environment:${name}`, ...[objectOfName(name) ?? []].flat().map(caselessKey)]),
  )
  const differing = wanted.filter(({ reason }) => reason === 'differs')
  const [first] = differing
  if (first !== undefined)
    yield [
      'left',
      'value',
      `These entries were not imported, because Airflow would get a different value than it does now: ${someOf(differing.map(({ id, where }) => `${id} (${where})`))}. For example, ${first.text}. Use the same value in all services and run adopt again, or exclude these entries`,
      rerunAdopt(...exceptFlags(differing.map(({ id }) => id))),
    ]
  // If a file and Vault have different values, Airflow gets Vault's value under `plenum run` and the file's value
  // otherwise. Plenum does not know how Airflow is started, so the user must choose which value to keep.
  const inFiles = new Set(survey.facts.definitions.filter(({ store }) => store === 'environment').map(caselessKey))
  const isRun = connection !== undefined && project.deployment.kind === 'elsewhere'
  // Airflow's former backend hid the file's value too.
  const wasHidden = ({ kind, id }: UnmovedEntry): boolean => survey.stores.fromBackend.has(`${kind}:${id}`)
  const hidden = wanted.filter(
    (one) => isRun && one.reason === 'in-vault' && inFiles.has(caselessKey(one)) && !wasHidden(one),
  )
  if (hidden.length > 0)
    yield [
      'left',
      'value',
      `Vault and a project file have different values for ${someOf(hidden.map(({ id, where }) => `${id} (${where})`))}. Under ${plenum('run')}, Airflow gets Vault's value. Delete the line from the file, or overwrite the value in Vault`,
      rerunAdopt('--overwrite'),
    ]
  const byText = new Map<string, UnmovedEntry[]>()
  for (const one of wanted)
    if (!['differs', 'unchecked'].includes(one.reason) && !hidden.includes(one) && !delivered.has(caselessKey(one)))
      append(byText, one.text, one)
  for (const [text, all] of byText)
    yield ['notes', 'value', `Not imported: ${someOf(all.map(({ id, where }) => `${id} (${where})`))}: ${text}`]
  if (copies.length > 0)
    yield [
      'notes',
      'value',
      `These entries are in Vault, but are still defined in a file too: ${someOf(copies)}. To see why, run`,
      commandLine('adopt --dry-run'),
    ]
  const filled = new Set(opened.selection.entries.map(caselessKey))
  const lacking = survey.valueless.filter((one) => one.kind !== 'secret' && !filled.has(caselessKey(one)))
  if (lacking.length === 0) return
  const ids = someOf(lacking.map(({ id }) => id))
  const { environment } = survey.early
  yield [
    'left',
    'value',
    `plenum.yaml declares ${ids}, but no value was found in this Vault. ${survey.early.hub.teams ? `If you moved the entries to another project, run ${plenum('apply')}. ` : ''}${survey.release === undefined ? fromElsewhere() : 'Add the values before you upgrade the release'}`,
    ...lacking.map(({ kind, id }) => commandLine(`add ${kind} ${shellQuote(id)}`, environment)),
  ]
}

const fromElsewhere = (): string =>
  `In a clone, run ${plenum('up')}. If an env file has the values, run ${plenum('up --from FILE')}. Otherwise use ${plenum('backup restore')} (docs/operate/backup.md), or add the values`

/**
 * The codes of findings that this report omits. Another step reports some of them, and the rest are unrelated to
 * connections and variables.
 */
const COVERED = new Set(['import-compose-variable', 'import-compose-file', 'import-setting-secret'])
/** Findings about input that Airflow or docker compose would also reject. They are reported as existing defects. */
const DEFECTS = new Set(['import-bad-connection', 'import-bad-line', 'import-compose-shape', 'import-compose-extends'])

function* sources({ opened, survey }: Planned, { skip = [], except = [] }: PlanOptions): Generator<Item> {
  if (skip.includes('secrets')) return
  const names = new Set(
    survey.readings.flatMap(({ found }) => found.flatMap(({ kind, id }) => (kind === 'name' ? id : []))),
  )
  const isWanted = (name: string): boolean => {
    const { kind, id } = objectOfName(name) ?? { kind: 'name', id: name }
    return name === '' || isSelected([id, name], kind, { only: [], except })
  }
  const errors = opened.selection.findings.filter(
    ({ severity, code, id = '' }) => severity === 'error' && !COVERED.has(code) && !names.has(id) && isWanted(id),
  )
  const byCause = new Map<string, Finding[]>()
  for (const one of errors) append(byCause, one.text, one)
  for (const all of byCause.values()) {
    const [{ code, text, hint } = { code: '', text: '', hint: undefined }] = all
    const ids = all.flatMap(({ id }) => (id === undefined ? [] : (objectOfName(id)?.id ?? id)))
    const message = `${someOf(all.map(({ where }) => where.replace(/(:\d+):1$/, '$1')))}: ${text}${hint === undefined ? '' : `; ${hint}`}`
    if (DEFECTS.has(code)) yield ['notes', 'defect', message]
    else yield ['left', 'source', message, rerunAdopt(...exceptFlags(ids))]
  }
}

function* defects({ survey, project }: Planned): Generator<Item> {
  for (const { code, at, where, message, hint } of survey.examination.findings)
    if (code === 'service-cannot-start' && project.deployment.files.includes(at?.file ?? ''))
      yield [
        'notes',
        'defect',
        `This problem already prevented the project from starting before the adoption. ${where}: ${message}; ${hint}`,
      ]
  const lacking = project.containers().flatMap((one) => one.lacking)
  if (lacking.length > 0)
    yield [
      'notes',
      'defect',
      `docker compose will not start the project until .env defines the variables for ${someOf(lacking)}`,
    ]
}

function* undefinedValues({ undefinedIds, survey, hub, project }: Planned): Generator<Item> {
  const { environment } = hub
  const add = ({ kind, id, project: owner, connType }: UndefinedEntry): string =>
    commandLine(
      [
        `add ${kind} ${shellQuote(id)}`,
        ...(connType === undefined ? [] : [`--type ${connType}`]),
        ...(hub.hub.projects.length > 1 ? [`--project ${owner}`] : []),
      ].join(' '),
      environment,
    )
  const isRead = ['read', 'exported', 'none'].includes(survey.database.state)
  const isFile = (path: string | undefined): boolean =>
    /\.(?:json|ya?ml)$/.test(path ?? '') && !/compose/.test(path ?? '')
  const read = new Set(survey.sources.files.map((file) => resolve(file)))
  const files = [
    ...new Set(
      undefinedIds.flatMap(({ script = '' }) => (isFile(script) && !read.has(project.at(script)) ? script : [])),
    ),
  ]
  const scripts = someOf(undefinedIds.flatMap(({ script }) => (script === undefined || isFile(script) ? [] : script)))
  if (files.length > 0)
    yield [
      'notes',
      'undefined',
      'Some files contain connections or variables but were not read. Import each file whose values this Airflow uses',
      ...files.map((file) => commandLine(`import airflow-export ${shellQuote(file)}`, environment)),
    ]
  const groups: readonly (readonly [string, (one: UndefinedEntry) => boolean])[] = [
    [
      `The code needs these entries, but no file defines them. ${isRead ? 'Add them' : "Add any that are not in Airflow's database"} once Vault is running`,
      ({ isUnset, script }) => !isUnset && script === undefined,
    ],
    [
      'These entries get their values from environment variables that are not set on this machine, so they were left in their files. To store them in Vault instead, run',
      ({ isUnset }) => isUnset,
    ],
    [
      `These entries are written to Airflow's database by ${scripts} and will keep working. To store them in Vault instead, run`,
      ({ isUnset, script }) => !isUnset && script !== undefined && !isFile(script),
    ],
  ]
  for (const [text, matches] of groups)
    if (undefinedIds.some(matches)) yield ['notes', 'undefined', text, ...undefinedIds.filter(matches).map(add)]
}

/** Reports how the adoption affects the project's tests and other deployments of the same code. */
function* sideEffects({ survey, after, project }: Planned): Generator<Item> {
  if (!after.every(({ readsHub }) => readsHub)) return
  const tests = survey.code.filter(isTest)
  const mocking = tests.filter(({ text }) => /AIRFLOW_(?:CONN|VAR)_/.test(text)).map(({ path }) => path)
  if (mocking.length > 0)
    yield [
      'notes',
      'tests',
      `Tests set AIRFLOW_VAR_* or AIRFLOW_CONN_* (${someOf(mocking)}). When run with Airflow's settings, they will get the real values from Vault instead. Disable the secrets backend for tests`,
      'AIRFLOW__SECRETS__BACKEND= pytest',
    ]
  const unchanged = project.deployment.others ?? []
  if (unchanged.length > 0 && project.draft.changed().length > 0)
    yield [
      'notes',
      'deployment',
      `Only the Airflow deployment ${project.deployment.files.length > 0 ? `in ${someOf(project.deployment.files)}` : 'on this machine'} was changed. These other deployments will not get the values that moved to Vault: ${someOf(unchanged)}`,
    ]
}
