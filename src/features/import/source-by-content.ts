/** Tells from the beginning of a file which source it is, for files whose names do not say it. */
import { statSync } from 'node:fs'
import { readBytes, textWithGaps } from '../../base/text/index.ts'

/** Sources that are files. */
export type TextSource = 'env-file' | 'compose' | 'airflow-export' | 'airflow-settings' | 'helm'

/** In bytes. A folder may hold large data files, which are not read to their end for a guess. */
const BEGINNING = 64 * 1024

/** A source, the names that its files may have, and what their text has to show. The first row that fits decides. */
const SIGNS: readonly (readonly [TextSource, RegExp, readonly RegExp[]])[] = [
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
  const possible = SIGNS.filter(([, name]) => name.test(path))
  if (possible.length === 0) return undefined
  const text = beginningOf(path)
  return possible.find(([, , signs]) => signs.every((sign) => sign.test(text)))?.[0]
}

/** Empty for a file that cannot be read, and for a pipe, on which the command would wait. */
function beginningOf(path: string): string {
  try {
    return statSync(path).isFile() ? textWithGaps({ bytes: readBytes(path, BEGINNING) }) : ''
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return ''
    throw error
  }
}
