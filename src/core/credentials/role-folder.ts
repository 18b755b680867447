/**
 * Computes the files that a role's clients read. Pure. `role_id` and `secret_id` are inputs: credentials.ts writes them.
 */
import { basename, join } from 'node:path'
import {
  type BackendOptions,
  backendKwargs,
  managedCaText,
  type ManagedService,
  managedSettingsText,
  platformKwargsText,
  POD_FILES,
  renderSettings,
  secretsSettings,
  type SettingsOptions,
} from '../../airflow/index.ts'
import { readsKwargsCommand, WAIT_FILE } from '../../airflow/settings.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { durationMs } from '../../base/text/index.ts'
import { asPlatformLogin, type HubRole, shortRoleName, type VaultTarget } from '../../hub/index.ts'
import { type FolderVault, SERVICE_FILE, type ServiceFile } from '../../vault/service-folder.ts'
import { type CredentialFiles, credentialFiles, type Credentials, MOUNTED } from '../runtime/credential-files.ts'
import { AGENT_FILE, type AgentFile } from './agent-file.ts'
import type { AgentToken } from './agent-token.ts'
import { type AirflowEndpoint, jsonEnvLine } from './airflow-files.ts'
import { caCopy } from './ca-copies.ts'
import type { ClientFile } from './client-file.ts'
import { managedFiles } from './managed-files.ts'
import { packageFiles, programFile } from './package-files.ts'
import { PAGE_LOGIN, pluginFiles, type PluginSettings, pluginText, WRITER_LOGIN } from './plugin-files.ts'
import { waitProgram } from './wait-program.ts'
import { envVarsFiles, type EnvVarSource } from './env-vars-files.ts'

export interface RoleLogin extends Credentials {
  /** The role's name in Vault. */
  readonly role: string
}

export interface Plugin {
  readonly settings: PluginSettings
  /** The login of `airflow-page`. It is stored next to the kwargs, so it needs no mount of its own. */
  readonly pageLogin: RoleLogin | undefined
  /** The writing login, and the folder that only the API server's container mounts. */
  readonly writing?: { readonly login: RoleLogin; readonly folder: string } | undefined
}

/** Everything that a role's files depend on. */
export interface RoleFolder {
  readonly role: HubRole
  readonly files: CredentialFiles
  readonly environment: string
  readonly target: VaultTarget
  readonly mount: string
  readonly endpoint: AirflowEndpoint
  /** Undefined with Kubernetes or JWT auth. */
  readonly login: RoleLogin | undefined
  /** Only for a project's role. */
  readonly service: Omit<ServiceFile, 'format' | 'addresses'> | undefined
  /** Only for Airflow's roles. */
  readonly options: SettingsOptions | undefined
  /** Undefined leaves the files for `env_vars` as they are. */
  readonly envVars: EnvVarSource | undefined
  readonly settingsFiles: readonly string[]
  readonly plugin: Plugin
  /** Only if the environment has `agent`. */
  readonly agentToken?: AgentToken | undefined
  /** Whether `plenum airflow config` has created the folder for a Kubernetes Secret. */
  readonly hasPod: boolean
  /** The managed services for which `plenum airflow config` has written settings. */
  readonly services: readonly ManagedService[]
}

/** Returns the files in the order of writing: each comes after the files that it refers to. */
export function filesOfRole(folder: RoleFolder): ClientFile[] {
  const { files, endpoint, target, options, service } = folder
  if (options === undefined && service === undefined) return []
  const hasAgent = target.agent !== undefined
  // Airflow's settings may name the original CA file instead of the copy.
  const usesOriginal = !hasAgent && options?.caCert !== undefined && options.caCert === endpoint.caCertFile
  return [
    ...caCopy(files, authorityOf(endpoint)).map((file) => ({ ...file, isSpare: usesOriginal })),
    ...(hasAgent || options !== undefined ? clientCertificate(files.certificate, endpoint) : []),
    ...agentFiles(folder),
    ...(service === undefined
      ? []
      : [serviceFile(files, { format: 1, clusterId: service.clusterId, ...folderVault(folder), ...service })]),
    ...(options === undefined ? [] : airflowFiles(folder, options)),
  ]
}

function authorityOf({ containers, connection }: AirflowEndpoint): string | undefined {
  return containers?.authority ?? connection.caCert
}

function folderVault({ files, target, endpoint }: RoleFolder): FolderVault {
  const { address, airflowAddress = address, namespace, connection } = endpoint
  const addresses = target.kind === 'remote' ? [address, ...(connection.otherAddresses ?? [])] : [airflowAddress]
  return { addresses, namespace, authority: authorityOf(endpoint) && basename(files.caFile) }
}

