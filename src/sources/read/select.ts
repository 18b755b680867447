/**
 * Decides which items in the sources to import, and which Vault entries they become. No side effects. The steps are:
 *
 * - Check each item. Skip it if a filter such as `--only` or `--class` excludes it, or if it is too big or invalid for
 *   Vault or Airflow. Skip Airflow's default connections too.
 * - Skip environment variables that have different values in different compose services.
 * - Group by id. Equal values from several locations become one entry, and different values are a collision.
 * - Merge each project's environment variables into the fields of one secret.
 * - If several ids cannot coexist in plenum.yaml, skip some or all of them.
 * - Create one entry for each needed spelling of an id.
 *
 * Invariant: every `FoundEntry` is either skipped or is listed as an origin of each entry that it becomes. All
 * spellings of an id (`my_db`, `MY_DB`) are imported together or not at all, because one environment variable provides
 * the value for all of them.
 */
import { classifyName } from '../../airflow/detect/index.ts'
import { listEnvVars } from '../../hub/env-var-name.ts'
import { projectAssigner } from './assign.ts'
import {
  byteLength,
  type Candidate,
  isSelected,
  evaluateEntry,
  MAX_BYTES,
  type NameClassifier,
  tooLarge,
  withListedVariable,
} from './candidate.ts'
import { addressOf, type IdConflict, idConflictsOf, type CollisionResult, resolveCollision } from './collisions.ts'
import { duplicatesOf, type Named } from './duplicates.ts'
import type { Finding, FoundEntry, Reading } from './found.ts'
import { typeWarnings } from './kept-type.ts'
import type { Collision, EntryKind, LeftOut, LeftOutReason, SelectOptions, Selection } from './selection.ts'
import { createSpeller } from './spelling.ts'
import { dedupe } from './dedupe.ts'
import { entriesOf, gathered, idsOf, joined, nameOf, placesOf, type Unit, unitOf } from './same-value.ts'
import { append, groupBy } from '../../base/collections/groups.ts'
import { KINDS } from './patterns.ts'
import { envVarIdChooser } from '../../hub/env-var-entry.ts'

/**
 * Selects the entries to import from all sources.
 * @throws {ImportError} 'import-project-name' if a rule has an invalid project name.
 */
export function selectEntriesToImport(
  readings: readonly Reading[],
  options: SelectOptions,
  classify: NameClassifier = classifyName,
): Selection {
  return new Selector(options, classify).select(readings)
}

type CollisionCode = 'import-collision' | 'import-case-twins' | 'import-path-below'

/** The maximum number of a team's entries to list in one message. */
const MAX_NAMED = 10
/** The maximum number of differing fields to list in one message. */
const MAX_FIELDS = 6

class Selector {
  readonly #options: SelectOptions
  readonly #classify: NameClassifier
  readonly #leftOut: LeftOut[] = []
  readonly #collisions: Collision[] = []
  readonly #findings: Finding[] = []
  /**
   * The environment variables that `--names` or `--class` excluded. They are still needed to detect duplicates, because
   * an imported entry may have the same value.
   */
  readonly #otherNames: Named[] = []

  constructor(options: SelectOptions, classify: NameClassifier) {
    this.#options = options
    this.#classify = classify
  }

