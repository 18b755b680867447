/** Finds the names that docker compose gives to a project and its volumes. */
import { basename, dirname } from 'node:path'
import type { YamlNode } from '../located-tree.ts'
import type { TextFile } from '../text-files.ts'
import { documentsOf } from './documents.ts'
import type { ComposeOptions } from './index.ts'
import { interpolate } from './interpolation.ts'
import { projectScope } from './scope.ts'

export interface ProjectNames {
  /** The project's name, unless `-p` overrides it. */
  readonly project: string
  /** The volumes that are external or have a name of their own. They may lack the project's label. */
  readonly volumes: readonly string[]
}

export function readProjectNames(files: readonly TextFile[], options: ComposeOptions): ProjectNames {
  const folder = dirname(files[0]?.path ?? '')
  const { lookup, budget } = projectScope({ folder, findings: [], ...options })
  const at = (node: YamlNode | undefined, key: string): YamlNode | undefined =>
    node?.kind === 'map' ? node.entries.get(key)?.node : undefined
  const nameIn = (node: YamlNode | undefined): string | undefined => {
    const name = at(node, 'name')
    const result = name?.kind === 'scalar' ? interpolate(name.text, lookup, budget) : undefined
    return result?.kind === 'text' ? result.text : undefined
  }
  const roots = files.flatMap((file) => documentsOf(file, []))
  const project = lookup('COMPOSE_PROJECT_NAME') || roots.map(nameIn).findLast(Boolean) || basename(folder)
  return {
    project: project.toLowerCase().replaceAll(/^[^a-z\d]+|[^\w-]/g, ''),
    volumes: roots
      .map((root) => at(root, 'volumes'))
      .flatMap((volumes) => (volumes?.kind === 'map' ? [...volumes.entries] : []))
      .flatMap(([key, { node }]) => nameIn(node) ?? nameIn(at(node, 'external')) ?? (at(node, 'external') ? key : [])),
  }
}
