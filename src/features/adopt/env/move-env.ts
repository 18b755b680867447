/**
 * Plans how the secrets in the containers' environment move to Vault. The steps are those of an adoption:
 *
 * 1. `chooseMoves` decides which variables move, and `placeMoves` gives each its entry and field.
 * 2. `draftDelivery` edits the compose files, so that every recipient gets its values from Vault.
 * 3. Later, `remove` takes the values out of the files.
 *
 * If an edit is impossible, the plan returns the variable with the reason. The caller then plans again with it in
 * `refused`, so no step has to undo another.
 */
import { groupBy } from '../../../base/collections/groups.ts'
import { containersOf, envFileName, isForAirflow } from '../../../hub/env-vars.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { type ImportedEntry, projectAssigner } from '../../../sources/read/index.ts'
import { AGAIN, type EnvMove, type HeldValue, type Reason } from '../model/env-moves.ts'
import type { MoveRecord } from '../model/move-record.ts'
import { pythonPathOf } from '../model/observed.ts'
import type { Project } from '../project/project.ts'
import { namesOf } from '../survey/entries.ts'
import type { Survey } from '../survey/survey.ts'
import { type ChoiceOptions, chooseMoves, type EnvState, readEnvState } from './choose-moves.ts'
import { removeMoves, removeSources, wireMoves } from './env-edits.ts'
import { isNameTaken, type PlacedMove, placeMoves } from './model/env-entries.ts'
import { templatesOf } from './model/move-templates.ts'
import type { Origins, Variable } from './origins.ts'
import { addEnvFile } from './wire-containers.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface EnvPlan {
  readonly moves: readonly PlacedMove[]
  /** The service secrets for `moves`. */
  readonly entries: readonly ImportedEntry[]
  /** The values that stay in the files, each with a reason. */
  readonly held: readonly HeldValue[]
  readonly record: MoveRecord
  /** The variables that the moved variables and connections were built from. */
  readonly sources: readonly string[]
  /** For a chart: the variables that this run removes from the values. */
  readonly leaving?: readonly string[]
  /** Call after the connections and variables have left the files. Returns the variables that need a new plan. */
  remove(): ReadonlyMap<string, Reason>
}

export const NO_ENV_PLAN: EnvPlan = {
  moves: [],
  entries: [],
  held: [],
  record: new Map(),
  sources: [],
  remove: () => new Map(),
}

export interface EnvInput extends Omit<ChoiceOptions, 'leaving'> {
  /** The connections and variables that this run writes to Vault. */
  readonly entries: readonly ImportedEntry[]
}

/** A variable that could not be edited, and the reason. */
type Failure = readonly [name: string, reason: Reason]

const nameTaken = ({ name, at }: PlacedMove): Failure => [
  name,
  {
    why: 'env_vars already lists this name, but not for every service that gets it',
    todo: `only if the value is the same, add those services to its \`to\`, ${AGAIN}. For another value, first run ${plenum(`add env ${at.project}/OTHER_NAME --name ${name} --to SERVICE`)}`,
  },
]

/** Drafts the wiring at once, and leaves the values in place. */
export function planEnv(project: Project, survey: Survey, input: EnvInput): EnvPlan {
  const state = readEnvState(project, survey)
  const { origins } = state
  const leaving = new Set(input.entries.flatMap(namesOf).filter(objectOfName))
  const { moves, held } = chooseMoves(project, survey, state, { ...input, leaving })
  const variables = [...[...leaving].map((name) => ({ name, readers: state.airflow, keyFile: undefined })), ...moves]
  const { placed, entries } = placeMoves(moves, {
    hub: survey.early.hub,
    vault: survey.stores.vault,
    entries: input.entries,
    projectOf: projectChooser(survey),
    holding: survey.teams.rules.holding,
    areLinked: haveCommonSource(variables, origins),
  })
  const taken = placed.filter((move) => !move.isListed && isNameTaken(survey.early.hub, move))
  const undelivered = [...draftDelivery(project, survey, placed), ...taken.map(nameTaken)]
  const sources = [...new Set(variables.flatMap(origins.sourcesOf))]
  const tracked = variables.map((one) => ({
    ...one,
    line: origins.linesOf(one).find(({ path }) => survey.facts.isShared(path)),
  }))
  return {
    moves: placed,
    entries: entries.filter(({ id }) => !taken.some(({ at }) => at.id === id)),
    held,
    sources,
    record: templatesOf(tracked, survey.secrets),
    remove() {
      const failures = undelivered.length > 0 ? undelivered : draftRemoval(project, moves, origins)
      const mayLeave = isRemovableSource(project, survey, state, { moves, held, refused: input.refused })
      if (failures.length === 0) removeSources(project, state.envFiles, sources.filter(mayLeave))
      return new Map(failures)
    },
  }
}

