/**
 * Detects whether an export is in JSON, YAML or `env` format. Content that starts like JSON is treated as JSON
 * regardless of the file name, because `airflow variables export` always writes JSON. Otherwise the extensions `.yaml`,
 * `.yml` and `.env` decide. For any other name the first line decides, because `--file-format` can write any format
 * under any name.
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
