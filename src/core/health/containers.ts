/** Checks that this folder's running containers read the selected environment, and have its current values. */
import { overridingVariables } from '../../airflow/option-variables.ts'
import { visible } from '../../base/sensitive/index.ts'
import { realPath } from '../../base/system/programs.ts'
import type { InspectedContainer } from '../docker/inspect.ts'
import { runDocker } from '../docker/run.ts'
import type { Session } from '../entries/find.ts'
import { type ListedEnv, listedEnvs } from '../env-files/container-env.ts'
import { isRelinkedSince } from '../runtime/compose-links.ts'
import { MOUNTED } from '../runtime/credential-files.ts'
import { joinedHosts } from '../runtime/served.ts'
import { dockerOf } from '../runtime/service/docker.ts'
import { componentOf, roleFoldersOf } from '../workloads/containers.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import { type Finding, notChecked, note, type Outcome, problem, routine } from './outcome.ts'
import { deployedLocation } from '../workloads/location.ts'
import { outdatedValues } from '../workloads/outdated-values.ts'
import { describeLeftBehind } from '../workloads/checkout-containers.ts'
import { startedBeforeChange } from './started-before.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function checkContainers(context: CheckContext): Promise<Outcome> {
  const { session, project } = context
  const { hub, served, environment } = session
  const envs = listedEnvs(hub).filter((one) => (project ?? one.project) === one.project)
  if (served?.environment !== environment) return ofOtherMachine(context, envs)
  const all = await context.containers()
  if ('cause' in all) return { findings: [notChecked(`running containers: ${all.message}`, all.hint)] }
  const moved = describeLeftBehind(session, all)
  if (moved !== undefined) return { findings: [problem(moved.message, moved.hint)] }
  const running = all.filter(({ isRunning }) => isRunning)
  const started = envs.filter(({ service }) => running.some((one) => one.service === service))
  const findings = await Promise.all([
    ...running.map((one) => checkEnvironment(session, one)),
    ...started.map((env) => checkValues(context, env, running)),
    // Only `status` sets `comparesValues`. This check reads no value, so it also runs where that is false.
    context.comparesValues !== undefined ? startedBeforeChange(context, running) : [],
  ])
  // `verify` and `why` set `readsValues`, and ask Airflow instead.
  if (context.readsValues === undefined) findings.push(checkOptions(session, running))
  const stopped = envs.filter((one) => !started.includes(one))
  const summary = [
    `no running container reads another environment than ${environment}`,
    ...(started.length === 0 ? [] : [`current values in ${namesOf(started)}`]),
    ...(stopped.length === 0 ? [] : [`not running: ${namesOf(stopped)}`]),
  ].join('; ')
  return { summary, findings: findings.flat() }
}

const namesOf = (envs: readonly ListedEnv[]): string => [...new Set(envs.map(({ service }) => service))].join(', ')

/** On a laptop this is normal. Only a host that has joined is known to be the environment's. */
function ofOtherMachine({ session, readsValues }: CheckContext, envs: readonly ListedEnv[]): Outcome {
  const { hub, served, environment, target } = session
  const summary = `this folder's containers read ${served?.environment ?? 'nothing yet'}, not ${environment}`
  const joined = joinedHosts(hub).find((one) => one.environment === environment)
  if (joined !== undefined && (served?.host === undefined || joined.folder === realPath(hub.folder)))
    return { findings: [problem(summary, 'join again, with --compose and --overwrite')] }
  const findings: Finding[] = []
  if (deployedLocation(target)?.kubernetes !== undefined) return { summary: 'Airflow runs in pods', findings }
  // `status`, which does not set `readsValues`, says this in its heading.
  if (served !== undefined && readsValues === true)
    findings.push(
      note(
        summary,
        `if this machine is meant to run ${environment}, run ${plenum('up --switch', session.environment)}`,
      ),
    )
  if (envs.length > 0)
    findings.push(
      routine(
        `not checked from here: the containers of ${namesOf(envs)}`,
        `run ${plenum('verify', session.environment)} on their host`,
        { gap: `the containers of ${namesOf(envs)}` },
      ),
    )
  return { summary, findings }
}

async function checkEnvironment(session: Session, container: InspectedContainer): Promise<Finding[]> {
  const { id, service, mounts, startedAt } = container
  if (!mounts.some(({ target }) => target === MOUNTED.target)) return []
  let read = roleFoldersOf(container)[0]?.environment
  // A running container keeps the folder that the link led to when it started.
  if (read === undefined && isRelinkedSince(session, startedAt)) {
    // A visitor of the web UI must not start programs in containers.
    if (session.visitor !== undefined) return [notChecked(`the environment of container ${visible(service)}`)]
    const args = ['exec', id, 'cat', `${MOUNTED.target}/${MOUNTED.environment}`]
    const name = (await runDocker(dockerOf(session, session.signal), args)).stdout.trim()
    read = session.hub.environments.has(name) ? name : 'an earlier credential folder'
  }
  if (read === undefined || read === session.environment) return []
  const message = visible(`container ${service} reads ${read}, not ${session.environment}`)
  return [problem(message, 'run `docker compose up -d --force-recreate`', { evidence: `container ${service}` })]
}

function checkOptions({ hub }: Session, running: readonly InspectedContainer[]): Finding[] {
  const found = running
    .filter((one) => componentOf(one) !== undefined)
    .flatMap(({ variables }) =>
      overridingVariables(hub.airflow.options.keys(), variables).map((name) => ({ name, value: variables.get(name) })),
    )
  if (found.length === 0) return []
  // Any other value may be the one that Vault has.
  const report = found.some(({ value }) => value?.reveal() === '') ? problem : note
  const names = [...new Set(found.map(({ name }) => name))].join(', ')
  const hint = 'delete those lines from your env files, even if they are empty, and run `docker compose up -d`'
  return [report(`Airflow's containers have ${names}, so they ignore Vault's value`, hint)]
}

async function checkValues(
  { session, comparesValues, readsValues, envContent }: CheckContext,
  env: ListedEnv,
  running: readonly InspectedContainer[],
): Promise<Finding[]> {
  // Without Vault's values, the env file still shows whether the container is behind.
  const inVault = (comparesValues ?? readsValues) ? await envContent(env).catch(ifDenied) : undefined
  const evidence = `container ${env.service}`
  // A variable without a value is reported by another check, and no restart supplies it.
  const variables = env.variables.filter(({ name }) => inVault?.values.has(name) !== false)
  const found = outdatedValues(session, { ...env, variables }, running, inVault?.text)
  if (found.length === 0 && inVault === undefined)
    return [notChecked(`${evidence} was not compared with Vault`, 'use a login that may read its values')]
  return found.map(({ message, hint }) => problem(message, hint, { evidence }))
}
