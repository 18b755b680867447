/**
 * Parses airflow.cfg as Python's ConfigParser does, with sections, continuation lines, `%%` and `%(name)s`.
 *
 * Only the ConfigParser rules that matter for Airflow are implemented. A line that is not a section, an option or a
 * continuation is ignored.
 *
 * Invariant: errors never contain a value.
 */
import { AirflowDatabaseError } from './errors.ts'

export interface AirflowCfg {
  /**
   * Returns an option's value with `%%` and `%(name)s` expanded, or undefined if the file does not set it.
   * @throws {AirflowDatabaseError} 'import-airflow-cfg'
   */
  get(section: string, option: string): string | undefined
}

const DEFAULTS = 'DEFAULT'

export function parseAirflowCfg(text: string, path: string): AirflowCfg {
  const sections = readSections(text)
  const raw = (section: string, option: string): string | undefined =>
    sections.get(section)?.get(option)?.value ?? sections.get(DEFAULTS)?.get(option)?.value
  const get = (section: string, option: string, depth = 0): string | undefined => {
    const value = raw(section, option)
    if (value === undefined) return undefined
    if (depth > MAX_INTERPOLATION_DEPTH) throw broken(path, section, option)
    return value.replaceAll(/%(?:(%)|\((?<name>[^)]+)\)s|)/g, (_, percent?: string, name?: string) => {
      if (percent !== undefined) return '%'
      const other = name === undefined ? undefined : get(section, name.toLowerCase(), depth + 1)
      if (other === undefined) throw broken(path, section, option)
      return other
    })
  }
  return { get: (section, option) => get(section, option) }
}

/** The maximum nesting depth of `%(name)s`, the same as in ConfigParser. */
const MAX_INTERPOLATION_DEPTH = 10

interface CfgOption {
  /** The raw value, in which `%%` is not yet expanded. */
  value: string
  readonly line: number
  /**
   * True if this option is followed by an invalid line, such as a continuation that is not indented. ConfigParser
   * rejects such a file.
   */
  isCutOff: boolean
}

export function readSections(text: string): ReadonlyMap<string, ReadonlyMap<string, CfgOption>> {
  const sections = new Map<string, Map<string, CfgOption>>()
  let options: Map<string, CfgOption> | undefined
  let last: CfgOption | undefined
  let lastIndent = 0
  for (const [index, line] of text
    .replace(/^\uFEFF/, '')
    .split(/\r\n?|\n/)
    .entries()) {
    const indent = line.search(/\S/)
    if (indent === -1 || /^\s*[#;]/.test(line)) continue
    // A line continues an option only if it is indented further than that option.
    if (options !== undefined && last !== undefined && indent > lastIndent) {
      last.value += `\n${line.trim()}`
      continue
    }
    lastIndent = indent
    const section = /^\s*\[(?<name>[^\]]+)\]/.exec(line)?.groups?.['name']
    if (section !== undefined) {
      options = sections.get(section) ?? new Map<string, CfgOption>()
      sections.set(section, options)
      last = undefined
    } else if (options !== undefined) {
      const { name = '', value = '' } = /^(?<name>[^=:]+?)\s*[=:]\s*(?<value>.*)$/.exec(line)?.groups ?? {}
      const option = name.trim().toLowerCase()
      if (option === '' && last !== undefined) last.isCutOff = true
      last = option === '' ? undefined : { value: value.trim(), line: index + 1, isCutOff: false }
      if (last !== undefined) options.set(option, last)
    }
  }
  return sections
}

function broken(path: string, section: string, option: string): AirflowDatabaseError {
  return new AirflowDatabaseError(
    'import-airflow-cfg',
    `${path}: the value of [${section}] ${option} contains a "%" that Airflow cannot parse`,
    {
      hint: 'write every % in airflow.cfg as %%, even in a percent-encoded password',
    },
  )
}
