/**
 * Rewrites a DAG that overrides a default connection through the environment, so that it sets the connection in
 * `default_args` instead.
 *
 * Unlike the environment, `default_args` does not reach hooks or subprocesses. A file is therefore rewritten only if it
 * uses nothing but known operators.
 */
import type { Node } from '../parser.ts'
import { fullName, type Module } from './module.ts'
import type { Read } from './reads.ts'
import {
  ancestorsOf,
  field,
  holds,
  keywordOf,
  lineStartOf,
  parentAs,
  partsOf,
  plainString,
  removalOf,
  spanOf,
  type Splice,
} from './tree.ts'

/** For each connection kind, the operators whose `KIND_conn_id` argument defaults to `KIND_default`. */
const KINDS = new Map([
  ['postgres', ['PostgresOperator']],
  ['mysql', ['MySqlOperator']],
  ['ftp', ['FTPFileTransmitOperator']],
  ['http', ['HttpOperator', 'SimpleHttpOperator', 'HttpSensor']],
])
const HARMLESS = /^(?:datetime|pendulum)\.|^airflow\..*\.(?:EmptyOperator|DummyOperator|TaskGroup|chain|days_ago)$/

/**
 * Returns the edit that replaces an `os.environ` assignment with `default_args`, or undefined if the edit is unsafe.
 * `node` is the lookup on the right side of the assignment.
 */
export function defaultConnection(module: Module, read: Read, node: Node): Splice[] | undefined {
  const assignment = parentAs(node, 'assignment', 'right')
  const left = field(assignment, 'left')
  const id = /^AIRFLOW_CONN_([A-Z0-9_]+)$/.exec(read.name)?.[1]?.toLowerCase()
  const kind = /^AIRFLOW_CONN_([A-Z]+)_DEFAULT$/.exec(plainString(field(left, 'subscript')) ?? '')?.[1]?.toLowerCase()
  const operators = KINDS.get(kind ?? '')
  const statement = assignment?.parent
  if (!id || !operators || read.kind !== 'environment' || (read.fallback ?? 'None') !== 'None') return undefined
  if (statement?.parent?.type !== 'module' || fullName(module, field(left, 'value')) !== 'os.environ') return undefined

  const nameOf = (call: Node): string => fullName(module, field(call, 'function'))
  const [dag, ...tasks] = module.root
    .descendantsOfType('call')
    .filter((call) => call.id !== node.id && !HARMLESS.test(nameOf(call)))
  const rest = module.text.slice(0, statement.startIndex) + module.text.slice(statement.endIndex)
  const isPlain =
    tasks.length > 0 &&
    tasks.every(
      (call) =>
        operators.includes(/^airflow\..*\.(\w+)$/.exec(nameOf(call))?.[1] ?? '') && !keywordOf(call, 'default_args'),
    ) &&
    // An operator that is added to its DAG after construction does not receive default_args.
    tasks.every((call) => keywordOf(call, 'dag') !== undefined || (dag !== undefined && isInside(dag, call))) &&
    module.imports.every(({ dotted }) => /^(?:airflow|os|datetime|pendulum|annotations)\b/.test(dotted)) &&
    module.root.descendantsOfType(['dictionary_splat', 'list_splat']).length === 0 &&
    !/conn_id|_default\b|AIRFLOW_CONN_/.test(rest)
  const removal = removalOf(module.text, statement)
  if (!dag || !/^airflow\.(?:.*\.)?DAG$/.test(nameOf(dag)) || !isPlain || !removal) return undefined
  const added = withDefault(module, dag, `"${kind}_conn_id": "${id}"`.replaceAll('"', read.quote))
  return added && [{ ...removal, text: '' }, added]
}

const isInside = (dag: Node, call: Node): boolean =>
  ancestorsOf(call).some((above) => above.type === 'with_statement' && holds(partsOf(above)[0], dag))

function withDefault(module: Module, dag: Node, pair: string): Splice | undefined {
  const given = keywordOf(dag, 'default_args')
  if (given === undefined) return appended(module, field(dag, 'arguments'), `default_args={${pair}}`)
  if (given.type === 'identifier') return { ...spanOf(given), text: `{**${given.text}, ${pair}}` }
  return given.type === 'dictionary' ? appended(module, given, pair) : undefined
}

function appended({ text }: Module, list: Node | undefined, item: string): Splice | undefined {
  if (list === undefined) return undefined
  const last = partsOf(list).at(-1)
  if (last === undefined) return { start: list.startIndex + 1, end: list.startIndex + 1, text: item }
  const indent = lineStartOf(text, last)?.indent
  const ownLine = /^,[ \t]*(?:#[^\r\n]*)?(\r?\n)/.exec(text.slice(last.endIndex))
  if (indent === undefined || ownLine === null) return { start: last.endIndex, end: last.endIndex, text: `, ${item}` }
  const at = last.endIndex + ownLine[0].length
  return { start: at, end: at, text: `${indent}${item},${ownLine[1]}` }
}
