/**
 * Decides whether a value in an operator argument can be replaced with a Jinja template, and generates that template.
 */
import type { Node } from '../parser.ts'
import { buildsDag, fullName, type Module } from './module.ts'
import { OPERATORS } from '../operators.ts'
import type { Read } from './reads.ts'
import { field, keywordOf, parentAs, partsOf, plainString, scopesOf, type Span, spanOf } from './tree.ts'

export interface TemplateSite extends Span {
  /** The chain of keys and attributes that the code accesses on the value. */
  readonly steps: readonly string[]
  readonly quote: string
  /** The enclosing f-string, if any: the offset of its `f` prefix, and the number of braces that it contains. */
  readonly formatted: { readonly at: number; readonly braces: number } | undefined
}

const KEY = /^[A-Za-z0-9][\w./ -]*$/
/**
 * Keys that need bracket syntax in Jinja. They are also attributes of a dict or of Airflow's accessor, so `x.items`
 * would return the attribute instead of `x['items']`.
 */
const ATTRIBUTES = /^(?:get|var|items|keys|values|pop|popitem|copy|clear|update|setdefault|fromkeys)$/
const CONNECTION_FIELD = /^(?:host|port|login|password|schema)$/
const SIMPLE_TEXT = /^(["'])[\w .,:/@=+-]*\1$/

/** Returns the code that a template can replace, or undefined if the task could then get a different value. */
export function templateSite(module: Module, read: Read, use: Node): TemplateSite | undefined {
  const { value, steps } = accessChainOf(read, use)
  const slot = parentAs(value, 'interpolation', 'expression')
  const string = slot?.parent ?? undefined
  let whole = string ?? value
  while (whole.parent !== null && isJoin(whole.parent)) whole = whole.parent
  const argument = argumentOf(whole)
  const call = argument?.parent?.parent
  if (!call) return undefined
  const name = field(argument, 'name')?.text ?? ''
  const operator = OPERATORS.get(/^airflow\..*\.(\w+)$/.exec(fullName(module, field(call, 'function')))?.[1] ?? '')
  if (operator?.fields === undefined || !Object.hasOwn(operator.fields, name) || maySeeRawTemplate(module, call, name))
    return undefined
  if (!KEY.test(read.name) || /^(?:get|var)$/i.test(read.name)) return undefined
  if (slot && (slot.childCount !== 3 || !/^f["']/i.test(string?.text ?? ''))) return undefined

  const pieces = piecesOf(whole)
  const isAlone = !slot && pieces.length === 1
  const isContainer = operator.fields[name] === 'texts' && whole.parent?.id === argument?.id
  const takesTextOnly = !isAlone || operator.fields[name]?.startsWith('text') === true
  if (isContainer || !givesText(read, steps, takesTextOnly)) return undefined
  if (!pieces.every((piece) => piece.id === value.id || piece.type === 'string')) return undefined
  const site = slot ?? value
  const literal = (side: (part: Node) => boolean): string =>
    pieces
      .filter((piece) => piece.id !== value.id)
      .flatMap(partsOf)
      .filter(side)
      .map(literalText)
      .join('')
  const before = literal((part) => part.endIndex <= site.startIndex)
  const after = literal((part) => part.startIndex >= site.endIndex)
  const isInsideJinja = /\{[%#]|\{$/.test(before) || before.lastIndexOf('{{') > before.lastIndexOf('}}')
  const isScript = operator.fields[name] === 'script' && !/\s/.test(before + after)
  // Airflow renders only once, so a value that is itself Jinja or names a template file would stay unrendered.
  if (isInsideJinja || isScript || operator.endings?.some((ending) => after.endsWith(ending))) return undefined
  return {
    ...spanOf(site),
    steps,
    quote: string?.text.charAt(1) ?? read.quote,
    formatted: string && { at: string.startIndex, braces: string.text.replaceAll(/[^{}]/g, '').length },
  }
}

/**
 * Returns the Jinja expression that reads a value, without the braces. A key such as `a-b` is written as `['a-b']`
 * rather than `.get('a-b')`. A missing key must raise an error, and on Airflow 3 `.get` would not raise one.
 */
export function jinjaOf({ kind, name, isJson, fallback }: Read, { steps, quote }: TemplateSite): string {
  const quoted = (text: string): string => (quote === '"' ? `'${text}'` : `"${text}"`)
  if (fallback !== undefined) return `var.value.get(${quoted(name)}, ${quoted(fallback.slice(1, -1))})`
  const root = kind === 'connection' ? 'conn' : `var.${isJson ? 'json' : 'value'}`
  const step = (key: string): string =>
    /^[A-Za-z]\w*$/.test(key) && !ATTRIBUTES.test(key) ? `.${key}` : `[${quoted(key)}]`
  return root + [name, ...steps].map(step).join('')
}

/**
 * Follows the subscripts and attributes applied to a value, as in `CFG["a"]["b"]` and `conn.host`. Returns the
 * outermost node and the accessed keys.
 */
function accessChainOf(read: Read, use: Node): { value: Node; steps: string[] } {
  let value = use
  const steps: string[] = []
  const attribute = read.kind === 'connection' ? parentAs(use, 'attribute', 'object') : undefined
  if (attribute) {
    value = attribute
    steps.push(field(attribute, 'attribute')?.text ?? '')
  }
  if (!read.isJson && steps[0] !== 'extra_dejson') return { value, steps }
  for (let next = parentAs(value, 'subscript', 'value'); next; next = parentAs(value, 'subscript', 'value')) {
    const key = plainString(field(next, 'subscript'))
    if (key === undefined || !KEY.test(key) || next.childCount !== 4) break
    value = next
    steps.push(key)
  }
  return { value, steps }
}

function givesText({ kind, isJson, fallback }: Read, steps: readonly string[], takesTextOnly: boolean): boolean {
  if (kind === 'connection') return takesTextOnly && (steps.length > 1 || CONNECTION_FIELD.test(steps[0] ?? ''))
  if (isJson) return takesTextOnly && steps.length > 0 && fallback === undefined
  return fallback === undefined || SIMPLE_TEXT.test(fallback)
}

const isJoin = (node: Node): boolean =>
  node.type === 'concatenated_string' ||
  node.type === 'parenthesized_expression' ||
  (node.type === 'binary_operator' && field(node, 'operator')?.text === '+')

const piecesOf = (node: Node): Node[] => (isJoin(node) ? partsOf(node).flatMap(piecesOf) : [node])

function literalText(part: Node): string {
  if (part.type !== 'string_content') return ''
  return /f/i.test(part.parent?.firstChild?.text ?? '') ? part.text.replaceAll(/([{}])\1/g, '$1') : part.text
}

/**
 * Returns the keyword argument that contains `node`, either directly or as a list item or dict value. Returns undefined
 * for a dict key, because Airflow does not render templates in keys.
 */
function argumentOf(node: Node): Node | undefined {
  const holder = parentAs(node, 'pair', 'value')?.parent
  if (holder?.type === 'dictionary') return argumentOf(holder)
  if (node.parent?.type === 'list' || node.parent?.type === 'tuple') return argumentOf(node.parent)
  return parentAs(node, 'keyword_argument', 'value')
}

/**
 * Checks whether the code may read the argument back from the operator, or run the operator directly. In both cases,
 * the code would see the unrendered template.
 */
const maySeeRawTemplate = (module: Module, call: Node, name: string): boolean =>
  keywordOf(call, 'templates_exts') !== undefined ||
  [name, 'template_fields', 'template_ext'].some((one) => isAttribute(module, one)) ||
  (!scopesOf(call).every((scope) => buildsDag(module, scope)) &&
    ['execute', 'poke'].some((one) => isAttribute(module, one)))

const isAttribute = (module: Module, name: string): boolean =>
  module.spelled(name).some((node) => parentAs(node, 'attribute', 'attribute'))
