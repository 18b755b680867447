/**
 * Lists the containers that Docker Compose or the Astro CLI created. Compose's labels say how a container was started,
 * so no compose file is parsed, and `-p`, `-f`, profiles and variables need not be repeated.
 */
import { createHash } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import * as z from 'zod'
import { parseRecord } from '../../base/json/record.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { realPath } from '../../base/system/programs.ts'
import { type Container, LABELS, projectOf } from './containers.ts'
import { mayBeCrashLooping } from './crash-loop.ts'
import { type Docker, type DockerProblem, dockerProblem, runDocker } from './run.ts'

export interface InspectedContainer extends Pick<Container, 'id' | 'isRunning'> {
  /** Its folder and files are real paths. */
  readonly project: ReturnType<typeof projectOf>
  readonly service: string
  /** Counts the replicas of a service. */
  readonly number: number
  /** Docker's word, such as `running` or `exited`, but `restarting` between two crashes. */
  readonly status: string
  /** In ms since the epoch. */
  readonly startedAt: number
  readonly entrypoint: string
  readonly command: string
  readonly isAirflowImage: boolean
  readonly variables: ReadonlyMap<string, Sensitive<string>>
  /** The bind mounts, without Docker Desktop's prefix. Under WSL, a source may say nothing about the host's path. */
  readonly mounts: readonly { readonly source: string; readonly target: string }[]
  /** By network, the host names under which other containers find this one. */
  readonly names: ReadonlyMap<string, readonly string[]>
  /** A digest that is equal for interchangeable replicas. */
  readonly configuration: string
}

const TIMEOUT_MS = 20_000
const LABEL = 'com.docker.compose.'

const texts = z.array(z.string()).nullish()
const INSPECTED = z.object({
  Id: z.string().regex(/^\w+$/),
  Name: z.string().default(''),
  Image: z.string(),
  RestartCount: z.number().default(0),
  State: z.object({ Status: z.string(), StartedAt: z.string() }),
  Config: z.object({
    Image: z.string(),
    Entrypoint: texts,
    Cmd: texts,
    Env: texts,
    Labels: z.record(z.string(), z.string()),
  }),
  Mounts: z.array(z.object({ Type: z.string(), Source: z.string().default(''), Destination: z.string() })).nullish(),
  NetworkSettings: z.object({ Networks: z.record(z.string(), z.object({ Aliases: texts }).nullable()).nullish() }),
})

export async function inspectContainers(docker: Docker): Promise<InspectedContainer[] | DockerProblem> {
  const listed = await runDocker(docker, ['ps', '--all', '--quiet', '--filter', `label=${LABELS.name}`], TIMEOUT_MS)
  if (listed.failure !== undefined) return dockerProblem('docker ps', listed)
  const ids = listed.stdout.match(/^[\da-f]+$/gm) ?? []
  if (ids.length === 0) return []
  const inspected = await runDocker(docker, ['container', 'inspect', '--format', '{{json .}}', ...ids], TIMEOUT_MS)
  const lines = inspected.stdout.split('\n').filter((line) => line.startsWith('{'))
  // A container may be removed between the two commands.
  const removed = inspected.stderr.match(/no such (?:container|object)/gi)?.length ?? 0
  const { data } = z.array(INSPECTED).safeParse(lines.map((line) => parseRecord(line)))
  if (data === undefined || data.length + removed < ids.length)
    return dockerProblem('docker inspect', { ...inspected, failure: inspected.failure ?? 'printed an unknown format' })
  return data.filter(({ Config }) => Config.Labels[`${LABEL}oneoff`] !== 'True').map(containerOf)
}

/** A container keeps seeing the old file or folder after the source of a mount is replaced. */
export function isReplacedSince(path: string, startedAt: number): boolean {
  return existsSync(path) && statSync(path).birthtimeMs > startedAt
}

function containerOf(inspected: z.infer<typeof INSPECTED>): InspectedContainer {
  const { Id, Name, Image, RestartCount, State, Config, Mounts, NetworkSettings } = inspected
  const isRestarting = State.Status === 'running' && mayBeCrashLooping(RestartCount, State.StartedAt, Date.now())
  const label = (name: string): string => Config.Labels[LABEL + name] ?? ''
  const project = projectOf((name) => Config.Labels[LABELS[name]] ?? '')
  const files = 'io.astronomer.docker.cli' in Config.Labels ? undefined : project.files?.map(realPath)
  const startedAt = Date.parse(State.StartedAt)
  const variables = (Config.Env ?? []).toSorted().map((one) => one.split('='))
  const mounts = (Mounts ?? [])
    .filter(({ Type }) => Type === 'bind')
    .map(({ Source, Destination }) => ({ source: Source.replace(/^\/host_mnt\//, '/'), target: Destination }))
    // The first `localeCompare` in a process takes 10 ms.
    .sort((a, b) => (a.target < b.target ? -1 : 1))
  const replaced = mounts.map(({ source }) => isReplacedSince(source, startedAt))
  const networks = Object.keys(NetworkSettings.Networks ?? {}).sort()
  const configuration = [label('config-hash'), Image, variables, mounts, replaced, networks]
  return {
    id: Id,
    isRunning: State.Status === 'running',
    project: { ...project, folder: realPath(project.folder || '/'), files },
    service: label('service'),
    number: Number(label('container-number')),
    startedAt,
    status: isRestarting ? 'restarting' : State.Status,
    entrypoint: Config.Entrypoint?.join(' ') ?? '',
    command: Config.Cmd?.join(' ') ?? '',
    isAirflowImage: /(?:^|[/_-])airflow(?:[:@]|$)/.test(Config.Image) || 'org.apache.airflow.version' in Config.Labels,
    variables: new Map(variables.map(([name = '', ...value]) => [name, sensitive(value.join('='))])),
    mounts,
    names: new Map(networks.map((one) => [one, [Name.slice(1), ...(NetworkSettings.Networks?.[one]?.Aliases ?? [])]])),
    configuration: createHash('sha256').update(JSON.stringify(configuration)).digest('hex'),
  }
}
