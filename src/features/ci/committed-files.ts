/**
 * Checks that every file named in a `file` reference will exist in the apply job. The job runs in a fresh clone, so it
 * has no git-ignored files unless the pipeline provides them.
 */
import { existsSync, realpathSync } from 'node:fs'
import { join, relative, sep } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { type Hub, type HubFiles, pipelineFile, pipelineName } from '../../hub/index.ts'
import { locateInRepository, trackedFiles } from './repository.ts'

const CODE = 'pipeline-file'
const HINT =
  'commit the file, or use an `env` reference if the contents are secret\nif a CI step or the runner provides the file, mention its path anywhere in the pipeline file to pass this check (a comment is enough)'

interface Options {
  readonly project?: string | undefined
  readonly observer: Observer
}

/**
 * Fails if the branch adds a reference to an uncommitted file, or removes a referenced file. If the target branch
 * already refers to the same uncommitted file, Plenum only warns, because the pipeline may be providing the file.
 * @throws {CommandError}
 */
export function requireCommittedFiles(
  open: OpenHub,
  base: { readonly hub: Hub; readonly files: HubFiles } | undefined,
  { project, observer }: Options,
): void {
  const before = new Set(base === undefined ? [] : filesOf(base.hub, project))
  const missing = uncommittedFiles(open, project)
  const added = missing.filter((path) => !before.has(path) || base?.files.read(path) !== undefined)
  if (added.length > 0) throw new CommandError(CODE, textOf(added), { hint: HINT })
  if (missing.length > 0) warn(observer, textOf(missing), HINT, CODE)
}

export function warnOfUncommittedFiles(open: OpenHub, { project, observer }: Options): void {
  const missing = uncommittedFiles(open, project)
  if (missing.length > 0) warn(observer, textOf(missing), HINT, CODE)
}

function textOf(paths: readonly string[]): string {
  return `the apply job needs ${paths.map((path) => shown(path)).join(', ')}, which git ignores or does not track`
}

function filesOf({ entries }: Hub, project: string | undefined): string[] {
  const own = entries.filter((entry) => project === undefined || entry.project === project)
  const paths = own.flatMap(({ fields }) =>
    [...fields.values()].flatMap((one) => (one.kind === 'file' ? one.path : [])),
  )
  return [...new Set(paths)].sort()
}

function uncommittedFiles(open: OpenHub, project: string | undefined): string[] {
  const { hub, environment } = open
  const paths = filesOf(hub, project)
  if (paths.length === 0) return []
  const { root, below } = locateInRepository(open)
  const tracked = trackedFiles(open)
  const fromRoot = (path: string): string => slashed(join(below, relative(hub.folder, path)))
  // A symlink counts as committed only if git tracks both the link and its target.
  const isCommitted = (path: string): boolean =>
    existsSync(path) &&
    tracked.has(slashed(relative(realpathSync(root), realpathSync(path)))) &&
    fromRoot(path)
      .split('/')
      .some((_, index, parts) => tracked.has(parts.slice(0, index + 1).join('/')))
  const name = pipelineName(hub, { environment, project })
  const edits = new FileEdits(open)
  const words = [pipelineFile('github', name), pipelineFile('gitlab', name), '.gitlab-ci.yml']
    .map((file) => ` ${edits.text(join(root, file))} `.replaceAll(/[\s"'`=<>;,()]+(?:\.\/)?/g, ' '))
    .join('')
  const isProvided = (path: string): boolean =>
    [path, fromRoot(path), slashed(relative(hub.folder, path))].some((one) => words.includes(` ${one} `))
  return paths.filter((path) => !isCommitted(path) && !isProvided(path))
}

function slashed(path: string): string {
  return path.replaceAll(sep, '/')
}
