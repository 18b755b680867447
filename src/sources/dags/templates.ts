/** Finds references to connections and variables in Jinja templates and in DAGs written in YAML. */
import { isScalar, isAlias, isPair, parseAllDocuments, visit } from 'yaml'
import { isId, takesConnection } from './names.ts'
import type { Reference } from './references.ts'

export interface Mention extends Reference {
  /** The offset of the reference in the text. */
  readonly at: number
}

/**
 * Matches one Jinja tag, whose braces are doubled if it is in an f-string. A match never extends past the start of the
 * next tag, so unclosed braces do not slow down the search.
 */
const TEMPLATE = /\{{4}(?:(?!\{{4})[\s\S])*?\}{4}|\{[{%](?:(?!\{[{%])[\s\S])*?[%}]\}/g
/**
 * Matches a `var` or `conn` reference. The quotes may be escaped, because templates appear inside Python and YAML
 * strings.
 */
const REFERENCE =
  /(?<![\w.])(var\.(?:value|json)|conn)(?:(?:\.get\(|\[)\s*\\?["']+((?:\{[^{}]*\}|[^"'\\{])+)\\?["']+\s*([,~+])?|\.(?!get\()((?:\w|\{[^{}]+\})+))/g

/** `valueOf` returns the text of an f-string's field, such as `{name}`, with `*` for the parts that are unknown. */
export function* mentionsInJinja(text: string, valueOf: (field: string) => string = () => '*'): Generator<Mention> {
  if (!/var\.|conn[.[]/.test(text)) return
  for (const template of text.matchAll(TEMPLATE)) {
    for (const { 1: root, 2: quoted, 3: next, 4: named = '', index } of template[0].matchAll(REFERENCE)) {
      const id = (quoted ?? named).replaceAll(/\{[^{}]*\}/g, valueOf) + (next === '~' || next === '+' ? '*' : '')
      const kind = root === 'conn' ? 'connection' : 'variable'
      if (isId(id))
        yield { kind, id, how: 'template', by: 'Jinja', hasDefault: next === ',', at: template.index + index }
    }
  }
}

export function isYamlDag(text: string): boolean {
  return /\b(?:tasks|default_args):/.test(text) && /\b(?:operator|decorator|default_args):/.test(text)
}

/**
 * Finds the DAG ids in a YAML DAG, and its references to connections and variables. A reference is reported as `read`
 * if dag-factory fetches the value at parse time, as it does for `variables_as_arguments` and `$NAME`.
 */
export function readYamlDag(text: string): { mentions: Mention[]; dags: string[]; errorAt: number | undefined } {
  const mentions: Mention[] = []
  const dags: string[] = []
  const documents = parseAllDocuments(text, { uniqueKeys: false, prettyErrors: false })
  const keyOf = (node: unknown): string => (isPair(node) && isScalar(node.key) ? String(node.key.value) : '')
  const add = (kind: Mention['kind'], id: string, how: Mention['how'], by: string, at: number): void => {
    if (isId(id)) mentions.push({ kind, id, how, by, hasDefault: false, at })
  }
  for (const document of documents) {
    visit(document, {
      Pair(_, pair, path) {
        const key = keyOf(pair)
        if (key === 'tasks' && path.length === 4) dags.push(keyOf(path[2]))
        const node = isAlias(pair.value) ? pair.value.resolve(document) : pair.value
        if (!isScalar(node) || typeof node.value !== 'string') return
        const at = node.range?.[0] ?? 0
        if (key === 'dag_id') dags.push(node.value)
        if (takesConnection(key)) add('connection', node.value, 'named', key, at)
        if (key === 'variable' && path.some((above) => keyOf(above) === 'variables_as_arguments'))
          add('variable', node.value, 'read', 'variables_as_arguments', at)
      },
      Scalar(_, { range }) {
        const [start = 0, end = 0] = range ?? []
        const source = text.slice(start, end)
        for (const one of mentionsInJinja(source)) mentions.push({ ...one, at: start + one.at })
        for (const { 1: name = '', index } of source.matchAll(/(?<!\w)\$\{?([A-Z][A-Z\d_]+)\b/g))
          add('environment', name, 'read', 'YAML', start + index)
      },
    })
  }
  return { mentions, dags: dags.filter(isId), errorAt: documents.flatMap(({ errors }) => errors)[0]?.pos[0] }
}
