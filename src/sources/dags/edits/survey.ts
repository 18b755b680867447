/** Examines each place where DAG code reads a value, as found by `readDagCode`, and plans the edits that are safe. */
import type { CodeFile, Use } from '../facts.ts'
import type { Node } from '../parser.ts'
import { defaultConnection } from './default-connection.ts'
import type { Module } from './module.ts'
import { type Move, moveOf } from './moves.ts'
import type { Project } from './project.ts'
import { type Read, readOf } from './reads.ts'
import type { Splice } from './tree.ts'
import { groupBy } from '../../../base/collections/groups.ts'

export interface MovedRead extends Move {
  readonly read: Read
}

/** A read of an `AIRFLOW_CONN_` variable that gives way to `default_args`. */
interface ReplacedRead {
  readonly read: Read
  readonly splices: readonly Splice[]
}

export type Edit = MovedRead | ReplacedRead

const GENERATED =
  /auto-?generated|@generated|do not (?:edit|modify)|generated (?:file|code|automatically)|(?:#|"""|(?:file|dag|code) (?:is|was)|automatically)\s*generated/i
const CUSTOM_JINJA =
  /render_template_as_native_obj(?!\s*=\s*False)|jinja_environment_kwargs|template_undefined|user_defined_macros[^]*["'](?:var|conn)["']/
/** If at least this many files are identical except for their strings and numbers, they are assumed to be generated. */
const MIN_GENERATED_FILES = 10

/** Returns the edits for each file that has any. */
export function survey(project: Project, uses: readonly Use[], stays: (read: Use) => boolean): Map<CodeFile, Edit[]> {
  const byFile = groupBy(
    uses.filter(({ how }) => how === 'read'),
    ({ file }) => file,
  )
  const files = project.python.filter(({ path }) => byFile.has(path))
  const shapes = groupBy(files, ({ text }) => text.replaceAll(/"[^"\n]*"|'[^'\n]*'|\d+/g, ''))
  const alike = new Set([...shapes.values()].filter(({ length }) => length >= MIN_GENERATED_FILES).flat())
  const written = uses.filter(({ how }) => how === 'written')
  const hasOwnJinja = project.python.some(({ text }) => CUSTOM_JINJA.test(text))

  const editOf = (module: Module, use: Use, node: Node | undefined): Edit | undefined => {
    if (node === undefined || stays(use)) return undefined
    const read = readOf(module, node)
    if (read?.name !== use.id || read.kind !== use.kind) return undefined
    if (read.name.startsWith('AIRFLOW_CONN_')) {
      // A file that imports this one may rely on the environment variable that it sets.
      if (project.importersOf(module).length > 0) return undefined
      const splices = defaultConnection(module, read, node)
      return splices && { read, splices }
    }
    if (read.kind === 'environment' || !use.atParseTime) return undefined
    // If the project also sets the value, a later read could give another result.
    if (written.some((write) => mayReferTo(write, read))) return undefined
    const move = moveOf(project, module, read, node)
    if (move === undefined) return undefined
    if (move.templates.length > 0 && hasOwnJinja && !hasPlainDag(project, module)) return undefined
    return { ...move, read }
  }

  const editsOf = (module: Module): Edit[] => {
    if (module.root.hasError) return []
    const nodes = groupBy(
      module.root.descendantsOfType(['call', 'subscript']),
      ({ startPosition: { row, column } }) => `${row + 1} ${column + 1}`,
    )
    const reads = byFile.get(module.path) ?? []
    // In `Variable.get("a").strip()`, several nodes start at the same position. The innermost call,
    // `Variable.get("a")`, is the one that reads the value.
    return reads.flatMap((use) => editOf(module, use, nodes.get(`${use.line} ${use.column}`)?.at(-1)) ?? [])
  }

  const planned = new Map<CodeFile, Edit[]>()
  for (const file of files) {
    const isGenerated = alike.has(file) || GENERATED.test(file.text.split(/^(?:import|from) /m, 1)[0] ?? '')
    if (isGenerated) continue
    const edits = project.open(file, editsOf)
    if (edits.length > 0) planned.set(file, edits)
  }
  return planned
}

/** Checks whether `use`, whose id may be partly computed, could refer to the variable or connection that is read. */
function mayReferTo(use: Use, { kind, name: id }: Read): boolean {
  if (use.kind === 'environment')
    return use.id === `AIRFLOW_${kind === 'variable' ? 'VAR' : 'CONN'}_${id.toUpperCase()}`
  if (use.kind !== kind || !use.id.includes('*')) return use.kind === kind && use.id === id
  const known = use.id.split('*')
  return id.startsWith(known[0] ?? '') && id.endsWith(known.at(-1) ?? '')
}

/**
 * Checks whether the file creates its own DAG with the default Jinja settings. To be sure of that, all of the DAG's
 * arguments must be visible in the code.
 */
const hasPlainDag = (project: Project, file: CodeFile): boolean =>
  /\bDAG\(|@dag\b/.test(file.text) &&
  !CUSTOM_JINJA.test(file.text) &&
  !/\*\*(?!kwargs|context)\w/.test(file.text) &&
  project.importersOf(file).length === 0
