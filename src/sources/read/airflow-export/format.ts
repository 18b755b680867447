/**
 * Decides which of the three formats an export has. What begins like JSON is JSON under any name, because `airflow
 * variables export` always writes JSON. Otherwise the endings `.yaml`, `.yml` and `.env` decide. Under any other name
 * the first line does, because `--file-format` writes every format under every name.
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
