/**
 * Compares a container's settings with the settings that Plenum writes for a role. The container may use different file
 * paths, as long as the files exist in the pod.
 */
import { posix } from 'node:path'
import { AGENT_TOKEN, type AirflowSetting, backendKwargs, POD_FILES, secretsSettings } from '../../airflow/index.ts'
import { parseRecord } from '../../base/json/index.ts'
import { isSameJson, type Json, sensitive, visible } from '../../base/sensitive/index.ts'
import { type HubRole, serviceAccountsOf } from '../../hub/index.ts'
import type { AgentFile } from '../credentials/agent-file.ts'
import { type AirflowEndpoint, airflowCredentialFiles, settingsOptions } from '../credentials/airflow-files.ts'
import { type Credentials, readCredentials } from '../runtime/credential-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { ContainerView, GivenOption } from './container-view.ts'
import { CERTIFICATE } from '../../airflow/ca-text.ts'
import { findAgent } from './pod-agent.ts'
import { type ReleaseProblem, UPGRADE } from './release-findings.ts'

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
  readonly ca: string | undefined
  /** This machine's AppRole credentials for the role. */
  readonly credentials: Credentials | undefined
}

export function settingsOfRole(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): RoleSettings {
  const options = { ...settingsOptions(hub, role, endpoint), agentPort: undefined, page: undefined }
  const { settings } = secretsSettings(options)
  const text =
    settings.find(({ key }) => key === 'backend_kwargs')?.value ??
    backendKwargs({ ...options, roleId: '-', secretId: sensitive('-') }).reveal()
  const kwargs = JSON.parse(text) as Kwargs
  // Also accept the address in plenum.yaml, because VAULT_ADDR may point to a forwarded port that pods do not use.
  const declared = hub.target.kind === 'remote' ? [hub.target.airflowAddress ?? hub.target.address] : []
  return {
    role,
    settings,
    kwargs,
    addresses: [kwargs['url'], ...declared],
    otherNodes: endpoint.airflowAddress === undefined ? (endpoint.connection.otherAddresses ?? []) : [],
    ca: endpoint.connection.caCert,
    credentials: readCredentials(airflowCredentialFiles(hub, role)),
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

export const NO_SETTINGS: ReleaseProblem = error(
  "the container has none of Plenum's settings, so it does not read from Vault",
)

/** Builds the problem for a setting that takes precedence over an option in Vault. */
export type OverriddenOptionProblem = (option: string, given: GivenOption) => Promise<ReleaseProblem>

export async function settingsProblems(
  view: ContainerView,
  wanted: RoleSettings,
  all: readonly RoleSettings[],
  hidden: OverriddenOptionProblem,
): Promise<ReleaseProblem[]> {
  const backend = wanted.settings.find(({ key }) => key === 'backend')?.value
  if ((await (await view.option('secrets.backend'))?.read()) !== backend) return [NO_SETTINGS]
  const problems = await kwargsProblems(view, KWARGS, wanted, all)
  // In Airflow 3, tasks use the `[workers]` backend in preference to the `[secrets]` backend.
  const ofTasks = await (await view.option('workers.secrets_backend'))?.read()
  if (ofTasks === backend) problems.push(...(await kwargsProblems(view, 'workers.secrets_backend_kwargs', wanted, all)))
  else if (ofTasks)
    problems.push(error('the Airflow option `[workers] secrets_backend` makes tasks use a backend other than Vault'))
  else if (problems.length === 0 && wanted.settings.some(({ section }) => section === 'workers'))
    problems.push(error('[workers] secrets_backend is not set, but tasks need it'))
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

/** Keyword arguments whose values differ between machines. They are checked separately. */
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
  if (differing.length > 0) return [outdated(differing)]
  return [...(await fileProblems(view, kwargs, wanted)), ...credentialProblems(kwargs, wanted)]
}

function differingKeys(wanted: Kwargs, kwargs: Kwargs, isAddress: (url: Json | undefined) => boolean): string[] {
  return Object.keys({ ...wanted, ...kwargs }).filter((key) => {
    const [ours, theirs] = [wanted[key], kwargs[key]]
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

async function agentProblems(view: ContainerView, kwargs: Kwargs, wanted: RoleSettings): Promise<ReleaseProblem[]> {
  const ours = Object.fromEntries(Object.entries(wanted.kwargs).filter(([key]) => WHAT_TO_READ.test(key)))
  const differing = differingKeys({ ...ours, auth_type: 'token' }, kwargs, () => true)
  if (differing.length > 0) return [outdated(differing)]
  const agent = findAgent(view, kwargs['url'])
  if (!('file' in agent)) return [agent]
  const problems = await agentFileProblems(agent.view, agent.file, agent.folder, wanted)
  return problems.map((one) => ({ ...one, text: `agent sidecar: ${one.text}` }))
}

async function agentFileProblems(
  view: ContainerView,
  { role, addresses, namespace, mount, platform, authority, certificate }: AgentFile,
  folder: string,
  wanted: RoleSettings,
): Promise<ReleaseProblem[]> {
  if (role !== wanted.role.name) return [otherRole(role, wanted)]
  const { kwargs } = wanted
  const bare = (url: Json | undefined): string => (typeof url === 'string' ? url.replace(/\/+$/, '') : '')
  const known = [...wanted.addresses, ...wanted.otherNodes].map(bare)
  const differing = Object.entries({
    addresses: addresses.every((one) => known.includes(bare(one))),
    namespace: (namespace || undefined) === kwargs['namespace'],
    mount: mount === kwargs['mount_point'],
    platform: platform?.mount === wanted.role.login?.mount,
    authority: authority !== undefined || typeof kwargs['verify'] !== 'string',
    certificate: certificate !== undefined || kwargs['cert'] === undefined,
  }).flatMap(([key, isRight]) => (isRight ? [] : key))
  if (differing.length > 0) return [outdated(differing)]
  if (platform === undefined)
    return [{ severity: 'unchecked', text: 'the AppRole credentials were not checked', hint: IN_POD }]
  const at = (name: string | undefined): string | undefined => name && posix.join(folder, name)
  return fileProblems(
    view,
    { jwt_token_path: platform.tokenFile, verify: at(authority), cert: at(certificate) },
    wanted,
  )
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
    if (file?.kind === 'missing') return error(`file ${path} not found in the container`, CREATE_SECRETS)
    if (file?.kind !== 'text')
      return {
        severity: 'unchecked',
        text: `cannot read the keyword arguments that ${given.from} refers to`,
        hint: IN_POD,
      }
    text = file.text
  }
  const kwargs = parseRecord(text) as Kwargs | undefined
  return kwargs === undefined ? error(`the keyword arguments in ${given.from} are not a JSON object`) : { kwargs }
}

async function fileProblems(
  view: ContainerView,
  kwargs: Kwargs,
  { role, ca }: RoleSettings,
): Promise<ReleaseProblem[]> {
  const problems: ReleaseProblem[] = []
  const { login } = role
  for (const key of ['kubernetes_jwt_path', 'jwt_token_path', 'verify', 'cert']) {
    const path = kwargs[key]
    if (typeof path !== 'string') continue
    const file = await view.file(path)
    const isToken = key.endsWith('_path')
    const needsMount = isToken || path.startsWith(`${POD_FILES.folder}/`)
    if (file.kind === 'missing' || (file.kind === 'unmounted' && needsMount))
      problems.push(error(`file ${visible(path)} not found in the container`))
    else if (file.kind === 'unknown' || file.kind === 'unmounted')
      problems.push({
        severity: isToken ? 'unchecked' : 'warning',
        text: `cannot check ${visible(path)}: the file comes from the image or from a volume that Plenum cannot inspect`,
        hint: IN_POD,
      })
    else if (isToken && login !== undefined && serviceAccountsOf(login).length > 0) {
      if (file.kind !== 'token' || file.audience !== login.audience)
        problems.push(
          error(`${visible(path)} is not a token for the audience ${login.audience ?? "of the cluster's API"}`),
        )
    } else if (key === 'verify' && file.kind === 'text') problems.push(...caProblems(path, file.text, ca))
  }
  return problems
}

function caProblems(path: string, mounted: string, ca = ''): ReleaseProblem[] {
  const certificates = (pem: string): string[] => pem.match(CERTIFICATE)?.map((one) => one.replaceAll(/\s/g, '')) ?? []
  const [ours, theirs] = [certificates(ca), certificates(mounted)]
  const lacking = ours.filter((one) => !theirs.includes(one)).length
  if (lacking === 0) return []
  return lacking === ours.length
    ? [error(`${visible(path)} does not contain Vault's CA certificate`)]
    : [
        {
          severity: 'warning',
          text: `${visible(path)} is missing ${lacking} of Vault's ${ours.length} CA certificates`,
          hint: UPGRADE,
        },
      ]
}

/**
 * Checks the pod's AppRole credentials by comparing them with those on this machine. A test login would be risky: the
 * secret ID may have a limited number of uses, and failed logins can lock the role.
 */
function credentialProblems(kwargs: Kwargs, { role, credentials }: RoleSettings): ReleaseProblem[] {
  if (kwargs['auth_type'] !== 'approle') return []
  if (credentials !== undefined && kwargs['role_id'] !== credentials.roleId)
    return [error(`the role ID does not belong to role ${role.name}`, CREATE_SECRETS)]
  if (kwargs['secret_id'] === credentials?.secretId.reveal()) return []
  return [
    {
      severity: 'unchecked',
      text: "the pod's secret ID differs from this machine's and was not tested",
      hint: CREATE_SECRETS,
    },
  ]
}

const CREATE_SECRETS =
  'run `plenum airflow config helm` (or `patch`) to print the commands that create or update the Secrets'
const IN_POD = 'run `airflow connections get` in the pod to check manually'

function error(text: string, hint = UPGRADE): ReleaseProblem {
  return { severity: 'error', text, hint }
}
