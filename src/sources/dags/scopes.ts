/**
 * Reduces a Python file to the information needed to resolve values: a set of scopes, each with its name bindings and
 * calls. As in Python, parameter defaults and decorators belong to the enclosing scope.
 */
import { part, type Syntax } from './syntax.ts'
import { append } from '../../base/collections/groups.ts'

/** A simplified Python expression. `at` is an offset in the file. */
export type Expression =
  | { readonly is: 'text'; readonly text: string; readonly at?: number }
  | { readonly is: 'name'; readonly name: string; readonly at: number }
  | { readonly is: 'attribute'; readonly of: Expression; readonly name: string }
  /** A concatenated string (`joined`), or one of several alternative values (`either`). */
  | { readonly is: 'joined' | 'either'; readonly parts: readonly Expression[] }
  /** `end` is the offset after the last item. */
  | { readonly is: 'list'; readonly parts: readonly Expression[]; readonly end?: number | undefined }
  | { readonly is: 'import'; readonly module: string; readonly name?: string }
  | { readonly is: 'definition' | 'instance'; readonly scope: Scope }
  | { readonly is: 'parameter'; readonly name: string }
  | { readonly is: 'element'; readonly of: Expression }
  | { readonly is: 'dict'; readonly pairs: readonly Pair[] }
  | { readonly is: 'unknown' }
  | Call
  | Item

export interface Pair {
  /** The key or argument name, or `**` for an unpacked mapping. */
  readonly name: string
  readonly value: Expression
  readonly at: number
}

export interface Call {
  readonly is: 'call'
  readonly of: Expression
  readonly values: readonly Expression[]
  readonly pairs: readonly Pair[]
  readonly at: number
  readonly into: string | undefined
}

export interface Item {
  readonly is: 'item'
  readonly of: Expression
  readonly key: Expression
  readonly at: number
  readonly into: string | undefined
  readonly assigned?: Expression
}

export class Scope {
  readonly kind: 'module' | 'class' | 'function' | 'main'
  readonly file: string
  readonly name: string
  readonly parent: Scope | undefined
  /** Identifies the scope. Stays the same if the file is parsed again. */
  readonly key: string
  /**
   * The bindings of each name. Each binding applies from its `at` offset onwards. The bindings of a class include the
   * attributes that its methods assign to `self`.
   */
  readonly bindings: Map<string, Pair[]> = new Map()
  readonly steps: (Call | Item)[] = []
  /** The entries of each dict literal in the scope. */
  readonly dicts: (readonly Pair[])[] = []
  readonly returns: Pair[] = []
  readonly imports: { readonly module: string; readonly name?: string }[] = []
  /** The function's parameters, each with its default value. */
  readonly parameters: Pair[] = []
  decorators: readonly Expression[] = []
  bases: readonly Expression[] = []

  constructor(kind: Scope['kind'], file: string, name: string, at: number, parent?: Scope) {
    this.kind = kind
    this.file = file
    this.name = name
    this.parent = parent
    this.key = `${file}:${at}`
  }

  bind(name: string, value: Expression, at: number): void {
    append(this.bindings, name, { name, value, at })
  }
}

export interface Module {
  readonly top: Scope
  readonly scopes: readonly Scope[]
  /** Each string that may contain Jinja, excluding docstrings. */
  readonly templates: readonly Template[]
}

interface Template {
  /** The source of the string. */
  readonly text: string
  readonly at: number
  readonly scope: Scope
  /** Maps the source of each field of an f-string, such as `{name}`, to its expression. */
  readonly fields: ReadonlyMap<string, Expression>
}

export const UNKNOWN: Expression = { is: 'unknown' }

/** The arguments and attributes that take a task's or a DAG's failure handlers. */
export const CALLBACK: RegExp = /^on_(?:failure|retry)_callback$/

export function moduleOf(file: string, text: string, root: Syntax): Module {
  const reader = new ScopeReader(text)
  const top = new Scope('module', file, '', -1)
  reader.read(root, top)
  return { top, scopes: [top, ...reader.scopes], templates: reader.templates }
}

class ScopeReader {
  readonly scopes: Scope[] = []
  readonly templates: Template[] = []
  readonly #text: string

  constructor(text: string) {
    this.#text = text
  }

