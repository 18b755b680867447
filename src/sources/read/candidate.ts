/**
 * Decides where in Vault to store each entry from an import source, or why to skip it. This module looks at one entry
 * at a time. `select.ts` then compares the remaining entries with each other.
 *
 * Invariant: every rejected entry also produces a finding, so that it cannot be overlooked.
 */
import {
  checkConnectionId,
  checkVariableKey,
  type IdFinding,
  type JsonObject,
  shellQuote,
  storedVariable,
} from '../../airflow/index.ts'
import { isReservedName } from '../../base/text/reserved-variables.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import { isProjectName } from '../../hub/index.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { ENV_NAME } from '../../hub/schema/schema.ts'
import { type Assigner, type Assignment } from './assign.ts'
import { isUntouchedDefault } from './default-connections.ts'
import type { Finding, FoundEntry, Note } from './found.ts'
import { type ListedVariable, listedPlace } from './listed-name.ts'
import { notAValue, notAValueFinding, standInOf } from './not-a-value.ts'
import { isExact, matches, splitPattern } from './patterns.ts'
import {
  type EntryKind,
  ENV_SECRET,
  type ImportedEntry,
  type LeftOut,
  type NameClass,
  type SelectOptions,
} from './selection.ts'
import type { Speller, Spelling } from './spelling.ts'
import { plenum } from '../../base/findings/command-line.ts'
import type { envVarIdChooser } from '../../hub/env-var-entry.ts'

/** The Vault entry that receives an imported value. The value becomes either the whole entry or one of its fields. */
export interface Target extends Pick<ImportedEntry, 'id' | 'project' | 'because' | 'reason'> {
  /** Notes that explain the spelling of the id. */
  readonly notes: readonly Note[]
}

export interface Candidate {
  readonly kind: EntryKind
  /**
   * The Vault entries to create: one for each required spelling of the id, such as `api_key` and `API_KEY`. They all
   * get the same value.
   */
  readonly targets: readonly [Target, ...Target[]]
  /** The field name, if an environment variable is imported as one field of the entry. */
  readonly field: string | undefined
  /** Set if `env_vars` lists the imported name, or must list it. */
  readonly envVar?: 'listed' | 'new'
  /** The entry's data. For a single field, `{"value": "<text>"}`. */
  readonly data: Sensitive<JsonObject>
  readonly found: FoundEntry
}

type RefusalCode = 'import-id' | 'import-other-team' | 'import-project-name' | 'import-too-large'

interface Refusal {
  readonly kind: 'left-out'
  readonly leftOut: LeftOut
  readonly findings: readonly Finding[]
}

export type EntryEvaluation =
  { readonly kind: 'candidate'; readonly candidate: Candidate; readonly findings: readonly Finding[] } | Refusal

/** The maximum entry size in bytes. Vault's limit is 1 MiB, including its own overhead. */
export const MAX_BYTES = 1_000_000

export type NameClassifier = (
  name: string,
  value: Sensitive<string>,
) => { readonly kind: NameClass; readonly because: string }

export interface EvaluateEntryOptions extends SelectOptions {
  readonly assign: Assigner
  readonly classify: NameClassifier
  readonly spell: Speller
  /** The variables of `listing`, by name. */
  readonly envVars: ReadonlyMap<string, readonly ListedVariable[]>
  readonly newEnvVarId: ReturnType<typeof envVarIdChooser>
}

