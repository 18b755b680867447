/** Chooses the Vault that an adopted Airflow reads, and drafts the way there: in plenum.yaml, and in the project's files. */
import { createHash } from 'node:crypto'
import { chmodSync, chownSync, existsSync } from 'node:fs'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { acceptedServers } from '../../adopt/accepted.ts'
import { devServers, mountedIntoAirflow } from '../../adopt/compose.ts'
import { formatOf } from '../../adopt/settings.ts'
import { SharedYaml } from '../../adopt/shared-yaml.ts'
import { CHART_SECRET, wire } from '../../adopt/wiring.ts'
import { shellQuote } from '../../airflow/index.ts'
import { isAtLeast, parseVersion } from '../../airflow/versions.ts'
import { environmentYaml } from '../../cluster/deployment.ts'
import type { DoctorFinding } from '../../doctor/index.ts'
import { accessOf, centralReader, NotEditable, roleOf, shortRoleName, setValue, writtenAt } from '../../hub/index.ts'
import type { Json } from '../../sensitive/index.ts'
import { airflowCredentialFiles, type AirflowEndpoint, airflowSettings, composeService } from '../airflow-files.ts'
import { planComposeService, writeClusterFiles } from '../cluster/configure.ts'
import { readText } from '../cluster/folder.ts'
import { isInside } from '../doctor/programs.ts'
import { endpointOf } from '../endpoint.ts'
import { CommandError } from '../failure.ts'
import type { OpenHub } from '../open-hub.ts'
import { addressAt, portFor } from '../ports.ts'
import { makePrivateFolder, writePrivateFile } from '../private-files.ts'
import type { Project } from './project.ts'

export interface ConnectOptions {
  /** Default: `service` where the compose file has a dev server. */
  readonly vault?: 'service' | 'embedded' | undefined
  /** `HOST:PORT` of that Vault on this machine. */
  readonly listen?: string | undefined
}

export interface Connection {
  /** Adds what plenum.yaml needs to its text. */
  declare(text: string): string
  /** Writes what lies outside of the draft: the keys of the service. */
  write(): void
  /** The commands that start it all. */
  readonly next: readonly string[]
}

/** The environment of plenum.yaml that the service is. */
const SERVICE = 'compose'
const AUTHORITY = '.plenum/compose-ca.pem'
const KEYS = 'PLENUM_VAULT_FOLDER'

interface Way extends Connection {
  readonly hub: OpenHub
  readonly endpoint: AirflowEndpoint
  readonly service?: { readonly path: string; readonly services: Record<string, Json>; readonly volumes: string[] }
}

