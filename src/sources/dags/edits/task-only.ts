/**
 * Verifies that a function only ever runs in an Airflow task process. Every use of the function must be a recognized
 * task entry point.
 *
 * It is not enough to know that the function never runs at parse time. It could still run in a script, a test or a
 * virtualenv task, where it cannot read secrets through Airflow.
 */
import type { Node } from '../parser.ts'
import { decoratorsOf, fullName, mentionsOf, type Module } from './module.ts'
import { everyUseElsewhere, type Project } from './project.ts'
import { field, holds, parentAs, scopesOf } from './tree.ts'

const TASK = /^(?:task(?:\.(?:python|branch|short_circuit|sensor|bash))?|setup|teardown)$/
const RUNS_CALLABLE =
  /^airflow\..*\.(?:PythonOperator|BranchPythonOperator|ShortCircuitOperator|PythonSensor)(?:\.partial)?$/

const taskOnlyCache = new WeakMap<Project, Map<string, boolean>>()

/** Returns the outermost enclosing function that runs only in tasks. */
export function taskFunctionOf(project: Project, module: Module, node: Node): Node | undefined {
  const scopes = scopesOf(node)
  // Skip async functions: Airflow's lookups are blocking and would stall the event loop.
  if (!project.dagCode.has(module.path) || scopes.some((scope) => scope.firstChild?.type === 'async')) return undefined
  return scopes.findLast((scope) => scope.type === 'function_definition' && isTaskOnly(project, module, scope))
}

/**
 * Checks whether the node runs directly in the task process. If a task passes a function to other code, that function
 * may run in a worker pool or on Spark instead.
 */
function runsInTask(project: Project, module: Module, node: Node): boolean {
  const [scope] = scopesOf(node)
  return (
    scope?.type === 'function_definition' &&
    taskFunctionOf(project, module, node) !== undefined &&
    isTaskOnly(project, module, scope)
  )
}

/**
 * Checks whether the function is called only by Airflow, to start a task. Each task has its own process, so such a
 * function never runs twice in one process.
 */
export function startsTask(module: Module, definition: Node): boolean {
  const uses = usesOf(module, definition)
  return isTask(module, definition) || (uses.length > 0 && uses.every((use) => isPythonCallable(module, use)))
}

function isTask(module: Module, definition: Node): boolean {
  const decorators = decoratorsOf(module, definition)
  return decorators.length > 0 && decorators.every((name) => TASK.test(name))
}

function isTaskOnly(project: Project, module: Module, definition: Node): boolean {
  const known = taskOnlyCache.get(project) ?? new Map<string, boolean>()
  const key = `${module.path} ${definition.startIndex}`
  if (!known.has(key)) {
    // Cache `false` first, so that mutually recursive functions do not count as task-only.
    taskOnlyCache.set(project, known.set(key, false))
    known.set(key, checkTaskOnly(project, module, definition))
  }
  return known.get(key) === true
}

function checkTaskOnly(project: Project, module: Module, definition: Node): boolean {
  const staysWrapped = (user: Module, use: Node): boolean =>
    project.dagCode.has(user.path) &&
    !/^(?:function|__wrapped__)$/.test(field(parentAs(use, 'attribute', 'object'), 'attribute')?.text ?? '')
  if (isTask(module, definition)) return everyUse(project, module, definition, staysWrapped)
  const [owner] = scopesOf(definition)
  if (owner?.type === 'class_definition') {
    const name = field(definition, 'name')?.text ?? ''
    const isEntry =
      /^(?:execute|poke)$/.test(name) && /(?:Operator|Sensor)\b/.test(field(owner, 'superclasses')?.text ?? '')
    if (!isEntry) return isTaskOnly(project, module, owner)
    return !module.text.includes('__main__') && everyUse(project, module, owner, staysWrapped)
  }
  if (decoratorsOf(module, definition).length > 0) return false
  let isUsed = false
  const isAccepted = everyUse(project, module, definition, (user, use) => {
    if (!project.dagCode.has(user.path)) return false
    if (use.type === 'import_from_statement' || use.parent?.type === 'type') return true
    if (user === module && holds(definition, use)) return true
    isUsed = true
    const called = parentAs(parentAs(use, 'attribute', 'object') ?? use, 'call', 'function')
    return isPythonCallable(user, use) || (called !== undefined && runsInTask(project, user, use))
  })
  // Reject a hook that defines either method matched below. Airflow's web server can find the hook by its conn_type and
  // call these methods outside any task.
  return isAccepted && isUsed && !/\bdef (?:test_connection|get_connection_form_widgets)\b/.test(definition.text)
}

function usesOf(module: Module, definition: Node): Node[] {
  const name = field(definition, 'name')
  const [scope = module.root] = scopesOf(definition)
  return mentionsOf(module, name?.text ?? '').filter((use) => use.id !== name?.id && holds(scope, use))
}

const everyUse = (
  project: Project,
  module: Module,
  definition: Node,
  accepts: (user: Module, use: Node) => boolean,
): boolean =>
  usesOf(module, definition).every((use) => accepts(module, use)) &&
  (scopesOf(definition).length > 0 ||
    everyUseElsewhere(project, module, field(definition, 'name')?.text ?? '', accepts))

function isPythonCallable(module: Module, use: Node): boolean {
  const argument = parentAs(use, 'keyword_argument', 'value')
  const operator = fullName(module, field(argument?.parent?.parent, 'function'))
  return field(argument, 'name')?.text === 'python_callable' && RUNS_CALLABLE.test(operator)
}
