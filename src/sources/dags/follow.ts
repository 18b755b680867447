/**
 * Works out what a Python expression refers to. Follows names, imports within the project, dicts, attributes and the
 * return values of project functions. A name resolves to its latest assignment. An expression that cannot be resolved
 * is returned unchanged.
 */
import { type Call, type Expression, type Scope, UNKNOWN } from './scopes.ts'

/** An expression and the scope in which its names are resolved. */
export interface Value {
  readonly it: Expression
  readonly scope: Scope
  /** The call to the current function. Its arguments supply the values of the function's parameters. */
  readonly entered?: { readonly callee: Scope; readonly call: Call; readonly from: Value } | undefined
}

/**
 * Resolves an import to one of the project's modules and returns that module's top-level scope. `from` is the path of
 * the importing file.
 */
export type Importer = (module: string, from: string) => Scope | undefined

/**
 * The maximum number of steps for resolving one expression. The limit stops circular references from looping forever.
 */
const MAX_STEPS = 300
const MAX_TEXTS = 50

export function inSameScope({ scope, entered }: Value, it: Expression = UNKNOWN): Value {
  return { it, scope, entered }
}

export function argument(call: Call, position: number, ...names: readonly string[]): Expression | undefined {
  return call.pairs.find(({ name }) => names.includes(name))?.value ?? call.values[position]
}

export function submodule(module: string, name: string): string {
  return module.endsWith('.') ? module + name : `${module}.${name}`
}

export class Follower {
  readonly imported: Importer
  #depth = 0
  #steps = 0

  constructor(imported: Importer) {
    this.imported = imported
  }

