/**
 * Parses the arguments of `ENV` and `ARG` as BuildKit does: removes quotes and escapes, and expands `$NAME` and
 * `${NAME:-default}`. Pure.
 */
import { EXPANSION_TOO_LARGE, type ExpansionBudget } from '../../../base/text/expansion-budget.ts'

export type DockerWord =
  | { readonly kind: 'text'; readonly text: string }
  /** The argument of `ENV` or `ARG` refers to variables that are only known at build time. */
  | { readonly kind: 'unknown'; readonly names: readonly string[] }
  | { readonly kind: 'malformed'; readonly text: string }

/**
 * The variables in scope, by name. An undefined value means that the variable is declared, but its value is unknown
 * until build time. A variable that is not in the map comes from the base image or is unset.
 */
type Variables = ReadonlyMap<string, string | undefined>

/** Splits a string at whitespace outside quotes. Quotes and escapes are preserved. */
export function dockerWords(text: string, escape: string): string[] {
  const words: string[] = []
  let word = ''
  let quote = ''
  for (let at = 0; at < text.length; at += 1) {
    const sign = text.charAt(at)
    if (sign === escape && quote !== "'" && at + 1 < text.length) {
      word += sign + text.charAt(at + 1)
      at += 1
    } else if (quote === '' && /\s/.test(sign)) {
      if (word !== '') words.push(word)
      word = ''
    } else {
      if (sign === quote) quote = ''
      else if (quote === '' && /["']/.test(sign)) quote = sign
      word += sign
    }
  }
  return word === '' ? words : [...words, word]
}

export function dockerWord(word: string, escape: string, variables: Variables, budget: ExpansionBudget): DockerWord {
  const expander = new Expander(word, escape, variables, budget)
  try {
    const text = expander.expand('')
    return expander.unknown.length === 0
      ? { kind: 'text', text }
      : { kind: 'unknown', names: [...new Set(expander.unknown)] }
  } catch (error) {
    if (error instanceof WordProblem) return { kind: 'malformed', text: error.message }
    throw error
  }
}

/** Thrown to stop expanding a malformed argument of `ENV` or `ARG`. Always caught within this file. */
class WordProblem extends Error {}

const MAX_DEPTH = 50
const NAME = /[\p{L}_][\p{L}\p{Nd}_]*/uy
/** Special shell parameters such as `$1` and `$?`. BuildKit expands them to an empty string. */
const SPECIAL = /\p{Nd}+|[@*#?$!-]/uy

class Expander {
  readonly unknown: string[] = []
  readonly #word: string
  readonly #escape: string
  readonly #variables: Variables
  readonly #budget: ExpansionBudget
  #at = 0
  #depth = 0

  constructor(word: string, escape: string, variables: Variables, budget: ExpansionBudget) {
    this.#budget = budget
    this.#word = word
    this.#escape = escape
    this.#variables = variables
  }

  /**
   * Expands the word up to the character `end`, and consumes that character. Pass '' to expand the rest of the word.
   */
  expand(end: string): string {
    let text = ''
    for (;;) {
      const sign = this.#word.charAt(this.#at)
      if (sign === '') {
        if (end === '') return text
        throw new WordProblem('unclosed ${ in the value')
      }
      this.#at += 1
      if (sign === end) return text
      if (sign === "'") text += this.#single()
      else if (sign === '"') text += this.#double()
      else if (sign === '$') text += this.#dollar()
      else if (sign === this.#escape) text += this.#next()
      else text += sign
    }
  }

  #next(): string {
    this.#at += 1
    return this.#word.charAt(this.#at - 1)
  }

  #single(): string {
    const end = this.#word.indexOf("'", this.#at)
    if (end === -1) throw new WordProblem('unclosed quote in the value')
    const text = this.#word.slice(this.#at, end)
    this.#at = end + 1
    return text
  }

  #double(): string {
    let text = ''
    for (;;) {
      const sign = this.#next()
      if (sign === '') throw new WordProblem('unclosed quote in the value')
      if (sign === '"') return text
      if (sign === '$') text += this.#dollar()
      else if (sign === this.#escape) {
        const next = this.#next()
        text += next === '"' || next === '$' || next === this.#escape ? next : `${sign}${next}`
      } else text += sign
    }
  }

  #dollar(): string {
    const isBraced = this.#word.charAt(this.#at) === '{'
    if (isBraced) this.#at += 1
    const name = this.#match(NAME)
    if (name === undefined) {
      if (!isBraced && this.#match(SPECIAL) !== undefined) return ''
      if (isBraced) throw new WordProblem('missing variable name after ${ in the value')
      return '$'
    }
    return isBraced ? this.#braced(name) : this.#valueOf(name)
  }

  #match(expression: RegExp): string | undefined {
    expression.lastIndex = this.#at
    const text = expression.exec(this.#word)?.[0]
    this.#at += text?.length ?? 0
    return text
  }

  #braced(name: string): string {
    const operator = /^(?:\}|:?[-+])/.exec(this.#word.slice(this.#at, this.#at + 2))?.[0]
    if (operator === undefined) throw new WordProblem('unsupported ${…} syntax in the value')
    this.#at += operator.length
    if (operator === '}') return this.#valueOf(name)
    this.#depth += 1
    if (this.#depth > MAX_DEPTH) throw new WordProblem(`\${…} is nested more than ${MAX_DEPTH} levels deep`)
    const known = this.unknown.length
    const operand = this.expand('}')
    this.#depth -= 1
    const value = this.#variables.get(name)
    // The result depends on whether the build argument is passed, or on whether the base image sets the variable.
    // Neither is known until build time.
    if (value === undefined && (this.#variables.has(name) || operator.endsWith('+') || operand === '')) {
      this.unknown.push(name)
      return ''
    }
    const isThere = value !== undefined && (operator.length === 1 || value !== '')
    const takesOperand = operator.endsWith('+') ? isThere : !isThere
    if (takesOperand) return operand
    this.unknown.splice(known)
    return operator.endsWith('+') ? '' : this.#valueOf(name)
  }

  #valueOf(name: string): string {
    const value = this.#variables.get(name)
    if (value === undefined) this.unknown.push(name)
    else if (!this.#budget.spend(value)) throw new WordProblem(EXPANSION_TOO_LARGE)
    return value ?? ''
  }
}
