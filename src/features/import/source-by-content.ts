/**
 * Detects a file's source type, such as compose or Helm, from its first bytes. Used when the file name does not show
 * the type.
 */
import { statSync } from 'node:fs'
import { readBytes, decodeLossy } from '../../base/text/index.ts'

/** The source types that are read from files. */
export type TextSource = 'env-file' | 'compose' | 'airflow-export' | 'airflow-settings' | 'helm'

/**
 * The number of bytes to read for detection. A folder may contain large data files, which should not be read in full.
 */
const DETECTION_BYTES = 64 * 1024

/**
 * Each row has a source type, a file name pattern, and patterns that the contents must all match. The first matching
 * row wins.
 */
const CONTENT_PATTERNS: readonly (readonly [TextSource, RegExp, readonly RegExp[]])[] = [
  ['compose', /\.ya?ml$/i, [/^services:/m, /^ +(?:environment|env_file|secrets):/m]],
  ['airflow-settings', /\.ya?ml$/i, [/^airflow:/m, /^[ -]+(?:conn_id|variable_name):/m]],
  ['helm', /\.ya?ml$/i, [/^(?:airflowVersion|defaultAirflowTag|extraSecrets|fernetKey|webserverSecretKey):/m]],
  ['helm', /\.ya?ml$/i, [/^airflow:/m, /^ +(?:connections|variables):\s+- /m]],
  ['helm', /\.ya?ml$/i, [/^kind: Secret\s*$/m, /AIRFLOW_(?:CONN|VAR)_|airflow\.apache\.org\//]],
  ['airflow-export', /\.json$/i, [/^\s*\{/, /"conn_type"\s*:\s*"/]],
  ['airflow-export', /\.ya?ml$/i, [/^[\w.-]+:\r?\n +conn_type:/m]],
  ['env-file', /\.(?:sh|txt|list|vars|secrets?)$/i, [/^(?:export )?AIRFLOW_(?:CONN|VAR)_\w+=/m]],
]

export function sourceByContent(path: string): TextSource | undefined {
  const possible = CONTENT_PATTERNS.filter(([, name]) => name.test(path))
  if (possible.length === 0) return undefined
  const text = beginningOf(path)
  return possible.find(([, , signs]) => signs.every((sign) => sign.test(text)))?.[0]
}

/**
 * Returns the start of a file, or an empty string if the file is unreadable. Also returns an empty string for a pipe,
 * because reading a pipe would block.
 */
function beginningOf(path: string): string {
  try {
    return statSync(path).isFile() ? decodeLossy({ bytes: readBytes(path, DETECTION_BYTES) }) : ''
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return ''
    throw error
  }
}
