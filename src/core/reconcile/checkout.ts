/** Compares the git repositories that contain a hub's files with a commit that was applied. Contacts no remote. */
import { dirname, isAbsolute, relative, sep } from 'node:path'
import { groupBy } from '../../base/collections/groups.ts'
import { git, type GitCommand, repositoryOf } from '../../base/system/git.ts'
import { decodeLossy } from '../../base/text/index.ts'
import { type Hub, type HubFiles, loadHub, realPath } from '../../hub/index.ts'
import type { AppliedCommit } from '../plan/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { type Digests, digestsOf, valueFilesOf } from './declared-digests.ts'

/** How many edits of the hub's files are searched for a rewritten commit. */
const MAX_EDITS = 20

export interface Checkout {
  readonly open: OpenHub
  readonly folder: string
  readonly head: AppliedCommit
  readonly isShallow: boolean
  /** The hub's files in this repository, as git pathspecs. */
  readonly paths: readonly string[]
  /** Whether this repository declares the project with this name in Vault. The empty name is the hub's settings. */
  readonly declares: (team: string) => boolean
  /** The results of `digestsAt`. */
  readonly digests: Map<string | undefined, Digests | undefined>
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
    const declares = (team: string): boolean => {
      const source = sources.find((one) => one.team === team)
      return source === undefined ? folder === home : inside.includes(source)
    }
    const head = { repository, id, time: Number(time) }
    return { ...at, head, isShallow, paths, declares, digests: new Map() }
  })
}

export function rootOf(checkout: Checkout): string | undefined {
  return checkout.isShallow
    ? undefined
    : words(checkout, 'log', '--first-parent', '--max-parents=0', '--format=%H')?.[0]
}

/**
 * Returns how HEAD relates to the applied commit. `later` and `earlier` both lack it. `unrelated` is another
 * repository's commit, such as when a team has its own copy of plenum.yaml. A commit whose message says `Supersedes ID`
 * takes the place of that commit.
 */
export function relationTo(checkout: Checkout, applied: AppliedCommit): 'contains' | 'later' | 'earlier' | 'unrelated' {
  const { id, time } = checkout.head
  if (id === applied.id) return 'contains'
  const missing = words(checkout, 'log', '-1', '--format=%H', `${id}..${applied.id}`, '--')
  if (missing?.length === 0) return 'contains'
  if (words(checkout, 'log', '-1', '--format=%H', `--grep=Supersedes ${applied.id.slice(0, 8)}`)?.length === 1)
    return 'contains'
  const isFetched = missing !== undefined
  if (!isFetched && applied.root !== undefined && applied.root !== (rootOf(checkout) ?? applied.root))
    return 'unrelated'
  return time > applied.time ? 'later' : 'earlier'
}

/** Returns where HEAD's history parted from the applied commit. Goes by the date if the clone never fetched that. */
export function baseOf(checkout: Checkout, { id, time }: AppliedCommit): string | undefined {
  const before = ['-1', '--first-parent', '--format=%H', `--min-age=${time - 1}`]
  return (words(checkout, 'merge-base', 'HEAD', id) ?? words(checkout, 'log', ...before))?.[0]
}

/** Returns HEAD, `base`, and the first commits after it that edit the hub's files. */
export function editsSince(checkout: Checkout, base: string | undefined): string[] {
  const range = base === undefined ? ['HEAD'] : ['--ancestry-path', `${base}..HEAD`]
  const paths = [...checkout.paths, ...valuePathsOf(checkout, checkout.open.hub).keys()]
  const edits = words(checkout, 'log', '--first-parent', '--reverse', '--format=%H', ...range, '--', ...paths) ?? []
  return [checkout.head.id, ...(base === undefined ? [] : [base]), ...edits.slice(0, MAX_EDITS)]
}

/** Returns what a commit, or else the work tree, declares. Undefined if the commit is missing or its hub is invalid. */
export function digestsAt(checkout: Checkout, commit: string | undefined): Digests | undefined {
  const { open, digests, head } = checkout
  if (!digests.has(commit)) {
    const isOnDisk =
      commit === undefined ||
      (commit === head.id && words(checkout, 'status', '--porcelain', '--', ...checkout.paths)?.length === 0)
    const hub = isOnDisk ? open.hub : hubAt(checkout, commit)
    digests.set(commit, hub && digestsOf(hub, open.environment, blobsAt(checkout, commit ?? head.id, hub)))
  }
  return digests.get(commit)
}

/** Returns the files in this repository that the hub reads values from, by their path in it. */
function valuePathsOf({ folder, open }: Checkout, hub: Hub): Map<string, string> {
  const paths = valueFilesOf(hub).map((file) => [pathFrom(folder, realPath(file, open.files)), file] as const)
  return new Map(paths.filter(([path]) => !path.startsWith('../') && !isAbsolute(path)))
}

function blobsAt(checkout: Checkout, commit: string, hub: Hub): Map<string, string> {
  const files = valuePathsOf(checkout, hub)
  const listed = files.size === 0 ? '' : (run(checkout, 'ls-tree', ['-z', commit, '--', ...files.keys()]) ?? '')
  const blobs = listed.toString().matchAll(/ blob (\w+)\t([^\0]+)/g)
  return new Map(blobs.map(([, id = '', path = '']) => [files.get(path) ?? path, id]))
}

/** Files that the commit does not have, such as those of other repositories, are read from disk. */
function hubAt(checkout: Checkout, commit: string): Hub | undefined {
  if (run(checkout, 'cat-file', ['-e', commit]) === undefined) return undefined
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
