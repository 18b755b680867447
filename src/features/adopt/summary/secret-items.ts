/** The steps and notes about the secrets that adopt takes out of Airflow's environment. */
import { namesOf } from '../entries.ts'
import { filesIn } from '../env/env-readers.ts'
import { isEnvCopy } from '../clone/clone-files.ts'
import { followUps } from '../env/model/follow-ups.ts'
import type { SecretCount } from './model/secret-count.ts'
import { inEnvironment, type Item, RERUN_ADOPT, someOf } from '../model/step.ts'
import type { Planned, PlanOptions } from '../plan.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { isForAirflow } from '../../../hub/env-vars.ts'
import { isDistinctive } from '../model/file-secrets.ts'

export function* secretItems(
  planned: Planned,
  { moved, stayed }: SecretCount,
  { skip = [] }: PlanOptions,
): Generator<Item> {
  const { survey, project, env, hub, opened, after } = planned
  const blocked = skip.includes('proof') ? undefined : stayed.find(({ couldMove }) => couldMove)
  // In an adopted project, the secrets left the files in an earlier run.
  const isAdopted = survey.early.hub.entries.some(({ external }) => external)
  const hasRows = opened.selection.entries.some(({ origins }) => origins.some(({ place }) => place.kind === 'row'))
  if (blocked !== undefined && moved.length === 0 && !isAdopted && !hasRows)
    yield ['left', 'value', `No secret left your files: ${blocked.why}. To move them, ${blocked.todo}`, RERUN_ADOPT]
  if (after.some(({ readsHub }) => !readsHub) || project.draft.changed().length === 0) return
  const delivered = env.moves.filter(isForAirflow).map(({ name }) => name)
  if (delivered.length > 0)
    yield [
      'notes',
      'value',
      `Airflow gets ${someOf(delivered)} from Vault when it starts, so restart it after you change a value`,
    ]
  const served = project
    .containers()
    .filter((one) => !one.isAirflow && env.moves.some(({ to }) => to?.includes(one.name)))
  for (const { name: service } of served) {
    const names = someOf(env.moves.flatMap(({ name, to }) => (to?.includes(service) ? name : [])))
    yield [
      'notes',
      'value',
      `The service ${service} gets ${names} from an env file that Plenum keeps current, so recreate it after you change a value`,
    ]
  }
  for (const { name, value } of env.moves.filter((one) => isDistinctive(one.value.reveal()))) {
    const part = value.reveal()
    const wholes = env.moves.filter((one) => one.value.reveal() !== part && one.value.reveal().includes(part))
    if (wholes.length > 0)
      yield [
        'notes',
        'value',
        `${name} is also inside ${someOf(wholes.map((one) => one.name))}, so change them together`,
      ]
  }
  const copies = survey.early.hub.entries.filter(isEnvCopy).map(({ id }) => id)
  if (delivered.length > 0 && copies.length > 0)
    yield ['notes', 'value', `${someOf(copies)} may hold old copies of these secrets. Airflow does not read them`]
  const unnamed = opened.selection.entries.filter(
    (entry) =>
      entry.kind !== 'secret' &&
      namesOf(entry).some((name) => objectOfName(name)) &&
      !survey.asked.has(entry.id.toUpperCase()) &&
      !planned.edits.files.some(({ text }) => text.includes(entry.id)) &&
      !entry.id.endsWith('_default'),
  )
  if (unnamed.length > 0)
    yield [
      'notes',
      'value',
      `No code names ${someOf(unnamed.map(({ id }) => id))}. Vault is case-sensitive, so look it up with this spelling`,
    ]
  const inAirflow = [...project.airflow(), ...served].map((service) => filesIn(project, service))
  const owner = hub.hub.projects.length > 1 ? ` --project ${env.moves[0]?.at.project}` : ''
  yield* followUps({
    code: survey.code,
    delivered: env.moves.flatMap(({ name, option }) => (option === undefined ? name : [])),
    isInAirflow: (path) => inAirflow.some((has) => has(path)),
    hasContainers: project.hasContainers,
    exec: `${inEnvironment(`plenum exec${owner}`, hub)} -- COMMAND`,
  })
}
