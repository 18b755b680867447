/**
 * Decides whether a file holds connections or variables. The content decides where it can be only one of them, else the
 * user (`--what`), else the name of the file: `connections.json`, `prod-variables.yaml`.
 *
 * Invariant: nothing is read as connections that could as well be variables, or the other way round, unless the user or
 * the name has said which.
 */
import { CONNECTION_FIELDS } from '../../../airflow/index.ts'
import type { YamlNode } from '../located-tree.ts'
import { isConnectionKey, isConnectionText } from './connection-entry.ts'
import type { Entries } from './entry.ts'

export type ExportKind = 'connections' | 'variables'

/**
 * How much an entry looks like a connection.
 *
 *   certain    all eight fields, as in every export
 *   fields     some of them, among them the type, and no other keys
 *   uri        a text that could be a connection in a file that people wrote, by itself or under the key `uri`
 *   misspelt   its type has a key that Airflow refuses
 *   none       a variable, or nothing that Airflow reads
 */
type Likeness = 'certain' | 'fields' | 'uri' | 'misspelt' | 'none'

/** Undefined where it is not clear. An empty export is what the user or its name says, or else connections. */
export function kindOf(
  { format, entries }: Entries,
  { shown, what }: { readonly shown: string; readonly what: ExportKind | undefined },
): ExportKind | undefined {
  const named = kindNamed(shown)
  const seen = new Set(entries.map(({ node }) => likeness(node)))
  const areOnly = (...some: readonly Likeness[]): boolean => [...seen].every((one) => some.includes(one))
  if (seen.size === 0) return what ?? named ?? 'connections'
  if (seen.has('certain') && areOnly('certain', 'fields')) return 'connections'
  // The user says `what` for all files of a call. It does not make connections of a file that clearly has variables.
  const areValues = format !== 'env' && seen.has('none') && areOnly('none', 'uri')
  if (what === 'variables' || (what === 'connections' && !areValues)) return what
  if (named !== undefined) return named
  // No version of Airflow exports variables as lines.
  if (format === 'env') return areOnly('none') ? undefined : 'connections'
  if (areValues) return 'variables'
  return areOnly('certain', 'fields', 'uri') && !areOnly('uri') ? 'connections' : undefined
}

/** The kind that the file's name says. Undefined where it names both or neither. */
function kindNamed(shown: string): ExportKind | undefined {
  const words =
    /[^/\\]*$/
      .exec(shown)?.[0]
      .toLowerCase()
      .split(/[^a-z]+/) ?? []
  const isConnections = words.some((word) => /^conn(?:ection)?s?$/.test(word))
  const isVariables = words.some((word) => /^var(?:iable)?s?$/.test(word))
  if (isConnections === isVariables) return undefined
  return isConnections ? 'connections' : 'variables'
}

function likeness(node: YamlNode): Likeness {
  if (node.kind === 'list') return 'none'
  if (node.kind === 'scalar') return !node.isPlain && isConnectionText(node.text) ? 'uri' : 'none'
  const { entries } = node
  const keys = [...entries.keys()]
  if (!entries.has('conn_type') && keys.some((key) => /^conn[\s_-]*type$/i.test(key))) return 'misspelt'
  if (!keys.every(isConnectionKey)) return 'none'
  if (!entries.has('conn_type')) {
    const uri = entries.get('uri')?.node
    return uri?.kind === 'scalar' && isConnectionText(uri.text) ? 'uri' : 'none'
  }
  return CONNECTION_FIELDS.every((field) => entries.has(field)) ? 'certain' : 'fields'
}
