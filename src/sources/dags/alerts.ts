/**
 * Finds what failure callbacks, notifiers and failure e-mails look up. It starts at each `on_failure_callback` and
 * `on_retry_callback`, and follows the calls in the project's code with their arguments.
 */
import type { AlertUse } from './facts.ts'
import { type Follower, inSameScope, type Value } from './follow.ts'
import { takesConnection } from './names.ts'
import { accessesOf, lastOf, namedBy, namedIn } from './references.ts'
import { type Call, CALLBACK, type Module, type Pair, type Scope, UNKNOWN } from './scopes.ts'

type Lookup = Pick<AlertUse, 'kind' | 'id'>

const UNTOLD: Lookup = { kind: 'connection', id: '*' }
const EMAIL: Lookup = { kind: 'email', id: '' }
const BY_AIRFLOW: Call = { is: 'call', of: UNKNOWN, values: [UNKNOWN], pairs: [], at: 0, into: undefined }
const MAX_CALLS = 200
const OF_A_TASK = /^(?:task_id|owner|retries|start_date|depends_on_past|email_on_\w+|on_\w+_callback)$/
const SENDER = /(?:Notifier|Hook|Operator)$|^send_\w+_notification$|^(?:sns|sqs|ses)_notif/i

/** The default connection of the providers' notifiers, and of the hooks and operators that send the same. */
const DEFAULTS: readonly (readonly [RegExp, string])[] = [
  [/^(?:slack|smtp|opsgenie|telegram|dingding|apprise|jira|http)(?!_?webhook)/, '$&_default'],
  [/^slack_?webhook/, 'slack_default'],
  [/^discord/, 'discord_webhook_default'],
  [/^pagerduty(?:_?events|_?notif)/, 'pagerduty_events_default'],
  [/^pagerduty/, 'pagerduty_default'],
  [/^(?:sns|sqs|ses)/, 'aws_default'],
  [/^emailoperator/, 'smtp_default'],
]

export function alertsIn(code: Follower, { scopes }: Module): (Lookup & { readonly at: number })[] {
  return scopes.flatMap((scope) => {
    const here: Value = { it: UNKNOWN, scope }
    const groups = [...scope.dicts, ...scope.steps.flatMap((step) => (step.is === 'call' ? [step.pairs] : []))]
    const assigned = scope.steps.flatMap((step): Pair | [] =>
      step.is === 'item' && step.key.is === 'text' && step.assigned
        ? { name: step.key.text, value: step.assigned, at: step.at }
        : [],
    )
    return [...groups, assigned].flatMap((pairs) =>
      pairs.flatMap(({ name, value, at }) => {
        const given = inSameScope(here, value)
        if (CALLBACK.test(name)) return new Walk(code).callback(given).map((one) => ({ ...one, at }))
        const isOfTask = name === 'email' && pairs.some((one) => OF_A_TASK.test(one.name))
        const defaults = name === 'default_args' ? code.follow(given) : undefined
        const mails =
          defaults?.it.is === 'dict' || defaults?.it.is === 'call'
            ? sendsEmail(code, defaults, defaults.it.pairs)
            : isOfTask && sendsEmail(code, here, pairs)
        return mails ? { ...EMAIL, at } : []
      }),
    )
  })
}

function sendsEmail(code: Follower, here: Value, pairs: readonly Pair[]): boolean {
  const nameOf = (key: string): string | undefined => {
    const value = pairs.find(({ name }) => name === key)?.value
    return value && code.nameOf(inSameScope(here, value))
  }
  const isOff = nameOf('email_on_failure') === 'False' && nameOf('email_on_retry') !== 'True'
  return (nameOf('email') ?? 'None') !== 'None' && !isOff
}

class Walk {
  readonly #code: Follower
  readonly #open = new Set<Scope>()
  #calls = 0

  constructor(code: Follower) {
    this.#code = code
  }

