/** Runs Compose with the files and project name that the user runs it with. */
import { existsSync, readdirSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import * as z from 'zod'
import { CommandError } from '../../../base/findings/failure.ts'
import { parseRecord } from '../../../base/json/record.ts'
import { repositoryOf } from '../../../base/system/git.ts'
import { realPath } from '../../../base/system/programs.ts'
import type { RunResult } from '../../../base/system/run.ts'
import { type Container, LABELS } from '../../docker/containers.ts'
import { composeFlags, type ComposeProject, isInCheckout, isProject } from '../../docker/project.ts'
import { type Docker, runDocker } from '../../docker/run.ts'
import type { OpenHub } from '../open-hub.ts'
import { isReadable } from '../role-files.ts'
import { composeContainers } from './containers.ts'
import { VAULT_SERVICE } from './names.ts'
import { readStoreRecord } from './store.ts'

const DEFAULT_FILES = ['compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml']
const SEARCH_DEPTH = 2
const WITH_SERVICE = z.object({
  name: z.string(),
  services: z.object({ [VAULT_SERVICE]: z.object({ labels: z.object({ [LABELS.store]: z.string() }) }) }),
})

export function runInProject(docker: Docker, project: ComposeProject, args: readonly string[]): Promise<RunResult> {
  const cwd = project.folder
  return runDocker({ ...docker, cwd, env: { ...docker.env, PWD: cwd } }, ['compose', ...composeFlags(project), ...args])
}

/** Returns the first project whose files load and have this store's service, with its name filled in. */
export async function findServiceProject(
  hub: OpenHub,
  docker: Docker,
  storeId: string,
): Promise<ComposeProject | undefined> {
  const containers = await composeContainers(docker)
  for (const project of composeProjects(hub, containers)) {
    const { stdout } = await runInProject(docker, project, ['config', '--format=json'])
    const { data } = WITH_SERVICE.safeParse(parseRecord(stdout))
    if (data?.services[VAULT_SERVICE].labels[LABELS.store] !== storeId) continue
    // Folders with the same name share a project name, and Compose would replace the other folder's Vault.
    const rival = containers.find((one) => one.project?.name === data.name && ![storeId, ''].includes(one.storeId))
    if (rival?.isRunning !== true) return { ...project, name: data.name }
    throw new CommandError(
      'service-failed',
      `the compose project ${data.name} is running with the store of ${rival.project?.folder}`,
      {
        hint: `set COMPOSE_PROJECT_NAME in this folder's .env, or stop the other project with \`docker compose -p ${data.name} down\``,
      },
    )
  }
  return undefined
}

/** Returns the ways in which the user may be running the hub's project, the most likely first. */
export function composeProjects(
  open: OpenHub,
  containers: readonly Container[],
  given?: readonly string[],
): ComposeProject[] {
  const { hub, target, env } = open
  const root = realPath(hub.folder)
  const location = target.airflowLocation?.compose
  const name = env.get('COMPOSE_PROJECT_NAME') || location?.project
  const listed = given ?? (env.get('COMPOSE_FILE') || undefined)?.split(env.get('COMPOSE_PATH_SEPARATOR') || ':')
  const files = (listed ?? location?.files ?? []).map((file) => resolve(root, file))
  const [first] = files
  const declared =
    first === undefined
      ? nearbyFolders(open).map((folder) => ({ folder, name }))
      : [{ folder: dirname(first), name, files }]
  const others = [...hub.environments.values()].flatMap((one) =>
    one === target ? [] : (one.airflowLocation?.compose ?? []),
  )
  const fits = (project: ComposeProject): boolean => {
    const folder = realPath(project.folder)
    const uses = (file: string): boolean => isProject(project, { files: [resolve(root, file)] })
    const isOthers = others.some((one) =>
      one.project === undefined ? first === undefined && one.files?.every(uses) : one.project === project.name,
    )
    return (
      (isInCheckout(open.hub, folder) || declared.some((one) => realPath(one.folder) === folder)) &&
      [folder, ...(project.files ?? []), ...(project.envFiles ?? [])].every((path) => existsSync(path)) &&
      isProject(project, { name, files: files.slice(0, 1) }) &&
      (name !== undefined || !isOthers)
    )
  }
  // A project that has only the service may be Plenum's own guess, so the user's other containers decide.
  const serving = new Set(containers.flatMap((one) => (one.storeId !== '' && one.isRunning ? [one.project?.name] : [])))
  const rank = ({ project, isRunning }: Container): number => (isRunning ? 1 + Number(serving.has(project?.name)) : 0)
  const started = containers.filter(({ storeId }) => storeId === '').toSorted((a, b) => rank(b) - rank(a))
  const seen = [...started.flatMap(({ project }) => project ?? []), ...lastProject(open)].filter(fits)
  return [...new Map([...seen, ...declared].map((project) => [JSON.stringify(project), project])).values()]
}

/** Leaves out a name that Compose derived from the folder, so that a name set later in `.env` applies. */
function lastProject(open: OpenHub): ComposeProject[] {
  const project = readStoreRecord(open)?.project
  if (project === undefined) return []
  const derived = basename(project.folder)
    .toLowerCase()
    .replaceAll(/[^\w-]/g, '')
  return [project.name === derived ? { ...project, name: undefined } : project]
}

/** Returns the folders with a compose file: the hub's, those below it, and those above it in the repository. */
function nearbyFolders(open: OpenHub): string[] {
  const root = realPath(open.hub.folder)
  const folders = [root]
  for (let depth = 0, level = [root]; depth < SEARCH_DEPTH; depth += 1) {
    level = level.flatMap(subfolders).filter((folder) => isInCheckout(open.hub, folder))
    folders.push(...level)
  }
  const top = repositoryOf(root) ?? root
  for (let folder = root; folder !== top; folder = dirname(folder)) folders.push(dirname(folder))
  return folders.filter((folder) => DEFAULT_FILES.some((name) => existsSync(join(folder, name))))
}

function subfolders(folder: string): string[] {
  return (isReadable(folder) ? readdirSync(folder, { withFileTypes: true }) : [])
    .filter((entry) => entry.isDirectory() && !/^(?:\.|node_modules$)/.test(entry.name))
    .map(({ name }) => join(folder, name))
}
