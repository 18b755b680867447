/** Recognises a compose project, and names it to Compose as the user did. */
import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { isInside, realPath } from '../../base/system/programs.ts'
import type { Hub } from '../../hub/index.ts'

/** Compose chooses whatever is undefined or empty. */
export interface ComposeProject {
  readonly folder: string
  readonly name?: string | undefined
  /** In an inspected container, undefined only for the Astro CLI, whose compose file is built in. */
  readonly files?: readonly string[] | undefined
  readonly envFiles?: readonly string[] | undefined
}

export function composeFlags({ folder, name, files = [], envFiles = [] }: ComposeProject): string[] {
  return [
    ...(name === undefined ? [] : [`--project-name=${name}`]),
    ...(files.length === 0 ? [] : [`--project-directory=${folder}`]),
    ...files.map((file) => `--file=${file}`),
    ...envFiles.map((file) => `--env-file=${file}`),
  ]
}

/** Checks that `project` has the wanted name, if there is one, and was started with all of the wanted files. */
export function isProject(project: ComposeProject, { name, files = [] }: Partial<ComposeProject>): boolean {
  const uses = (file: string) => project.files?.map(realPath).includes(file) ?? dirname(file) === project.folder
  return (name ?? project.name) === project.name && files.map(realPath).every(uses)
}

/** Checks that `folder` is in the hub's folder, and not in another hub or git worktree below it. */
export function isInCheckout(hub: Pick<Hub, 'folder' | 'file'>, folder: string): boolean {
  const [root, marks] = [realPath(hub.folder), ['plenum.yaml', basename(hub.file), '.git']]
  for (let path = realPath(folder); path !== root; path = dirname(path))
    if (!isInside(root, path) || marks.some((name) => existsSync(join(path, name)))) return false
  return true
}
