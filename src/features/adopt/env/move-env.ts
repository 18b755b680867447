/** Plans how the secrets in the containers' environment move to Vault, and drafts the edits in an adoption's order. */
import { READ_BY_OTHERS } from '../../../sources/dags/edits/index.ts'
import { parseEnvTemplates } from '../../../sources/read/compose/env-file.ts'
import { type Container, decodeText, type ImportedEntry, projectAssigner } from '../../../sources/read/index.ts'
import { mentions } from '../../../sources/clean-up/dotenv-edit.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { type ChosenEntries, namesOf } from '../entries.ts'
import { composeFilesOf, hasModule, referencedNames, removeMoves, removeSources, wireMoves } from './env-edits.ts'
import { usesOutsideAirflow } from './env-limits.ts'
import { filesIn, findEnvReaders } from './env-readers.ts'
import { type EnvOptions, ownReasons, whyNoDelivery } from './env-reasons.ts'
import { isNameTaken, listedField, type PlacedMove, placeMoves } from './model/env-entries.ts'
import { type EnvMove, type HeldValue, KEEP, KEEP_OR_EXEC, planEnvMoves, type Reason } from './model/env-moves.ts'
import type { UnmovedEntry } from '../model/movable.ts'
import { namesInCode } from './model/names-in-code.ts'
import { pythonPathOf } from '../trial/model/observed.ts'
import type { Project } from '../project.ts'
import type { Survey } from '../survey.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { environmentOf } from '../model/compose.ts'
import { SharedYaml } from '../model/shared-yaml.ts'
import { isDistinctive } from '../model/file-secrets.ts'
import { envFileName, containersOf, isForAirflow } from '../../../hub/env-vars.ts'
import { addEnvFile } from './wire-containers.ts'
import { groupBy } from '../../../base/collections/groups.ts'

export interface EnvPlan {
  readonly moves: readonly PlacedMove[]
  /** The service secrets for `moves`. */
  readonly entries: readonly ImportedEntry[]
  /** The values that stay in the files, each with a reason. */
  readonly held: readonly HeldValue[]
  /** Returns what needs a variable outside Airflow, or before it starts. */
  readonly outside: (name: string) => Reason | undefined
  /** Call after the connections and variables have left the files. Returns the variables that need a new plan. */
  remove(): ReadonlyMap<string, Reason>
}

export const NO_ENV_PLAN: EnvPlan = {
  moves: [],
  entries: [],
  held: [],
  outside: () => undefined,
  remove: () => new Map(),
}

export interface EnvInput {
  readonly chosen: ChosenEntries
  /** The connections and variables that this run writes to Vault. */
  readonly entries: readonly ImportedEntry[]
  readonly held: readonly UnmovedEntry[]
  /** The variables that an earlier plan could not edit. */
  readonly refused: ReadonlyMap<string, Reason>
}

/** Libraries read such variables without the project's code naming them. */
const FOR_LIBRARIES = /_(?:API_KEY|TOKEN)$/

const NAME_TAKEN: Reason = {
  why: 'env_vars already lists this name, but not for every service that gets it',
  todo: 'add those services to its `to`, or rename the variable, then run adopt again',
}