function jsonText(value: object): Sensitive<string> {
  return sensitive(`${JSON.stringify(value, undefined, 2)}\n`)
}

function absent(path: string): ClientFile {
  return { path, text: undefined }
}

export function clientCertificate(path: string, { connection }: AirflowEndpoint): ClientFile[] {
  const { clientCert, clientKey } = connection
  if (clientCert === undefined || clientKey === undefined) return []
  return [{ path, format: 'certificate', text: sensitive(`${clientCert.trimEnd()}\n${clientKey.trimEnd()}\n`) }]
}

function serviceFile({ folder }: CredentialFiles, content: ServiceFile): ClientFile {
  return { path: join(folder, SERVICE_FILE), format: 'service', text: jsonText(content) }
}

function agentFiles(folder: RoleFolder): ClientFile[] {
  const { role, files, mount, endpoint, agentToken: token } = folder
  const { agent } = folder.target
  const path = join(files.folder, AGENT_FILE)
  if (agent === undefined || token === undefined) return [path, files.agentToken, files.clientToken].map(absent)
  const login = asPlatformLogin(role.login)
  const content: AgentFile = {
    format: 1,
    role: role.name,
    ...folderVault(folder),
    certificate: endpoint.connection.clientKey && basename(files.certificate),
    mount,
    port: agent.ports[shortRoleName(role)],
    requiresToken: token.isRequired || undefined,
    outageMs: durationMs(agent.outage) ?? 0,
    refreshMs: durationMs(agent.refresh) ?? 0,
    platform: login && { mount: login.mount, tokenFile: login.tokenFile },
  }
  const tokenFiles = token.isRequired ? [files.clientToken, files.agentToken] : [files.clientToken]
  const mayBeMissing = !token.isRequired
  return [
    ...tokenFiles.map((one): ClientFile => ({ path: one, format: 'exact', text: token.value, mayBeMissing })),
    { path, format: 'agent', text: jsonText(content) },
  ]
}

/** Whoever can read the folder gets the writing login, so it is left out unless `writes`. */
export function pluginLogins(folder: string, options: BackendOptions, plugin: Plugin, writes: boolean): ClientFile[] {
  return [
    kwargsFile(join(folder, PAGE_LOGIN), options, plugin.pageLogin),
    kwargsFile(join(folder, WRITER_LOGIN), options, writes ? plugin.writing?.login : undefined),
  ]
}

function kwargsFile(path: string, options: BackendOptions, login: RoleLogin | undefined): ClientFile {
  return { path, format: 'kwargs', text: login && backendKwargs({ ...options, ...login }), login }
}

function airflowFiles(folder: RoleFolder, options: SettingsOptions): ClientFile[] {
  const { files, login, plugin, settingsFiles, hasPod, services } = folder
  const writes = plugin.settings.writer?.['isOwnStore'] === true
  const { platform, agentPort } = options
  // With the agent, Kubernetes or JWT auth, the settings contain the kwargs. The file still serves an Airflow that was
  // started with earlier settings.
  const kwargs = { ...kwargsFile(files.kwargs, options, login), isSpare: (platform ?? agentPort) !== undefined }
  const settings = sensitive(renderSettings(secretsSettings(options), 'env'))
  const forDeployment = [
    ...(hasPod ? podFiles(folder, options) : []),
    ...services.flatMap((service) => managedServiceFiles(folder, options, service)),
  ]
  return [
    ...(platform === undefined
      ? [kwargs]
      : [
          { ...kwargs, text: sensitive(platformKwargsText(options, platform)) },
          absent(files.roleId),
          absent(files.secretId),
        ]),
    ...pluginLogins(files.folder, options, plugin, writes),
    ...pythonFiles(files.folder, folder, options, writes),
    ...agentClientFiles(folder, options),
    ...mountedFiles(folder, options).map((file) => ({ ...file, isWorldReadable: true })),
    ...forDeployment.map((file) => ({ ...file, isSpare: true })),
    ...settingsFiles.map((path): ClientFile => ({ path, format: 'settings', text: settings })),
  ]
}

function pythonFiles(path: string, folder: RoleFolder, options: SettingsOptions, writes = false): ClientFile[] {
  const { settings } = folder.plugin
  const plugin = pluginFiles(path, options, writes ? settings : { ...settings, writer: undefined })
  const code =
    options.packageFolder === undefined
      ? plugin.map((one) => absent(one.path))
      : [...packageFiles(path, options), ...plugin]
  return [...code, ...(folder.envVars ? envVarsFiles(path, folder.envVars) : [])]
}

