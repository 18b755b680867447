/** Traces each variable to those that `${NAME}` puts into it, in compose files and env files. */
import { append } from '../../../base/collections/groups.ts'
import { mentions } from '../../../base/text/mentions.ts'
import { parseEnvTemplates } from '../../../sources/read/compose/env-file.ts'
import { decodeText } from '../../../sources/read/index.ts'
import { environmentOf } from '../model/compose.ts'
import { SharedYaml } from '../model/shared-yaml.ts'
import type { Project } from '../project/project.ts'
import { composeFilesOf } from './env-edits.ts'
import type { EnvMove } from '../model/env-moves.ts'

export type Variable = Pick<EnvMove, 'name' | 'readers'>

export interface Origins {
  /** The variables of the env files, as they are written. */
  readonly inFiles: ReadonlyMap<string, string>
  /** Returns the compose lines that set a variable for its readers. */
  readonly linesOf: (variable: Variable) => readonly { readonly path: string; readonly text: string }[]
  /** Returns the variables that a variable is built from, including unset ones that have a default. */
  readonly sourcesOf: (variable: Variable) => string[]
}

export function originsOf(project: Project, envFiles: readonly string[]): Origins {
  const inFiles = new Map<string, string>()
  const templates = new Map<string, string>()
  for (const path of envFiles)
    for (const [name, { value, isLiteral }] of parseEnvTemplates(decodeText(project.draftedFile(path))).values) {
      inFiles.set(name, value.reveal())
      // Unlike Compose and shells, python-dotenv expands `${NAME}` in single quotes.
      const isExpanded = isLiteral !== true || (!project.hasContainers && value.reveal().includes('${'))
      templates.set(name, isExpanded ? value.reveal() : '')
    }
  const lines = new Map<string, { path: string; text: string }[]>()
  for (const path of composeFilesOf(project))
    project.draft.attempt(path, () => {
      const yaml = new SharedYaml(project.draft.read(path) || '{}')
      for (const service of yaml.keysAt(['services']))
        for (const [name, text] of environmentOf(yaml, service))
          append(lines, `${service} ${name}`, { path, text: text || `\${${name}}` })
    })
  const linesOf: Origins['linesOf'] = ({ name, readers }) =>
    readers.flatMap((one) => lines.get(`${one.name} ${name}`)?.at(-1) ?? [])
  const isSet = (name: string): boolean => inFiles.has(name) || project.env.get(name) !== undefined
  const inValue = (name: string): string[] => [...mentions([templates.get(name) ?? ''])].filter(isSet)
  const sourcesOf: Origins['sourcesOf'] = (variable) => {
    const written = linesOf(variable).flatMap(({ text }) => text.replaceAll('$$', '').match(/(?<=\$\{?)\w+/g) ?? [])
    const all = new Set([...written, ...inValue(variable.name)])
    for (const one of all) for (const next of inValue(one)) all.add(next)
    return [...all]
  }
  return { inFiles, linesOf, sourcesOf }
}
