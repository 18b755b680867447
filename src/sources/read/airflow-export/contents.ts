/**
 * Detects whether a file contains connections or variables. Uses the first of these that gives a clear answer: the
 * content, `--what`, the file name (`connections.json`, `prod-variables.yaml`).
 *
 * Invariant: if none of them gives an answer, the file is not imported.
 */
import { CONNECTION_FIELDS } from '../../../airflow/index.ts'
import type { YamlNode } from '../located-tree.ts'
import { isConnectionKey, isConnectionText } from './connection-entry.ts'
import type { Entries } from './entry.ts'

export type ExportKind = 'connections' | 'variables'

/**
 * How closely an entry resembles a connection.
 *
 *   certain    all eight fields, as in every export
 *   fields     some of the fields, including the type, and no other keys
 *   uri        a string that looks like a connection, either as the whole entry or under the key `uri`
 *   misspelt   the key for the type is spelled in a way that Airflow rejects
 *   none       a variable, or something that Airflow cannot read
 */
type Likeness = 'certain' | 'fields' | 'uri' | 'misspelt' | 'none'

/**
 * Returns whether a file contains connections or variables, or undefined if that is unclear. For an empty file, the
 * `--what` flag decides, or else the file name. If neither does, the result is `connections`.
 */
export function kindOf(
  { format, entries }: Entries,
  { shown, what }: { readonly shown: string; readonly what: ExportKind | undefined },
): ExportKind | undefined {
  const named = kindNamed(shown)
  const seen = new Set(entries.map(({ node }) => likeness(node)))
  const areOnly = (...some: readonly Likeness[]): boolean => [...seen].every((one) => some.includes(one))
  if (seen.size === 0) return what ?? named ?? 'connections'
  if (seen.has('certain') && areOnly('certain', 'fields')) return 'connections'
  // Ignore `--what connections` for a file that clearly contains variables. The flag was probably meant for another
  // file on the same command line.
  const areValues = format !== 'env' && seen.has('none') && areOnly('none', 'uri')
  if (what === 'variables' || (what === 'connections' && !areValues)) return what
  if (named !== undefined) return named
  // No version of Airflow exports variables in the `env` format.
  if (format === 'env') return areOnly('none') ? undefined : 'connections'
  if (areValues) return 'variables'
  return areOnly('certain', 'fields', 'uri') && !areOnly('uri') ? 'connections' : undefined
}

/**
 * Guesses from the file name whether a file contains connections or variables. Returns undefined if the name suggests
 * both or neither.
 */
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