/** Undefined if Airflow cannot be led there. A remark of the draft says why. */
export async function connect(
  project: Project,
  hub: OpenHub,
  options: ConnectOptions,
  silenced: readonly DoctorFinding[],
): Promise<Connection | undefined> {
  const { draft, folder, settings, compose } = project
  const way = await wayOf(project, hub, options)
  const { service, endpoint } = way
  const role = roleOf(accessOf(hub.hub, way.hub.target), centralReader(hub.hub))
  const user = containerUser(project)
  const next = [...way.next]
  const isDone = draft.attempt('wiring', () => {
    const file =
      compose ?? settings.find((one) => isChart(project, one)) ?? settings.find((one) => formatOf(one) === 'cfg')
    if (file === undefined) throw new NotEditable('no compose file, chart values or airflow.cfg here start Airflow')
    requireWirable(hub, file)
    if (hub.target.agent?.ports[shortRoleName(role)] !== undefined)
      throw new NotEditable('Airflow is to read through `plenum agent`, which you have to start beside it')
    const reader = composeService(way.hub, role, endpoint)
    const isHelm = formatOf(file) === 'helm'
    wire(draft, {
      folder,
      file,
      files: settings.filter((one) => isHelm === (formatOf(one) === 'helm')),
      address: endpoint.airflowAddress ?? endpoint.address,
      reader:
        file === compose ? { ...reader, user } : { ...reader, settings: airflowSettings(way.hub, role, endpoint) },
      services: service?.services ?? {},
      volumes: service?.volumes ?? [],
      accepted: acceptedServers(silenced, file),
    })
    draft.remarks.push(...reader.settings.warnings.map((text) => ({ where: file, text })))
    if (service !== undefined) draft.setVariable(KEYS, service.path)
    if (file === compose) checkMounts(project, file, hub, service?.path ?? hub.config.path)
    if (isHelm && endpoint.caCertFile !== undefined)
      draft.remarks.push({ where: file, text: `mount ${endpoint.caCertFile} into the pods, at the same path` })
    if (isHelm && role.login === undefined)
      next.push(
        `kubectl create secret generic ${CHART_SECRET} --from-file ${shellQuote(airflowCredentialFiles(hub, role).kwargs)}`,
      )
    next.push(
      file === compose
        ? 'docker compose up -d --build'
        : isHelm
          ? '# upgrade the release'
          : '# install the requirements, and restart Airflow',
    )
  })
  if (!isDone) return undefined
  const write = (): void => {
    way.write()
    if (compose === undefined || user === undefined || user === process.getuid?.()) return
    const files = airflowCredentialFiles(way.hub, role)
    makePrivateFolder(files.folder)
    chownSync(files.folder, user, 0)
  }
  return { ...way, next, write }
}

/** The user of Airflow's image. */
const IMAGE_USER = 50_000

/** Containers run as the owner of their credentials. Root can give those away, and so need not run Airflow as root. */
function containerUser({ draft }: Project): number | undefined {
  const [own, named] = [process.getuid?.(), draft.variable('AIRFLOW_UID')]
  return own === 0 ? (/^\d+$/.test(named) ? Number(named) : IMAGE_USER) : own
}

function isChart({ draft }: Project, file: string): boolean {
  return formatOf(file) === 'helm' && /^(?:executor|airflowVersion|defaultAirflowTag):/m.test(draft.read(file))
}

function requireWirable({ hub, target }: OpenHub, file: string): void {
  if (hub.teams !== undefined) throw new NotEditable('each team needs settings of its own')
  if (formatOf(file) === 'helm') {
    if (target.kind === 'embedded')
      throw new NotEditable('pods do not reach the embedded server: choose your Vault with -e')
  } else if (!isAtLeast(parseVersion(hub.airflow.version, 'airflow'), [2, 6, 2]))
    throw new NotEditable('Airflow before 2.6.2 cannot read its settings for Vault from a file')
}

function checkMounts(project: Project, file: string, hub: OpenHub, keys: string): void {
  const sources = new Set(mountedIntoAirflow(new SharedYaml(project.draft.read(file))))
  for (const source of sources) {
    const mounted = project.at(source.replace(/^~/, homedir))
    if (isInside(mounted, keys)) throw new NotEditable(`Airflow mounts ${source}, and Vault's keys would lie in it`)
    if (isInside(mounted, hub.run.path))
      project.draft.remarks.push({
        where: file,
        text: `Airflow mounts ${source}, and so the credentials of all roles in .plenum: mount only the folders that it needs`,
      })
  }
}

