/**
 * Finds where one Python file uses connections, variables and secrets, and in which scope. Also records the calls and
 * imports between scopes. Once all files have been read, a later step works out which scopes run at parse time.
 */
import type { Leak, OwnClient, TaskPython, Use } from './facts.ts'
import { argument, inSameScope, type Follower, type Value } from './follow.ts'
import { type LaunchFacts, launchOf, taskDefaultsOf } from './launches.ts'
import { isId, takesConnection } from './names.ts'
import {
  accessesOf,
  createdBy,
  lastOf,
  namedBy,
  namedIn,
  type Reference,
  rowAccessesOf,
  storeOf,
} from './references.ts'
import { type Call, type Expression, type Item, type Module, type Pair, type Scope, UNKNOWN } from './scopes.ts'
import { secretIn } from './secrets.ts'
import { modulesOf } from './survey.ts'
import { isTemplated } from './operators.ts'
import { taskPythonOf } from './task-pythons.ts'
import { mentionsInJinja } from './templates.ts'
import { wrappedBy } from './wrappers.ts'
import { append } from '../../base/collections/groups.ts'
import type { FilePosition } from '../../base/findings/index.ts'

type InScope<T> = Omit<T, 'atParseTime' | 'dags'> & { readonly scope: string }

export interface PythonFacts extends LaunchFacts {
  readonly uses: InScope<Use>[]
  readonly leaks: InScope<Leak>[]
  readonly clients: InScope<OwnClient>[]
  readonly taskPythons: TaskPython[]
  /** The call graph: maps each scope to the scopes that it calls or imports. Scopes are identified by their keys. */
  readonly runs: Map<string, string[]>
  /** The keys of the scopes whose return value Airflow stores in XCom. */
  readonly tasks: string[]
  readonly dags: string[]
}

const LOGS =
  /^(?:print|(?:pprint\.)?pprint)$|log(?:ger|ging)?(?:\(\))?\.(?:debug|info|warn|warning|error|exception|critical|log)$/i

export function pythonFacts(code: Follower, module: Module, placeOf: (at: number) => FilePosition): PythonFacts {
  const facts: PythonFacts = {
    uses: [],
    leaks: [],
    clients: [],
    taskPythons: [],
    launches: [],
    taskDefaults: [],
    runs: new Map(),
    tasks: [],
    dags: [],
  }
  const keys = new Map<Expression, string[]>()
  for (const scope of module.scopes) new Gatherer(code, scope, facts, keys, placeOf).gather()
  for (const { text, at: start, scope, fields } of module.templates) {
    const valueOf = (field: string): string => {
      const [only = '*', other] = code.textsOf({ it: fields.get(field) ?? UNKNOWN, scope })
      return other === undefined ? only : '*'
    }
    for (const { at, ...one } of mentionsInJinja(text, valueOf))
      facts.uses.push({ ...one, ...placeOf(start + at), scope: '' })
  }
  return facts
}

class Gatherer {
  readonly #code: Follower
  readonly #here: Value
  readonly #facts: PythonFacts
  /** Maps each expression that reads an Airflow variable to the keys that the file looks up in the result. */
  readonly #keys: Map<Expression, string[]>
  readonly #place: (at: number) => FilePosition & { readonly scope: string }

  constructor(
    code: Follower,
    scope: Scope,
    facts: PythonFacts,
    keys: Map<Expression, string[]>,
    placeOf: (at: number) => FilePosition,
  ) {
    this.#code = code
    this.#here = { it: UNKNOWN, scope }
    this.#facts = facts
    this.#keys = keys
    this.#place = (at) => ({ ...placeOf(at), scope: scope.key })
  }

  gather(): void {
    const { scope } = this.#here
    if (scope.kind === 'class') this.#class(scope)
    if (scope.kind === 'function') this.#function(scope)
    for (const { module, name } of scope.imports)
      for (const one of modulesOf(module, name)) this.#runs(this.#code.imported(one, scope.file))
    for (const pairs of scope.dicts) this.#dict(pairs)
    for (const step of scope.steps) this.#step(step)
  }

  #value(it: Expression | undefined): Value {
    return inSameScope(this.#here, it)
  }

  #runs(callee: Scope | undefined, caller: Scope = this.#here.scope): void {
    if (callee !== undefined) append(this.#facts.runs, caller.key, callee.key)
  }