  /** Runs `work` as one step in resolving an expression. Once `MAX_STEPS` is exceeded, returns `otherwise` instead. */
  #step<T>(otherwise: T, work: () => T): T {
    if (this.#depth === 0) this.#steps = 0
    this.#steps += 1
    if (this.#steps > MAX_STEPS) return otherwise
    this.#depth += 1
    const result = work()
    this.#depth -= 1
    return result
  }

  follow(value: Value): Value {
    if (value.it.is === 'text' || value.it.is === 'unknown') return value
    return this.#step(inSameScope(value), () => {
      const next = this.#next(value)
      return next === undefined ? value : this.follow(next)
    })
  }

  /**
   * Returns a value's dotted name with aliases resolved, such as `os.environ.get` or `PostgresHook().get_uri`. Unknown
   * parts become `?`.
   */
  nameOf(value: Value): string {
    return this.#step('?', () => {
      const found = this.follow(value)
      const { it } = found
      if (it.is === 'name' || it.is === 'parameter') return it.name
      if (it.is === 'import') return it.name === undefined ? it.module : submodule(it.module, it.name)
      if (it.is === 'definition') return it.scope.name
      if (it.is === 'instance') return `${it.scope.name}()`
      if (it.is === 'call') return `${this.nameOf(inSameScope(found, it.of))}()`
      if (it.is === 'attribute') return `${this.nameOf(inSameScope(found, it.of))}.${it.name}`
      if (it.is === 'item' && it.key.is === 'text') return `${this.nameOf(inSameScope(found, it.of))}.${it.key.text}`
      return '?'
    })
  }

  /** Returns the strings that a value may evaluate to, with `*` for parts that are only known at run time. */
  textsOf(value: Value): string[] {
    return this.#step(['*'], () => {
      const found = this.follow(value)
      const { it } = found
      const inner = (one: Expression): string[] => this.textsOf(inSameScope(found, one))
      if (it.is === 'text') return [it.text]
      if (it.is === 'either' || it.is === 'list') return it.parts.flatMap(inner)
      if (it.is === 'element') return inner(it.of)
      if (it.is === 'call' && it.of.is === 'attribute' && it.of.name === 'format')
        return inner(it.of.of).map((text) => text.replaceAll(/\{\w*\}/g, '*'))
      if (it.is !== 'joined') return ['*']
      const [first] = it.parts
      if (first?.is === 'text' && /%[sd]/.test(first.text)) return [first.text.replaceAll(/%[sd]/g, '*')]
      return it.parts
        .map(inner)
        .reduce((heads, tails) => heads.flatMap((head) => tails.map((tail) => head + tail)).slice(0, MAX_TEXTS), [''])
        .map((text) => text.replaceAll(/\*+/g, '*'))
    })
  }

  definitionOf(value: Value | undefined): Scope | undefined {
    const it = value && this.follow(value).it
    return it?.is === 'definition' ? it.scope : undefined
  }

  /**
   * Returns the project function that runs when `value` is called. Returns undefined for a task, because calling a task
   * only adds it to its DAG.
   */
  calleeOf(value: Value): Scope | undefined {
    const scope = this.definitionOf(value)
    if (scope?.kind === 'class') return this.definitionOf(this.member(scope, '__init__'))
    return scope === undefined || this.isTask(scope) ? undefined : scope
  }

  decoratorsOf({ decorators, parent: scope }: Scope): string[] {
    // For `@task(…)`, resolve `task` instead of the call. Only the decorator's name matters here.
    return scope ? decorators.map((it) => this.nameOf({ it: it.is === 'call' ? it.of : it, scope })) : []
  }

  isTask(scope: Scope): boolean {
    return this.decoratorsOf(scope).some((name) => /(?:task|sensor|\btask\.\w+|\b(?:setup|teardown|asset))$/.test(name))
  }

  /** Looks up a member in a class or its base classes. */
  member(owner: Scope, name: string): Value | undefined {
    const method = owner.bindings.get(`self.${name}`)?.at(-1)?.value
    if (method?.is === 'definition') return bound(method.scope, `self.${name}`)
    return bound(owner, name) ?? this.#inherited(owner, name)
  }

  #inherited(owner: Scope, name: string): Value | undefined {
    return this.#step(undefined, () => {
      for (const it of owner.bases) {
        const base = this.definitionOf({ it, scope: owner.parent ?? owner })
        const found = base && this.member(base, name)
        if (found !== undefined) return found
      }
      return undefined
    })
  }

  #next(value: Value): Value | undefined {
    const { it, scope, entered } = value
    switch (it.is) {
      case 'name':
        return this.#named(value, it.name, it.at)
      case 'import':
        return it.name === undefined ? undefined : this.#exported(this.imported(it.module, scope.file), it.name, it)
      case 'attribute':
        return this.#attribute(this.follow(inSameScope(value, it.of)), it.name)
      case 'item': {
        const { key } = it
        const owner = this.follow(inSameScope(value, it.of))
        if (owner.it.is !== 'dict' || key.is !== 'text') return undefined
        return inSameScope(owner, owner.it.pairs.findLast(({ name }) => name === key.text)?.value)
      }
      case 'parameter': {
        if (entered?.callee !== scope) return undefined
        const position = scope.parameters.findIndex(({ name }) => name === it.name)
        const given = argument(entered.call, position, it.name)
        if (given !== undefined) return inSameScope(entered.from, given)
        return { it: scope.parameters[position]?.value ?? UNKNOWN, scope: scope.parent ?? scope }
      }
      case 'call': {
        const callee = this.definitionOf(inSameScope(value, it.of))
        const [only, second] = callee?.returns ?? []
        if (callee === undefined || only === undefined || second !== undefined || this.isTask(callee)) return undefined
        return { it: only.value, scope: callee, entered: { callee, call: it, from: value } }
      }
      case 'definition':
      case 'dict':
      case 'either':
      case 'element':
      case 'instance':
      case 'joined':
      case 'list':
      case 'text':
      case 'unknown':
        return undefined
    }
  }

  #named({ scope: own, entered }: Value, name: string, at: number): Value | undefined {
    for (let scope: Scope | undefined = own; scope !== undefined; scope = scope.parent) {
      if (scope.kind === 'class' && scope !== own) continue
      const all = scope.bindings.get(name)
      // A comprehension's loop variable appears in the source before the `for` clause that binds it.
      const binding =
        scope === own
          ? (all?.findLast((one) => one.at <= at) ?? all?.find(({ value }) => value.is === 'element'))
          : all?.at(-1)
      if (binding !== undefined) return { it: binding.value, scope, entered }
      if (scope.kind === 'module') return this.#starred(scope, name)
    }
    return undefined
  }

  /**
   * Looks up a name that a module exports. The lookup skips `asking`, the import that is being resolved. Otherwise
   * `from . import x` in a package would resolve to itself instead of the submodule `x`.
   */
  #exported(top: Scope | undefined, name: string, asking?: Expression): Value | undefined {
    const found = top && (bound(top, name) ?? this.#starred(top, name))
    return found?.it === asking ? undefined : found
  }

  #starred(start: Scope, name: string): Value | undefined {
    if (!start.bindings.has('*')) return undefined
    const tops = new Map([[start.file, start]])
    for (const top of tops.values()) {
      if (top !== start && top.bindings.has(name)) return bound(top, name)
      for (const { value } of top.bindings.get('*') ?? []) {
        const next = value.is === 'import' ? this.imported(value.module, top.file) : undefined
        if (next !== undefined) tops.set(next.file, next)
      }
    }
    return undefined
  }

  #attribute(owner: Value, name: string): Value | undefined {
    const { it, scope } = owner
    if (it.is === 'import')
      return inSameScope(owner, { is: 'import', module: it.name ? submodule(it.module, it.name) : it.module, name })
    if (it.is === 'call' && it.of.is === 'name' && it.of.name === 'super')
      return scope.parent && this.#inherited(scope.parent, name)
    const type =
      it.is === 'instance' ? it.scope : this.definitionOf(it.is === 'call' ? inSameScope(owner, it.of) : owner)
    return type?.kind === 'class' ? this.member(type, name) : undefined
  }
}

function bound(scope: Scope, name: string): Value | undefined {
  const it = scope.bindings.get(name)?.at(-1)?.value
  return it && { it, scope }
}