async function wayOf(project: Project, hub: OpenHub, { vault, listen }: ConnectOptions): Promise<Way> {
  const { target, environment } = hub
  const { compose, draft } = project
  const plain = { hub, declare: (text: string) => text, write: () => undefined }
  const up = environment === 'dev' ? 'plenum up' : `plenum up -e ${environment}`
  if ((vault ?? listen) !== undefined && (target.kind === 'remote' || compose === undefined))
    throw new CommandError('call-wrong', '--vault and --listen are for a compose project without a Vault of its own', {
      hint: 'leave them out',
      status: 2,
    })
  if (target.kind === 'remote') return { ...plain, endpoint: await endpointOf(hub), next: [up] }
  const endpoint = {
    address: addressAt(await portFor(hub)),
    namespace: undefined,
    caCertFile: undefined,
    connection: {},
  }
  const embedded = {
    ...plain,
    endpoint,
    next: [...(existsSync(hub.run.serverFile) ? [up.replace('up', 'down')] : []), `${up} --detach`],
  }
  if (compose === undefined) return embedded
  const text = draft.read(compose)
  const wantsService =
    text.includes(`/credentials/${SERVICE}/`) ||
    (target.listen === undefined && devServers(new SharedYaml(text)).length > 0)
  if (vault === undefined ? wantsService : vault === 'service') return serviceWay(project, hub, listen)
  // Docker's bridge on Linux. Docker Desktop leads containers to the host's loopback.
  const address = listen ?? target.listen ?? (process.platform === 'linux' ? '172.17.0.1:8200' : '127.0.0.1:8201')
  return {
    ...embedded,
    hub: { ...hub, target: { ...target, listen: address } },
    declare: (old) => (address === target.listen ? old : withEnvironment(old, [environment, 'listen'], address)),
  }
}

/** The keys lie in the user's configuration folder, because a project's folder gets mounted, and copied into images. */
async function serviceWay(project: Project, hub: OpenHub, listen: string | undefined): Promise<Way> {
  const known = project.draft.variable(KEYS)
  const name = `${hub.hub.name}-${createHash('sha256').update(project.folder).digest('hex').slice(0, 8)}`
  const clusters = join(hub.config.path, 'clusters')
  const dir = known !== '' && isInside(clusters, known) ? known : join(clusters, name)
  const declared = hub.hub.environments.get(SERVICE)
  const node = [declared?.kind === 'remote' ? declared.address : (listen ?? '127.0.0.1:8220')]
  const planned = await planComposeService({ environment: SERVICE, dir, node }, dir)
  const lines = environmentYaml({ ...planned.cluster, caFile: AUTHORITY }, SERVICE)
  const services = JSON.stringify(planned.services).replace('".//', () => `"\${${KEYS}:?}/`)
  const port = new URL(planned.cluster.nodes[0]?.address ?? '').port
  return {
    hub: { ...hub, environment: SERVICE, target: { ...hub.target, listen: undefined } as OpenHub['target'] },
    endpoint: {
      address: `https://openbao:${port}`,
      namespace: undefined,
      caCertFile: project.at(AUTHORITY),
      connection: {},
    },
    service: {
      path: dir,
      services: JSON.parse(services) as Record<string, Json>,
      volumes: Object.keys(planned.volumes),
    },
    declare: (old) =>
      declared === undefined ? withEnvironment(old, [SERVICE], writtenAt(lines, ['environments', SERVICE])) : old,
    write() {
      // The folder of a service that is in use may hold edits of its owner.
      if (!existsSync(join(dir, 'cluster.json')) || declared === undefined) writeClusterFiles(planned)
      writePrivateFile(project.at(AUTHORITY), readText(join(dir, planned.cluster.caFile)))
      chmodSync(project.at(AUTHORITY), 0o644)
    },
    next: [
      'docker compose up -d --wait openbao',
      `plenum cluster login -e ${SERVICE} --password-file ${shellQuote(join(dir, 'openbao/admin.password'))}`,
      `plenum promote --from ${hub.environment} --to ${SERVICE} --yes`,
      `plenum up -e ${SERVICE} --yes`,
    ],
  }
}

/** A plenum.yaml without environments has the embedded `dev`, which has to be written out then. */
function withEnvironment(text: string, keys: readonly string[], value: Json | undefined): string {
  const hasSome = writtenAt(text, ['environments']) !== undefined
  return setValue(
    hasSome ? text : setValue(text, ['environments', 'dev'], { vault: 'embedded' }),
    ['environments', ...keys],
    value,
  )
}
