/**
 * Writes the files that Airflow needs to read its secrets from Vault: its settings, which hold no secret, and the file
 * with the backend's keyword arguments that the settings point to. That one has mode 0600, because it holds
 * credentials.
 *
 * Every file that they name is in the role's folder, by the path that it has on Airflow's machines.
 */
import { existsSync, lchownSync, rmSync, statSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import {
  type AirflowSettings,
  backendKwargs,
  type ComposeService,
  indirectOption,
  type KwargsOptions,
  platformKwargsText,
  POD_FILES,
  type PodTemplate,
  renderSettings,
  type SettingsOptions,
  secretsSettings,
} from '../../airflow/index.ts'
import {
  centralReader,
  foldersAsked,
  type HubRole,
  KUBERNETES_TOKEN,
  optionKey,
  placeOfRole,
  serviceAccountsOf,
  shortRoleName,
} from '../../hub/index.ts'
import type { PageOptions } from '../../airflow/settings.ts'
import { roleName } from '../../hub/access.ts'
import { type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { MOUNTED, writeContainerFolder } from '../runtime/container-folder.ts'
import { type ContainerEndpoint, HOST_OF_CONTAINERS } from '../runtime/container-listener.ts'
import { type CredentialFiles, credentialFiles, type Credentials } from '../runtime/credential-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { isInside } from '../../base/system/programs.ts'
import { prepareRunFolder } from '../runtime/run-folder.ts'
import { type Endpoint, isLoopback } from '../runtime/endpoint.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'
import { writeCaCopy } from './ca-copies.ts'
import { updateManagedFiles } from './managed-files.ts'
import { deliverPageLogin, servesPage } from './page-login.ts'
import { writePodFolder } from './pod-files.ts'

/** Where Airflow finds its Vault. */
export interface AirflowEndpoint
  extends Pick<Endpoint, 'address' | 'airflowAddress' | 'namespace' | 'caCertFile' | 'containers'> {
  readonly connection: Pick<
    Endpoint['connection'],
    'caCert' | 'clientCert' | 'clientKey' | 'otherAddresses' | 'skipVerify'
  >
  /** The addresses of the cluster's nodes, if Vault was asked for them. */
  readonly nodes?: readonly string[]
}

export function airflowCredentialFiles(hub: OpenHub, role: HubRole): CredentialFiles {
  return hub.run.credentials(hub.environment, shortRoleName(role))
}

/** The parent of the roles' folders on Airflow's machines, if plenum.yaml names one. */
export function airflowCredentialsDir({ target }: OpenHub): string | undefined {
  return target.kind === 'remote' ? target.airflowCredentialsDir : undefined
}

/** The role's files by the paths at which Airflow finds them. */
export function filesOnAirflow(hub: OpenHub, role: HubRole): CredentialFiles {
  const parent = airflowCredentialsDir(hub)
  return parent === undefined ? airflowCredentialFiles(hub, role) : credentialFiles(join(parent, shortRoleName(role)))
}

/** Whether the role's settings name files that only Airflow's machines have. The agent's settings name none. */
export function needsOtherMachine(hub: OpenHub, role: HubRole): boolean {
  const hasAgent = hub.target.agent?.ports[shortRoleName(role)] !== undefined
  return airflowCredentialsDir(hub) !== undefined && !hasAgent && !existsSync(filesOnAirflow(hub, role).kwargs)
}

export function caPathOnAirflow(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): string | undefined {
  return settingsOptions(hub, role, endpoint).caCert
}

/** The file with a reader's settings. The role that reads for all teams also has it outside of its own folder. */
export function settingsFile(hub: OpenHub, role: HubRole): string {
  return role.purpose.kind === 'airflow'
    ? hub.run.airflowEnv(hub.environment)
    : airflowCredentialFiles(hub, role).settings
}

export function airflowSettings(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): AirflowSettings {
  const options = settingsOptions(hub, role, endpoint)
  const { settings, warnings } = secretsSettings(options)
  const reach =
    options.agentPort === undefined
      ? oneNodeWarnings(endpoint)
      : [
          `Airflow reads at 127.0.0.1:${options.agentPort}: run \`plenum agent --role ${shortRoleName(role)}\` on each of its machines`,
        ]
  const lost = lostOptionWarnings(Object.keys(hub.env.all()), hub.hub.airflow.options)
  return { settings, warnings: [...warnings, ...reach, ...lost] }
}

/**
 * The settings for an Airflow that runs in a container, and how to run that container. The folder with the credentials
 * is mounted at the same path as on Airflow's machine, so that every path in the settings is right in the container too.
 */
export function composeService(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): ComposeService {
  const files = filesOnAirflow(hub, role)
  const options = settingsOptions(hub, role, endpoint)
  if (options.agentPort !== undefined)
    return { settings: secretsSettings(options), user: undefined, mounts: [], host: undefined, sharesNetwork: true }
  const listens = listensForContainers(hub)
  const { caCert, clientCert, platform } = options
  // Without a credential the folder is only needed for the certificates that Plenum has put there.
  const needsFolder = platform === undefined || caCert === files.authority || clientCert !== undefined
  return {
    settings: secretsSettings({ ...options, kwargsFile: listens ? files.containerKwargs : files.kwargs }),
    // Only this user may read the mounted files.
    user: airflowCredentialsDir(hub) === undefined ? process.getuid?.() : 'unknown',
    mounts: [
      ...(needsFolder ? [files.folder] : []),
      ...(caCert === undefined || caCert === files.authority ? [] : [caCert]),
      // The folder, because a fresh token is a new file in the old one's place.
      ...(platform === undefined ? [] : [dirname(platform.tokenFile)]),
    ],
    host: listens ? HOST_OF_CONTAINERS : undefined,
    sharesNetwork: !listens && isLoopback(options.address),
  }
}

/** The settings for an Airflow in a pod, and what that pod has to have. */
export function podTemplate(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): Omit<PodTemplate, 'command'> {
  const login = lacksAudience(role.login)
    ? role.login && { ...role.login, tokenFile: `${POD_FILES.folder}/${POD_FILES.token}` }
    : role.login
  const options = settingsOptions(hub, login === undefined ? role : { ...role, login }, endpoint)
  const here = settingsOptions(hub, role, endpoint, airflowCredentialFiles(hub, role))
  const accounts = login && serviceAccountsOf(login).map(({ name }) => name)
  // A JWT whose subject is no service account comes from another issuer than the cluster.
  const isProjected = login !== undefined && login.tokenFile !== KUBERNETES_TOKEN && (accounts?.length ?? 0) > 0
  return {
    role: role.name,
    settings: secretsSettings(options),
    files: [
      ...(login === undefined ? (['kwargsFile'] as const) : []),
      'caCert' as const,
      'clientCert' as const,
    ].flatMap((name) => {
      const [source, target] = [here[name], options[name]]
      return source === undefined || target === undefined || options.agentPort !== undefined ? [] : { source, target }
    }),
    serviceAccount: accounts?.find((name) => !name.includes('*')),
    token: isProjected
      ? { folder: dirname(login.tokenFile), name: basename(login.tokenFile), audience: login.audience }
      : undefined,
  }
}

/** The token that every pod has is for the cluster's API, so a role with another audience refuses it. */
export function lacksAudience(login: HubRole['login']): boolean {
  return login?.audience !== undefined && login.tokenFile === KUBERNETES_TOKEN
}

function listensForContainers({ target }: OpenHub): boolean {
  return target.kind === 'embedded' && (target.listen !== undefined || target.containers === true)
}

/** Writes Airflow's keyword arguments with the address for containers. */
function writeContainerFiles(
  hub: OpenHub,
  role: HubRole,
  { address }: ContainerEndpoint,
  credentials: Pick<KwargsOptions, 'roleId' | 'secretId'>,
): void {
  const files = airflowCredentialFiles(hub, role)
  const endpoint = { address, namespace: undefined, caCertFile: files.authority, connection: {} }
  const kwargs = backendKwargs({ ...settingsOptions(hub, role, endpoint), ...credentials })
  writePrivateFile(files.containerKwargs, kwargs.reveal())
}

/** Writes the folder that the containers of an adopted project mount, or removes it where the hub has none. */
function writeMountedFiles(
  hub: OpenHub,
  role: HubRole,
  endpoint: AirflowEndpoint,
  credentials: Credentials | undefined,
): void {
  const files = airflowCredentialFiles(hub, role)
  if (hub.target.containers !== true || credentials === undefined)
    return rmSync(files.mounted, { recursive: true, force: true })
  const options = { ...settingsOptions(hub, role, endpoint, files), ...credentials }
  if (hub.target.kind === 'remote') return writeContainerFolder(files.mounted, options)
  // A server that was started for one command does not listen for containers. `plenum up` writes the files then.
  if (endpoint.containers !== undefined)
    writeContainerFolder(files.mounted, { ...options, address: endpoint.containers.address, caCert: files.authority })
}

/** The settings for containers that mount the folder of `core/runtime/container-folder.ts`. */
export function mountedSettings(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): AirflowSettings {
  return secretsSettings({ ...settingsOptions(hub, role, endpoint), kwargsFile: `${MOUNTED.target}/${MOUNTED.kwargs}` })
}

/**
 * Warns about environment variables such as `AIRFLOW__CORE__FERNET_KEY_SECRET`: they make Airflow look for that option
 * in its secrets backend, where it finds nothing unless plenum.yaml declares the option. Pure.
 */
export function lostOptionWarnings(names: readonly string[], declared: ReadonlyMap<string, string>): string[] {
  return names.flatMap((name) => {
    const { section, key } = /^AIRFLOW__(?<section>.+?)__(?<key>.+)$/.exec(name)?.groups ?? {}
    const indirect = indirectOption(`${section}.${key}`.toLowerCase())
    if (indirect?.from !== 'backend' || declared.has(indirect.option)) return []
    return [
      `${name} is set, and with these settings Airflow finds nothing there: name the secret that has ${indirect.option} below airflow.options of plenum.yaml`,
    ]
  })
}

/** The keyword arguments that were written last. Empty if there is no such file. */
export function writtenKwargs(hub: OpenHub, role: HubRole): Sensitive<Readonly<Record<string, Json>>> {
  const { kwargs } = airflowCredentialFiles(hub, role)
  if (!existsSync(kwargs)) return sensitive({})
  return sensitive(JSON.parse(readStoredFile(kwargs, MAX_RECORD_SIZE).toString()) as Readonly<Record<string, Json>>)
}

/** The same for a Python on this machine, which may not have the folder at the path that it has on Airflow's. */
export function kwargsOnThisMachine(hub: OpenHub, role: HubRole): ReturnType<typeof writtenKwargs> {
  const [here, there] = [airflowCredentialFiles(hub, role), filesOnAirflow(hub, role)]
  return writtenKwargs(hub, role).map((kwargs) => ({
    ...kwargs,
    ...(kwargs['verify'] === there.authority ? { verify: here.authority } : {}),
    ...(kwargs['cert'] === there.certificate ? { cert: here.certificate } : {}),
  }))
}

/** The settings of a role with a platform login, with the address and the certificates that this machine uses. */
export function settingsOnThisMachine(hub: OpenHub, role: HubRole, endpoint: AirflowEndpoint): AirflowSettings {
  const here = { ...endpoint, airflowAddress: endpoint.address }
  const options = settingsOptions(hub, role, here, airflowCredentialFiles(hub, role))
  return secretsSettings({ ...options, caCert: endpoint.caCertFile ?? options.caCert, agentPort: undefined })
}

/** The keyword arguments that Airflow has with these settings: their own, or else those of the file. */
export function expectedKwargs(
  hub: OpenHub,
  role: HubRole,
  { settings }: AirflowSettings,
): ReturnType<typeof writtenKwargs> {
  const inline = settings.find(({ key }) => key === 'backend_kwargs')
  return inline === undefined ? writtenKwargs(hub, role) : sensitive(JSON.parse(inline.value) as Record<string, Json>)
}

/**
 * Warns if Airflow gets the address of only one node of a cluster. Whoever sets `airflow_address` chose it on purpose
 * and gets no warning.
 */
function oneNodeWarnings({ address, airflowAddress, connection, nodes = [] }: AirflowEndpoint): string[] {
  const hasOthers = (connection.otherAddresses ?? []).length > 0
  if (airflowAddress !== undefined || !(hasOthers || (nodes.length > 1 && nodes.includes(address)))) return []
  return [
    `Airflow is given ${address}, the address of one node: when that node is down, no task gets its secrets. Put a name or a load balancer in front of all nodes, and write it as airflow_address in plenum.yaml`,
  ]
}

/**
 * Writes all these files and returns the settings. Without `credentials` Airflow logs in with the identity that its
 * platform gives it. An Airflow that was started with the settings for AppRole still reads the kwargs file, and so moves
 * to the new login by itself.
 */
export function writeAirflowFiles(
  hub: OpenHub,
  role: HubRole,
  endpoint: AirflowEndpoint,
  credentials: Credentials | undefined,
): AirflowSettings {
  const files = airflowCredentialFiles(hub, role)
  makePrivateFolder(files.folder)
  writeCaCopy(files, endpoint.connection.caCert)
  writeClientCertificate(files, endpoint)
  const options = settingsOptions(hub, role, endpoint)
  if (credentials !== undefined) {
    writePrivateFile(files.kwargs, backendKwargs({ ...options, ...credentials }).reveal())
  } else if (options.platform !== undefined) {
    writePrivateFile(files.kwargs, platformKwargsText(options, options.platform))
    for (const old of [files.roleId, files.secretId]) rmSync(old, { force: true })
  }
  if (endpoint.containers !== undefined && credentials !== undefined)
    writeContainerFiles(hub, role, endpoint.containers, credentials)
  else if (!listensForContainers(hub)) rmSync(files.containerKwargs, { force: true })
  writeMountedFiles(hub, role, endpoint, credentials)
  if (existsSync(files.pod)) writePodFolder(files, options, credentials)
  deliverPageLogin(hub, role)
  updateManagedFiles(files, credentials && { options, credentials, caCert: endpoint.connection.caCert })
  const settings = airflowSettings(hub, role, endpoint)
  prepareRunFolder(hub.run)
  const central = role.purpose.kind === centralReader(hub.hub).kind ? [hub.run.airflowEnv(hub.environment)] : []
  for (const file of new Set([files.settings, settingsFile(hub, role), ...central]))
    writePrivateFile(file, renderSettings(settings, 'env'))
  giveToOwner(files)
  return settings
}

/** Returns whether there is one. */
export function writeClientCertificate(files: CredentialFiles, { connection }: AirflowEndpoint): boolean {
  const { clientCert, clientKey } = connection
  if (clientCert === undefined || clientKey === undefined) return false
  writePrivateFile(files.certificate, `${clientCert.trimEnd()}\n${clientKey.trimEnd()}\n`)
  return true
}

/** Where root has given the folder to the user of Airflow's containers, what Airflow reads in it is that user's too. */
function giveToOwner({ folder, settings, kwargs, containerKwargs, authority, certificate }: CredentialFiles): void {
  const { uid, gid } = statSync(folder)
  if (process.getuid?.() !== 0 || uid === 0) return
  for (const file of [settings, kwargs, containerKwargs, authority, certificate])
    if (existsSync(file)) lchownSync(file, uid, gid)
}

/**
 * Unless plenum.yaml says where the folders go, the settings name `ca_cert` itself in two cases, because Airflow's machines
 * may have the CA there and nowhere else: it is declared outside of the hub's folder, or an older release wrote them so.
 */
function namesCaInPlace(hub: OpenHub, role: HubRole, caCertFile: string | undefined): boolean {
  const { kwargs } = airflowCredentialFiles(hub, role)
  if (caCertFile === undefined || airflowCredentialsDir(hub) !== undefined) return false
  const isDeclared = hub.target.kind === 'remote' && hub.target.caCert === caCertFile
  if (isDeclared && !isInside(dirname(hub.hub.file), caCertFile)) return true
  return (
    existsSync(kwargs) && readStoredFile(kwargs, MAX_RECORD_SIZE).includes(`"verify": ${JSON.stringify(caCertFile)}`)
  )
}

export function settingsOptions(
  hub: OpenHub,
  role: HubRole,
  { address, airflowAddress = address, namespace, caCertFile, connection }: AirflowEndpoint,
  files: CredentialFiles = filesOnAirflow(hub, role),
): SettingsOptions {
  const { airflow, vault } = hub.hub
  const copy = (caCertFile ?? connection.caCert) === undefined ? undefined : files.authority
  const caCert = namesCaInPlace(hub, role, caCertFile) ? caCertFile : copy
  return {
    airflowVersion: airflow.version,
    providerVersion: airflow.provider,
    address: airflowAddress,
    mount: vault.mount,
    connectionsPath: foldersAsked(hub.hub, role.purpose, 'connection'),
    variablesPath: foldersAsked(hub.hub, role.purpose, 'variable'),
    isWorkerLocal: role.purpose.kind === 'team',
    authMount: placeOfRole(role).mount,
    kwargsFile: files.kwargs,
    agentPort: hub.target.agent?.ports[shortRoleName(role)],
    options: [...airflow.options].map(([option, secret]) => ({ option, key: optionKey(hub.hub, secret) })),
    ...(airflow.options.size === 0 ? {} : { configPath: vault.projects }),
    ...(airflow.page === true && servesPage(role) ? { page: pageOptions(hub) } : {}),
    ...(role.login === undefined
      ? {}
      : { platform: { kind: role.login.kind, role: role.name, tokenFile: role.login.tokenFile } }),
    ...(namespace === undefined ? {} : { namespace }),
    ...(caCert === undefined ? {} : { caCert }),
    ...(connection.clientCert === undefined ? {} : { clientCert: files.certificate }),
    ...(connection.skipVerify === true ? { skipVerify: true } : {}),
  }
}

function pageOptions({ hub, environment }: OpenHub): PageOptions {
  const renamed = hub.projects.flatMap(({ name, vaultName = name }) => (vaultName === name ? [] : [[vaultName, name]]))
  const { mount, connections, variables } = hub.vault
  return {
    role: roleName(hub, { kind: 'page' }),
    uiUrl: hub.airflow.uiUrl,
    hub: {
      hub: hub.name,
      environment,
      teams: hub.teams ?? 'together',
      mount,
      connections,
      variables,
      ...(renamed.length === 0 ? {} : { renamed: Object.fromEntries(renamed) }),
    },
  }
}
