/**
 * Recognises the calls and subscripts that access a connection, a variable, the environment or another secret store.
 */
import type { TextSpan, Use } from './facts.ts'
import { argument, inSameScope, type Follower, type Value } from './follow.ts'
import { connectionTypeOf, isId, suggestsSecret, takesConnection } from './names.ts'
import type { Call, Expression, Item, Pair } from './scopes.ts'

export type Reference = Pick<Use, 'kind' | 'id' | 'how' | 'by' | 'hasDefault' | 'literal'>

const VARIABLE = /(?:\bVariable(?:\(\))?\.(?:a?get|setdefault)|\bvar\.(?:value|json)\.get)$/
const ENVIRONMENT =
  /^(?:(?:os\.)?(?:getenv|environ\.(?:get|pop))|decouple\.config|environs?\.Env\(\)(?:\.str)?|(?:dotenv\.)?dotenv_values\(\)\.get)$/
const LOOKUP =
  /(?:Hook(?:\(\))?\.a?get_(?:connection|hook)|(?:^|^airflow\..*\.)Connection\.(?:get|async_get|get_connection_from_secrets))$/
const OPENS =
  /Hook\(\)\.(?:get_(?:uri|conn|records|first|credentials|pandas_df|df|session|client|sqlalchemy_engine|cursor)|run|list_keys|read_key)$/

/** Returns the last `count` components of a dotted name. */
export function lastOf(name: string, count: 1 | 2 = 1): string {
  const dot = name.lastIndexOf('.')
  return name.slice((count === 1 ? dot : name.lastIndexOf('.', dot - 1)) + 1).replaceAll('()', '')
}

function idsOf(code: Follower, value: Value): string[] {
  return [...new Set(code.textsOf(value).map((text) => (isId(text) ? text : '*')))]
}

/**
 * Returns the values that a call or subscript reads or writes directly. `name` is the dotted name of the expression
 * being called or indexed.
 */
export function accessesOf(code: Follower, here: Value, step: Call | Item, name: string): Reference[] {
  const found = (kind: Use['kind'], how: Use['how'], key?: Expression, hasDefault = false): Reference[] =>
    idsOf(code, inSameScope(here, key)).map((id) => ({ kind, id, how, by: lastOf(name, 2), hasDefault }))
  if (step.is === 'item') {
    if (/^(?:(?:os\.)?environ|(?:dotenv\.)?dotenv_values\(\))$/.test(name))
      return found('environment', step.assigned ? 'written' : 'read', step.key)
    return /\.var\.(?:value|json)$/.test(name) ? found('variable', 'read', step.key) : []
  }
  const key = argument(step, 0, 'key', 'conn_id')
  const hasDefault = argument(step, 1, 'default', 'default_var') !== undefined
  if (VARIABLE.test(name)) return found('variable', 'read', key, hasDefault)
  if (ENVIRONMENT.test(name)) return found('environment', 'read', key, hasDefault)
  if (LOOKUP.test(name)) return found('connection', 'read', key)
  if (/\bVariable\.a?keys$/.test(name)) {
    const prefix = argument(step, 0, 'prefix')
    const starts = prefix === undefined ? ['*'] : idsOf(code, inSameScope(here, prefix))
    return starts.map((start) => listing(lastOf(name, 2), start.replace(/\*?$/, '*')))
  }
  if (/\bVariable\.(?:a?set|update|a?delete)$/.test(name))
    return found('variable', 'written', key).map((one) =>
      suggestsSecret(one.id)
        ? { ...one, literal: literalOf(code, inSameScope(here, argument(step, 1, 'value'))) }
        : one,
    )
  if (/(?:^|^airflow\..*\.)Connection$/.test(name))
    return found('connection', 'written', key).map((one) => ({
      ...one,
      by: 'Connection',
      literal: passwordIn(code, here, step.pairs),
    }))
  if (/^(?:os\.)?(?:putenv|environ\.setdefault)$/.test(name)) return found('environment', 'written', key)
  if (/^(?:os\.)?environ\.update$/.test(name)) {
    const { it } = code.follow(inSameScope(here, key))
    const pairs = it.is === 'dict' ? it.pairs : step.pairs
    return pairs.flatMap(({ name: text }) => found('environment', 'written', { is: 'text', text }))
  }
  if (step.of.is !== 'attribute') return []
  if (step.of.name === 'get_connection' && inheritsFromHook(code, inSameScope(here, step.of.of)))
    return found('connection', 'read', key)
  if (!OPENS.test(name)) return []
  const hook = code.follow(inSameScope(here, step.of.of))
  const named = hook.it.is === 'call' ? namedBy(code, hook, hook.it, code.nameOf(inSameScope(hook, hook.it.of))) : []
  return named.length === 0
    ? found('connection', 'read')
    : named.map((one) => ({ ...one, how: 'read', by: lastOf(name, 2) }))
}

