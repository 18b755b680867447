/**
 * Determines how to move a read, such as a top-level `Variable.get(…)`, so that it runs inside a task. The result is
 * plain data, so it stays valid after the syntax tree is freed.
 */
import type { Node } from '../parser.ts'
import { buildsDag, fullName, isBound, mentionsOf, type Module } from './module.ts'
import { everyUseElsewhere, type Project } from './project.ts'
import type { Read } from './reads.ts'
import { startsTask, taskFunctionOf } from './task-only.ts'
import { type TemplateSite, templateSite } from './templates.ts'
import {
  ancestorsOf,
  field,
  holds,
  type LineStart,
  parentAs,
  partsOf,
  removalOf,
  scopesOf,
  type Span,
  topOf,
} from './tree.ts'

/** An assignment that is copied to the top of a task function. */
interface TaskSite extends LineStart {
  readonly code: string
}

export interface Move {
  readonly tasks: readonly TaskSite[]
  readonly templates: readonly TemplateSite[]
  readonly removal?: Span
}

const LOOKS_UP_NAMES = /\b(?:globals|locals|vars)\(\)(?!\[[^\n]*\]\s*=[^=])|(?<![\w.])(?:eval|exec)\(|\bsys\.modules\b/

/** Returns the move for a read that runs at parse time, or undefined if moving it could change the DAG's behaviour. */
export function moveOf(project: Project, module: Module, read: Read, node: Node): Move | undefined {
  if (read.fallback === undefined && isCaught(node)) return undefined
  const assignment = parentAs(converted(module, node), 'assignment', 'right')
  if (assignment) return assigned(project, module, read, node, assignment)
  const site = templateSite(module, read, node)
  return site && { tasks: [], templates: [site] }
}

const isCaught = (node: Node): boolean =>
  ancestorsOf(node)
    .filter((above) => holds(field(above, 'body'), node))
    .flatMap(partsOf)
    .some(({ type, text }) => type === 'except_clause' || (type === 'with_clause' && /\bsuppress\(/.test(text)))

/** Returns the `int(…)` or `float(…)` call that wraps `node`, or `node` itself if it is not wrapped. */
function converted(module: Module, node: Node): Node {
  const call = node.parent?.type === 'argument_list' && node.parent.namedChildCount === 1 ? node.parent.parent : null
  const name = field(call, 'function')?.text ?? ''
  return call && /^(?:int|float)$/.test(name) && !module.spelled(name).some(isBound) ? call : node
}

function assigned(project: Project, module: Module, read: Read, node: Node, assignment: Node): Move | undefined {
  const target = field(assignment, 'left')
  const statement = assignment.parent
  if (target?.type !== 'identifier' || !scopesOf(node).every((scope) => buildsDag(module, scope))) return undefined
  const removal = statement && standsAlone(module, statement) ? removalOf(module.text, statement) : undefined
  const [scope] = scopesOf(node)
  const uses = mentionsOf(module, target.text).filter((use) => use.id !== target.id && holds(scope ?? module.root, use))
  const isImported = module.imports.some(
    ({ local, statement: line }) => local === target.text || (local === '*' && line.startIndex > node.startIndex),
  )
  if (removal === undefined || isImported || uses.some(isBound)) return undefined
  if (LOOKS_UP_NAMES.test(module.text) || (scope === undefined && isExported(project, module, target.text)))
    return undefined
  // An unused read may be meant to check that the value exists. Only remove one of a connection, in a DAG file.
  if (uses.length === 0 && (read.kind !== 'connection' || !/\bDAG\(|@dag\b/.test(module.text))) return undefined

  const isConverted = node.endIndex < assignment.endIndex
  const tasks = new Map<number, TaskSite>()
  const templates: TemplateSite[] = []
  for (const use of uses) {
    if (scopesOf(use).every((around) => buildsDag(module, around))) {
      const site = templateSite(module, read, use)
      // A template always produces a string, so it cannot replace a number.
      if (site === undefined || isConverted) return undefined
      templates.push(site)
      continue
    }
    const task = taskFunctionOf(project, module, use)
    if (task === undefined) return undefined
    const to = topOf(module.text, field(task, 'body'))
    const hides = module.imports.some(
      ({ local, statement: line }) => holds(task, line) && node.text.startsWith(`${local}.`),
    )
    if (to === undefined || hides) return undefined
    if (mayMutate(read, use) && !startsTask(module, task)) return undefined
    tasks.set(task.startIndex, { ...to, code: assignment.text })
  }
  if (
    tasks.size > 1 &&
    uses.some((use) => mayMutate(read, use)) &&
    !uses.every((use) => isInOwnProcess(project, module, use))
  )
    return undefined
  return { tasks: [...tasks.values()], templates, removal }
}

function isInOwnProcess(project: Project, module: Module, use: Node): boolean {
  const task = taskFunctionOf(project, module, use)
  return task === undefined || startsTask(module, task)
}

/**
 * Checks whether a statement can be moved. It must always run when its file or DAG loads, and moving it must not leave
 * an empty block.
 */
function standsAlone(module: Module, statement: Node): boolean {
  const opensDag = (node: Node): boolean =>
    node.type === 'with_statement' &&
    partsOf(partsOf(node)[0]).every((item) =>
      /^airflow\.(?:.*\.)?(?:DAG|TaskGroup)$/.test(
        fullName(module, field(item.descendantsOfType('call')[0], 'function')),
      ),
    )
  const isRead = (node: Node): boolean => /^[^=(]*=[^=]*?\b(?:get\w*\(|environ\[)/.test(node.text)
  return (
    statement.type === 'expression_statement' &&
    ancestorsOf(statement).every((above) => /^(?:module|block|\w+_definition)$/.test(above.type) || opensDag(above)) &&
    (statement.parent?.type === 'module' || !partsOf(statement.parent).every(isRead))
  )
}

const isExported = (project: Project, module: Module, name: string): boolean =>
  module.spelled('__all__').length > 0 || !everyUseElsewhere(project, module, name, () => false)

/**
 * Checks whether the code at `use` may mutate the dict or connection that was read. Passing it to other code counts as
 * a possible mutation.
 */
function mayMutate(read: Read, use: Node): boolean {
  if (read.kind !== 'connection') return read.isJson || /[[{]/.test(read.fallback ?? '')
  const attribute = parentAs(use, 'attribute', 'object')
  return attribute === undefined || isBound(attribute) || attribute.text.includes('.set_')
}
