/** The steps and notes about the secrets that adopt takes out of the containers' environment. */
import { posix } from 'node:path'
import { decodeLossy } from '../../../base/text/index.ts'
import { containersOf } from '../../../hub/env-vars.ts'
import { caselessKey } from '../../../sources/clean-up/index.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { isEnvCopy } from '../clone/clone-files.ts'
import { namesOf } from '../survey/entries.ts'
import {
  astroCommands,
  mayStartContainers,
  type Departure,
  type OtherReader,
  otherReaders,
} from '../model/other-readers.ts'
import { parseEnvTemplates } from '../../../sources/read/compose/env-file.ts'
import type { Snapshot } from '../model/draft.ts'
import { formatOf } from '../model/settings.ts'
import type { Project } from '../project/project.ts'
import { isDistinctive } from '../model/file-secrets.ts'
import { type Item, rerunAdopt, someOf } from '../model/step.ts'
import type { Planned, PlanOptions } from '../plan/plan.ts'
import type { SecretCount, StayedSecret } from '../model/secret-count.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

/** Returns the variables that leave each env file. `wired` is the draft before any value was removed. */
function departedNames(project: Project, wired: Snapshot): Map<string, Set<string>> {
  const { draft } = project
  const namesIn = (text: string): string[] => [...parseEnvTemplates(text).values.keys()]
  const edited = draft.changed().filter((path) => formatOf(path) === 'env')
  return new Map(
    edited.map((path) => {
      const left = new Set(namesIn(draft.read(path)))
      const before = wired.get(path) ?? decodeLossy(project.originalFile(path))
      return [path, new Set(namesIn(before).filter((name) => !left.has(name)))]
    }),
  )
}

export function readersOf({ survey, project, env, hub, wired }: Planned): OtherReader[] {
  // A chart's variables never reached a program on this machine.
  if (survey.release !== undefined) return []
  const departed = [...departedNames(project, wired)]
  const moves = env.moves.filter(({ option }) => option === undefined)
  const names = new Set([
    ...moves.flatMap(({ name, keyFile }) => (keyFile === undefined ? name : [name, posix.basename(keyFile)])),
    ...departed.flatMap(([, gone]) => [...gone]),
  ])
  const departures = [...names].map((name): Departure => {
    const owner = moves.find((one) => one.name === name)?.at.project
    const command = hub.hub.projects.length > 1 ? `exec --project ${owner}` : 'exec'
    const exec = owner && commandLine(command, hub.environment)
    return { name, exec, files: departed.flatMap(([path, gone]) => (gone.has(name) ? path : [])) }
  })
  const code = survey.code.filter(({ path }) => !moves.some(({ keyFile }) => keyFile === path))
  const astro =
    project.deployment.kind === 'astro'
      ? astroCommands(
          project.deployment.home,
          departures.filter(({ files }) => files.length > 0),
        )
      : []
  return [...astro, ...otherReaders(code, survey.facts.dags.files, departures)]
}

/** Returns the secrets that were found, if none moves. Local passwords count only if there are no others. */
export function unmovableSecrets(
  { survey, opened }: Planned,
  { outside, moved, stayed }: SecretCount,
): readonly StayedSecret[] | undefined {
  // In an adopted project, the secrets left the files in an earlier run. In a chart, they leave in a later one.
  const isAdopted = survey.early.hub.entries.some(({ external }) => external)
  const hasRows = opened.selection.entries.some(({ origins }) => origins.some(({ place }) => place.kind === 'row'))
  if (isAdopted || hasRows || survey.release !== undefined || stayed.length === 0) return undefined
  if (outside.total === 0) return moved.length === 0 ? stayed : undefined
  return outside.moved === 0 ? stayed.filter(({ isLocal }) => !isLocal) : undefined
}

export function* secretItems(planned: Planned, secrets: SecretCount, { skip = [] }: PlanOptions): Generator<Item> {
  const { survey, project, env, opened, after } = planned
  const { moved, stayed, rotate } = secrets
  const blocked = skip.includes('proof') ? undefined : stayed.find(({ couldMove }) => couldMove)
  if (blocked !== undefined && moved.length === 0 && unmovableSecrets(planned, secrets) !== undefined)
    yield [
      'left',
      'value',
      `No secret can leave your files: ${blocked.why}. To move them, ${blocked.todo}`,
      rerunAdopt(),
    ]
  if (after.some(({ readsHub }) => !readsHub) || project.draft.changed().length === 0) return
  const jobs = survey.code.filter(mayStartContainers)
  const history = rotate.some((name) => moved.includes(name)) ? ', in a clone with full history' : ''
  if (project.hasContainers && jobs.length > 0)
    yield [
      'notes',
      'deployment',
      `If a job in ${someOf(jobs.map(({ path }) => path))} uses the containers, run this first${history}`,
      commandLine('up'),
    ]
  const services = someOf(env.moves.flatMap(containersOf))
  if (env.moves.length > 0)
    yield [
      'notes',
      'value',
      `After you change an environment variable in Vault, restart Airflow${services && ` and recreate ${services}`}`,
    ]
  const repeated = env.moves.flatMap(({ name, value, at }) =>
    env.moves.flatMap((one) =>
      one.at !== at && isDistinctive(value.reveal()) && one.value.reveal().includes(value.reveal())
        ? [name, one.name]
        : [],
    ),
  )
  const entries = opened.selection.entries.filter(({ kind }) => kind !== 'secret')
  const copied = env.moves.flatMap(({ name, at }) =>
    at.kind === 'secret' && entries.flatMap(namesOf).includes(name) ? name : [],
  )
  if (repeated.length + copied.length > 0)
    yield [
      'notes',
      'value',
      `Vault has these secrets more than once, so change them together: ${someOf([...repeated, ...copied])}`,
    ]
  const dotenv = decodeLossy(project.draftedFile(project.draft.dotenv))
  const settings = env.sources.filter(
    (name) => dotenv.split(/[\s=]/).includes(name) && !env.moves.some((one) => one.name === name),
  )
  if (settings.length > 0)
    yield [
      'notes',
      'value',
      `Editing ${someOf(settings)} in ${project.draft.dotenv} no longer changes the values that moved`,
    ]
  const copies = survey.early.hub.entries.filter(isEnvCopy).map(({ id }) => id)
  if (env.moves.length > 0 && copies.length > 0)
    yield ['notes', 'value', `${someOf(copies)} may hold old copies of these secrets. Airflow does not read them`]
  const unnamed = entries.filter(
    (entry) =>
      namesOf(entry).some((name) => objectOfName(name)) &&
      !survey.asked.has(entry.id.toUpperCase()) &&
      !after.every(({ caseInsensitive }) => caseInsensitive?.has(caselessKey(entry))) &&
      !entry.id.endsWith('_default'),
  )
  if (unnamed.length > 0)
    yield [
      'notes',
      'value',
      `No code names ${someOf(unnamed.map(({ id }) => id))}. Vault is case-sensitive, so look it up with this spelling`,
    ]
}