  select(readings: readonly Reading[]): Selection {
    const candidates = this.#judge(this.#withoutBlanks(readings))
    const settled = this.#settle(this.#leaveToServices(candidates.map(unitOf)))
    const whole = this.#settle(gathered(settled)).filter((unit) => this.#fits(unit))
    const kept = this.#makeWay(whole)
    if (this.#options.openTeams !== true)
      this.#findings.push(...openedTeams(kept, this.#options.areTeamsApart === true))
    const findings = dedupe(
      readings.flatMap((reading) => [...reading.findings, ...reading.found.flatMap(typeWarnings)]),
    )
    const isOurs = (finding: Finding): boolean => isAbout(finding, this.#options)
    return {
      entries: inOrder(kept).flatMap(entriesOf),
      leftOut: this.#leftOut,
      duplicates: duplicatesOf([...kept, ...this.#otherNames], this.#options.key),
      collisions: this.#collisions,
      findings: [...findings.filter(isOurs), ...this.#findings],
      otherFindings: findings.filter((finding) => !isOurs(finding)),
    }
  }

  /**
   * Skips an empty `AIRFLOW_VAR_X=` in `.env` if a compose file passes that variable to a container. Such a line is
   * only a placeholder for a value that the shell sets. No new finding is added, because the compose reader has already
   * reported that the variable has no value.
   */
  #withoutBlanks(readings: readonly Reading[]): readonly FoundEntry[] {
    const findings = readings.flatMap((reading) => reading.findings)
    const unset = new Map(findings.filter(({ code }) => code === 'import-compose-variable').map((one) => [one.id, one]))
    return readings
      .flatMap(({ found }) => found)
      .filter(({ kind, id, environmentName, data, origin }) => {
        const finding = environmentName === undefined ? undefined : unset.get(environmentName)
        if (finding === undefined || data.reveal()['value'] !== '') return true
        this.#leftOut.push({ kind, id, where: origin.where, reason: 'refused', text: 'is empty', hint: finding.hint })
        return false
      })
  }

  #judge(found: readonly FoundEntry[]): Candidate[] {
    const assign = projectAssigner(this.#options.rules)
    const envVars = groupBy(listEnvVars(this.#options.listing ?? []), ({ name }) => name)
    const spell = createSpeller(found, this.#options)
    const newEnvVarId = envVarIdChooser(this.#options.listing ?? [])
    const options = { ...this.#options, assign, classify: this.#classify, spell, envVars, newEnvVarId }
    return found.flatMap((one) =>
      withListedVariable(evaluateEntry(one, options), options).flatMap((judgement): Candidate[] => {
        this.#findings.push(...judgement.findings)
        if (judgement.kind === 'candidate') return [judgement.candidate]
        this.#leftOut.push(judgement.leftOut)
        if (judgement.leftOut.reason === 'name-class') this.#otherNames.push(one)
        return []
      }),
    )
  }

  /**
   * Skips environment variables that have different values in different compose services, such as POSTGRES_PASSWORD for
   * two databases. Vault could store only one of the values under that name. The services keep getting their values
   * from compose, so `plenum import finish` never removes these variables from the files.
   */
  #leaveToServices(units: readonly Unit[]): readonly Unit[] {
    const groups = new Map<string, Unit[]>()
    for (const unit of units) {
      const [{ found }] = unit.members
      if (found.kind === 'name' && found.origin.source === 'compose') append(groups, nameOf(unit), unit)
    }
    const left = [...groups.values()].filter(
      (group) => resolveCollision(group, undefined, this.#options.key).kind === 'different',
    )
    const isLeft = new Set(left.flat())
    for (const unit of isLeft) this.#leave(unit, 'by-service', 'has a different value in each service')
    return units.filter((unit) => !isLeft.has(unit))
  }

  /**
   * Compares the items that share a name. Merges them if their values are equal. Otherwise skips them, unless
   * `--prefer` picks one value.
   */
  #settle(units: readonly Unit[]): Unit[] {
    const spellings = spellingsOf(units)
    const groups = groupBy(units, (unit) => spellings.get(nameOf(unit)) ?? nameOf(unit))
    return [...groups.values()].flatMap((group): Unit[] => {
      const settled = resolveCollision(group, this.#options.prefer, this.#options.key)
      if (settled.kind === 'different') this.#collide(group, settled.fields)
      else if (settled.kind === 'preferred') this.#prefer(group, settled)
      const [first, ...rest] = settled.kind === 'different' ? [] : settled.kept
      return first === undefined ? [] : [joined(first, rest)]
    })
  }

  #prefer(group: readonly Unit[], { left, source }: Extract<CollisionResult<Unit>, { kind: 'preferred' }>): void {
    for (const unit of left)
      this.#leave(unit, 'not-preferred', `has a different value in ${source}, the preferred source`)
    this.#record('value', group, source)
  }

  #collide(group: readonly [Unit, ...Unit[]], fields: readonly string[]): void {
    const [first] = group
    const named = [...fields.slice(0, MAX_FIELDS), ...(fields.length > MAX_FIELDS ? ['other fields'] : [])]
    const difference = first.kind === 'connection' && named.length > 0 ? ` (${named.join(', ')})` : ''
    const text = `has different values${difference}: ${placesOf(group).join(', ')}`
    const sources = [...new Set(group.flatMap(({ origins }) => origins.map(({ source }) => source)))]
    const hint =
      sources.length > 1
        ? `choose a value with --prefer ${sources.join(' or --prefer ')}`
        : 'import only the file that has the correct value, use the same value in every file, or skip the entry with --except'
    for (const unit of group) this.#leave(unit, 'collision', 'has different values in the sources', hint)
    this.#record('value', group, undefined)
    this.#error('import-collision', first, text, hint)
  }

  #fits(unit: Unit): boolean {
    if (byteLength(unit.data) <= MAX_BYTES) return true
    for (const { found } of unit.members) {
      const { leftOut, findings } = tooLarge(found)
      this.#leftOut.push(leftOut)
      this.#findings.push(...findings)
    }
    return false
  }

  #makeWay(units: readonly Unit[]): Unit[] {
    const claims = units.map((unit) => ({ kind: unit.kind, ids: idsOf(unit) }))
    const obstacles = idConflictsOf(claims, this.#options.declared)
    const recorded = new Set<string>()
    return units.filter((unit) => {
      const obstacle = obstacles.get(addressOf(unit))
      if (obstacle === undefined) return true
      const { code, text, hint } = obstacleText(obstacle)
      this.#leave(unit, 'collision', text, hint)
      this.#error(code, unit, text, hint)
      // Ids that differ only in case conflict with each other, so record one collision for the whole group.
      const group = obstacle.kind === 'case' ? addressOf(unit).toLowerCase() : addressOf(unit)
      const ids = [unit.id, ...obstacle.others]
      if (!recorded.has(group)) {
        const involved = units.filter(({ kind, id }) => kind === unit.kind && ids.includes(id))
        this.#record(obstacle.kind, involved, undefined, ids)
      }
      recorded.add(group)
      return false
    })
  }

  #leave({ members }: Unit, reason: LeftOutReason, text: string, hint?: string): void {
    for (const { found } of members) {
      this.#leftOut.push({ kind: found.kind, id: found.id, where: found.origin.where, reason, text, hint })
    }
  }

  #record(
    kind: Collision['kind'],
    group: readonly Unit[],
    decided: Collision['decided'],
    ids: readonly string[] = [...new Set(group.map(({ id }) => id))],
  ): void {
    const object: EntryKind = group[0]?.kind ?? 'variable'
    this.#collisions.push({ kind, object, ids, where: placesOf(group), decided })
  }

  #error(code: CollisionCode, unit: Unit, text: string, hint: string): void {
    const [where = ''] = placesOf([unit])
    this.#findings.push({ severity: 'error', code, where, id: unit.field ?? unit.id, text, hint })
  }
}

/**
 * Warns if the import would expose a team's entries to other teams. Before the import, Airflow lets only the team's own
 * tasks read them. Once they are in Vault, every task can read them through Airflow's role. To keep them private, the
 * hub needs `teams: apart`, and the entries must go to a project with the team's name.
 */
function openedTeams(units: readonly Unit[], areApart: boolean): Finding[] {
  const teams = new Map<string, Unit[]>()
  for (const unit of units) {
    const team = unit.members.map(({ found }) => found.team).find((one) => one !== undefined)
    if (team !== undefined && !(areApart && unit.members[0].targets[0].project === team.toLowerCase()))
      append(teams, team, unit)
  }
  return [...teams].map(([team, ofTeam]): Finding => {
    const [where = ''] = placesOf(ofTeam)
    const ids = ofTeam.slice(0, MAX_NAMED).map(({ id }) => id)
    const names = [...ids, ...(ofTeam.length > MAX_NAMED ? [`${ofTeam.length - MAX_NAMED} more`] : [])].join(', ')
    const text = `Airflow restricts these entries to team ${team}: ${names}; after the import, the tasks of ${areApart ? `a project other than ${team}` : 'every team'} can read them from Vault`
    const hint = 'pass --open-teams if this is intended, or skip the entries with --except'
    return { severity: 'warning', code: 'import-team-opened', where, id: undefined, text, hint }
  })
}

function obstacleText({ kind, others }: IdConflict): {
  readonly code: CollisionCode
  readonly text: string
  readonly hint: string
} {
  if (kind === 'case') {
    return {
      code: 'import-case-twins',
      text: `this id differs only in case from ${others.join(', ')}; Airflow maps such ids to the same environment variable, and MySQL treats them as the same row`,
      hint: 'rename all but one of the entries, or skip them with --except',
    }
  }
  return {
    code: 'import-path-below',
    text: `this entry conflicts with ${others.join(', ')}: their Vault paths would be nested, like "a" and "a/b", and Airflow would mistake "a" for a team name`,
    hint: 'use _ instead of / in the key',
  }
}

/**
 * Maps each alternative spelling of an id to the main spelling, such as `Tide_Table` to `tide_table`. One environment
 * variable, `AIRFLOW_VAR_TIDE_TABLE`, overrides both, so their values must be checked for conflicts together.
 */
function spellingsOf(units: readonly Unit[]): ReadonlyMap<string, string> {
  const names = units.flatMap((unit) => {
    const [, ...others] = idsOf(unit)
    return others.map((id): [string, string] => [addressOf({ kind: unit.kind, id }), addressOf(unit)])
  })
  return new Map(names)
}

const ORDER: Readonly<Record<EntryKind, number>> = { connection: 0, variable: 1, secret: 2 }

function inOrder(units: readonly Unit[]): Unit[] {
  return [...units].sort((a, b) => ORDER[a.kind] - ORDER[b.kind])
}

const ENV_FORM = /^AIRFLOW_(?:CONN|VAR)_/

/**
 * Checks whether a finding concerns an entry that passes the `--only` and `--except` filters. Findings do not record
 * the entry's kind, so every kind is tried. The id may be an environment variable name, so it is tried in both lower
 * and upper case.
 */
function isAbout({ id }: Finding, { only, except }: SelectOptions): boolean {
  if (id === undefined) return true
  const bare = id.replace(ENV_FORM, '')
  const ids = [id, ...(bare === id ? [] : [bare.toLowerCase()])]
  return KINDS.some((kind) => {
    const isLeftOut = ids.every((one) => !isSelected([one], kind, { only: [], except }))
    return !isLeftOut && isSelected([...ids, bare.toUpperCase()], kind, { only, except: [] })
  })
}
