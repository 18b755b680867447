/**
 * Asks Airflow's own containers what they look up: once before the adoption, and again after they are connected to
 * Vault but before any value is removed.
 */
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import type { ProbedId } from '../../../core/probe/answer.ts'
import type { ConsentOptions } from '../../../core/runtime/consent.ts'
import { type OperationOptions, silent, withStep } from '../../../core/runtime/observer.ts'
import { reopenHub } from '../../../core/runtime/open-hub.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'
import { findRunningService } from '../../../core/runtime/service/running.ts'
import { accessOf, centralReader, roleOf } from '../../../hub/index.ts'
import { lookupOf, lookupsOf } from '../../../sources/clean-up/index.ts'
import { ImportError } from '../../../sources/read/index.ts'
import { composeArgs, envFilesOfStack, requireContainerConsent, runInStack } from '../../import/index.ts'
import { holdServer } from '../../lifecycle/index.ts'
import { WIRING } from '../model/compose.ts'
import { AGAIN, isReader, type Reason } from '../model/env-moves.ts'
import { optionOf, SECRET_OPTION } from '../model/file-secrets.ts'
import { type Difference, differencesIn, idsOfMoves, type Observed, type Resolved } from '../model/observed.ts'
import type { Planned } from '../plan/plan.ts'
import type { Survey } from '../survey/survey.ts'
import { askServices, withTrialStack } from './trial-stack.ts'
import { isForAirflow } from '../../../hub/env-vars.ts'
import { resolveServices } from '../project/resolved.ts'
import { stackOf } from '../survey/database.ts'
import { namesOf } from '../survey/entries.ts'
import { objectOfName } from '../../../sources/dags/index.ts'

const INSTALLS_AT_START = /\bpip3? +install\b/

/** `planned` is a first plan, which assumed that Airflow can be asked. */
export async function observeBefore(planned: Planned, options: OperationOptions & ConsentOptions): Promise<Observed> {
  const { survey, hub } = planned
  const { observer, signal } = options
  const [project, key] = [survey.open(), fingerprintKey()]
  const services = project.airflow()
  const obstacle = await whyNoTrial(planned, signal)
  if (obstacle !== undefined) return { key, answers: new Map(), unasked: obstacle }
  const names = new Set(services.flatMap(({ environment }) => [...environment.keys()]))
  const settings = new Set(
    [...names, ...survey.secrets.map(({ name }) => name)].flatMap((name) => optionOf(name) ?? []),
  )
  const lookups = [
    ...connectionsAndVariables(survey),
    ...[...names].map((id): ProbedId => ({ kind: 'env', id })),
    ...[...settings].filter((id) => SECRET_OPTION.test(id)).map((id): ProbedId => ({ kind: 'option', id })),
  ]
  try {
    const { answers, ...seen } = await withTrialStack(
      project,
      { airflow: hub.hub.airflow.version, signal },
      async (stack) => {
        await requireContainerConsent(stack.cwd, options, 'ask Airflow for its values')
        const order = { key, lookups, trial: { unset: [] } }
        return {
          answers: await withStep(observer, 'ask Airflow', () => askServices(project, stack, () => order)),
          envFiles: envFilesOfStack(stack),
          resolved: await resolveServices(stack),
        }
      },
    )
    // An idle container has not run the command or entry point that installs packages.
    const late = services.find(
      ({ name, command, environment, dockerfile }) =>
        answers.has(name) &&
        answers.get(name)?.provider === undefined &&
        (dockerfile === undefined ||
          INSTALLS_AT_START.test(command) ||
          /hashicorp/.test(environment.get('_PIP_ADDITIONAL_REQUIREMENTS')?.reveal() ?? '')),
    )
    if (late === undefined) return { key, answers, ...seen }
    const why = `the image of ${late.name} lacks the HashiCorp provider`
    return { key, answers: new Map(), unasked: { why, todo: `install it in a Dockerfile, ${AGAIN}` } }
  } catch (error) {
    if (!(error instanceof ImportError)) throw error
    return { key, answers: new Map(), unasked: { why: error.message, todo: `${error.hint ?? 'fix that'}, ${AGAIN}` } }
  }
}