export function evaluateEntry(found: FoundEntry, options: EvaluateEntryOptions): EntryEvaluation {
  const spellings = spellingsOf(found, options)
  if (!isSelected([found.id, ...spellings.map(({ id }) => id)], found.kind, options))
    return skipEntry(found, 'not-asked', 'excluded by --only or --except', undefined)
  // Check for placeholders such as `op://…` first. The step that separates secrets from configuration would mistake
  // them for configuration.
  const standIn = found.kind === 'name' && options.names === 'none' ? undefined : standInOf(found)
  if (standIn !== undefined) {
    const { text, hint } = notAValue(standIn)
    const findings = [notAValueFinding(standIn, found.environmentName ?? found.id, found.origin.where)]
    return { ...skipEntry(found, 'refused', text, hint), findings }
  }
  const listed = placeListed(found, listedAs(found, options), options)
  const early = found.kind === 'name' && listed === undefined ? checkClass(found, options) : undefined
  if (early !== undefined) return early
  const placed = listed ?? place(found, spellings, options)
  if (placed.kind === 'left-out') return placed
  const { candidate } = placed
  const declared = candidate.targets.flatMap(({ id }) => options.declared.get(`${candidate.kind}:${id}`) ?? [])
  if (declared.some(({ external }) => !external)) {
    return skipEntry(
      found,
      'declared',
      'plenum.yaml already declares a source for this value',
      'to import the value, declare the entry as `external` in plenum.yaml',
    )
  }
  const claimed = declared.find(({ isByTeam }) => isByTeam === true)
  const ruled = claimed && options.assign(candidate.targets[0].id, found.kind, found.id)
  if (ruled !== undefined && 'pattern' in ruled && ruled.project !== claimed?.project) {
    const text = `the import assigns this entry to project ${ruled.project} (${reasonOf(ruled)}), but project ${claimed?.project} already declares the entry in its project file`
    const rule = `--project ${shellQuote(`${candidate.targets[0].id}=${claimed?.project}`)}`
    return refuse(
      found,
      'import-other-team',
      text,
      `remove the entry from that project file, or assign the entry to that project with ${rule}`,
    )
  }
  const isWanted = declared.length > 0 || options.withDefaults || isNamed(found, options.only)
  if (!isWanted && found.origin.source !== 'backend' && isUntouchedDefault(found)) {
    return skipEntry(
      found,
      'default',
      "one of Airflow's default connections, never edited",
      'pass --with-defaults to import it',
    )
  }
  if (byteLength(found.data) > MAX_BYTES) return tooLarge(found)
  return placed
}

/**
 * `AIRFLOW_CONN_X` goes to the variable of that name if Airflow gets one from a secret. It also becomes a connection
 * only if plenum.yaml declares one, because a new connection would hide the variable's later values.
 */
export function withListedVariable(own: EntryEvaluation, options: EvaluateEntryOptions): EntryEvaluation[] {
  if (own.kind === 'left-out') return [own]
  const { environmentName: id = '', text, ...found } = own.candidate.found
  const listed = options.envVars.get(id)?.filter(({ entry }) => entry.kind === 'secret') ?? []
  const servesAirflow = listed.some(isForAirflow)
  if (text === undefined || !(servesAirflow || found.origin.source === 'env-file')) return [own]
  const notes = found.notes.filter(({ kind }) => kind === 'dialect')
  const data = storedVariable(text)
  const variable = placeListed({ ...found, kind: 'name', id, data, notes, description: undefined }, listed, options)
  if (variable === undefined) return [own]
  const isDeclared = own.candidate.targets.some(({ because }) => because === 'declared')
  return servesAirflow && !isDeclared ? [variable] : [own, variable]
}

/**
 * Checks whether an entry passes the `--only` and `--except` filters. The filters can match any of the entry's `names`.
 */
export function isSelected(
  names: readonly string[],
  kind: FoundEntry['kind'],
  { only, except }: Pick<SelectOptions, 'only' | 'except'>,
): boolean {
  const isMeant = (pattern: string): boolean => names.some((name) => matches(pattern, name, kind))
  return (only.length === 0 || only.some(isMeant)) && !except.some(isMeant)
}

type Spellings = ReturnType<Speller>

function spellingsOf(found: FoundEntry, { names, spell }: EvaluateEntryOptions): Spellings {
  if (found.kind === 'connection' || found.kind === 'variable') return spell(found, found.kind)
  return found.kind === 'name' && names === 'variables' ? spell(found, 'variable') : [{ id: found.id }]
}

export function byteLength(data: Sensitive<JsonObject>): number {
  return Buffer.byteLength(JSON.stringify(data.reveal()))
}

export function tooLarge(found: FoundEntry): Refusal {
  const text = `the value exceeds the limit of ${MAX_BYTES.toLocaleString('en-US')} bytes for a Vault entry`
  return refuse(
    found,
    'import-too-large',
    text,
    'store the value in a file or an object store, and put only its path in the entry',
  )
}

/** Checks whether the `only` list contains this exact id. A pattern that matches the id does not count. */
function isNamed({ id, kind }: FoundEntry, only: readonly string[]): boolean {
  return only.some((pattern) => isExact(pattern) && splitPattern(pattern).text === id && matches(pattern, id, kind))
}

