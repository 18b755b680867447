/** Checks that this folder's running containers read the selected environment, and have its current values. */
import { join } from 'node:path'
import { visible } from '../../base/sensitive/index.ts'
import { realPath } from '../../base/system/programs.ts'
import type { InspectedContainer } from '../docker/inspect.ts'
import { runDocker } from '../docker/run.ts'
import type { Session } from '../entries/find.ts'
import { type ListedEnv, listedEnvs, readContainerEnv } from '../env-files/container-env.ts'
import { envFolderOf, isRelinkedSince } from '../runtime/compose-links.ts'
import { MOUNTED } from '../runtime/credential-files.ts'
import { commandLineFor } from '../runtime/open-hub.ts'
import { joinedHosts } from '../runtime/served.ts'
import { dockerOf } from '../runtime/service/docker.ts'
import { findCheckoutContainers } from '../workloads/checkout-containers.ts'
import { roleFoldersOf } from '../workloads/containers.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import { type Finding, notChecked, note, type Outcome, problem } from './outcome.ts'
import { readClientFile } from '../credentials/compare-files.ts'
import { ENV_LINES } from '../env-files/env-text.ts'
import { deployedLocation } from '../workloads/location.ts'

export async function checkContainers({ session, project }: CheckContext): Promise<Outcome> {
  const { hub, served, environment, signal } = session
  if (served?.environment !== environment) return { findings: [ofOtherEnvironment(session)] }
  const envs = listedEnvs(hub).filter((one) => (project ?? one.project) === one.project)
  const all = await findCheckoutContainers(session, signal)
  if ('cause' in all) return { findings: [notChecked(`the containers were not checked: ${all.message}`, all.hint)] }
  const running = all.filter(({ isRunning }) => isRunning)
  const findings = await Promise.all([
    ...running.map((one) => checkEnvironment(session, one)),
    ...envs.map((env) => checkValues(session, env, running)),
  ])
  return { summary: `no running container reads another environment than ${environment}`, findings: findings.flat() }
}

/** On a laptop this is normal. Only a host that has joined is known to be the environment's. */
function ofOtherEnvironment(session: Session): Finding {
  const { hub, served, environment } = session
  const message = `this folder's containers read ${served?.environment}, not ${environment}`
  const joined = joinedHosts(hub).find((one) => one.environment === environment)
  if (joined !== undefined && (served?.host === undefined || joined.folder === realPath(hub.folder)))
    return problem(message, 'join again, with --compose and --overwrite')
  const location = deployedLocation(session.target)
  if (location !== undefined && location.compose === undefined) return note(message)
  return note(
    message,
    `if this machine is meant to run ${environment}, run \`${commandLineFor('up --switch', session)}\``,
  )
}

async function checkEnvironment(session: Session, container: InspectedContainer): Promise<Finding[]> {
  const { id, service, mounts, startedAt } = container
  if (!mounts.some(({ target }) => target === MOUNTED.target)) return []
  let read = roleFoldersOf(container)[0]?.environment
  // A running container keeps the folder that the link led to when it started.
  if (read === undefined && isRelinkedSince(session, startedAt)) {
    const args = ['exec', id, 'cat', `${MOUNTED.target}/${MOUNTED.environment}`]
    const name = (await runDocker(dockerOf(session, session.signal), args)).stdout.trim()
    read = session.hub.environments.has(name) ? name : 'an earlier credential folder'
  }
  if (read === undefined || read === session.environment) return []
  const message = visible(`container ${service} reads ${read}, not ${session.environment}`)
  return [problem(message, 'run `docker compose up -d --force-recreate`', { evidence: `container ${service}` })]
}

async function checkValues(
  session: Session,
  env: ListedEnv,
  running: readonly InspectedContainer[],
): Promise<Finding[]> {
  const { service, project, file } = env
  const own = running.filter((one) => one.service === service)
  if (own.length === 0) return [note(`service ${service} is not running`)]
  // Without a login, the env file still shows whether the container is behind.
  const inVault = await readContainerEnv(session, env).catch(ifDenied)
  const expected = inVault?.text ?? readClientFile(join(envFolderOf(session), file))
  const isCurrent = (name: string, value = ''): boolean =>
    typeof expected === 'string' || expected.reveal().split('\n').includes(ENV_LINES.compose(name, value))
  const names = env.variables.map(({ name }) => name)
  const lacking = names.filter((name) => own.some(({ variables }) => !variables.has(name)))
  const old = names.filter(
    (name) => !lacking.includes(name) && own.some(({ variables }) => !isCurrent(name, variables.get(name)?.reveal())),
  )
  const evidence = `container ${service}`
  const start = `run \`docker compose up -d ${service}\``
  const invited = session.served?.host === undefined ? '' : `, and that the host was invited with --project ${project}`
  const findings = [
    lacking.length === 0
      ? []
      : problem(
          `${evidence} lacks ${lacking.join(', ')}`,
          `check that its env_file has .plenum/compose/env/${file}${invited}, then ${start}`,
        ),
    old.length === 0
      ? []
      : problem(
          `${evidence} runs with an old value of ${old.join(', ')}`,
          `${start}. If that changes nothing, remove the name from its \`environment\``,
        ),
  ].flat()
  const passed =
    inVault === undefined
      ? notChecked(`${evidence} was not compared with Vault: no login here may read its values`)
      : note(`${evidence} has the current ${names.join(', ')}`)
  return (findings.length > 0 ? findings : [passed]).map((one) => ({ ...one, evidence }))
}
