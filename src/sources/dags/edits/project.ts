/**
 * Tracks a name through the files that import it. A file is parsed only if its imports mention the module that defines
 * the name.
 */
import type { CodeFile, DagFacts } from '../facts.ts'
import { modulePathOf, mountedModules } from '../mounts.ts'
import type { Node, ParsePython } from '../parser.ts'
import { fullName, mentionsOf, type Module, moduleOf } from './module.ts'
import { parentAs } from './tree.ts'

export interface Project {
  readonly python: readonly CodeFile[]
  /** The paths of the files that Airflow loads, excluding scripts and tests. */
  readonly dagCode: ReadonlySet<string>
  /** Returns the last part of each module name under which `file` may be imported. */
  namesOf(file: CodeFile): readonly string[]
  /** Returns the files that may import `file`. The result can include false positives. */
  importersOf(file: CodeFile): readonly CodeFile[]
  open<T>(file: CodeFile, read: (module: Module) => T): T
}

const IMPORT = /\b(?:from|import)\b(?:\\\r?\n|[^\n(])*(?:\((?:#.*|[^)])*)?/g

export function projectOf(files: readonly CodeFile[], dags: DagFacts, parse: ParsePython): Project {
  const python = files.filter(({ path }) => path.endsWith('.py'))
  const importers = new Map<string, Set<CodeFile>>()
  for (const file of python) {
    const lines = file.isExcerpt ? file.text : (file.text.match(IMPORT)?.join(' ') ?? '')
    const packages = /from\s*\.+\s*import/.test(lines) ? file.path : ''
    for (const word of `${lines} ${packages}`.split(/[^\p{L}\p{N}_]+/u))
      importers.set(word, (importers.get(word) ?? new Set<CodeFile>()).add(file))
  }
  const namesOf = ({ path }: CodeFile): string[] => [
    ...new Set([modulePathOf(path), ...mountedModules(path, dags.mounts)].map((name) => name.replace(/.*\//, ''))),
  ]
  return {
    python,
    dagCode: new Set(dags.files),
    namesOf,
    importersOf: (file) =>
      namesOf(file)
        .flatMap((name) => [...(importers.get(name) ?? [])])
        .filter((other) => other.path !== file.path),
    open: (file, read) => parse(file.text, (root) => read(moduleOf(file, root))),
  }
}

/**
 * Finds the places where other files import or use a top-level symbol defined in the file `home`. Returns true if all
 * of those places pass `accepts`.
 */
export function everyUseElsewhere(
  project: Project,
  home: CodeFile,
  name: string,
  accepts: (module: Module, use: Node) => boolean,
  seen: Set<string> = new Set(),
): boolean {
  if (seen.has(`${home.path} ${name}`)) return true
  seen.add(`${home.path} ${name}`)
  const names = project.namesOf(home)
  const isOurs = (dotted: string, end: string): boolean =>
    !dotted.startsWith('airflow.') && names.some((own) => `.${dotted}`.endsWith(`.${own}${end}`))
  return project.importersOf(home).every((file) =>
    project.open(file, (module) => {
      if (file.isExcerpt || module.root.hasError) return !file.text.includes(name)
      const asAttribute = module.spelled(name).every((node) => {
        const whole = parentAs(node, 'attribute', 'attribute')
        const dotted = fullName(module, whole)
        return whole === undefined || (dotted !== '' && !isOurs(dotted, `.${name}`)) || accepts(module, whole)
      })
      const follows = (local: string): boolean =>
        mentionsOf(module, local).every((use) => accepts(module, use)) &&
        everyUseElsewhere(project, file, local, accepts, seen)
      return (
        asAttribute &&
        module.imports.every(({ local, dotted, statement }) => {
          if (isOurs(dotted, '.*')) return follows(name)
          if (isOurs(dotted, `.${name}`)) return accepts(module, statement) && follows(local)
          // If the module object itself is passed around, for example to getattr, the code that receives it may access
          // any name in the module.
          return !isOurs(dotted, '') || mentionsOf(module, local).every((use) => parentAs(use, 'attribute', 'object'))
        })
      )
    }),
  )
}