function checkClass(
  found: FoundEntry,
  { names, classes, classify }: EvaluateEntryOptions,
): EntryEvaluation | undefined {
  const { kind, because } = classify(
    found.id,
    found.data.map(({ value }) => (typeof value === 'string' ? value : '')),
  )
  const text = `${CLASS_LABELS[kind]} (${because})`
  if (names === 'none')
    return skipEntry(found, 'name-class', text, 'pass --names secrets or --names variables to import it')
  return classes.includes(kind) ? undefined : skipEntry(found, 'name-class', text, `pass --class ${kind} to import it`)
}

const CLASS_LABELS = {
  secret: 'looks like a secret',
  configuration: 'looks like configuration',
  unknown: 'may or may not be a secret',
} as const

function place(found: FoundEntry, spellings: Spellings, options: EvaluateEntryOptions): EntryEvaluation {
  switch (found.kind) {
    case 'connection':
      return checked(found, checkConnectionId(spellings[0].id), entryOf(found, found.kind, spellings, options))
    case 'variable':
      return checked(found, checkVariableKey(spellings[0].id), entryOf(found, found.kind, spellings, options))
    case 'secret':
      return placeSecret(found, options)
    case 'name':
      return placeName(found, spellings, options)
  }
}

/**
 * Assigns a service secret to a project. By default the project comes from the secret's id, `<project>/<name>`. A
 * command-line rule or the map file can override it.
 */
function placeSecret(found: FoundEntry, { assign }: EvaluateEntryOptions): EntryEvaluation {
  const slash = found.id.indexOf('/')
  const own = slash === -1 ? undefined : found.id.slice(0, slash)
  const name = found.id.slice(slash + 1)
  const assigned = assign(found.id, 'secret')
  const isRuled = assigned.because === 'rule' || assigned.because === 'map'
  const home =
    own === undefined || isRuled
      ? homeOf(assigned)
      : ({ project: own, because: 'source', reason: 'project specified by the source' } as const)
  if (!isProjectName(home.project)) {
    const text = `${JSON.stringify(home.project)} is not a valid project name`
    return refuse(
      found,
      'import-project-name',
      text,
      `pass --project 'secret:${found.id}=PROJECT' to assign the secret to another project`,
    )
  }
  const id = `${home.project}/${name}`
  const targets = [{ ...home, id, notes: [] }] as const
  return checked(found, secretFinding(name), { kind: 'secret', targets, field: undefined, data: found.data, found })
}

function listedAs(
  { kind, id, origin }: FoundEntry,
  { names, envVars }: EvaluateEntryOptions,
): readonly ListedVariable[] {
  // In a compose file, the same name may be another service's variable.
  const applies = names === 'env' || (names === 'secrets' && origin.source === 'env-file')
  return kind === 'name' && applies ? (envVars.get(id) ?? []) : []
}

function placeListed(
  found: FoundEntry,
  listed: readonly ListedVariable[],
  { listing = [], assign }: EvaluateEntryOptions,
): EntryEvaluation | undefined {
  if (listed.length === 0) return undefined
  const at = listedPlace(found, listed, listing, assign(found.id, 'name').project)
  if ('text' in at) return skipEnvVar(found, at.text, at.hint)
  const { kind, id, project, field } = at
  const targets = [{ id, project, because: 'declared', reason: 'listed under env_vars', notes: [] }] as const
  return {
    kind: 'candidate',
    candidate: { kind, targets, field, envVar: 'listed', data: found.data, found },
    findings: [],
  }
}

function skipEnvVar(found: FoundEntry, why: string, hint: string): Refusal {
  const findings = [findingOf(found, 'warning', 'import-id', `not imported: ${why}`, hint)]
  return { ...skipEntry(found, 'refused', why, hint), findings }
}

function placeName(found: FoundEntry, spellings: Spellings, options: EvaluateEntryOptions): EntryEvaluation {
  if (options.names === 'variables')
    return checked(found, checkVariableKey(spellings[0].id), entryOf(found, 'variable', spellings, options))
  const home = homeOf(options.assign(found.id, 'name'))
  const isNew = options.names === 'env'
  if (isNew && (isReservedName(found.id) || !ENV_NAME.test(found.id)))
    return skipEnvVar(found, 'the name is reserved or invalid', 'set it where the program starts')
  // Every clone would be asked for a value that nobody has.
  if (isNew && found.data.reveal()['value'] === '')
    return skipEnvVar(found, 'the line has no value', `once it has one, run ${plenum(`set ${found.id}`)}`)
  const id = isNew ? options.newEnvVarId(home.project, { name: found.id }) : `${home.project}/${ENV_SECRET}`
  const targets = [{ ...home, id, notes: [] }] as const
  const field = { kind: 'secret', targets, field: isNew ? undefined : found.id, data: found.data, found } as const
  return { kind: 'candidate', candidate: isNew ? { ...field, envVar: 'new' } : field, findings: [] }
}

