/** Drafts everything that Airflow needs to read the hub's Vault: its settings, its credentials and the provider. */
import { existsSync } from 'node:fs'
import { posix, relative } from 'node:path'
import { acceptedServers } from '../model/accepted.ts'
import { hideFromCompose } from '../model/astro.ts'
import { importBackend, otherBackends } from '../../../airflow/other-backend.ts'
import { type ComposeWiring, hasAddress } from '../model/compose.ts'
import { requireUnmanaged } from '../model/managed.ts'
import { formatOf } from '../model/settings.ts'
import { type Item, NotWirable, rerunAdopt } from '../model/step.ts'
import { importCommands, importVaultCommands, KWARGS, requireNoOtherStore, wire, type Wiring } from '../model/wiring.ts'
import { type AirflowSettings, shellQuote } from '../../../airflow/index.ts'
import { environmentName } from '../../../airflow/render.ts'
import { PLENUM_BACKEND, readsKwargsCommand, wantsPlenumBackend } from '../../../airflow/settings.ts'
import { readingCode, withoutComments } from '../../../sources/clean-up/index.ts'
import { accessOf, centralReader, type HubRole, NotEditable, roleOf, shortRoleName } from '../../../hub/index.ts'
import { COMPOSE_NAMES } from '../../../sources/read/compose/chosen-files.ts'
import { decodeLossy } from '../../../sources/read/index.ts'
import {
  composePaths,
  composeService,
  hasVaultService,
  mountedSettings,
} from '../../../core/credentials/airflow-files.ts'
import { MOUNTED } from '../../../core/runtime/credential-files.ts'
import { isLoopback } from '../../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'
import { withChosenBackend, withUnknownPythonPath } from './choose-backend.ts'
import { extendPythonPath, hasModule } from '../env/env-edits.ts'
import { pythonPathOf } from '../model/observed.ts'
import { requireRunnable, startOnHost } from './on-host.ts'
import { processesOf } from '../project/processes.ts'
import type { Project } from '../project/project.ts'
import { provide } from '../provider/provide.ts'
import type { Survey, SurveyOptions } from '../survey/survey.ts'
import { routeToVault, type VaultRoute } from './reach-vault.ts'
import { isInside, realPath } from '../../../base/system/programs.ts'
import { requireSameEnvironment, withChosenLayout } from './choose-layout.ts'
import { wireListedServices } from '../env/wire-containers.ts'
import { wireWriter } from './wire-writer.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'
import { isOfOwner, type RoleFolder, roleFoldersIn } from '../../../core/workloads/role-folders.ts'
import { CommandError } from '../../../base/findings/failure.ts'

export type ConnectOptions = Pick<SurveyOptions, 'provider' | 'airflowVersion' | 'skip'>

export interface Connection extends Pick<VaultRoute, 'declare'> {
  /** Returns the commands that start Vault and Airflow. */
  next(): string[]
  /** Writes what git does not get, once Vault has the values. */
  write?(): void
  /** Whether this run writes the env files of other compose services. */
  readonly writesEnvFiles?: boolean
  readonly hasPlenumBackend?: boolean
  readonly steps?: readonly Item[]
}

/**
 * Drafts the changes that connect Airflow to Vault. If that is not possible, returns an error with the reason and
 * leaves the draft unchanged.
 */