/** Returns why containers could not log in to Vault during this command. */
async function whyNoTrial({ hub, project }: Planned, signal: AbortSignal): Promise<Reason | undefined> {
  if (roleOf(accessOf(hub.hub, hub.target), centralReader(hub.hub)).login !== undefined)
    return { why: "it logs in with its platform's token", todo: 'list it under env_vars yourself' }
  const isAstroService = project.deployment.kind === 'astro' && hub.target.kind === 'service'
  if (isAstroService && (await findRunningService(hub, signal)) !== undefined)
    return { why: "Vault is running in Astro's network", todo: `run \`astro dev stop\`, ${AGAIN}` }
  return undefined
}

function connectionsAndVariables({ readings, asked }: Survey): ProbedId[] {
  const defined = readings.flatMap(({ found }) => found.flatMap((one) => (one.environmentName ? lookupOf(one) : [])))
  return lookupsOf(defined, asked).flatMap(({ kind, id }) => (kind === 'environment' ? [] : { kind, id }))
}

/** Returns how Airflow would differ once the values have left the files. The wiring must be on disk. */
export async function observeAfter(planned: Planned, { observer, signal }: OperationOptions): Promise<Difference[]> {
  const { survey, hub, env, after } = planned
  const { key, answers: before } = survey.observed
  const project = survey.open()
  const lookups = connectionsAndVariables(survey)
  const moves = env.moves.filter(isForAirflow)
  // Any lookup shows whether the login works.
  const login: ProbedId = { kind: 'variable', id: 'plenum-adopt-trial' }
  const stays = (service: string, name: string): boolean =>
    after.some((one) => one.name === service && one.environment.has(name))
  try {
    const answers = await withTrialStack(project, { airflow: hub.hub.airflow.version, signal }, async (stack) => {
      if (project.deployment.kind === 'astro' && hub.target.kind === 'service')
        await runInStack(stack, composeArgs(stack, 'up', '--detach', '--wait', VAULT_SERVICE))
      // Only the written plenum.yaml says which compose files have the service.
      const written = reopenHub(hub, 'unchecked')
      const held = hub.target.kind === 'remote' ? undefined : await holdServer(written, { observer: silent, signal })
      try {
        return await withStep(observer, 'ask Airflow', () =>
          askServices(project, stack, ({ name: service, environment }) => ({
            key,
            lookups: [login, ...lookups, ...idsOfMoves(moves)],
            trial: { unset: [...environment.keys()].filter((name) => !stays(service, name)) },
          })),
        )
      } finally {
        await held?.release()
      }
    })
    return [...answers].flatMap(([service, answer]) =>
      differencesIn({ service, key, before: before.get(service) ?? answer, after: answer, lookups, moves }),
    )
  } catch (error) {
    if (!(error instanceof ImportError)) throw error
    return [{ text: [error.message, error.hint].filter(Boolean).join('; ') }]
  }
}

/** Returns what Compose no longer gives a service, and Vault does not either, once all edits are on disk. */
export async function observeResolved(
  { survey, env, opened }: Planned,
  { signal }: OperationOptions,
): Promise<Difference[]> {
  const { resolved = [] } = survey.observed
  if (resolved.length === 0) return []
  const stack = await stackOf(survey.open(), signal)
  const now = new Map(
    (await resolveServices(stack)).map(({ service, name, value }) => [`${service} ${name}`, value.reveal()]),
  )
  // The wiring removes or replaces a Vault dev server.
  const kept = stack.services.flatMap(({ name }) => (name === VAULT_SERVICE ? [] : name))
  const looked = new Set(opened.selection.entries.flatMap(namesOf).filter(objectOfName))
  const isServed = ({ service, name }: Resolved): boolean =>
    stack.services.some((one) => one.name === service && one.isAirflow) &&
    (WIRING.test(name) || looked.has(name) || env.moves.some((move) => move.name === name && isReader(move, service)))
  return resolved
    .filter((one) => !isServed(one))
    .filter(({ service, name, value }) => kept.includes(service) && now.get(`${service} ${name}`) !== value.reveal())
    .map(({ service, name }) => ({ id: name, text: `${service} would not get the same ${name}` }))
}
