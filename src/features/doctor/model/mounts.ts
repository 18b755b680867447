/** Finds where the project's compose files put its code in Airflow's containers. */
import { posix } from 'node:path'
import { groupBy } from '../../../base/collections/groups.ts'
import type { CodeMount } from '../../../sources/dags/index.ts'
import { chosenComposeFiles, codeMountsOf, readContainers, type TextFiles } from '../../../sources/read/index.ts'
import type { Service } from './facts.ts'
import { isSample } from './places.ts'

/** The compose reader needs absolute paths, so the project is given a folder that does not exist on disk. */
const ROOT = '/project'

export function findCodeMounts(services: readonly Service[], read: (path: string) => string | undefined): CodeMount[] {
  const files: TextFiles = {
    read(given, from = ROOT) {
      const path = posix.resolve(from, given)
      const shown = posix.relative(ROOT, path)
      const text = read(shown)
      return text === undefined ? undefined : { path, shown, bytes: Buffer.from(text) }
    },
  }
  const composeFiles = new Set(services.flatMap(({ at }) => (isSample(at) ? [] : posix.join(ROOT, at.file))))
  const containers = [...groupBy([...composeFiles], (path) => posix.dirname(path))].flatMap(([folder, paths]) => {
    const options = { env: new Map([['PWD', folder]]), files }
    const names = paths.map((path) => posix.basename(path))
    const usual = chosenComposeFiles(folder, names, options)
    // Any other file is either a project of its own or an overlay for the usual files.
    const others = names.filter((name) => !usual.includes(name)).map((name) => [...usual, name])
    return [usual, ...others].flatMap((project) =>
      readContainers(
        project.flatMap((name) => files.read(name, folder) ?? []),
        options,
      ),
    )
  })
  return codeMountsOf(containers, (file) => posix.relative(ROOT, file))
}
