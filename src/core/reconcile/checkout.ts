/** Compares the git repositories that contain a hub's files with a commit that was applied. Contacts no remote. */
import { dirname, relative, sep } from 'node:path'
import { groupBy } from '../../base/collections/groups.ts'
import { git, type GitCommand, repositoryOf } from '../../base/system/git.ts'
import { decodeLossy } from '../../base/text/index.ts'
import { type Hub, type HubFiles, loadHub, realPath } from '../../hub/index.ts'
import type { AppliedCommit } from '../plan/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

/** How many edits of the hub's files are searched for a rewritten commit. */
const MAX_EDITS = 20

export interface Checkout {
  readonly open: OpenHub
  readonly folder: string
  readonly head: AppliedCommit
  readonly isShallow: boolean
  /** The hub's files in this repository, as git pathspecs. */
  readonly paths: readonly string[]
  /** Set if the repository has only project files: the names in Vault of those projects. */
  readonly teams: readonly string[] | undefined
}

function run({ open, folder }: Pick<Checkout, 'open' | 'folder'>, command: GitCommand, args: readonly string[]) {
  // A git hook sets these for one repository, but the hub's files may be in several.
  const env = { ...open.env.all(), GIT_DIR: undefined, GIT_WORK_TREE: undefined, GIT_INDEX_FILE: undefined }
  return git(command, args, { cwd: folder, env }).stdout
}

/** Returns the words of git's output, or undefined if git failed. */
function words(at: Pick<Checkout, 'open' | 'folder'>, command: GitCommand, ...args: string[]): string[] | undefined {
  return run(at, command, args)?.toString().split(/\s+/).filter(Boolean)
}

const pathFrom = (folder: string, file: string): string => relative(folder, file).replaceAll(sep, '/')

/** Returns the repositories that track the declarations of one project, or of the whole hub. */
export function checkoutsOf(open: OpenHub, project: string | undefined): Checkout[] {
  const { hub, files, environment } = open
  const sources = [
    ...[hub.file, hub.overrides?.get(environment)?.file].map((file) => ({ file, team: undefined })),
    ...hub.projects.flatMap(({ name, vaultName: team = name, file }) =>
      (project ?? name) === name ? { file, team } : [],
    ),
  ].flatMap(({ file, team }) => (file === undefined ? [] : { file: realPath(file, files), team }))
  const home = repositoryOf(dirname(realPath(hub.file, files)))
  return [...groupBy(sources, ({ file }) => repositoryOf(dirname(file)))].flatMap(([folder, inside]) => {
    if (folder === undefined) return []
    const at = { open, folder }
    const paths = inside.map(({ file }) => `:(literal)${pathFrom(folder, file)}`)
    const [id, time] = words(at, 'log', '-1', '--format=%H %ct') ?? []
    if (id === undefined || words(at, 'ls-files', '--', ...paths)?.[0] === undefined) return []
    const repository = folder === home ? '' : pathFrom(realPath(hub.folder, files), folder)
    const isShallow = words(at, 'rev-parse', '--is-shallow-repository')?.[0] === 'true'
    const teams = inside.flatMap(({ team }) => team ?? [])
    const head = { repository, id, time: Number(time) }
    return { ...at, head, isShallow, paths, teams: teams.length === inside.length ? teams : undefined }
  })
}

export function rootOf(checkout: Checkout): string | undefined {
  return checkout.isShallow
    ? undefined
    : words(checkout, 'log', '--first-parent', '--max-parents=0', '--format=%H')?.[0]
}

/**
 * Returns how HEAD relates to the applied commit. `later` and `earlier` both lack it. `unrelated` is another
 * repository's commit, such as when a team has its own copy of plenum.yaml.
 */
export function relationTo(checkout: Checkout, applied: AppliedCommit): 'contains' | 'later' | 'earlier' | 'unrelated' {
  const { id, time } = checkout.head
  if (id === applied.id) return 'contains'
  const missing = words(checkout, 'log', '-1', '--format=%H', `${id}..${applied.id}`, '--')
  if (missing?.length === 0) return 'contains'
  if (missing !== undefined) return laterCommits(checkout, applied).has(id) ? 'later' : 'earlier'
  // This clone never fetched the commit.
  if (applied.root !== undefined && applied.root !== (rootOf(checkout) ?? applied.root)) return 'unrelated'
  return time > applied.time ? 'later' : 'earlier'
}

const since = ({ id, time }: AppliedCommit): string[] => [
  '--ignore-missing',
  `--max-age=${time}`,
  'HEAD',
  `^${id}`,
  '--',
]

function laterCommits(checkout: Checkout, applied: AppliedCommit): ReadonlySet<string> {
  return new Set(words(checkout, 'log', '--format=%H', ...since(applied)))
}

/** Yields the hub as of each commit that may be an amended, squashed or rebased form of the applied one. */
export function* revisionsSince(checkout: Checkout, applied: AppliedCommit): Generator<Hub> {
  const later = laterCommits(checkout, applied)
  const beforeEdits = words(checkout, 'log', `-${MAX_EDITS}`, '--format=%P', ...since(applied), ...checkout.paths) ?? []
  for (const commit of new Set([checkout.head.id, ...beforeEdits])) {
    const hub = later.has(commit) ? hubAt(checkout, commit) : undefined
    if (hub !== undefined) yield hub
  }
}

/** Files that the commit does not have, such as those of other repositories, are read from disk. */
function hubAt(checkout: Checkout, commit: string): Hub | undefined {
  const { hub, env, environment, files: disk } = checkout.open
  const blob = (path: string) => `${commit}:${pathFrom(checkout.folder, realPath(path, disk))}`
  const files: HubFiles = {
    ...disk,
    read: (path) => run(checkout, 'cat-file', ['blob', blob(path)]) ?? disk.read(path),
  }
  const text = decodeLossy({ bytes: Buffer.from(files.read(hub.file) ?? []) })
  const loaded = loadHub({ file: hub.file, text, env, files, references: 'unchecked', environment })
  return loaded.kind === 'hub' ? loaded.hub : undefined
}
