/**
 * Finds the ids that DAG code passes to wrappers. A wrapper is a helper function in the project, such as
 * `get_secret(id)`, that reads or writes a value by id.
 */
import type { Follower, Value } from './follow.ts'
import { accessesOf, type Reference } from './references.ts'
import { type Call, type Item, type Scope, UNKNOWN } from './scopes.ts'

/** The maximum depth of nested wrapper calls to follow. */
const MAX_DEPTH = 3

export function wrappedBy(code: Follower, from: Value, call: Call, callee: Scope): Reference[] {
  const inside = { it: UNKNOWN, scope: callee, entered: { callee, call, from } }
  const found = openSteps(code, callee, MAX_DEPTH).flatMap(({ step, open }) =>
    referencesOf(code, inside, step, MAX_DEPTH).filter(({ id }) => id !== '*' && !open.includes(id)),
  )
  // A wrapper may read one id twice, for example with and without a default.
  return [...new Map(found.map((one) => [`${one.kind} ${one.how} ${one.id}`, one])).values()]
}

function referencesOf(code: Follower, here: Value, step: Call | Item, depth: number): Reference[] {
  const called = { ...here, it: step.of }
  const direct = accessesOf(code, here, step, code.nameOf(called))
  if (direct.length > 0 || step.is !== 'call' || depth === 1) return direct
  const callee = code.calleeOf(called)
  if (callee === undefined) return []
  const inside = { it: UNKNOWN, scope: callee, entered: { callee, call: step, from: here } }
  return openSteps(code, callee, depth - 1).flatMap((one) => referencesOf(code, inside, one.step, depth - 1))
}

interface OpenStep {
  readonly step: Call | Item
  /**
   * The ids that this call or subscript looks up, such as `*_key`. A `*` stands for an unknown part, which may come
   * from an argument of the enclosing function.
   */
  readonly open: readonly string[]
}

const openStepsOf = new WeakMap<Scope, (readonly OpenStep[])[]>()

/**
 * Returns the calls and subscripts in a function that look up a partly unknown id. The caller's arguments may supply
 * the rest of the id.
 */
function openSteps(code: Follower, scope: Scope, depth: number): readonly OpenStep[] {
  if (scope.parameters.length === 0) return []
  const byDepth = openStepsOf.get(scope) ?? []
  openStepsOf.set(scope, byDepth)
  byDepth[depth] ??= scope.steps.flatMap((step) => {
    const open = referencesOf(code, { it: step, scope }, step, depth).map(({ id }) => id)
    return open.some((id) => id.includes('*')) ? { step, open } : []
  })
  return byDepth[depth]
}