function haveCommonSource(variables: readonly Variable[], { sourcesOf }: Origins): (a: string, b: string) => boolean {
  const family = new Map(variables.map((one) => [one.name, [one.name, ...sourcesOf(one)]]))
  return (a, b) => family.get(a)?.some((one) => family.get(b)?.includes(one)) === true
}

export function projectChooser({ teams, early }: Survey): (move: EnvMove) => string {
  const assign = projectAssigner(teams.rules)
  return (move) => {
    const [first, ...others] = containersOf(move).map((service) => assign(service, 'name'))
    // With teams apart, the project also decides which of Airflow's workers get the variable.
    const isFree = early.hub.teams !== 'apart' || !isForAirflow(move)
    const isNamed = isFree && first?.because === 'name' && others.every((one) => one.project === first.project)
    return (isNamed ? first : assign(move.name, 'name')).project
  }
}

/** Drafts one edit for all of `moves`. If it is impossible, they all fail. */
function attempt({ draft }: Project, moves: readonly EnvMove[], edit: () => void): Failure[] {
  const refusal = moves.length === 0 ? undefined : draft.refusalOf('environment', edit)
  return refusal === undefined ? [] : moves.map(({ name }) => [name, { why: refusal.message }])
}

/** Gives Airflow the module that sets its variables, and every other service its env files. */
function draftDelivery(project: Project, { early, observed }: Survey, moves: readonly PlacedMove[]): Failure[] {
  const services = project.airflow()
  const forAirflow = project.hasContainers ? moves.filter(isForAirflow) : []
  const ofAirflow = attempt(project, forAirflow, () =>
    wireMoves(project, early.hub, forAirflow, (one) => pythonPathOf(observed, one, services)),
  )
  const ofOthers = [...new Set(moves.flatMap(containersOf))].flatMap((service) => {
    const given = moves.filter((move) => containersOf(move).includes(service))
    return [...groupBy(given, ({ at }) => at.project)].flatMap(([owner, own]) =>
      attempt(project, own, () => addEnvFile(project, service, envFileName(owner, service))),
    )
  })
  return [...ofAirflow, ...ofOthers]
}

/** If the variables cannot leave together, tries each alone to find those that are in the way. */
function draftRemoval(project: Project, moves: readonly EnvMove[], { sourcesOf }: Origins): Failure[] {
  const together = attempt(project, moves, () => removeMoves(project, moves))
  if (together.length === 0) return []
  // A variable goes before those that it is built from.
  const ordered = moves.toSorted((a, b) => sourcesOf(b).length - sourcesOf(a).length)
  const alone = ordered.flatMap((move) => attempt(project, [move], () => removeMoves(project, [move])))
  return alone.length > 0 ? alone : together
}

interface Choice extends Pick<EnvPlan, 'held'>, Pick<EnvInput, 'refused'> {
  readonly moves: readonly EnvMove[]
}

/** Returns a test for the lines of `.env` that have built a moved variable. Settings and held values stay. */
function isRemovableSource(
  { draft }: Project,
  { secrets }: Survey,
  { recipients, origins: { inFiles, sourcesOf } }: EnvState,
  { moves, held, refused }: Choice,
): (name: string) => boolean {
  const isLoaded = recipients.some(({ files }) => files.includes(draft.dotenv))
  return (name) => {
    const hasValue = ({ value }: EnvMove | HeldValue): boolean => value.reveal() === inFiles.get(name)
    const family = [name, ...sourcesOf({ name, readers: [] })]
    const isSecret = secrets.some((one) => family.includes(one.name)) || moves.some(hasValue)
    // A refused variable may be held only because another file has it too.
    const isHeld = (isLoaded || !refused.has(name)) && held.some((one) => one.name === name && hasValue(one))
    return isSecret && !isHeld
  }
}
