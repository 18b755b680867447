/**
 * Examines each place where DAG code reads a value, as found by `readDagCode`. Determines where that code can be moved,
 * or why it must stay.
 */
import type { CodeFile, Use } from '../facts.ts'
import type { Node } from '../parser.ts'
import { defaultConnection } from './default-connection.ts'
import { type Candidate } from './entries.ts'
import type { Module } from './module.ts'
import { moveOf } from './moves.ts'
import type { Project } from './project.ts'
import { readOf } from './reads.ts'
import type { Reason } from './reasons.ts'
import type { Splice } from './tree.ts'
import type { EditOptions } from './contract.ts'
import { groupBy } from '../../../base/collections/groups.ts'

/** A finished edit that does not depend on any other file. */
export interface StandaloneEdit {
  readonly splices: readonly Splice[]
  readonly what: string
}

export type Outcome = Candidate | StandaloneEdit | Reason

const GENERATED =
  /auto-?generated|@generated|do not (?:edit|modify)|generated (?:file|code|automatically)|(?:#|"""|(?:file|dag|code) (?:is|was)|automatically)\s*generated/i
const CUSTOM_JINJA =
  /render_template_as_native_obj(?!\s*=\s*False)|jinja_environment_kwargs|template_undefined|user_defined_macros[^]*["'](?:var|conn)["']/
/** If at least this many files are identical except for their strings and numbers, they are assumed to be generated. */
const MIN_GENERATED_FILES = 10

export function survey(project: Project, uses: readonly Use[], options: EditOptions): Map<Use, Outcome> {
  const byFile = groupBy(
    uses.filter(({ how }) => how === 'read'),
    ({ file }) => file,
  )
  const files = project.python.filter(({ path }) => byFile.has(path))
  const shapes = groupBy(files, ({ text }) => text.replaceAll(/"[^"\n]*"|'[^'\n]*'|\d+/g, ''))
  const alike = new Set([...shapes.values()].filter(({ length }) => length >= MIN_GENERATED_FILES).flat())
  const written = uses.filter(({ how }) => how === 'written')
  const hasOwnJinja = project.python.some(({ text }) => CUSTOM_JINJA.test(text))

  const outcomeOf = (module: Module, use: Use, node: Node | undefined): Outcome => {
    if (options.stays?.(use)) return 'accepted'
    const read = node && readOf(module, node)
    if (node === undefined || read?.name !== use.id || read.kind !== use.kind) return 'form'
    if (read.name.startsWith('AIRFLOW_CONN_'))
      return (project.importersOf(module).length === 0 && defaultConnection(module, node)) || 'replaced'
    if (written.some((write) => mayReferTo(write, use))) return 'written'
    if (read.kind === 'environment' && loadsWithoutAirflow(project, module)) return 'outside'
    const move = moveOf(project, module, read, node, use.atParseTime)
    if (typeof move === 'string') return move
    if (move.templates.length > 0 && hasOwnJinja && !hasPlainDag(project, module)) return 'jinja'
    if (move.templates.length > 0 && options.holdJinja?.has(read.name)) return 'rendered'
    return { ...move, read, path: use.file, text: node.text }
  }

  const outcomes = new Map<Use, Outcome>()
  for (const file of files) {
    project.open(file, (module) => {
      const isGenerated = alike.has(file) || GENERATED.test(file.text.split(/^(?:import|from) /m, 1)[0] ?? '')
      const barred = module.root.hasError ? 'syntax' : isGenerated && 'generated'
      const nodes = groupBy(
        module.root.descendantsOfType(['call', 'subscript']),
        ({ startPosition: { row, column } }) => `${row + 1} ${column + 1}`,
      )
      for (const use of byFile.get(file.path) ?? []) {
        // In `Variable.get("a").strip()`, several nodes start at the same position. The innermost call,
        // `Variable.get("a")`, is the one that reads the value.
        outcomes.set(use, barred || outcomeOf(module, use, nodes.get(`${use.line} ${use.column}`)?.at(-1)))
      }
    })
  }
  return outcomes
}

/** Checks whether `use`, whose id may be partly computed, could refer to the value with this kind and id. */
export function mayReferTo(use: Use, { kind, id }: Pick<Use, 'kind' | 'id'>): boolean {
  if (use.kind === 'environment' && kind !== 'environment')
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

/**
 * Checks whether the module has no Airflow import and may be loaded by a script. The script may run where Airflow is
 * not installed, so adding an Airflow import could break it.
 */
const loadsWithoutAirflow = (project: Project, module: Module): boolean =>
  !module.imports.some(({ dotted }) => /^airflow\b/.test(dotted)) &&
  (module.text.includes('__main__') ||
    project
      .importersOf(module)
      .some(({ path, text }) => !project.dagCode.has(path) || /virtualenv|external_?python/i.test(text)))
