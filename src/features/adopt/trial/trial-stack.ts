/** Runs the probe in idle, temporary containers that have the project's current files. Running services are not touched. */
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { groupBy } from '../../../base/collections/groups.ts'
import { isInside } from '../../../base/system/programs.ts'
import { explainFailure } from '../../../core/probe/causes.ts'
import { type ProbeOrder, runProbe } from '../../../core/probe/run.ts'
import type { Container } from '../../../sources/read/index.ts'
import {
  componentOf,
  composeArgs,
  containersError,
  dockerIn,
  enterTemporary,
  runInStack,
  type Stack,
} from '../../import/index.ts'
import { stackOf } from '../survey/database.ts'
import { astroBase } from '../model/astro.ts'
import { answerKey, type ServiceAnswer } from '../model/observed.ts'
import type { Project } from '../project/project.ts'
import { readStart } from './entry-point.ts'

const PROBE_MS = 300_000

/** The Astro CLI keeps its compose file to itself, so an Astro project runs under a temporary one. */
export async function withTrialStack<T>(
  project: Project,
  { airflow, signal }: { readonly airflow: string; readonly signal: AbortSignal },
  work: (stack: Stack) => Promise<T>,
): Promise<T> {
  if (project.deployment.kind === 'compose') return withoutNewVolumes(await stackOf(project, signal), work)
  const cwd = project.at(project.deployment.home)
  const docker = dockerIn(cwd, project.env.all(), signal)
  await runInStack(docker, ['info', '--format={{.ID}}'])
  const base = join(mkdtempSync(join(tmpdir(), 'plenum-')), 'compose.yaml')
  const files = [base, ...(project.composeFiles() ?? [])]
  const name = `plenum-${randomBytes(8).toString('hex')}`
  const stack = { ...docker, name, files, directory: cwd, services: [], volumes: [], containers: [] }
  try {
    writeFileSync(base, astroBase(airflow))
    return await work(stack)
  } finally {
    await runInStack({ ...stack, signal: undefined }, composeArgs(stack, 'down', '--volumes', '--rmi=local')).finally(
      () => rmSync(dirname(base), { recursive: true }),
    )
  }
}

/** Compose creates all of the project's volumes for any service. Adopt would later take an empty one for a database. */
async function withoutNewVolumes<T>(stack: Stack, work: (stack: Stack) => Promise<T>): Promise<T> {
  const docker = { ...stack, signal: undefined }
  const list = (...filters: string[]): Promise<string[]> =>
    runInStack(docker, [
      'volume',
      'ls',
      '--quiet',
      `--filter=label=com.docker.compose.project=${stack.name}`,
      ...filters,
    ])
  const before = await list()
  try {
    return await work(stack)
  } finally {
    const created = (await list('--filter=dangling=true')).filter((name) => !before.includes(name))
    if (created.length > 0) await runInStack(docker, ['volume', 'rm', '--', ...created])
  }
}

/**
 * Returns each component's answer. Of services with the same image, variables and mounts, only one is asked.
 * @throws {ImportError} 'import-containers'
 */
export async function askServices(
  project: Project,
  stack: Stack,
  orderFor: (service: Container) => ProbeOrder,
): Promise<Map<string, ServiceAnswer>> {
  const services = project.airflow().filter((one) => componentOf(one) !== undefined)
  const ordered = services.toSorted((a, b) => Number(b.runsDags) - Number(a.runsDags))
  const answers = new Map<string, ServiceAnswer>()
  for (const group of groupBy(ordered, answerKey).values()) {
    const [service] = group
    const answer = await withMountedFolders(project, service, async () => {
      const entered = await enterTemporary(stack, service, ['--build'])
      const limits = { timeoutMs: PROBE_MS, signal: stack.signal }
      try {
        const start = await readStart(stack, entered.id, group)
        return { ...(await runProbe(entered.workload, orderFor(service), limits)), start }
      } finally {
        await entered.leave()
      }
    })
    stack.signal.throwIfAborted()
    if (answer.kind === 'unasked') throw containersError(answer.obstacle.message, answer.obstacle.hint)
    if (answer.kind === 'broken') {
      const { message, hint } = explainFailure(answer.failure, answer.kwargsFrom)
      throw containersError(`in ${service.name}, ${message}`, hint)
    }
    for (const { name } of group) answers.set(name, answer)
  }
  return answers
}

/** Docker would create a missing folder as root, and leave it behind. */
async function withMountedFolders<T>(project: Project, { mounts }: Container, work: () => Promise<T>): Promise<T> {
  const created: string[] = []
  const create = (path: string): void => {
    if (existsSync(path)) return
    create(dirname(path))
    mkdirSync(path)
    created.unshift(path)
  }
  try {
    for (const { source } of mounts)
      if (isInside(project.folder, source) && !source.includes('/.plenum/')) create(source)
    return await work()
  } finally {
    for (const path of created) if (readdirSync(path).length === 0) rmdirSync(path)
  }
}