/** For an API server that has its own Unix user. It finds the package and the certificates in the role's folder. */
export function serverFiles(path: string, { options, login, plugin }: RoleFolder): ClientFile[] {
  if (options === undefined) return []
  return [
    kwargsFile(credentialFiles(path).kwargs, options, login),
    ...pluginLogins(path, options, plugin, true),
    { path: join(path, 'plugin.json'), text: sensitive(pluginText(plugin.settings, options)) },
  ]
}

function agentClientFiles(folder: RoleFolder, options: SettingsOptions): ClientFile[] {
  if (options.agentPort === undefined) return []
  return pythonFiles(folder.files.python, folder, options).map((file) => ({
    ...file,
    isWorldReadable: true,
    partOf: folder.files.python,
  }))
}

function mountedFiles(folder: RoleFolder, options: SettingsOptions): ClientFile[] {
  const { files, target, endpoint, login, plugin } = folder
  if (target.containers !== true || login === undefined) return [absent(files.mounted)]
  const address = target.kind === 'remote' ? options.address : endpoint.containers?.address
  // A service that has no store yet has no address.
  if (address === undefined) return []
  const [here, inside] = [credentialFiles(files.mounted), credentialFiles(MOUNTED.target)]
  const pem = authorityOf(endpoint)
  const paths = { caCert: pem && inside.caFile, clientCert: options.clientCert && inside.certificate }
  const backend = { ...options, ...paths, address }
  const kwargs = kwargsFile(here.kwargs, backend, login)
  const { writing } = plugin
  const path = join(here.folder, MOUNTED.envFile)
  const inline: ClientFile = { path, format: 'settings', text: kwargs.text?.map(asEnvFile), login }
  const program: ClientFile = {
    ...programFile(join(here.folder, WAIT_FILE), waitProgram(folder.environment, target.kind !== 'remote')),
    mayBeMissing: target.kind !== 'service',
  }
  return [
    program,
    { path: join(here.folder, MOUNTED.environment), text: sensitive(`${folder.environment}\n`), mayBeMissing: true },
    ...caCopy(here, pem),
    ...clientCertificate(here.certificate, endpoint),
    kwargs,
    ...(readsKwargsCommand(options.airflowVersion) ? [] : [inline]),
    ...pluginLogins(here.folder, backend, plugin, false),
    ...pythonFiles(here.folder, folder, options, true),
    ...(writing === undefined ? [] : [kwargsFile(join(writing.folder, MOUNTED.kwargs), backend, writing.login)]),
  ]
}

function asEnvFile(kwargs: string): string {
  return jsonEnvLine('AIRFLOW__SECRETS__BACKEND_KWARGS', JSON.stringify(JSON.parse(kwargs)))
}

/** Returns the options with the certificate paths changed to their locations in a pod, which has no credential folder. */
export function inPod<T extends BackendOptions>(options: T): T {
  const at = (file: string | undefined, name: string): string | undefined => file && `${POD_FILES.folder}/${name}`
  return {
    ...options,
    packageFolder: undefined,
    // The task policy of an installed release must still match these settings.
    isLocal: false,
    caCert: at(options.caCert, POD_FILES.ca),
    clientCert: at(options.clientCert, POD_FILES.clientCert),
  }
}

function podFiles(
  { files: { pod }, endpoint, login, role, plugin }: RoleFolder,
  options: BackendOptions,
): ClientFile[] {
  const certificate = join(pod, POD_FILES.clientCert)
  return [
    clientCertificate(certificate, endpoint)[0] ?? absent(certificate),
    kwargsFile(join(pod, POD_FILES.kwargs), inPod(options), login),
    // The pods of isolated teams mount this Secret too.
    kwargsFile(join(pod, PAGE_LOGIN), inPod(options), role.purpose.kind === 'airflow' ? plugin.pageLogin : undefined),
  ]
}

function managedServiceFiles(
  { files, endpoint, login }: RoleFolder,
  options: SettingsOptions,
  service: ManagedService,
): ClientFile[] {
  const { folder, ca, settings, mark } = managedFiles(files, service)
  if (login === undefined) return [absent(folder)]
  const { caCert } = endpoint.connection
  return [
    { path: ca, text: caCert === undefined ? undefined : sensitive(managedCaText(service, caCert)), mark },
    { path: settings, text: managedSettingsText(service, { ...options, ...login }), login, mark },
  ]
}
