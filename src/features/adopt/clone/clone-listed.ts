/**
 * Finds a clone's values for the secrets that plenum.yaml lists under `env_vars` or `airflow.options`. The rules are in
 * `model/listed-values.ts`. This file reads the project's files for them, and builds the entry.
 */
import { posix } from 'node:path'
import { groupBy } from '../../../base/collections/groups.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { decodeText } from '../../../base/text/index.ts'
import type { Hub } from '../../../hub/index.ts'
import { parseEnvTemplates } from '../../../sources/read/compose/env-file.ts'
import type { ImportedEntry } from '../../../sources/read/index.ts'
import { projectFiles } from '../../doctor/index.ts'
import { diskFilesWith } from '../../import/index.ts'
import { isKeyFile } from '../model/file-secrets.ts'
import type { Project } from '../project/project.ts'
import { NEW_KEYS } from './earlier-sources.ts'
import { type Found, imported, type Variables, type Wanted } from './model/given-values.ts'
import { chooseFields, type FieldValue } from './model/listed-values.ts'

/** Matches a compose line that only passes on another variable: `$NAME`, `${NAME}` or `${NAME:-}`. */
const PASSED_ON = /^\$\{?(\w+)(?::?-)?\}?$/

/** Returns the secret with the fields that `stored` lacks and some source has, or undefined if there are none. */
export function listedSecret(
  project: Project,
  hub: Hub,
  entry: Wanted,
  sources: readonly Variables[],
  stored?: ImportedEntry['data'],
): Found | undefined {
  const values = chooseFields(entry, {
    hub,
    sources,
    stored,
    readKeyFile: (given) => keyFileAt(project, given),
    isLeftEmpty: (name) => isLeftEmpty(project, name),
  })
  if (values.length === 0) return undefined
  const data = sensitive(Object.fromEntries(values.map(({ field, text }) => [field, text])))
  return { entry: { ...imported(entry, data), addsFields: stored !== undefined }, from: describeSources(values) }
}

/** For example, "A_KEY, B_KEY in .env; C_KEY in the environment". */
function describeSources(values: readonly FieldValue[]): string {
  return [...groupBy(values, ({ where }) => where)]
    .map(
      ([where, own]) => `${own.map(({ name }) => name).join(', ')} ${where === NEW_KEYS.where ? 'as' : 'in'} ${where}`,
    )
    .join('; ')
}

/** Whether an env file has `NAME=` for the variable, or for the one that its compose line passed on. */
function isLeftEmpty(project: Project, name: string): boolean {
  const passedOn = PASSED_ON.exec(project.moveRecord().get(name) ?? '')?.[1] ?? name
  const files = [project.at(project.draft.dotenv), ...project.containers().flatMap(({ envFiles }) => envFiles)]
  return [...new Set(files)].some((file) => {
    const { values } = parseEnvTemplates(decodeText(project.originalFile(project.pathOf(file))))
    return [name, passedOn].some((one) => values.get(one)?.value.reveal() === '')
  })
}

/**
 * Returns a key file's content. `given` is the key itself, its path on this machine, or its path in a container, which
 * stands for the project's only file of that name.
 */
export function keyFileAt(project: Project, given: string): string | undefined {
  if (isKeyFile('key.json', given)) return given
  const { paths } = projectFiles(project.folder, project.env.all())
  const namesakes = paths.filter((path) => posix.basename(path) === posix.basename(given))
  for (const path of namesakes.length === 1 ? [given, ...namesakes] : [given]) {
    const file = diskFilesWith(new Map()).read(project.at(path))
    if (file === undefined) continue
    const text = decodeText(file)
    if (isKeyFile(file.path, text) || isKeyFile('key.json', text)) return text
  }
  return undefined
}