function entryOf(
  found: FoundEntry,
  kind: 'connection' | 'variable',
  [first, ...others]: Spellings,
  { assign, declared }: EvaluateEntryOptions,
): Candidate {
  const name = found.environmentName ?? found.id
  const targetOf = ({ id, because }: Spelling): Target => {
    const known = declared.get(`${kind}:${id}`)
    const [asked, alias] = found.kind === 'name' ? [found.id, id] : [id, found.id]
    // An environment variable such as `AIRFLOW_CONN_MY_DB` spells the id in upper case. Let project rules match that
    // spelling too.
    const aliases = found.environmentName === undefined ? [alias] : [alias, id.toUpperCase()]
    const home =
      known === undefined
        ? homeOf(assign(asked, found.kind, ...aliases))
        : ({ project: known.project, because: 'declared', reason: 'declared in plenum.yaml' } as const)
    const text = `${name} is imported ${id === name ? 'under the same name' : `as ${id}`}: ${because}`
    return { ...home, id, notes: because === undefined ? [] : [{ kind: 'normalised', text }] }
  }
  return { kind, targets: [targetOf(first), ...others.map(targetOf)], field: undefined, data: found.data, found }
}

type Home = Pick<Target, 'project' | 'because' | 'reason'>

function homeOf(assignment: Assignment): Home {
  const { project, because } = assignment
  return { project, because, reason: reasonOf(assignment) }
}

function reasonOf(assignment: Assignment): string {
  switch (assignment.because) {
    case 'rule':
      return `rule ${assignment.pattern}`
    case 'map':
      return `map file: ${assignment.pattern}`
    case 'name':
      return 'project name appears in the id'
    case 'dags':
      return `only mentioned by DAGs in ${assignment.folder}`
    case 'holding':
      return assignment.candidates.length === 0
        ? 'no matching project found'
        : `id matches several projects: ${assignment.candidates.join(' and ')}`
  }
}

/** This id is not allowed in plenum.yaml, because it has a special meaning as a JavaScript object key. */
const PROTO = '__proto__'

function secretFinding(name: string): IdFinding | undefined {
  if (/^[A-Za-z0-9_.-]{1,200}$/.test(name) && !/^\.{1,2}$/.test(name)) return undefined
  const text = 'a secret name must be 1 to 200 letters, digits, "_", "." or "-", and cannot be "." or ".."'
  return { severity: 'error', text, hint: 'rename the secret in the source, or skip it with --except' }
}

function checked(found: FoundEntry, finding: IdFinding | undefined, candidate: Candidate): EntryEvaluation {
  if (candidate.targets[0].id.split('/').includes(PROTO))
    return refuse(found, 'import-id', `${PROTO} is not a valid id`, 'rename the entry in the source')
  if (finding?.severity === 'error') return refuse(found, 'import-id', finding.text, finding.hint)
  const findings = finding === undefined ? [] : [findingOf(found, 'warning', 'import-id', finding.text, finding.hint)]
  return { kind: 'candidate', candidate, findings }
}

function refuse(found: FoundEntry, code: RefusalCode, text: string, hint: string): Refusal {
  const findings = [findingOf(found, 'error', code, text, hint)]
  return { ...skipEntry(found, 'refused', text, hint), findings }
}

function skipEntry(
  { kind, id, origin }: FoundEntry,
  reason: LeftOut['reason'],
  text: string,
  hint: string | undefined,
): Refusal {
  return { kind: 'left-out', leftOut: { kind, id, where: origin.where, reason, text, hint }, findings: [] }
}

function findingOf(
  { id, origin }: FoundEntry,
  severity: Finding['severity'],
  code: RefusalCode,
  text: string,
  hint: string,
): Finding {
  return { severity, code, where: origin.where, id, text, hint }
}
