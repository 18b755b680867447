/**
 * Computes the settings with which Airflow reads its secrets from Vault. They contain no secrets, and point to a private
 * file with the backend's keyword arguments.
 *
 * The settings refer only to files in the role's folder, using the paths that those files have on Airflow's machines.
 */
import { existsSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import {
  type AirflowSettings,
  type ComposeService,
  indirectOption,
  POD_FILES,
  type PodTemplate,
  type SettingsOptions,
  secretsSettings,
} from '../../airflow/index.ts'
import type { BackendLists } from '../../airflow/settings.ts'
import {
  asPlatformLogin,
  type Hub,
  type HubRole,
  isMeantFor,
  isVaultRole,
  KUBERNETES_TOKEN,
  locationOfRole,
  lookupFoldersOf,
  optionKey,
  serviceAccountsOf,
  shortRoleName,
} from '../../hub/index.ts'
import { type LayoutOptions, wantsPlenumBackend } from '../../airflow/settings.ts'
import { hasPage } from '../../hub/access/page-policy.ts'
import { type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { type CredentialFiles, credentialFiles, MOUNTED } from '../runtime/credential-files.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import { isInside } from '../../base/system/programs.ts'
import { type Endpoint, isLoopback } from '../runtime/endpoint.ts'
import { MAX_RECORD_SIZE, readStoredText } from '../../base/text/index.ts'
import { WAIT_COMMAND } from './wait-program.ts'
import { composeFolder } from '../runtime/served.ts'
import { COMPOSE_SERVICE_FILE, VAULT_SERVICE } from '../runtime/service/names.ts'
import { envVarsOf } from '../../hub/env-vars.ts'
import { caseInsensitiveEntries } from '../../hub/spellings.ts'
import { type CommandError, usageError } from '../../base/findings/failure.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** The address and TLS settings that Airflow uses to connect to Vault. */
export interface AirflowEndpoint
  extends Pick<Endpoint, 'address' | 'airflowAddress' | 'namespace' | 'caCertFile' | 'containers'> {
  readonly connection: Pick<
    Endpoint['connection'],
    'caCert' | 'clientCert' | 'clientKey' | 'otherAddresses' | 'skipVerify'
  >
  /** The addresses of the cluster's nodes, if they were requested from Vault. */
  readonly nodes?: readonly string[]
}

export function airflowCredentialFiles(hub: OpenHub, role: HubRole): CredentialFiles {
  return hub.run.credentials(hub.environment, shortRoleName(role))
}

/** Returns the folder that contains the roles' credential folders on Airflow's machines, if plenum.yaml sets one. */
export function airflowCredentialsDir({ target }: OpenHub): string | undefined {
  return target.kind === 'remote' ? target.airflowCredentialsDir : undefined
}

/** Returns the paths that the role's files have on Airflow's machines. */
export function filesOnAirflow(hub: OpenHub, role: HubRole): CredentialFiles {
  const parent = airflowCredentialsDir(hub)
  return parent === undefined ? airflowCredentialFiles(hub, role) : credentialFiles(join(parent, shortRoleName(role)))
}

/** Checks whether the role's Airflow settings refer to files that exist only on Airflow's machines. */
export function needsOtherMachine(hub: OpenHub, role: HubRole): boolean {
  const hasAgent = hub.target.agent?.ports[shortRoleName(role)] !== undefined
  const { clientToken, kwargs } = filesOnAirflow(hub, role)
  return airflowCredentialsDir(hub) !== undefined && !existsSync(hasAgent ? clientToken : kwargs)
}

export function caPathOnAirflow(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): string | undefined {
  return settingsOptions(hub, role, endpoint).caCert
}

/**
 * Returns the path of a role's settings file. For the `airflow` role, this is the environment's main settings file. For
 * other roles, it is the file in the role's credential folder.
 */
export function settingsFile(hub: OpenHub, role: HubRole): string {
  return role.purpose.kind === 'airflow'
    ? hub.run.airflowEnv(hub.environment)
    : airflowCredentialFiles(hub, role).settings
}

export function airflowSettings(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): AirflowSettings {
  const options = settingsOptions(hub, role, endpoint)
  const { warnings, ...settings } = secretsSettings(options)
  const reach =
    options.agentPort === undefined
      ? oneNodeWarnings(endpoint)
      : [
          `Airflow reads its secrets from the agent at 127.0.0.1:${options.agentPort}: run ${plenum(`agent --role ${shortRoleName(role)}`)} on each Airflow machine`,
        ]
  const lost = lostOptionWarnings(Object.keys(hub.env.all()), hub.hub.airflow.options)
  return { ...settings, warnings: [...warnings, ...reach, ...lost] }
}

/** Whether an Airflow that can read the role's folder needs Plenum's Python package in it. */
export function needsPackage({ hub }: OpenHub, { purpose }: HubRole): boolean {
  return wantsPlenumBackend(hub.airflow) || envVarsOf(hub, purpose).length > 0
}

export function backendListsFor({ hub }: OpenHub, { purpose }: HubRole): BackendLists {
  const caseInsensitive = caseInsensitiveEntries(hub).filter((entry) => isMeantFor(purpose, entry))
  return { caseInsensitive, alerts: hub.airflow.alerts }
}

/**
 * Returns the settings, user and mounts for running Airflow in a container. The credential folder is mounted at the
 * same path as on Airflow's machine, so the paths in the settings are also valid in the container.
 */
export function composeService(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): ComposeService {
  const files = filesOnAirflow(hub, role)
  const options = settingsOptions(hub, role, endpoint)
  // Only this user may read the mounted files.
  const user = airflowCredentialsDir(hub) === undefined ? process.getuid?.() : 'unknown'
  if (options.agentPort !== undefined) {
    const mounts = [files.clientToken, ...(options.packageFolder === undefined ? [] : [options.packageFolder])]
    return { settings: secretsSettings(options), user, mounts, sharesNetwork: true }
  }
  if (hub.target.kind !== 'remote' && !(hub.target.kind === 'service' && hub.hub.airflow.compose === true))
    throw usageError(
      `environment ${hub.environment} is not set up for containers`,
      `run ${plenum('adopt', hub.environment)}, or set \`vault: service\` for it and \`airflow.compose: true\` in plenum.yaml`,
    )
  if (hasVaultService(hub) && role.login === undefined) {
    const source = `./${relative(hub.hub.folder, composePaths(hub, role).mounted)}`
    const vault = { service: VAULT_SERVICE, source, target: MOUNTED.target }
    const settings = mountedSettings(hub, role, endpoint)
    return { settings, vault, user: undefined, mounts: [], sharesNetwork: false }
  }
  const { caCert, clientCert, platform } = options
  // Kubernetes and JWT auth use no credential files, so they need the folder only for its other files.
  const hasFiles = caCert === files.caFile || clientCert !== undefined || options.packageFolder !== undefined
  const needsFolder = platform === undefined || hasFiles
  return {
    settings: secretsSettings(options),
    user,
    mounts: [
      ...(needsFolder ? [files.folder] : []),
      ...(caCert === undefined || caCert === files.caFile ? [] : [caCert]),
      // Mount the token's folder rather than the file, because a refreshed token replaces the file.
      ...(platform === undefined ? [] : [dirname(platform.tokenFile)]),
    ],
    sharesNetwork: isLoopback(options.address),
  }
}

/** Returns the settings for Airflow in a pod, and the files, service account and token that the pod needs. */
export function podTemplate(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): Omit<PodTemplate, 'command'> {
  const declared = asPlatformLogin(role.login)
  const login = lacksAudience(declared)
    ? declared && { ...declared, tokenFile: `${POD_FILES.folder}/${POD_FILES.token}` }
    : declared
  const options = settingsOptions(hub, login === undefined ? role : { ...role, login }, endpoint)
  const here = settingsOptions(hub, role, endpoint, airflowCredentialFiles(hub, role))
  const accounts = login && serviceAccountsOf(login).map(({ name }) => name)
  // Kubernetes can project only service account tokens into a pod. If the role is not bound to a service account, its
  // token comes from an issuer outside the cluster.
  const isProjected = login !== undefined && login.tokenFile !== KUBERNETES_TOKEN && (accounts?.length ?? 0) > 0
  const direct = [...(login === undefined ? (['kwargsFile'] as const) : []), 'caCert', 'clientCert'] as const
  return {
    role: role.name,
    settings: secretsSettings({ ...options, packageFolder: undefined }),
    files: (options.agentPort === undefined ? direct : (['agentTokenFile'] as const)).flatMap((name) => {
      const [source, target] = [here[name], options[name]]
      return source === undefined || target === undefined ? [] : { source, target }
    }),
    serviceAccount: accounts?.find((name) => !name.includes('*')),
    token: isProjected
      ? { folder: dirname(login.tokenFile), name: basename(login.tokenFile), audience: login.audience }
      : undefined,
  }
}

/**
 * Checks whether the role requires an audience but uses the pod's default token. That token is issued for the
 * Kubernetes API, so the role would reject it.
 */
export function lacksAudience(login: HubRole['login']): boolean {
  return login?.kind !== 'external' && login?.audience !== undefined && login.tokenFile === KUBERNETES_TOKEN
}

/** With `airflow.compose`, an external Vault shares the file, in which the service then has no container. */
export function hasVaultService({ hub, target }: OpenHub): boolean {
  const isShared = target.kind === 'remote' && hub.airflow.compose === true
  return (isShared ? [...hub.environments.values()] : [target]).some(({ kind }) => kind === 'service')
}

/** Returns the settings for containers that mount the `MOUNTED` folder. They wait for a Vault that Plenum runs. */
export function mountedSettings(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): AirflowSettings {
  const options = settingsOptions(hub, role, endpoint)
  return secretsSettings({
    ...options,
    packageFolder: options.packageFolder && MOUNTED.target,
    kwargsFile: `${MOUNTED.target}/${MOUNTED.kwargs}`,
    kwargsCommand: hub.target.kind === 'remote' && hub.hub.airflow.compose !== true ? undefined : WAIT_COMMAND,
  })
}

/** Returns the paths that the compose file names. */
export function composePaths({ hub }: OpenHub, role: HubRole): { readonly mounted: string; readonly service: string } {
  const folder = composeFolder(hub.folder)
  return { mounted: join(folder, shortRoleName(role)), service: join(folder, COMPOSE_SERVICE_FILE) }
}

/** Compose reads a single-quoted value literally. `json` must be one line. */
export function jsonEnvLine(name: string, json: string): string {
  return `${name}='${json.replaceAll("'", String.raw`\u0027`)}'\n`
}

/**
 * Returns warnings for environment variables such as `AIRFLOW__CORE__FERNET_KEY_SECRET`. Such a variable makes Airflow
 * look up the option in its secrets backend, and the lookup fails unless plenum.yaml declares the option. Pure.
 */
export function lostOptionWarnings(names: readonly string[], declared: ReadonlyMap<string, string>): string[] {
  return names.flatMap((name) => {
    const { section, key } = /^AIRFLOW__(?<section>.+?)__(?<key>.+)$/.exec(name)?.groups ?? {}
    const indirect = indirectOption(`${section}.${key}`.toLowerCase())
    if (indirect?.from !== 'backend' || declared.has(indirect.option)) return []
    return [
      `${name} is set, but Airflow will not find that secret with the generated Vault settings: map the option ${indirect.option} to a secret under airflow.options in plenum.yaml`,
    ]
  })
}

/** Reads the role's keyword arguments file. Returns an empty object if the file does not exist. */
export function writtenKwargs(hub: OpenHub, role: HubRole): Sensitive<Readonly<Record<string, Json>>> {
  const { kwargs } = airflowCredentialFiles(hub, role)
  return sensitive(JSON.parse(readStoredText(kwargs, MAX_RECORD_SIZE) ?? '{}') as Readonly<Record<string, Json>>)
}

/**
 * Like `writtenKwargs`, but rewrites the certificate paths for this machine. The file contains the paths for Airflow's
 * machines, which may differ.
 */
export function kwargsOnThisMachine(hub: OpenHub, role: HubRole): ReturnType<typeof writtenKwargs> {
  const [here, there] = [airflowCredentialFiles(hub, role), filesOnAirflow(hub, role)]
  return writtenKwargs(hub, role).map((kwargs) => ({
    ...kwargs,
    ...(kwargs['verify'] === there.caFile ? { verify: here.caFile } : {}),
    ...(kwargs['cert'] === there.certificate ? { cert: here.certificate } : {}),
  }))
}

/**
 * Returns the settings of a role that uses Kubernetes or JWT auth, with this machine's Vault address and certificates.
 */
export function settingsOnThisMachine(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): AirflowSettings {
  const here = { ...endpoint, airflowAddress: endpoint.address }
  const options = settingsOptions(hub, role, here, airflowCredentialFiles(hub, role))
  return secretsSettings({ ...options, caCert: endpoint.caCertFile ?? options.caCert, agentPort: undefined })
}

/**
 * Returns the keyword arguments that Airflow gets from these settings: the inline value if present, otherwise the
 * contents of the file.
 */
export function expectedKwargs(
  hub: OpenHub,
  role: HubRole,
  { settings }: AirflowSettings,
): ReturnType<typeof writtenKwargs> {
  const inline = settings.find(({ key }) => key === 'backend_kwargs')
  return inline === undefined ? writtenKwargs(hub, role) : sensitive(JSON.parse(inline.value) as Record<string, Json>)
}

/**
 * Returns a warning if Airflow gets the address of only one node of a cluster. An explicit `airflow_address` is assumed
 * to be deliberate and gets no warning.
 */
function oneNodeWarnings({ address, airflowAddress, connection, nodes = [] }: AirflowEndpoint): string[] {
  const hasOthers = (connection.otherAddresses ?? []).length > 0
  if (airflowAddress !== undefined || !(hasOthers || (nodes.length > 1 && nodes.includes(address)))) return []
  return [
    `Airflow connects to a single node, ${address}, so tasks cannot read secrets while that node is down. Put a DNS name or a load balancer in front of all nodes, and set it as airflow_address in plenum.yaml`,
  ]
}

/**
 * Checks whether Airflow's settings should point to the original `ca_cert` file. Normally they point to a copy in the
 * role's folder, but Airflow's machines might not have the copy.
 *
 * The original is used if it is outside the hub's folder. It is never used if `airflow_credentials_dir` is set.
 */
function usesOriginalCaFile(hub: OpenHub, caCertFile: string | undefined): boolean {
  if (caCertFile === undefined || airflowCredentialsDir(hub) !== undefined) return false
  const isDeclared = hub.target.kind === 'remote' && hub.target.caCert === caCertFile
  return isDeclared && !isInside(dirname(hub.hub.file), caCertFile)
}

/** @throws {CommandError} for an external login, whose settings Plenum must never replace. */
export function settingsOptions(
  hub: OpenHub,
  role: HubRole,
  { address, airflowAddress = address, namespace, caCertFile, connection }: AirflowEndpoint,
  files: CredentialFiles = filesOnAirflow(hub, role),
): SettingsOptions {
  if (!isVaultRole(role)) throw noLoginSettings(hub)
  const { airflow } = hub.hub
  const copy = (caCertFile ?? connection.caCert) === undefined ? undefined : files.caFile
  const caCert = usesOriginalCaFile(hub, caCertFile) ? caCertFile : copy
  const agentPort = hub.target.agent?.ports[shortRoleName(role)]
  // With the agent, Kubernetes or JWT auth, the folder has nothing that the wheel lacks, except for `env_vars`.
  const hasFolder =
    airflow.backend === 'plenum' ||
    (agentPort ?? role.login) === undefined ||
    envVarsOf(hub.hub, role.purpose).length > 0
  const folder = agentPort === undefined ? files.folder : files.python
  return {
    airflowVersion: airflow.version,
    providerVersion: airflow.provider,
    address: airflowAddress,
    ...layoutOptions(hub.hub, role),
    isWorkerLocal: role.purpose.kind === 'team',
    authMount: locationOfRole(role).mount,
    kwargsFile: files.kwargs,
    agentPort,
    agentTokenFile: files.clientToken,
    isLocal: hub.target.kind === 'remote' ? undefined : true,
    backend: airflow.backend,
    packageFolder: hasFolder && needsPackage(hub, role) ? folder : undefined,
    ...backendListsFor(hub, role),
    ...(role.login === undefined
      ? {}
      : { platform: { kind: role.login.kind, role: role.name, tokenFile: role.login.tokenFile } }),
    ...(namespace === undefined ? {} : { namespace }),
    ...(caCert === undefined ? {} : { caCert }),
    ...(connection.clientCert === undefined ? {} : { clientCert: files.certificate }),
    ...(connection.skipVerify === true ? { skipVerify: true } : {}),
  }
}

/** Returns the part of a role's settings that does not depend on how it logs in. */
export function layoutOptions(hub: Hub, { purpose }: HubRole): LayoutOptions & Pick<SettingsOptions, 'options'> {
  const { airflow, vault } = hub
  return {
    mount: vault.mount,
    connectionsPath: lookupFoldersOf(hub, purpose, 'connection'),
    variablesPath: lookupFoldersOf(hub, purpose, 'variable'),
    options: [...airflow.options].map(([option, secret]) => ({ option, key: optionKey(hub, secret) })),
    ...(airflow.options.size === 0 ? {} : { configPath: vault.projects }),
  }
}

function noLoginSettings(hub: OpenHub): CommandError {
  return usageError(
    `Plenum cannot generate Airflow's settings, because environment ${hub.environment} has \`airflow_auth: external\``,
    `run ${plenum('airflow config', hub.environment)} to see what Airflow's own settings need`,
  )
}

/** Whether the role's folder has the login of `airflow-page`. A team's own processes never get it. */
export function servesPage({ hub, target }: OpenHub, { purpose }: Pick<HubRole, 'purpose'>): boolean {
  return hasPage(hub, target) && (purpose.kind === 'airflow' || purpose.kind === 'shared')
}
