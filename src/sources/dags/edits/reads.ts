/**
 * Parses simple calls that read a value, such as `Variable.get("key", "default")`. Only known functions are supported,
 * and the key and default must be literals.
 */
import type { Use } from '../facts.ts'
import type { Node } from '../parser.ts'
import { fullName, isBound, type Module } from './module.ts'
import { field, partsOf, plainString } from './tree.ts'

export interface Read {
  readonly kind: Use['kind']
  readonly name: string
  /**
   * The Python expression that the call returns if the value is missing. Undefined if the call raises an error instead.
   */
  readonly fallback: string | undefined
  readonly isJson: boolean
  /** The quote character around the key. Generated code reuses it, because it is known to be valid at this position. */
  readonly quote: string
}

const FUNCTIONS: readonly (readonly [Read['kind'], RegExp])[] = [
  ['variable', /^airflow\..*\bVariable\.get$/],
  ['connection', /^airflow\..*\b(?:BaseHook\.get_connection|Connection\.get(?:_connection_from_secrets)?)$/],
  ['environment', /^os\.(?:getenv|environ\.get)$/],
]
const POSITIONS = new Map(Object.entries({ key: 0, conn_id: 0, default: 1, default_var: 1, deserialize_json: 2 }))

export function readOf(module: Module, node: Node): Read | undefined {
  if (node.type === 'subscript') {
    const isRead = fullName(module, field(node, 'value')) === 'os.environ' && !isBound(node)
    return isRead ? described('environment', field(node, 'subscript'), undefined, false) : undefined
  }
  const called = fullName(module, field(node, 'function'))
  const kind = FUNCTIONS.find(([, pattern]) => pattern.test(called))?.[0]
  if (kind === undefined || node.descendantsOfType('comment').length > 0) return undefined
  const given: (Node | undefined)[] = []
  for (const [index, part] of partsOf(field(node, 'arguments')).entries()) {
    if (part.type !== 'keyword_argument') given[index] = part
    else given[POSITIONS.get(field(part, 'name')?.text ?? '') ?? 3] = field(part, 'value')
  }
  const [key, fallback, json, ...more] = given
  if (more.length > 0 || (json && json.type !== 'true' && json.type !== 'false')) return undefined
  if (fallback && fallback.descendantsOfType('identifier').length > 0) return undefined
  return described(kind, key, fallback?.text ?? (kind === 'environment' ? 'None' : undefined), json?.type === 'true')
}

function described(
  kind: Read['kind'],
  key: Node | undefined,
  fallback: string | undefined,
  isJson: boolean,
): Read | undefined {
  const name = plainString(key)
  return key && name ? { kind, name, fallback, isJson, quote: key.text.charAt(0) } : undefined
}
