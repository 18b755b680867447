/**
 * Expands `$NAME` and `${NAME…}` in compose files and their env files, following the interpolation rules of the Compose
 * specification.
 *
 *   $NAME ${NAME}          the value, or an empty string if unset
 *   ${NAME:-d} ${NAME-d}   the value, or d if unset (with the colon: unset or empty)
 *   ${NAME:?m} ${NAME?m}   the value, or an error if unset (with the colon: unset or empty)
 *   ${NAME:+a} ${NAME+a}   a if set (with the colon: set and not empty), otherwise an empty string
 *   $$                     a literal dollar sign
 *
 * d, a and m may contain nested references and balanced braces, such as JSON. Any other dollar sign is literal. A
 * variable's value is not expanded again. Other shell syntax, such as `${NAME/x/y}`, is an error.
 *
 * Invariant: messages never include the name of an unset variable. A string such as `x$Lantern9` is usually a password,
 * so the "name" would reveal part of it.
 */
import type { ExpansionBudget } from '../../../base/text/expansion-budget.ts'
import { mergeTraces, type Trace, type TraceOf } from '../variable-trace.ts'

/** Returns the value of a variable, or undefined if it is not set. */
export type Lookup = (name: string) => string | undefined

export type Interpolated =
  | {
      readonly kind: 'text'
      readonly text: string
      /** The variables whose values were substituted, in order. */
      readonly used: readonly string[]
      /** Whether the template refers to an unset variable that has no default. */
      readonly hasUnset: boolean
      /**
       * The optional variables that were unset or empty. A variable is optional if it is written as `${NAME:-default}`
       * or `${NAME:+alternative}`.
       */
      readonly defaulted: readonly string[]
      /** The variables for which `${NAME:+alternative}` expanded to the alternative, because `NAME` was set. */
      readonly tested: readonly string[]
      /** Whether a substituted value or default was the empty string. */
      readonly hasEmpty: boolean
    }
  /** The variable in a `${NAME?…}` is not set. */
  | { readonly kind: 'required' }
  | { readonly kind: 'malformed' }
  | { readonly kind: 'too-large' }

interface Names {
  readonly budget: ExpansionBudget
  readonly used: string[]
  readonly defaulted: string[]
  readonly tested: string[]
  hasUnset: boolean
  hasEmpty: boolean
}

/** The maximum nesting depth. It is far above what real files need, and prevents a stack overflow. */
const MAX_DEPTH = 100
const NAME = /[_a-zA-Z][_a-zA-Z0-9]*/y
const OPERATOR = /:?[-?+]/y

export function interpolate(template: string, lookup: Lookup, budget: ExpansionBudget): Interpolated {
  const names: Names = { budget, used: [], defaulted: [], tested: [], hasUnset: false, hasEmpty: false }
  try {
    const text = expand(template, lookup, names, 0)
    const { used, defaulted, tested, hasUnset, hasEmpty } = names
    return { kind: 'text', text, used: [...new Set(used)], defaulted, tested, hasUnset, hasEmpty }
  } catch (error) {
    if (error instanceof InterpolationError) return error.because
    throw error
  }
}

export function traceOfText(result: Extract<Interpolated, { kind: 'text' }>, traceOf: TraceOf): Trace {
  const { used, defaulted, tested, hasUnset, hasEmpty } = result
  return mergeTraces([
    ...used.map(traceOf),
    ...tested.map((name): Trace => ({ ...traceOf(name), hasEmpty: false })),
    { fromShell: defaulted, hasEmpty: hasEmpty || hasUnset },
  ])
}

/** Thrown to abort the recursive expansion. Never leaves this file. */
class InterpolationError extends Error {
  readonly because: Exclude<Interpolated, { kind: 'text' }>

  constructor(because: InterpolationError['because']) {
    super(because.kind)
    this.because = because
  }
}

function expand(template: string, lookup: Lookup, names: Names, depth: number): string {
  if (depth > MAX_DEPTH) throw new InterpolationError({ kind: 'malformed' })
  let text = ''
  let from = 0
  for (;;) {
    const dollar = template.indexOf('$', from)
    if (dollar === -1) return text + template.slice(from)
    text += template.slice(from, dollar)
    const next = template.charAt(dollar + 1)
    const name = match(NAME, template, dollar + 1)
    if (next === '$') {
      text += '$'
      from = dollar + 2
    } else if (next === '{') {
      const end = closingBrace(template, dollar + 1)
      text += braced(template.slice(dollar + 2, end), lookup, names, depth)
      from = end + 1
    } else if (name === undefined) {
      text += '$'
      from = dollar + 1
    } else {
      text += valueOf(name, lookup, names)
      from = dollar + 1 + name.length
    }
  }
}

/**
 * Returns the index of the brace that closes the one at `open`. If the braces are unbalanced, returns the last closing
 * brace on the line.
 */
function closingBrace(template: string, open: number): number {
  let depth = 0
  let last = -1
  for (let at = open; at < template.length && template.charAt(at) !== '\n'; at += 1) {
    const sign = template.charAt(at)
    if (sign === '{') depth += 1
    if (sign !== '}') continue
    last = at
    depth -= 1
    if (depth === 0) return at
  }
  if (last === -1) throw new InterpolationError({ kind: 'malformed' })
  return last
}

function braced(inner: string, lookup: Lookup, names: Names, depth: number): string {
  const name = match(NAME, inner, 0)
  if (name === undefined) throw new InterpolationError({ kind: 'malformed' })
  if (name.length === inner.length) return valueOf(name, lookup, names)
  const operator = match(OPERATOR, inner, name.length)
  if (operator === undefined) throw new InterpolationError({ kind: 'malformed' })
  const operand = inner.slice(name.length + operator.length)
  const value = lookup(name)
  const isThere = value !== undefined && (operator.length === 1 || value !== '')
  if (!isThere) names.defaulted.push(name)
  if (operator.endsWith('+')) {
    if (!isThere) return ''
    names.tested.push(name)
    return expand(operand, lookup, names, depth + 1)
  }
  if (isThere) return valueOf(name, lookup, names)
  if (operator.endsWith('?')) throw new InterpolationError({ kind: 'required' })
  if (operand === '') names.hasEmpty = true
  return expand(operand, lookup, names, depth + 1)
}

function valueOf(name: string, lookup: Lookup, names: Names): string {
  const value = lookup(name)
  if (!names.budget.spend(value ?? '')) throw new InterpolationError({ kind: 'too-large' })
  if (value === undefined) names.hasUnset = true
  else names.used.push(name)
  if (value === '') names.hasEmpty = true
  return value ?? ''
}

function match(expression: RegExp, text: string, at: number): string | undefined {
  expression.lastIndex = at
  return expression.exec(text)?.[0]
}
