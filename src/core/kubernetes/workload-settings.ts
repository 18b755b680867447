/**
 * Compares the settings in a pod template with the settings that Plenum writes for a role. The probe tests whether
 * running pods can read, but cannot tell whether they have too wide a role, or what the next pod will get.
 */
import { AGENT_TOKEN, type AirflowSetting, backendKwargs, secretsSettings } from '../../airflow/index.ts'
import { isVaultBackend } from '../../airflow/settings.ts'
import { parseRecord } from '../../base/json/index.ts'
import { isSameJson, type Json, sensitive, visible } from '../../base/sensitive/index.ts'
import { asPlatformLogin, type HubRole } from '../../hub/index.ts'
import type { AgentFile } from '../credentials/agent-file.ts'
import { type AirflowEndpoint, settingsOptions } from '../credentials/airflow-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { ContainerView, GivenOption } from './container-view.ts'
import { findAgent } from './pod-agent.ts'
import { podEndpoint } from './pod-endpoint.ts'
import { type ReleaseProblem, upgradeHint } from './release-findings.ts'
import { plenum } from '../../base/findings/command-line.ts'

type Kwargs = Readonly<Record<string, Json | undefined>>

export interface RoleSettings {
  readonly role: HubRole
  readonly settings: readonly AirflowSetting[]
  /** The expected backend kwargs for a container that reads from Vault without an agent. */
  readonly kwargs: Kwargs
  /** The valid addresses of this Vault. */
  readonly addresses: readonly (Json | undefined)[]
  /** The addresses of the remaining nodes of the Vault cluster. Only `plenum agent` uses them. */
  readonly otherNodes: readonly string[]
}

export function settingsOfRole(hub: OpenHub, role: HubRole, own: AirflowEndpoint): RoleSettings {
  const endpoint = podEndpoint(hub, own)
  const options = { ...settingsOptions(hub, role, endpoint), agentPort: undefined }
  const { settings } = secretsSettings(options)
  const text =
    settings.find(({ key }) => key === 'backend_kwargs')?.value ??
    backendKwargs({ ...options, roleId: '-', secretId: sensitive('-') }).reveal()
  const kwargs = JSON.parse(text) as Kwargs
  return {
    role,
    settings,
    kwargs,
    addresses: [kwargs['url']],
    otherNodes: endpoint.airflowAddress === undefined ? (endpoint.connection.otherAddresses ?? []) : [],
  }
}

const KWARGS = 'secrets.backend_kwargs'

type RoleKwargs = Pick<RoleSettings, 'role' | 'kwargs'>

/** Returns the role in `all` that the container is configured to use, if any. */
export async function namedRole<T extends RoleKwargs>(view: ContainerView, all: readonly T[]): Promise<T | undefined> {
  const found = await readKwargs(view, await view.option(KWARGS))
  return 'kwargs' in found ? roleOfKwargs(found.kwargs, all) : undefined
}

/**
 * Identifies the Vault role from the backend kwargs. AppRole kwargs contain no role name, so they are matched by
 * `connections_path`.
 */
function roleOfKwargs<T extends RoleKwargs>(kwargs: Kwargs, all: readonly T[]): T | undefined {
  const name = kwargs['kubernetes_role'] ?? kwargs['jwt_role']
  const paths = (given: Kwargs): Json => [given['connections_path'] ?? []].flat()
  return name === undefined
    ? all.find((one) => isSameJson(paths(one.kwargs), paths(kwargs)))
    : all.find(({ role }) => role.name === name)
}

export const noSettings = (): ReleaseProblem =>
  error("the container has none of Plenum's settings, so it does not read from Vault")

/** Builds the problem for a setting that takes precedence over an option in Vault. */
export type OverriddenOptionProblem = (option: string, given: GivenOption) => Promise<ReleaseProblem>

export async function settingsProblems(
  view: ContainerView,
  wanted: RoleSettings,
  all: readonly RoleSettings[],
  hidden: OverriddenOptionProblem,
): Promise<ReleaseProblem[]> {
  if (!isVaultBackend(await (await view.option('secrets.backend'))?.read())) return [noSettings()]
  const problems = await kwargsProblems(view, KWARGS, wanted, all)
  // In Airflow 3, tasks use the `[workers]` backend in preference to the `[secrets]` backend.
  const ofTasks = await (await view.option('workers.secrets_backend'))?.read()
  if (isVaultBackend(ofTasks))
    problems.push(...(await kwargsProblems(view, 'workers.secrets_backend_kwargs', wanted, all)))
  else if (ofTasks)
    problems.push(error('the Airflow option `[workers] secrets_backend` makes tasks use a backend other than Vault'))
  return [...problems, ...(await optionProblems(view, wanted, hidden))]
}

/**
 * Checks an init container's settings. The container may use any role, because it reads only Airflow's own options,
 * which every role can read.
 */
export async function initProblems(
  view: ContainerView,
  named: RoleSettings,
  all: readonly RoleSettings[],
  hidden: OverriddenOptionProblem,
): Promise<ReleaseProblem[]> {
  return [...(await kwargsProblems(view, KWARGS, named, all)), ...(await optionProblems(view, named, hidden))]
}

async function optionProblems(
  view: ContainerView,
  { settings }: RoleSettings,
  hidden: OverriddenOptionProblem,
): Promise<ReleaseProblem[]> {
  const problems: ReleaseProblem[] = []
  for (const { section, key, value } of settings.filter((one) => one.key.endsWith('_secret'))) {
    const option = `${section}.${key.replace(/_secret$/, '')}`
    const given = await view.option(option)
    if (given !== undefined && given.form !== '_secret') problems.push(await hidden(option, given))
    else if ((await given?.read()) !== value)
      problems.push(error(`the container does not read Airflow option ${option} from Vault`))
  }
  return problems
}

