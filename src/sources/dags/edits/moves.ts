/**
 * Determines how to move a read, such as a top-level `Variable.get(…)`, so that it runs inside a task. The result is
 * plain data, so it stays valid after the syntax tree is freed.
 */
import type { Node } from '../parser.ts'
import { buildsDag, fullName, isBound, mentionsOf, type Module } from './module.ts'
import { everyUseElsewhere, type Project } from './project.ts'
import type { Read } from './reads.ts'
import type { Reason } from './reasons.ts'
import { runsInTask, startsTask, taskFunctionOf } from './task-only.ts'
import { type TemplateSite, templateSite } from './templates.ts'
import {
  ancestorsOf,
  field,
  holds,
  type LineStart,
  lineStartOf,
  parentAs,
  partsOf,
  removalOf,
  scopesOf,
  type Span,
  spanOf,
  topOf,
} from './tree.ts'

/**
 * A place in a task where the edited code will read a value. With `in-place`, the task already reads the value there.
 * With `copied`, the edit copies a top-level assignment into the task.
 */
export type TaskSite = {
  /** The offset of the enclosing task function. */
  readonly scope: number
  /**
   * Where to insert a line such as `connection = …`, so that this statement and later ones can share one lookup.
   * `block` is the offset of the enclosing block.
   */
  readonly lead: (LineStart & { readonly block: number }) | undefined
} & (
  | { readonly how: 'in-place'; readonly span: Span }
  | { readonly how: 'copied'; readonly to: LineStart; readonly before: string; readonly after: string }
)

export interface Move {
  readonly tasks: readonly TaskSite[]
  readonly templates: readonly TemplateSite[]
  readonly removal?: Span
}

/** Matches node types that evaluate each of their children exactly once. */
const UNCONDITIONAL =
  /^(?:expression_statement|return_statement|assignment|call|argument_list|keyword_argument|dictionary|pair|list|tuple|expression_list|parenthesized_expression|attribute|binary_operator|string|concatenated_string|interpolation|with_statement|with_clause|with_item|as_pattern)$/
const LOOKS_UP_NAMES = /\b(?:globals|locals|vars)\(\)(?!\[[^\n]*\]\s*=[^=])|(?<![\w.])(?:eval|exec)\(|\bsys\.modules\b/

export function moveOf(project: Project, module: Module, read: Read, node: Node, atParseTime: boolean): Move | Reason {
  if (read.fallback === undefined && isCaught(node, atParseTime)) return 'caught'
  if (!atParseTime) return inPlace(project, module, node)
  const assignment = parentAs(converted(module, node), 'assignment', 'right')
  if (assignment) return assigned(project, module, read, node, assignment)
  const site = templateSite(module, read, node)
  return typeof site === 'string' ? site : { tasks: [], templates: [site] }
}

const isCaught = (node: Node, byAnyHandler: boolean): boolean =>
  ancestorsOf(node)
    .filter((above) => holds(field(above, 'body'), node))
    .flatMap(partsOf)
    .filter(({ type, text }) => type === 'except_clause' || (type === 'with_clause' && /\bsuppress\(/.test(text)))
    .some(({ text }) => byAnyHandler || /\b(?:KeyError|LookupError|Airflow\w+)\b/.test(text.split(':')[0] ?? ''))

/** Returns the `int(…)` or `float(…)` call that wraps `node`, or `node` itself if it is not wrapped. */
function converted(module: Module, node: Node): Node {
  const call = node.parent?.type === 'argument_list' && node.parent.namedChildCount === 1 ? node.parent.parent : null
  const name = field(call, 'function')?.text ?? ''
  return call && /^(?:int|float)$/.test(name) && !module.spelled(name).some(isBound) ? call : node
}

function inPlace(project: Project, module: Module, node: Node): Move | Reason {
  const task = taskFunctionOf(project, module, node)
  if (task === undefined || !runsInTask(project, module, node)) return 'outside'
  const above = ancestorsOf(node)
  // `f"{x=}"` includes its own source code in the output, so editing the expression would change the string.
  if (above.some((one) => one.type === 'interpolation' && one.children.some(({ type }) => type === '='))) return 'form'
  const way = above.slice(
    0,
    above.findIndex(({ type }) => type === 'block'),
  )
  const statement = way.at(-1) ?? node
  const isSure = way.every(({ type }) => UNCONDITIONAL.test(type))
  const start = isSure ? lineStartOf(module.text, statement) : undefined
  const lead = start && { ...start, block: statement.parent?.startIndex ?? 0 }
  return { tasks: [{ how: 'in-place', scope: task.startIndex, span: spanOf(node), lead }], templates: [] }
}

function assigned(project: Project, module: Module, read: Read, node: Node, assignment: Node): Move | Reason {
  const target = field(assignment, 'left')
  const statement = assignment.parent
  if (target?.type !== 'identifier' || !scopesOf(node).every((scope) => buildsDag(module, scope))) return 'shape'
  const removal = statement && standsAlone(module, statement) ? removalOf(module.text, statement) : undefined
  const [scope] = scopesOf(node)
  const uses = mentionsOf(module, target.text).filter((use) => use.id !== target.id && holds(scope ?? module.root, use))
  const isImported = module.imports.some(
    ({ local, statement: line }) => local === target.text || (local === '*' && line.startIndex > node.startIndex),
  )
  if (removal === undefined || isImported || uses.some(isBound)) return 'assigned'
  if (LOOKS_UP_NAMES.test(module.text) || (scope === undefined && isExported(project, module, target.text)))
    return 'exported'
  if (uses.length === 0 && (read.kind !== 'connection' || !/\bDAG\(|@dag\b/.test(module.text))) return 'unused'

  const before = module.text.slice(assignment.startIndex, node.startIndex)
  const after = module.text.slice(node.endIndex, assignment.endIndex)
  const tasks = new Map<number, TaskSite>()
  const templates: TemplateSite[] = []
  for (const use of uses) {
    if (scopesOf(use).every((around) => buildsDag(module, around))) {
      const site = templateSite(module, read, use)
      if (typeof site === 'string') return site
      if (after !== '') return 'text'
      templates.push(site)
      continue
    }
    const task = taskFunctionOf(project, module, use)
    if (task === undefined) return 'outside'
    const body = field(task, 'body')
    const to = topOf(module.text, body)
    const hides = module.imports.some(
      ({ local, statement: line }) => holds(task, line) && node.text.startsWith(`${local}.`),
    )
    if (body === undefined || to === undefined || hides) return 'form'
    if (mayMutate(read, use) && !startsTask(module, task)) return 'shared'
    const lead = { ...to, block: body.startIndex }
    tasks.set(task.startIndex, { how: 'copied', scope: task.startIndex, lead, to, before, after })
  }
  if (
    tasks.size > 1 &&
    uses.some((use) => mayMutate(read, use)) &&
    !uses.every((use) => isInOwnProcess(project, module, use))
  )
    return 'shared'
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