export async function connect(
  project: Project,
  survey: Survey,
  options: ConnectOptions,
): Promise<Connection | NotEditable> {
  const { draft, deployment } = project
  const compose = project.composeCommand(survey.observed.envFiles)
  const wasWired = processesOf(project, survey.stores).every(({ readsHub }) => readsHub)
  const toVault = await routeToVault(project, survey.early)
  const { refusal: undeliverable, ...route } = withChosenBackend(project, survey, toVault)
  requireSameEnvironment(project, route)
  if (deployment.kind === 'cfg') requireOwnConfig(project, route.hub)
  const way = withChosenLayout(project, route)
  const { endpoint, hub } = way
  const role = roleOf(accessOf(hub.hub, hub.target), centralReader(hub.hub))
  const place = { address: survey.inPlace?.url ?? endpoint.airflowAddress ?? endpoint.address, vault: hub.hub.vault }
  const isRun = deployment.kind === 'elsewhere'
  const refusal = draft.refusalOf('wiring', () => {
    requireUnmanaged(deployment, survey)
    if (isRun) requireRunnable(project, survey, place)
    requireWirable(project, survey, options, role)
    const { pythonPath, ...reader } = project.hasContainers ? readerOf(project, way, role) : NO_READER
    const wiring: Wiring = {
      ...reader,
      deployment,
      files: project.settings,
      airflow: project.airflow().map(({ name }) => name),
      devServers: project.devServers(),
      importVault: importVaultCommands(survey.oldKwargs),
      service: hasVaultService(hub)
        ? { file: pathInCompose(project, composePaths(hub, role).service), clients: project.airflow() }
        : undefined,
      stays: (server) => isUsed(project, survey, server),
    }
    requireNoOtherStore(draft, wiring, place, importCommands(survey.facts, deployment, survey.oldKwargs))
    requireNoPassedBackend(project)
    if (deployment.kind === 'astro') {
      const base = COMPOSE_NAMES.find((name) => existsSync(project.at(posix.join(deployment.home, name))))
      if (base !== undefined)
        hideFromCompose(draft, deployment.files[0] ?? '', base, [...wiring.airflow, VAULT_SERVICE])
    }
    if (project.hasContainers) wire(draft, wiring)
    else if (isRun)
      draft.remarks.push({
        where: 'Airflow',
        text: `must be started with ${plenum('run')}, or it cannot read the values after they move to Vault`,
      })
    if (hub.target.kind === 'service' && !readsKwargsCommand(hub.hub.airflow.version))
      draft.remarks.push({ where: 'Airflow', text: CANNOT_WAIT })
    const services = project.airflow()
    const mayExtend = hub.hub.airflow.backend === 'plenum' || withUnknownPythonPath(project, survey) === undefined
    if (pythonPath && mayExtend && [...reader.settings.values()].includes(PLENUM_BACKEND) && !services.every(hasModule))
      extendPythonPath(project, escaped(pythonPath), (one) => pythonPathOf(survey.observed, one, services))
    if (!wasWired) provide(project, survey, options)
    if (undeliverable !== undefined) throw undeliverable
    checkMounts(project, wiring.airflow, hub.run.path, hub.config.path)
    const unwired = processesOf(project, survey.stores).find(({ readsHub }) => !readsHub)
    if (project.hasContainers && role.login === undefined && unwired !== undefined)
      throw new NotEditable(
        `${unwired.name} gets ${KWARGS} from a file that Plenum does not edit; remove the setting from that file`,
      )
  })
  if (refusal !== undefined) return refusal
  if (project.hasContainers) wireListedServices(project, hub.hub)
  const withWriter = wireWriter(project, survey, hub)
  const writesEnvFiles =
    deployment.kind === 'compose' && hub.hub.airflow.compose === true && hub.served?.host === undefined
  // Evaluated lazily, because the env files are not final yet.
  const start = (): string[] => {
    if (isRun) return startOnHost(project, survey, commandLine('run', hub.environment))
    if (deployment.kind === 'compose') return [`${compose} up -d --build`]
    if (deployment.kind === 'astro') return ['astro dev start  # or restart, if it is already running']
    return startOnHost(project, survey)
  }
  const cd = deployment.home === '.' || deployment.kind === 'cfg' ? [] : [`cd ${shellQuote(deployment.home)}`]
  // `plenum run` starts the embedded server itself.
  const vault = isRun && hub.target.kind === 'embedded' ? [] : way.next
  const next = (): string[] => [...cd, ...vault, ...start()]
  const declare = (text: string): string => withWriter(way.declare(text))
  const hasPlenumBackend = deployment.kind !== 'cfg' && wantsPlenumBackend(hub.hub.airflow)
  return { declare, writesEnvFiles, hasPlenumBackend, next }
}

const CANNOT_WAIT =
  'before 2.6.2, Airflow cannot wait for Vault. If Docker restarts it after a reboot, tasks may get old database rows or defaults until Vault is back. Upgrade Airflow, or remove its restart policy'

/**
 * Adopt does not edit airflow.cfg, and Airflow would lose the moved values if that file led elsewhere.
 * @throws {CommandError}
 */