/** Keyword arguments whose values differ between machines. */
const LOCAL: ReadonlySet<string> = new Set([
  'kubernetes_jwt_path',
  'jwt_token_path',
  'verify',
  'cert',
  'role_id',
  'secret_id',
])

async function kwargsProblems(
  view: ContainerView,
  option: string,
  wanted: RoleSettings,
  all: readonly RoleSettings[],
): Promise<ReleaseProblem[]> {
  const found = await readKwargs(view, await view.option(option))
  if (!('kwargs' in found)) return [found]
  const { kwargs } = found
  const named = roleOfKwargs(kwargs, all)?.role.name ?? kwargs['kubernetes_role'] ?? kwargs['jwt_role']
  if (typeof named === 'string' && named !== wanted.role.name) return [otherRole(named, wanted)]
  if (kwargs['token'] === AGENT_TOKEN) return agentProblems(view, kwargs, wanted)
  const differing = differingKeys(wanted.kwargs, kwargs, (url) => wanted.addresses.some((one) => one === url))
  return differing.length > 0 ? [outdated(differing)] : []
}

function differingKeys(wanted: Kwargs, kwargs: Kwargs, isAddress: (url: Json | undefined) => boolean): string[] {
  return Object.keys({ ...wanted, ...kwargs }).filter((key) => {
    const [ours, theirs] = [wanted[key], kwargs[key]]
    if (key === 'proxies') return false
    if (key === 'url') return !isAddress(theirs)
    // Ignore arguments that the user added, such as `timeout`, unless they affect what is read.
    if (ours === undefined && !/^(?:namespace|auth_mount_point|global_secrets_path)$/.test(key)) return false
    return LOCAL.has(key) ? typeof ours !== typeof theirs : !isSameJson(ours, theirs)
  })
}

/**
 * The backend kwargs that select which secrets to read. Only these matter for a container that uses `plenum agent`,
 * because the agent connects and logs in to Vault.
 */
const WHAT_TO_READ = /^(?:mount_point|kv_engine_version|(?:connections|variables|config|use_team_secrets)_path)$/

function agentProblems(view: ContainerView, kwargs: Kwargs, wanted: RoleSettings): ReleaseProblem[] {
  const ours = Object.fromEntries(Object.entries(wanted.kwargs).filter(([key]) => WHAT_TO_READ.test(key)))
  const differing = differingKeys({ ...ours, auth_type: 'token' }, kwargs, () => true)
  if (differing.length > 0) return [outdated(differing)]
  const agent = findAgent(view, kwargs['url'])
  if (!('file' in agent)) return [agent]
  return agentFileProblems(agent.file, wanted).map((one) => ({ ...one, message: `agent sidecar: ${one.message}` }))
}

/** An agent with outdated settings may still answer from its cache. */
function agentFileProblems(
  { role, addresses, namespace, mount, platform, authority, certificate }: AgentFile,
  wanted: RoleSettings,
): ReleaseProblem[] {
  if (role !== wanted.role.name) return [otherRole(role, wanted)]
  const { kwargs } = wanted
  const bare = (url: Json | undefined): string => (typeof url === 'string' ? url.replace(/\/+$/, '') : '')
  const known = [...wanted.addresses, ...wanted.otherNodes].map(bare)
  const differing = Object.entries({
    addresses: addresses.every((one) => known.includes(bare(one))),
    namespace: (namespace || undefined) === kwargs['namespace'],
    mount: mount === kwargs['mount_point'],
    platform: platform?.mount === asPlatformLogin(wanted.role.login)?.mount,
    authority: authority !== undefined || typeof kwargs['verify'] !== 'string',
    certificate: certificate !== undefined || kwargs['cert'] === undefined,
  }).flatMap(([key, isRight]) => (isRight ? [] : key))
  return differing.length > 0 ? [outdated(differing)] : []
}

function otherRole(name: string, { role }: RoleSettings): ReleaseProblem {
  return error(`the container is configured for role ${visible(name)}, but should use role ${role.name}`)
}

function outdated(keys: readonly string[]): ReleaseProblem {
  return error(`outdated settings: ${keys.join(', ')}`)
}

async function readKwargs(
  view: ContainerView,
  given: GivenOption | undefined,
): Promise<{ kwargs: Kwargs } | ReleaseProblem> {
  let text = await given?.read()
  if (given === undefined || !text) return error('no keyword arguments are set for the Vault secrets backend')
  if (given.form !== '') {
    const path = /^cat '?(\/[^\s']+)'?$/.exec(text)?.[1]
    const file = path === undefined ? undefined : await view.file(path)
    if (file?.kind === 'missing') return error(`file ${path} not found in the container`, createSecrets())
    if (file?.kind !== 'text')
      return {
        severity: 'warning',
        message: `cannot tell the container's role from ${given.from}`,
        hint: undefined,
      }
    text = file.text
  }
  const kwargs = parseRecord(text) as Kwargs | undefined
  return kwargs === undefined ? error(`the keyword arguments in ${given.from} are not a JSON object`) : { kwargs }
}

const createSecrets = (): string =>
  `run ${plenum('airflow config helm')} (or \`patch\`) to print the commands that create or update the Secrets`

function error(message: string, hint = upgradeHint()): ReleaseProblem {
  return { severity: 'error', message, hint }
}