/** Drafts the wiring at once, and leaves the values in place. */
export function planEnv(project: Project, survey: Survey, input: EnvInput, options: EnvOptions): EnvPlan {
  const { chosen, refused } = input
  const { draft } = project
  const { early, stores, teams, observed } = survey
  const found = findEnvReaders(project, survey, options.writesEnvFiles)
  const { readers, containers } = found
  const envFiles = [
    ...new Set(containers.flatMap((one) => one.envFiles.map((file) => project.pathOf(file)))),
    ...found.envFiles,
  ]
  const services = project.airflow()
  const outside = usesOutsideAirflow(project, survey, found)
  const { sourcesOf, inFiles } = originsOf(project, envFiles, containers)
  const general = whyNoDelivery(project, survey, options)
  const own = ownReasons(project, survey, { held: input.held, sourcesOf, inFiles }, options)
  const reasonToStay = (move: EnvMove): Reason | undefined => {
    const { name, option } = move
    const isServed = listedField(early.hub, move) !== undefined && (option !== undefined || services.every(hasModule))
    const reason = refused.get(name) ?? own(move) ?? outside(name)
    return reason ?? (isServed || !isForAirflow(move) ? undefined : general)
  }
  const leaving = new Set([...input.entries.flatMap(namesOf).filter(objectOfName), ...chosen.moved])
  const names = new Set(readers.flatMap(({ environment }) => [...environment.keys()]))
  const inCode = namesInCode(chosen.code)
  const inAirflow = services.map((service) => filesIn(project, service))
  const inOtherCode = namesInCode(chosen.code.filter(({ path }) => !inAirflow.some((has) => has(path))))
  const needed = [...inFiles].flatMap(([name, value]): HeldValue | [] => {
    const isGiven = [...readers, ...containers].some(({ environment }) => environment.has(name))
    const isForOthers = !isGiven && inOtherCode(name) && !leaving.has(name)
    const reason =
      outside(name) ?? (isForOthers ? { why: 'code outside Airflow reads it', todo: KEEP_OR_EXEC } : undefined)
    return reason === undefined ? [] : { name, value: sensitive(value), ...reason }
  })
  needed.unshift(...found.needed)
  const { moves: all, held } = planEnvMoves({ readers, containers, needed, leaving, reasonToStay })
  // A variable that only builds another one, and that no code reads, need not arrive.
  const built = new Set(
    [...leaving, ...all.filter(isForAirflow).map(({ name }) => name)].flatMap((name) =>
      sourcesOf(name).filter((one) => one !== name),
    ),
  )
  const isSource = ({ name, option, to }: EnvMove): boolean =>
    (option ?? to) === undefined &&
    built.has(name) &&
    !inCode(name) &&
    !READ_BY_OTHERS.test(name) &&
    !FOR_LIBRARIES.test(name)
  const assign = projectAssigner(teams.rules)
  const projectOf = (move: EnvMove): string => {
    const [first, ...others] = containersOf(move).map((service) => assign(service, 'name'))
    // With teams apart, the project also decides which of Airflow's workers get the variable.
    const isFree = early.hub.teams !== 'apart' || !isForAirflow(move)
    const isNamed = isFree && first?.because === 'name' && others.every((one) => one.project === first.project)
    return (isNamed ? first : assign(move.name, 'name')).project
  }
  const { placed, entries } = placeMoves(
    all.filter((one) => !isSource(one)),
    {
      hub: early.hub,
      vault: stores.vault,
      entries: input.entries,
      projectOf,
      holding: teams.rules.holding,
      areLinked: (a, b) => [a, ...sourcesOf(a)].some((one) => one === b || sourcesOf(b).includes(one)),
    },
  )
  const failed = new Map<string, Reason>()
  const attempt = (moves: readonly EnvMove[], edit: () => void): boolean => {
    const refusal = moves.length === 0 ? undefined : draft.refusalOf('environment', edit)
    if (refusal !== undefined) for (const { name } of moves) failed.set(name, { why: refusal.message, todo: KEEP })
    return refusal === undefined
  }
  const forAirflow = placed.filter(isForAirflow)
  if (project.hasContainers)
    attempt(forAirflow, () => wireMoves(project, early.hub, forAirflow, (one) => pythonPathOf(observed, one, services)))
  for (const { name: service } of containers) {
    const given = placed.filter((move) => containersOf(move).includes(service))
    for (const [owner, moves] of groupBy(given, ({ at }) => at.project))
      attempt(moves, () => addEnvFile(project, service, envFileName(owner, service)))
  }
  for (const move of placed) if (!move.isListed && isNameTaken(early.hub, move)) failed.set(move.name, NAME_TAKEN)
  const referenced = referencedNames(project, envFiles)
  return {
    moves: placed,
    entries,
    held: [...held, ...needed],
    outside,
    remove() {
      if (failed.size === 0 && !attempt(all, () => removeMoves(project, found, all))) {
        // Find out which variable is in the way.
        const together = new Map(failed)
        failed.clear()
        for (const move of all.toSorted((a, b) => sourcesOf(b.name).length - sourcesOf(a.name).length))
          attempt([move], () => removeMoves(project, found, [move]))
        if (failed.size === 0) return together
      }
      // A variable that nothing reads may repeat a secret that has moved.
      const repeats = survey.secrets.flatMap(({ name, parts }) =>
        parts
          .reveal()
          .every((part) => isDistinctive(part) && placed.some(({ value }) => value.reveal().includes(part))) &&
        !inCode(name)
          ? name
          : [],
      )
      const kept = project.containers().filter(({ name }) => containers.some((one) => one.name === name))
      removeSources(project, envFiles, new Set([...referenced, ...repeats]), (name) => {
        if (kept.some(({ environment }) => environment.has(name))) return false
        const value = inFiles.get(name) ?? ''
        const isSecret = survey.secrets.some((one) => one.name === name || sourcesOf(name).includes(one.name))
        return isSecret && !names.has(name) && !needed.some((one) => one.name === name && one.value.reveal() === value)
      })
      return failed
    },
  }
}

/** Traces each variable to those that `${NAME}` puts into it, in compose files and env files. */
function originsOf(project: Project, envFiles: readonly string[], containers: readonly Container[]) {
  const takes = new Map<string, string[]>()
  const add = (name: string, used: Iterable<string>): unknown => takes.set(name, [...(takes.get(name) ?? []), ...used])
  const inFiles = new Map<string, string>()
  for (const path of envFiles) {
    for (const [name, { value }] of parseEnvTemplates(decodeText(project.draftedFile(path)).text).values)
      inFiles.set(name, value.reveal())
  }
  const isSet = (name: string): boolean => inFiles.has(name) || project.env.get(name) !== undefined
  for (const [name, value] of inFiles) add(name, [...mentions([value])].filter(isSet))
  const services = [...project.airflow(), ...containers]
  const isTraced = (one: Container, name: string): boolean => one.isAirflow || one.environment.has(name)
  for (const one of services) for (const [name, used] of one.takes) if (isTraced(one, name)) add(name, used)
  // `takes` omits a variable that is unset here and has a default.
  for (const path of composeFilesOf(project))
    project.draft.attempt(path, () => {
      const yaml = new SharedYaml(project.draft.read(path))
      for (const one of services)
        for (const [name, text] of environmentOf(yaml, one.name))
          if (isTraced(one, name)) add(name, mentions([text.replaceAll('$$', '')]))
    })
  const sourcesOf = (name: string): string[] => {
    const all = new Set(takes.get(name))
    for (const one of all) for (const next of takes.get(one) ?? []) all.add(next)
    return [...all]
  }
  return { sourcesOf, inFiles }
}