  #use(references: readonly Reference[], at: number, more?: Partial<Use>): void {
    for (const one of references) {
      const isOpen = one.id.includes('*') && this.#here.scope.parameters.length > 0
      this.#facts.uses.push({ ...one, ...this.#place(at), ...more, ...(isOpen && { isOpen }) })
    }
  }

  #leak(to: Leak['to'], { name: through, value, at }: Pair): void {
    const secret = secretIn(this.#code, this.#value(value), to === 'xcom')
    if (secret !== undefined) this.#facts.leaks.push({ to, secret, through, ...this.#place(at) })
  }

  #defaults(pairs: readonly Pair[], scope: Scope, by: string): void {
    for (const pair of pairs)
      this.#use(namedIn(this.#code, { it: UNKNOWN, scope }, [pair], by), pair.at, { hasDefault: true })
  }

  #dict(pairs: readonly Pair[]): void {
    const id = pairs.find(({ name }) => takesConnection(name))
    if (id === undefined) return
    if (pairs.some(({ name }) => name === 'conn_type'))
      return this.#use(createdBy(this.#code, this.#here, pairs, 'Connection'), id.at)
    for (const pair of pairs) this.#use(namedIn(this.#code, this.#here, [pair], pair.name), pair.at)
  }

  #dag(id: Expression | undefined): void {
    this.#facts.dags.push(...this.#code.textsOf(this.#value(id)).filter((text) => text !== '*' && isId(text)))
  }

  #class(scope: Scope): void {
    this.#runs(scope, scope.parent)
    const fields = [...scope.bindings.values()].flat().filter(({ value }) => value.is !== 'definition')
    this.#defaults(fields, scope, scope.name)
    const bases = scope.bases.map((it) => lastOf(this.#code.nameOf(this.#value(it))))
    if (bases.some((name) => /(?:Operator|Sensor)$/.test(name))) {
      this.#runs(this.#code.calleeOf(this.#value({ is: 'definition', scope })))
      const execute = this.#code.definitionOf(this.#code.member(scope, 'execute'))
      if (execute !== undefined) this.#facts.tasks.push(execute.key)
    }
    if (!bases.includes('BaseSettings')) return
    const config = this.#code.definitionOf(this.#code.member(scope, 'Config'))
    const pairs = [
      ...scope.steps.flatMap((step) => (step.is === 'call' ? step.pairs : [])),
      ...(config?.bindings.get('env_prefix') ?? []),
    ]
    const prefix = pairs.find(({ name }) => name === 'env_prefix')?.value
    for (const { name, value, at } of fields.filter((field) => field.name !== 'model_config')) {
      const id = ((prefix?.is === 'text' ? prefix.text : '') + name).toUpperCase()
      this.#use([{ kind: 'environment', id, how: 'read', by: scope.name, hasDefault: value !== UNKNOWN }], at)
    }
  }

  #function(scope: Scope): void {
    const { parent = scope } = scope
    const decorators = this.#code.decoratorsOf(scope).map((name) => lastOf(name))
    if (decorators.includes('dag') || decorators.includes('task_group')) this.#runs(scope, parent)
    const dag = scope.decorators[decorators.indexOf('dag')]
    if (dag !== undefined)
      this.#dag((dag.is === 'call' && argument(dag, 0, 'dag_id')) || { is: 'text', text: scope.name })
    // A decorator with arguments is a call in the enclosing scope, and is read there.
    for (const it of scope.decorators)
      if (it.is === 'attribute' && it.of.is === 'name')
        this.#launch({ it, scope: parent }, this.#code.nameOf({ it, scope: parent }), [], it.of.at)
    // A `@task.bash` function returns the command to run, which is not stored in XCom.
    if (this.#code.isTask(scope) && !decorators.includes('bash')) this.#facts.tasks.push(scope.key)
    this.#defaults(scope.parameters, parent, parent.kind === 'class' ? parent.name : scope.name)
    for (const one of scope.returns) this.#leak('xcom', one)
  }

  #step(step: Call | Item): void {
    const { at, into } = step
    const name = this.#code.nameOf(this.#value(step.of))
    const accesses = accessesOf(this.#code, this.#here, step, name)
    if (accesses.length > 0) {
      const keys = this.#keys.get(step) ?? []
      this.#keys.set(step, keys)
      this.#use(accesses, at, { into: into !== undefined && isId(into) ? into : undefined, keys })
    }
    for (const { kind, how, id } of accesses) {
      const value = step.is === 'item' ? step.assigned : step.values[1]
      if (kind === 'environment' && how === 'written' && value) this.#leak('environment', { name: id, value, at })
    }
    if (step.is === 'item') return this.#keyTaken(step.of, step.key)
    if (accesses.length > 0) return
    if (step.of.is === 'attribute' && step.of.name === 'get') this.#keyTaken(step.of.of, step.values[0])
    this.#call(step, name)
  }

  #keyTaken(of: Expression, key: Expression | undefined): void {
    if (key?.is !== 'text' || !isId(key.text)) return
    const owner = this.#code.follow(this.#value(of))
    const text = owner.it.is === 'call' && this.#code.nameOf(owner) === 'json.loads()' ? owner.it.values[0] : undefined
    append(this.#keys, text === undefined ? owner.it : this.#code.follow(inSameScope(owner, text)).it, key.text)
  }

  #call(call: Call, name: string): void {
    const { at, values, pairs } = call
    const last = lastOf(name)
    const callee = this.#code.calleeOf(this.#value(call.of))
    this.#runs(callee)
    const wrapped = callee === undefined ? [] : wrappedBy(this.#code, this.#here, call, callee)
    const named = namedBy(this.#code, this.#here, call, name)
    this.#use(
      named.filter(({ id }) => !wrapped.some((one) => one.kind === 'connection' && one.id === id)),
      at,
    )
    const into = call.into !== undefined && isId(call.into) ? call.into : undefined
    for (const one of wrapped)
      this.#use([one], at, one.how === 'read' ? { by: last, how: 'named', isWrapped: true, into } : { by: last })
    this.#use(rowAccessesOf(this.#code, this.#here, call, name), at)
    const store = storeOf(this.#code, this.#here, call, name)
    if (store !== undefined) this.#facts.clients.push({ store, ...this.#place(at) })
    const python = taskPythonOf(this.#code, this.#here, call, name)
    if (python !== undefined) this.#facts.taskPythons.push({ ...python, ...this.#place(at) })
    this.#launch(this.#value(call.of), name, pairs, at)
    const defaults = pairs.find((pair) => pair.name === 'default_args')?.value
    if (defaults !== undefined) this.#facts.taskDefaults.push(taskDefaultsOf(this.#code, this.#here, defaults))
    const all = (): Expression => ({ is: 'list', parts: [...values, ...pairs.map(({ value }) => value)] })
    if (last === 'DAG') this.#dag(argument(call, 0, 'dag_id'))
    if (last === 'xcom_push') this.#leak('xcom', { name: last, value: all(), at })
    if (LOGS.test(name)) this.#leak('log', { name: last, value: all(), at })
    const own = this.#code.definitionOf(this.#value(call.of))
    if (own !== undefined && this.#code.isTask(own))
      this.#leak('templated-argument', { name: `an argument of the task ${last}`, value: all(), at })
    else if (pairs.length > 0) this.#operator(call, lastOf(name.replace(/\.partial$/, '')), own)
  }

  #launch(callee: Value, name: string, pairs: readonly Pair[], at: number): void {
    const launch = launchOf(this.#code, callee, name, pairs)
    if (launch !== undefined) this.#facts.launches.push({ ...launch, ...this.#place(at), scope: callee.scope.key })
  }

  #operator({ pairs }: Call, operator: string, own: Scope | undefined): void {
    const declared = own && this.#code.member(own, 'template_fields')
    const fields = declared && this.#code.textsOf(declared)
    const classes = own?.bases.map((it) => lastOf(this.#code.nameOf({ it, scope: own }))) ?? [operator]
    for (const pair of pairs) {
      if (fields?.includes(pair.name) ?? classes.some((one) => isTemplated(one, pair.name)))
        this.#leak('templated-argument', { ...pair, name: `${pair.name} of ${operator}` })
      const task = pair.name === 'python_callable' ? this.#code.definitionOf(this.#value(pair.value)) : undefined
      if (task !== undefined) this.#facts.tasks.push(task.key)
    }
  }
}