function requireOwnConfig({ draft, deployment, folder }: Project, { environment }: OpenHub): void {
  const [cfg = ''] = deployment.files
  const owner = { folders: [folder, realPath(folder)], environment, teams: new Map() }
  // A shell command may build the path from the location of airflow.cfg.
  const isOwn = (one: RoleFolder): boolean =>
    isOfOwner(one, owner) || (one.environment === environment && /\$\{AIRFLOW_CONFIG.*$/.test(one.prefix))
  if (!roleFoldersIn([draft.read(cfg)]).every(isOwn))
    throw new CommandError('folder-environment', `${cfg} names the credentials of another folder or environment`, {
      hint: `nothing was changed; replace its settings with those from ${plenum('airflow config cfg', environment)}`,
    })
}

function requireWirable(project: Project, survey: Survey, options: ConnectOptions, role: HubRole): void {
  const { deployment } = project
  const { hub, target } = survey.early
  if (hub.teams !== undefined) throw new NotEditable('each team needs its own Airflow settings')
  if (target.agent?.ports[shortRoleName(role)] !== undefined)
    throw new NotEditable(
      `Airflow is configured to read secrets through ${plenum('agent')}, so you must start the agent alongside Airflow`,
    )
  const images = project
    .airflow()
    .flatMap(({ image = '', dockerfile }) => [image, dockerfile ? decodeLossy(dockerfile) : ''])
  if (images.some((text) => /^[^#]*airflow(?:\[.*\])?(?::|==|_VERSION=)1\.\d/im.test(text)))
    throw new NotWirable('Airflow 1 cannot read the entries that Plenum stores. Upgrade Airflow first', [rerunAdopt()])
  const started = project.airflow().map(({ command }, index) => command + images[2 * index + 1])
  const scripts = readingCode(survey.code).filter(({ path }) =>
    started.some((text) => text.includes(posix.basename(path))),
  )
  const exporter = [...scripts, ...project.airflow().map(({ name, command }) => ({ path: name, text: command }))].find(
    ({ text }) => /\bexport +["']?AIRFLOW__(?:SECRETS__|WORKERS__SECRETS_)BACKEND\w*=/.test(text),
  )
  if (exporter !== undefined)
    throw new NotWirable(`${exporter.path} configures a secrets backend. Import its secrets, then remove that line`, [
      ...importCommands(survey.facts, deployment, survey.oldKwargs),
      rerunAdopt(),
    ])
  const isKnown = (options.airflowVersion ?? survey.installed?.airflow ?? survey.facts.airflow) !== undefined
  if (deployment.kind === 'astro' && !isKnown)
    throw new NotWirable(
      'the Dockerfile does not show the Airflow version, which Plenum needs to determine the service names',
      [rerunAdopt('--airflow-version VERSION')],
    )
}

/** A service can get its backend from the shell, which no file shows. @throws {NotWirable} */
function requireNoPassedBackend(project: Project): void {
  for (const { name, environment } of project.airflow()) {
    const [other] = otherBackends(
      (variable) => environment.get(variable)?.reveal(),
      () => true,
    )
    if (other !== undefined)
      throw new NotWirable(
        `${other.variable} of service ${name} points to another secret store. Import its secrets, then remove that setting`,
        [importBackend(), rerunAdopt()],
      )
  }
}

type ReaderWiring = Pick<ComposeWiring, 'settings' | 'mounts' | 'envFile'> & Pick<AirflowSettings, 'pythonPath'>

const NO_READER: ReaderWiring = { settings: new Map(), mounts: [], envFile: undefined }

function readerOf(project: Project, { hub, endpoint }: VaultRoute, role: HubRole): ReaderWiring {
  // Warnings about the settings are ignored here, because `plenum up` prints them.
  const named = ({ settings }: AirflowSettings): Map<string, string> =>
    new Map(settings.map((one) => [environmentName(one), one.value]))
  if (isLoopback(endpoint.airflowAddress ?? endpoint.address))
    throw new NotEditable('containers cannot reach a Vault on a loopback address; set airflow_address in plenum.yaml')
  // With Kubernetes or JWT auth, the settings refer to a token file on this machine. Mount that file at the same path
  // in the containers.
  if (role.login !== undefined) {
    const { settings, mounts } = composeService(hub, role, endpoint)
    return {
      envFile: undefined,
      settings: named(settings),
      pythonPath: settings.pythonPath,
      mounts: mounts.map(escaped).map((one) => ({ source: one, target: one })),
    }
  }
  const source = pathInCompose(project, composePaths(hub, role).mounted)
  const mounted = mountedSettings(hub, role, endpoint)
  const settings = named(mounted)
  const isOld = !readsKwargsCommand(hub.hub.airflow.version) && settings.delete(`${KWARGS}_CMD`)
  return {
    settings,
    pythonPath: MOUNTED.target,
    mounts: [{ source, target: MOUNTED.target }],
    envFile: isOld ? `${source}/${MOUNTED.envFile}` : undefined,
  }
}

const escaped = (path: string): string => path.replaceAll('$', '$$$$')

function pathInCompose(project: Project, file: string): string {
  const path = relative(project.at(project.deployment.home), file)
  return escaped(path.startsWith('../') ? path : `./${path}`)
}

/** Checks whether anything other than Airflow's secrets backend needs this dev server. */
function isUsed(project: Project, { examination, facts, code }: Survey, server: string): boolean {
  const { draft, deployment, settings } = project
  if (deployment.files.some((file) => acceptedServers(examination.silenced, file).includes(server))) return true
  const reading = readingCode(code)
  const texts = [
    ...settings.flatMap((path) => (formatOf(path) === 'env' ? withoutComments(path, draft.read(path)) : [])),
    ...reading.map(({ text }) => text),
  ]
  return (
    texts.some((text) => hasAddress(text, server)) ||
    reading.some(({ path, text }) => facts.dags.files.includes(path) && /\bhvac\b|\bVaultHook\b/.test(text))
  )
}

function checkMounts(project: Project, wired: readonly string[], runFolder: string, keys: string): void {
  const services = project.airflow()
  const heir = project
    .containers()
    .find(({ name, mounts }) => !wired.includes(name) && mounts.some(({ target }) => target === MOUNTED.target))
  if (heir !== undefined)
    throw new NotEditable(
      `the service ${heir.name} is not one of Airflow's, but would have its Vault credentials, for example through \`extends\``,
    )
  const exposing = services.flatMap(({ mounts }) => mounts).find(({ source }) => isInside(source, keys))
  if (exposing !== undefined)
    throw new NotEditable(
      `Airflow mounts ${exposing.source}, which would contain Vault's keys; mount only the subfolders that Airflow needs`,
    )
  for (const { name, runsDags, mounts } of services)
    if (runsDags && mounts.some(({ source }) => isInside(source, runFolder)))
      project.draft.remarks.push({
        where: name,
        text: "this service mounts the project's folder, which exposes every role's credentials in .plenum; mount only the folders that it needs",
      })
}
