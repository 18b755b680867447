/**
 * Reads an export in Airflow's `.env` format: `id=value` lines with no quotes, prefixes or continuation lines, and `#`
 * for comments. This differs from the `.env` format that shells and Docker use.
 *
 * Invariant: each id is returned once, with its last value. Every invalid line becomes a finding with its line number.
 * Findings never quote the line, because it may be a fragment of a value that was split across lines.
 */
import type { Finding, Origin } from '../found.ts'
import type { TextFile } from '../text-files.ts'
import type { Entry } from './entry.ts'

export function readEnvLines({ shown, path }: TextFile, text: string, findings: Finding[]): readonly Entry[] {
  const entries = new Map<string, Entry & { readonly line: number }>()
  for (const [index, written] of text.split(/\r\n|[\r\n]/).entries()) {
    const line = index + 1
    const where = `${shown}:${line}`
    const problem = (id: string | undefined, message: string, hint: string): void => {
      findings.push({ severity: 'error', code: 'import-bad-line', where, id, text: message, hint })
    }
    if (written.trim() === '' || /^\s*#/.test(written)) continue
    const equals = written.indexOf('=')
    const id = written.slice(0, Math.max(equals, 0)).trim()
    const value = written.slice(equals + 1)
    if (id === '' || value.trim() === '') {
      const message = equals === -1 ? 'this line has no equals sign' : `this line has no ${id === '' ? 'id' : 'value'}`
      problem(undefined, message, 'write each line as id=value, without quotes')
      continue
    }
    if (value.includes('\0')) {
      problem(undefined, 'this line contains a NUL byte', 'remove the NUL byte')
      continue
    }
    const first = entries.get(id)
    if (first !== undefined) {
      problem(
        id,
        `this id is already defined on line ${first.line}; the later definition is used`,
        'remove one of the definitions: Airflow rejects files with duplicate ids',
      )
    }
    const origin: Origin = { source: 'airflow-export', where, place: { kind: 'file', file: path } }
    entries.set(id, { id, line, origin, node: { kind: 'scalar', text: value, isPlain: false, tag: undefined } })
  }
  return [...entries.values()]
}
