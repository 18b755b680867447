/**
 * Detects whether an export is in JSON, YAML or `env` format.
 *
 * Content that starts like JSON is JSON, because `airflow variables export` writes JSON under any file name. Next, the
 * extension is checked for `.yaml`, `.yml` or `.env`. Failing that, the format is guessed from the first line, because
 * `--file-format` can write any format under any name.
 */
import type { ExportFormat } from './entry.ts'

const LINE = /^[^\s=:'"]+=/

export function formatOf(shown: string, text: string): ExportFormat {
  const ending = /\.([^./\\]*)$/.exec(shown)?.[1]?.toLowerCase()
  if (/^\s*[[{]/.test(text)) return 'json'
  if (ending === 'yaml' || ending === 'yml') return 'yaml'
  const first = text.split(/\r\n|[\r\n]/).find((line) => line.trim() !== '' && !/^\s*#/.test(line))
  if (ending === 'env' || (first !== undefined && LINE.test(first))) return 'env'
  return ending === 'json' ? 'json' : 'yaml'
}
