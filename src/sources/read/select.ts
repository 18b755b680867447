/**
 * Decides which of the found objects are imported, and as which entries. Pure.
 *
 *   judge each      asked for? a default? of a wanted class? an id that Vault and Airflow take? small enough?
 *   leave           environment variables with different values in several compose services stay with the services
 *   settle by id    the same value from several places is one entry; different values are a collision
 *   gather          environment variables of a project become the fields of one secret
 *   make way        of ids that plenum.yaml cannot hold side by side, some or all are left out
 *   spell out       an id that is needed in several spellings gets an entry for each
 *
 * Invariant: every `FoundEntry` is either left out, or an origin of all the entries that it becomes. An environment variable
 * answers for all spellings of its id, so they are imported together or not at all.
 */
import { classifyName } from '../../airflow/detect/index.ts'
import { projectAssigner } from './assign.ts'
import { byteLength, type Candidate, isAsked, judge, MAX_BYTES, type NameClassifier, tooLarge } from './candidate.ts'
import { addressOf, type Obstacle, obstaclesOf, type Settled, settle } from './collisions.ts'
import { duplicatesOf, type Named } from './duplicates.ts'
import type { Finding, FoundEntry, Reading } from './found.ts'
import type { Collision, EntryKind, LeftOut, LeftOutReason, SelectOptions, Selection } from './selection.ts'
import { spellerOf } from './spelling.ts'
import { dedupe } from './dedupe.ts'
import { entriesOf, gathered, idsOf, joined, nameOf, placesOf, type Unit, unitOf } from './same-value.ts'
import { append, groupBy } from '../../base/collections/groups.ts'
import { KINDS } from './patterns.ts'

/** @throws {ImportError} 'import-project-name' for a rule whose project no hub can declare. */
export function selectObjects(
  readings: readonly Reading[],
  options: SelectOptions,
  classify: NameClassifier = classifyName,
): Selection {
  return new Selector(options, classify).select(readings)
}

type CollisionCode = 'import-collision' | 'import-case-twins' | 'import-path-below'

/** Objects of a team that are named in one message. */
const MAX_NAMED = 10
/** Fields named in one message. */
const MAX_FIELDS = 6

class Selector {
  readonly #options: SelectOptions
  readonly #classify: NameClassifier
  readonly #leftOut: LeftOut[] = []
  readonly #collisions: Collision[] = []
  readonly #findings: Finding[] = []
  /**
   * Environment variables that are left out. Their values are still compared: others that are brought in may have the
   * same.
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
    const findings = dedupe(readings.flatMap((reading) => reading.findings))
    const isOurs = (finding: Finding): boolean => isAbout(finding, this.#options)
    return {
      entries: inOrder(kept).flatMap(entriesOf),
      leftOut: this.#leftOut,
      duplicates:
        this.#options.findDuplicates === false ? [] : duplicatesOf([...kept, ...this.#otherNames], this.#options.key),
      collisions: this.#collisions,
      findings: [...findings.filter(isOurs), ...this.#findings],
      otherFindings: findings.filter((finding) => !isOurs(finding)),
    }
  }

  /**
   * Leaves out `AIRFLOW_VAR_X=` of a `.env` whose compose file passes that name on: the line is a blank for the shell to
   * fill, as the compose file's finding says.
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
    const options = { ...this.#options, assign, classify: this.#classify, spell: spellerOf(found, this.#options) }
    return found.flatMap((one): Candidate[] => {
      const judgement = judge(one, options)
      this.#findings.push(...judgement.findings)
      if (judgement.kind === 'candidate') return [judgement.candidate]
      this.#leftOut.push(judgement.leftOut)
      if (judgement.leftOut.reason === 'name-class') this.#otherNames.push(one)
      return []
    })
  }

  /**
   * Leaves out environment variables that have different values in several compose services, such as POSTGRES_PASSWORD
   * of two databases: a name is unique in a service, not in a file. In Vault a name has one value, and nobody would ask
   * for these there. Each service goes on reading its own variable, which no clean-up removes.
   */
  #leaveToServices(units: readonly Unit[]): readonly Unit[] {
    const groups = new Map<string, Unit[]>()
    for (const unit of units) {
      const [{ found }] = unit.members
      if (found.kind === 'name' && found.origin.source === 'compose') append(groups, nameOf(unit), unit)
    }
    const left = [...groups.values()].filter(
      (group) => settle(group, undefined, this.#options.key).kind === 'different',
    )
    const isLeft = new Set(left.flat())
    for (const unit of isLeft) this.#leave(unit, 'by-service', 'services have a value each')
    return units.filter((unit) => !isLeft.has(unit))
  }