  /** `value` is something that Airflow calls, or a list of such. */
  callback(value: Value): Lookup[] {
    if (++this.#calls > MAX_CALLS) return [UNTOLD]
    const found = this.#code.follow(value)
    const { it } = found
    if (it.is === 'list' || it.is === 'either' || it.is === 'joined')
      return it.parts.flatMap((part) => this.callback(inSameScope(found, part)))
    if (it.is === 'definition') {
      // A closure keeps the arguments of the call that made it. Any other function has its defaults.
      const isClosure = found.entered !== undefined && found.entered.callee === it.scope.parent
      return this.#body(it.scope, isClosure ? found.entered : { callee: it.scope, call: BY_AIRFLOW, from: found })
    }
    // The code that gives a factory its callback is a starting point too.
    if ((it.is === 'name' || it.is === 'parameter') && (it.name === 'None' || CALLBACK.test(it.name))) return []
    if (it.is !== 'call') return [UNTOLD]
    const name = this.#code.nameOf(inSameScope(found, it.of))
    const [first = UNKNOWN, ...values] = it.values
    if (lastOf(name) === 'partial') return this.#call(found, { ...it, of: first, values }) ?? [UNTOLD]
    const callee = this.#code.definitionOf(inSameScope(found, it.of))
    if (callee?.kind !== 'function') return this.#call(found, it) ?? [UNTOLD]
    const entered = { callee, call: it, from: found }
    return callee.returns.flatMap((one) => this.callback({ it: one.value, scope: callee, entered }))
  }

  #body(scope: Scope | undefined, entered: Value['entered']): Lookup[] {
    if (scope === undefined || this.#open.has(scope)) return []
    if (++this.#calls > MAX_CALLS) return [UNTOLD]
    this.#open.add(scope)
    const here = { it: UNKNOWN, scope, entered }
    const found = scope.steps.flatMap((step) => {
      const accesses = accessesOf(this.#code, here, step, this.#code.nameOf(inSameScope(here, step.of)))
      if (accesses.length === 0) return (step.is === 'call' && this.#call(here, step)) || []
      return accesses.flatMap(({ kind, id, how }) => (kind === 'environment' || how === 'written' ? [] : { kind, id }))
    })
    this.#open.delete(scope)
    return found
  }

  /** Returns undefined for other people's code that is not known to send anything. */
  #call(from: Value, call: Call): Lookup[] | undefined {
    const called = inSameScope(from, call.of)
    const own = this.#code.definitionOf(called)
    if (own?.kind === 'class') return this.#instance(from, call, own)
    if (own !== undefined) {
      const found = this.#body(own, { callee: own, call, from })
      // The instance's own arguments were read where it was made.
      return own.parent?.kind === 'class' && this.#isOnInstance(called) ? found.filter(isTold) : found
    }
    const name = lastOf(this.#code.nameOf(called))
    if (/^send_email(?:_smtp)?$/.test(name)) return [...this.#named(from, call.pairs), EMAIL]
    if (!SENDER.test(name)) return undefined
    const named = namedBy(this.#code, from, call, name).map(({ id }): Lookup => ({ kind: 'connection', id }))
    const isGiven = call.pairs.some((pair) => pair.name === '**' || takesConnection(pair.name))
    return named.length > 0 ? named : [(!isGiven && defaultOf(name)) || UNTOLD]
  }

  #isOnInstance(called: Value): boolean {
    const owner = called.it.is === 'attribute' ? this.#code.follow(inSameScope(called, called.it.of)) : undefined
    return owner?.it.is === 'call' && this.#call(owner, owner.it)?.some(isTold) === true
  }

  /** A notifier or hook of the project. Its methods get the ID through `self`, which is not followed to this call. */
  #instance(from: Value, call: Call, type: Scope): Lookup[] {
    const method = (name: string): Scope | undefined => this.#code.definitionOf(this.#code.member(type, name))
    const init = method('__init__')
    const entered = init && { callee: init, call, from }
    const parameters = init?.parameters.map(({ name, at }): Pair => ({ name, at, value: { is: 'parameter', name } }))
    const given = [
      ...this.#named(from, call.pairs),
      ...(init && parameters ? this.#named({ it: UNKNOWN, scope: init, entered }, parameters) : []),
    ]
    const found = [
      this.#body(init, entered),
      ...['notify', '__call__'].map((one) => this.#body(method(one), undefined)),
    ]
    if (given.length > 0) return [...given, ...found.flat().filter(isTold)]
    const bases = type.bases.map((it) => lastOf(this.#code.nameOf({ it, scope: type.parent ?? type })))
    return [...found.flat(), ...bases.flatMap((base) => (SENDER.test(base) && defaultOf(base)) || [])]
  }

  #named(here: Value, pairs: readonly Pair[]): Lookup[] {
    return namedIn(this.#code, here, pairs, '').map(({ id }) => ({ kind: 'connection', id }))
  }
}

const isTold = ({ kind, id }: Lookup): boolean => kind !== 'connection' || id !== '*'

function defaultOf(sender: string): Lookup | undefined {
  const name = sender.toLowerCase().replace(/^send_/, '')
  const [start, id] = DEFAULTS.find(([one]) => one.test(name)) ?? []
  const matched = start?.exec(name)?.[0]
  return id === undefined || matched === undefined
    ? undefined
    : { kind: 'connection', id: id.replace('$&', () => matched) }
}
