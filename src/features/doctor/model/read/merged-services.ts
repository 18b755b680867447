/** Marks the compose services that run Airflow. The decision needs all files that define a service. */
import { posix } from 'node:path'
import { groupBy } from '../../../../base/collections/groups.ts'
import { chosenComposeFiles } from '../../../../sources/read/compose/chosen-files.ts'
import { mergedServices } from '../../../../sources/read/compose/services.ts'
import type { Finding } from '../../../../sources/read/found.ts'
import type { TextFiles } from '../../../../sources/read/text-files.ts'
import type { FileFacts, ProjectFiles, Service } from '../facts.ts'
import { withoutControlLines } from './file.ts'
import { firstError } from './tree.ts'

/** The compose reader needs absolute paths, but doctor's paths are relative to the project. */
const ROOT = '/project'

export function markAirflow({ services, unread }: FileFacts, project: Pick<ProjectFiles, 'paths' | 'read'>): Service[] {
  const files: TextFiles = {
    read(given, from = ROOT) {
      const path = posix.resolve(from, given)
      const shown = posix.relative(ROOT, path)
      const text = project.read(shown)
      return text === undefined ? undefined : { shown, path, bytes: Buffer.from(withoutControlLines(text)) }
    },
  }
  const options = { env: new Map<string, string>(), files }
  const folders = groupBy(project.paths, (path) => posix.dirname(path))
  const findings: Finding[] = []
  const marked = [...groupBy(services, ({ at }) => posix.join(ROOT, at.file))].flatMap(([path, own]) => {
    const folder = posix.dirname(path)
    const names = (folders.get(posix.dirname(own[0].at.file)) ?? []).map((one) => posix.basename(one))
    const usual = chosenComposeFiles(folder, names, options).map((name) => posix.resolve(folder, name))
    // Any other file stands alone if all its services have an image, and is otherwise applied over the usual files.
    const isWhole = own.every(({ isBuilt, image, extendsAnother }) => isBuilt || extendsAnother || image !== undefined)
    const stack = usual.includes(path) ? usual : isWhole ? [path] : [...usual, path]
    const opened = stack.flatMap((file) => files.read(file) ?? [])
    const merged = new Map(mergedServices(opened, options, findings).map(({ name, airflow }) => [name, airflow]))
    return own.map((one) => ({ ...one, isAirflow: merged.get(one.name) === 'yes' }))
  })
  // Doctor has already reported the other problems, when it read each file.
  const tooLarge = findings.find(({ code }) => code === 'import-too-large')
  if (tooLarge !== undefined) unread.push(...firstError(tooLarge.where.replace(/(?::\d+)+$/, ''), [tooLarge]))
  return marked
}