  /** Converts a syntax node to an expression. `into` is the name that the value is assigned to. */
  read(node: Syntax | undefined, scope: Scope, into?: string): Expression {
    if (node === undefined) return UNKNOWN
    const { children, start: at } = node
    switch (node.type) {
      case 'identifier':
      case 'true':
      case 'false':
      case 'none':
        return { is: 'name', name: this.#source(node), at }
      case 'string':
        return this.#string(node, scope)
      case 'attribute':
        return { is: 'attribute', of: this.read(children[0], scope), name: this.#source(children[1]) }
      case 'call':
        return this.#call(node, scope, into)
      case 'subscript': {
        const item = this.#item(node, scope, into)
        scope.steps.push(item)
        return item
      }
      case 'dictionary': {
        const pairs = children.map((child) => this.#pair(child, scope))
        scope.dicts.push(pairs)
        return { is: 'dict', pairs }
      }
      case 'binary_operator':
      case 'concatenated_string':
        return { is: 'joined', parts: this.#all(node, scope) }
      case 'list':
      case 'tuple':
      case 'set':
      case 'expression_list':
        return { is: 'list', parts: this.#all(node, scope), end: children.at(-1)?.end }
      case 'boolean_operator':
        return { is: 'either', parts: this.#all(node, scope) }
      case 'conditional_expression':
        return { is: 'either', parts: this.#all(node, scope).toSpliced(1, 1) }
      case 'parenthesized_expression':
      case 'await':
      case 'decorator':
        return this.read(children[0], scope, into)
      case 'assignment':
      case 'named_expression': {
        const name = /\w+$/.exec(this.#source(children[0]))?.[0]
        const value = this.read(part(node, 'right') ?? part(node, 'value'), scope, name)
        this.#assign(children[0], value, scope, node.end)
        return value
      }
      case 'lambda':
      case 'function_definition':
      case 'class_definition':
        return this.#define(node, scope, [])
      default:
        this.#statement(node, scope)
        return UNKNOWN
    }
  }

  #statement(node: Syntax, scope: Scope): void {
    const { children, start: at } = node
    const [first, second] = children
    switch (node.type) {
      case 'expression_statement':
        // Skip docstrings. Only an f-string has children.
        if (first?.type !== 'string' || first.children.length > 0) this.#all(node, scope)
        return
      case 'decorated_definition': {
        const decorators = children.slice(0, -1).map((child) => this.read(child, scope))
        this.#define(children.at(-1) ?? node, scope, decorators)
        return
      }
      case 'import_statement':
      case 'import_from_statement':
        return this.#import(node, scope)
      case 'return_statement':
        scope.returns.push({ name: 'return', value: this.read(first, scope), at })
        return
      case 'augmented_assignment':
        return this.#assign(first, { is: 'joined', parts: this.#all(node, scope) }, scope, node.end)
      case 'as_pattern':
        return this.#assign(second?.children[0], this.read(first, scope), scope, node.end)
      case 'for_statement':
      case 'for_in_clause':
        this.#assign(first, { is: 'element', of: this.read(second, scope) }, scope, second?.end ?? at)
        for (const child of children.slice(2)) this.read(child, scope)
        return
      case 'if_statement': {
        const isSkipped = /^\(?(?:__name__\s*==\s*.__main__.|(?:\w+\.)?TYPE_CHECKING)\)?$/.test(this.#source(first))
        for (const child of children)
          this.read(child, isSkipped && child === second ? this.#open('main', '', at, scope) : scope)
        return
      }
      default:
        this.#all(node, scope)
    }
  }

  #all(node: Syntax | undefined, scope: Scope): Expression[] {
    return node?.children.map((child) => this.read(child, scope)) ?? []
  }

  #source(node: Syntax | undefined): string {
    return node === undefined ? '' : this.#text.slice(node.start, node.end)
  }

  #open(kind: Scope['kind'], name: string, at: number, parent: Scope): Scope {
    const scope = new Scope(kind, parent.file, name, at, parent)
    this.scopes.push(scope)
    return scope
  }

  #string(node: Syntax, scope: Scope): Expression {
    const source = this.#source(node)
    const fields = new Map<string, Expression>()
    if (source.includes('{')) this.templates.push({ text: source, at: node.start, scope, fields })
    if (node.children.length === 0) {
      const [opening = '', quotes = ''] = /^\w*("""|'''|.)/.exec(source) ?? []
      return { is: 'text', text: source.slice(opening.length, -quotes.length), at: node.start + opening.length }
    }
    const piece = (child: Syntax): Expression => {
      if (child.type !== 'interpolation') return { is: 'text', text: this.#source(child) }
      // The other children are the conversion and the format, which may contain fields of its own.
      const [value = UNKNOWN] = this.#all(child, scope)
      fields.set(this.#source(child), value)
      return value
    }
    return { is: 'joined', parts: node.children.slice(1, -1).map(piece) }
  }

  #item({ children, start: at }: Syntax, scope: Scope, into?: string): Item {
    return { is: 'item', of: this.read(children[0], scope), key: this.read(children[1], scope), at, into }
  }

  #pair({ type, children: [first, second], start: at }: Syntax, scope: Scope): Pair {
    const key = this.read(first, scope)
    if (type === 'dictionary_splat') return { name: '**', value: key, at }
    const name = type === 'keyword_argument' ? this.#source(first) : key.is === 'text' ? key.text : ''
    return { name, value: this.read(second, scope, name), at }
  }

  #call({ children: [callee, list], start: at }: Syntax, scope: Scope, into: string | undefined): Call {
    const of = this.read(callee, scope)
    const values: Expression[] = []
    const pairs: Pair[] = []
    for (const child of list?.type === 'argument_list' ? list.children : [list]) {
      if (child?.type === 'keyword_argument' || child?.type === 'dictionary_splat') pairs.push(this.#pair(child, scope))
      else values.push(this.read(child, scope))
    }
    const call: Call = { is: 'call', of, values, pairs, at, into }
    scope.steps.push(call)
    return call
  }

  #assign(target: Syntax | undefined, value: Expression, scope: Scope, at: number): void {
    if (target === undefined) return
    const { type, children } = target
    if (type === 'identifier') scope.bind(this.#source(target), value, at)
    else if (type === 'subscript') scope.steps.push({ ...this.#item(target, scope), assigned: value })
    else if (type !== 'attribute') {
      for (const [index, child] of children.entries())
        this.#assign(child, (value.is === 'list' && value.parts[index]) || UNKNOWN, scope, at)
    } else if (CALLBACK.test(this.#source(children[1]))) {
      scope.dicts.push([{ name: this.#source(children[1]), value, at: target.start }])
    } else if (this.#source(children[0]) === 'self' && scope.parent?.kind === 'class') {
      // For `self.x = value`, store the binding in the method's scope, where `value` can be resolved. The class's scope
      // records only which method assigns `self.x`.
      const name = `self.${this.#source(children[1])}`
      scope.bind(name, value, at)
      scope.parent.bind(name, { is: 'definition', scope }, at)
    }
  }

  #define(node: Syntax, around: Scope, decorators: readonly Expression[]): Expression {
    const name = this.#source(part(node, 'name'))
    const scope = this.#open(node.type === 'class_definition' ? 'class' : 'function', name, node.start, around)
    scope.decorators = decorators
    scope.bases = this.#all(part(node, 'superclasses'), around)
    for (const one of part(node, 'parameters')?.children ?? []) {
      const word = /\w+/.exec(this.#source(one))?.[0] ?? ''
      if (around.kind === 'class' && (word === 'self' || word === 'cls')) {
        scope.bind(word, { is: 'instance', scope: around }, node.start)
      } else if (word !== '') {
        scope.parameters.push({ name: word, value: this.read(part(one, 'value'), around, word), at: one.start })
        scope.bind(word, { is: 'parameter', name: word }, node.start)
      }
    }
    const value = this.read(part(node, 'body'), scope)
    const definition: Expression = { is: 'definition', scope }
    if (node.type === 'lambda') scope.returns.push({ name: 'return', value, at: node.start })
    else around.bind(name, definition, node.end)
    return definition
  }

  #import(node: Syntax, scope: Scope): void {
    const from = part(node, 'module_name')
    for (const child of node.children) {
      if (child === from) continue
      const name = this.#source(part(child, 'name') ?? child)
      const alias = this.#source(part(child, 'alias'))
      const imported = from === undefined ? { module: name } : { module: this.#source(from), name }
      scope.imports.push(imported)
      const [head = ''] = name.split('.')
      if (from === undefined && alias === '') scope.bind(head, { is: 'import', module: head }, node.end)
      else scope.bind(alias || name, { is: 'import', ...imported }, node.end)
    }
  }
}