export const listing = (by: string, id = '*'): Reference => ({
  kind: 'variable',
  id,
  how: 'listed',
  by,
  hasDefault: false,
})

export const SELECTS_VARIABLES: RegExp = /\b(?:FROM|JOIN)\s+(?:\w+\.)?["`]?variable\b(?![.\w])/i
const RUNS_SQL = /^(?:execute|text|run|read_sql(?:_query)?|get_(?:records|first|pandas_df|df))$/
const WRITES_ROW = /\bairflow +(?:(variable)s +set|connections +add) +["']?([^\s"']+)/g

/** Returns what a call does with the rows of Airflow's database through a query or a shell command. */
export function rowAccessesOf(code: Follower, here: Value, call: Call, name: string): Reference[] {
  const by = lastOf(name)
  const textOf = (it: Expression | undefined): string => (it ? code.textsOf(inSameScope(here, it)).join('\n') : '')
  const named = (keyword: string): Expression | undefined => call.pairs.find((one) => one.name === keyword)?.value
  const isModel = (it: Expression): boolean =>
    /^airflow\.models\b.*\.Variable(?:\.\w+)?$/.test(code.nameOf(inSameScope(here, it)))
  if (/^(?:query|select)$/.test(by) && call.values.some(isModel)) return [listing(by)]
  if (SELECTS_VARIABLES.test(textOf(named('sql') ?? (RUNS_SQL.test(by) ? call.values[0] : undefined))))
    return [listing(by)]
  return [...textOf(named('bash_command')).matchAll(WRITES_ROW)].map(([, variable, id = '']) => ({
    kind: variable === undefined ? 'connection' : 'variable',
    id: /^\w[\w.*-]*$/.test(id) ? id : '*',
    how: 'written',
    by,
    hasDefault: false,
  }))
}

/**
 * Finds the hard-coded value or default in an expression, and returns its location. For example, finds the literal
 * `"x"` on its own, in `os.getenv("A", "x")` and in `a or "x"`.
 */
function literalOf(code: Follower, value: Value, depth = 0): TextSpan | undefined {
  const found = code.follow(value)
  const { it, scope } = found
  if (it.is === 'text')
    return it.at === undefined ? undefined : { file: scope.file, start: it.at, end: it.at + it.text.length }
  const isLookup = it.is === 'call' && ENVIRONMENT.test(code.nameOf(inSameScope(found, it.of)))
  const fallback = isLookup ? argument(it, 1, 'default') : it.is === 'either' ? it.parts.at(-1) : undefined
  return fallback === undefined || depth > 3 ? undefined : literalOf(code, inSameScope(found, fallback), depth + 1)
}

function passwordIn(code: Follower, here: Value, pairs: readonly Pair[]): TextSpan | undefined {
  const pair = pairs.find(({ name }) => /^(?:conn_)?(?:password|uri)$/.test(name))
  return pair && literalOf(code, inSameScope(here, pair.value))
}

/** Returns the connection that these keyword arguments or dict entries define. */
export function createdBy(code: Follower, here: Value, pairs: readonly Pair[], by: string): Reference[] {
  return namedIn(code, here, pairs, by).map((one) => ({
    ...one,
    how: 'written',
    literal: passwordIn(code, here, pairs),
  }))
}

function inheritsFromHook(code: Follower, value: Value): boolean {
  const { it, scope } = code.follow(value)
  return it.is === 'instance' && it.scope.bases.some((base) => code.nameOf({ it: base, scope }).endsWith('Hook'))
}

/** Finds the connection ids in keyword arguments, dict entries or parameter defaults. */
export function namedIn(code: Follower, here: Value, pairs: readonly Pair[], by: string): Reference[] {
  return pairs
    .filter(({ name }) => takesConnection(name))
    .flatMap(({ value }) => idsOf(code, inSameScope(here, value)))
    .flatMap((id) => (id === '*' ? [] : { kind: 'connection', id, how: 'named', by, hasDefault: false }))
}

/** Returns the connections that a call passes to an operator, a hook or any other function. */
export function namedBy(code: Follower, here: Value, call: Call, name: string): Reference[] {
  const by = lastOf(name.replace(/\.(?:partial|expand)\b/g, ''))
  const named = (value: Expression) => namedIn(code, here, [{ name: 'conn_id', value, at: call.at }], by)
  if (by === 'Connection') return createdBy(code, here, call.pairs, by)
  // For Airbyte and BigQuery, `connection_id` refers to the service's own connections, not Airflow's.
  const pairs = call.pairs.filter((pair) => pair.name !== 'connection_id' || !/^(?:Airbyte|BigQuery)/.test(by))
  if (pairs.some((pair) => takesConnection(pair.name))) return namedIn(code, here, pairs, by)
  const [first] = call.values
  if (by === 'ObjectStoragePath') {
    const addresses = code.textsOf(inSameScope(here, first))
    return addresses.flatMap((address) => named({ is: 'text', text: /^\w+:\/\/([\w.-]+)@/.exec(address)?.[1] ?? '' }))
  }
  if (!/(?:Hook|Operator|Sensor)$/.test(by)) return []
  const isHook = by.endsWith('Hook')
  const own = code.calleeOf(inSameScope(here, call.of))
  if (own !== undefined)
    return own.parameters.flatMap((one, index) => {
      const given = call.values[index]
      return given !== undefined && takesConnection(one.name) ? named(given) : []
    })
  const given = by === 'HttpHook' ? call.values[1] : first
  if (isHook && given !== undefined) return named(given)
  const type = connectionTypeOf(by)
  if (type === undefined || call.pairs.some((pair) => pair.name === '**')) return []
  // Assume the default connection, although an operator may receive a different id through `default_args`.
  const text = `${type.replace('_platform', '')}_default`
  return named({ is: 'text', text }).map((one) => ({ ...one, hasDefault: !isHook || type === 'ssh' }))
}

const CLIENTS: readonly (readonly [RegExp, string])[] = [
  [/^hvac\.(?:v1\.)?Client$/, 'Vault'],
  [/\bSecretManagerService(?:Async)?Client$/, 'Google Secret Manager'],
  [/^(?:azure\.keyvault\.[\w.]+\.)?SecretClient$/, 'Azure Key Vault'],
  [/^onepassword[\w.]*\.(?:new_client\w*|Client|authenticate)$/, '1Password'],
  [/^consul\.Consul$/, 'Consul'],
]

/** If the call creates a client for a secret store or logs in to one, returns the store's name. */
export function storeOf(code: Follower, here: Value, call: Call, name: string): string | undefined {
  const first = (): string => code.textsOf(inSameScope(here, argument(call, 0, 'service_name', 'url'))).join(' ')
  if (name.endsWith('.client') && first() === 'secretsmanager') return 'AWS Secrets Manager'
  if (/\.(?:post|put)$/.test(name) && /\/v1\/auth\/\S+\/login/.test(first())) return 'Vault'
  return CLIENTS.find(([client]) => client.test(name))?.[1]
}