  /** Makes one unit of each name: units with the same value are joined, names with several values are left out. */
  #settle(units: readonly Unit[]): Unit[] {
    const spellings = spellingsOf(units)
    const groups = groupBy(units, (unit) => spellings.get(nameOf(unit)) ?? nameOf(unit))
    return [...groups.values()].flatMap((group): Unit[] => {
      const settled = settle(group, this.#options.prefer, this.#options.key)
      if (settled.kind === 'different') this.#collide(group, settled.fields)
      else if (settled.kind === 'preferred') this.#prefer(group, settled)
      const [first, ...rest] = settled.kind === 'different' ? [] : settled.kept
      return first === undefined ? [] : [joined(first, rest)]
    })
  }

  #prefer(group: readonly Unit[], { left, source }: Extract<Settled<Unit>, { kind: 'preferred' }>): void {
    for (const unit of left) this.#leave(unit, 'not-preferred', `has another value in ${source}, which is preferred`)
    this.#record('value', group, source)
  }

  #collide(group: readonly [Unit, ...Unit[]], fields: readonly string[]): void {
    const [first] = group
    const named = [...fields.slice(0, MAX_FIELDS), ...(fields.length > MAX_FIELDS ? ['others'] : [])]
    const difference = first.kind === 'connection' && named.length > 0 ? ` (${named.join(', ')})` : ''
    const text = `has different values${difference}: ${placesOf(group).join(', ')}`
    const sources = [...new Set(group.flatMap(({ origins }) => origins.map(({ source }) => source)))]
    const hint =
      sources.length > 1
        ? `--prefer ${sources.join(' or --prefer ')} says which is right`
        : 'name the one file that counts, give them one value there, or leave it out with --except'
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
    const obstacles = obstaclesOf(claims, this.#options.declared)
    const recorded = new Set<string>()
    return units.filter((unit) => {
      const obstacle = obstacles.get(addressOf(unit))
      if (obstacle === undefined) return true
      const { code, text, hint } = obstacleText(obstacle)
      this.#leave(unit, 'collision', text, hint)
      this.#error(code, unit, text, hint)
      // Objects that differ only in case are each other's obstacle, and get one record together.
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
 * Warns of objects that belong to a team. Airflow hides them from the tasks of other teams, but in Vault every task can
 * read them with Airflow's role. Where teams are apart, an object in the project of its team's name stays hidden.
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
    const text = `belongs to team ${team} in Airflow, and in Vault the tasks of ${areApart ? 'a project of another name' : 'every team'} can read it: ${names}`
    const hint = '--open-teams says that this is meant; --except leaves an object out'
    return { severity: 'warning', code: 'import-team-opened', where, id: undefined, text, hint }
  })
}

function obstacleText({ kind, others }: Obstacle): {
  readonly code: CollisionCode
  readonly text: string
  readonly hint: string
} {
  if (kind === 'case') {
    return {
      code: 'import-case-twins',
      text: `differs only in case from ${others.join(', ')}: Airflow has one environment variable for all, and in MySQL one row`,
      hint: 'rename all but one, or leave them out with --except',
    }
  }
  return {
    code: 'import-path-below',
    text: `its path in Vault and that of ${others.join(', ')} would be one below the other, and Airflow reads the upper one as a team`,
    hint: 'use _ instead of / in the key',
  }
}

/**
 * Maps further spellings of an id to its first one, so that their values are compared: an environment variable hides
 * what another source has under any of the spellings.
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
 * Whether a finding is about an object that was asked for. A finding names the object without its kind, or names the
 * environment variable that holds it. So every kind is tried, and the id in lower case as well as in capitals.
 */
function isAbout({ id }: Finding, { only, except }: SelectOptions): boolean {
  if (id === undefined) return true
  const bare = id.replace(ENV_FORM, '')
  const ids = [id, ...(bare === id ? [] : [bare.toLowerCase()])]
  return KINDS.some((kind) => {
    const isLeftOut = ids.every((one) => !isAsked([one], kind, { only: [], except }))
    return !isLeftOut && isAsked([...ids, bare.toUpperCase()], kind, { only, except: [] })
  })
}
