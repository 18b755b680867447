/** Lists the requirements that a command installs from a pyproject.toml or a Pipfile. Pure. */
import { parse, TomlError } from 'smol-toml'
import { NotEditable } from '../../../../hub/index.ts'
import { type Install, valuesOf } from './python-installs.ts'

/**
 * Returns the project's dependencies, and those of the extras and groups that the command selects. Constraints and
 * overrides install nothing.
 * @throws {NotEditable}
 */
export function projectRequirements(file: string, text: string, { tool, words }: Install): string[] {
  const toml = parseToml(file, text)
  const at = (...keys: string[]): unknown => keys.reduce<unknown>((table, key) => entriesOf(table).get(key), toml)
  if (tool === 'pipenv') return namesIn(at('packages'))
  const given = (...options: string[]): string[] => valuesOf(words, ...options).flatMap((value) => value.split(','))
  const extras = [
    ...given('--extra', '--extras', '-E'),
    ...words.flatMap((word) => /^\.\/?\[(.*)\]$/.exec(word)?.[1]?.split(/\s*,\s*/) ?? []),
  ]
  const only = given('--only', '--only-group')
  const chosen = [...given('--group', '--with'), ...only]
  const omitted = [...given('--no-group', '--without'), ...(words.includes('--no-dev') ? ['dev'] : [])]
  const isDefault = (group: string): boolean => {
    if (tool === 'pip' || only.length > 0 || words.includes('--no-default-groups')) return false
    if (tool === 'poetry') return at('tool', 'poetry', 'group', group, 'optional') !== true
    const defaults = at('tool', 'uv', 'default-groups') ?? ['dev']
    return defaults === 'all' || stringsIn(defaults).includes(group)
  }
  const isInstalled = (group: string): boolean =>
    !omitted.includes(group) && (chosen.includes(group) || words.includes('--all-groups') || isDefault(group))
  const poetry = tool === 'uv' ? undefined : entriesOf(at('tool', 'poetry'))
  const optional = [...entriesOf(at('project', 'optional-dependencies')), ...entriesOf(poetry?.get('extras'))]
  return [
    ...(only.length > 0 && !only.includes('main')
      ? []
      : [...stringsIn(at('project', 'dependencies')), ...namesIn(poetry?.get('dependencies'))]),
    ...optional.flatMap(([name, list]) =>
      extras.includes(name) || words.includes('--all-extras') ? stringsIn(list) : [],
    ),
    ...[...entriesOf(at('dependency-groups'))].flatMap(([name, list]) => (isInstalled(name) ? stringsIn(list) : [])),
    ...[...entriesOf(poetry?.get('group'))].flatMap(([name, group]) =>
      isInstalled(name) ? namesIn(entriesOf(group).get('dependencies')) : [],
    ),
  ]
}

function parseToml(file: string, text: string): unknown {
  try {
    return parse(text)
  } catch (error) {
    // The parser's message quotes the file, which may contain a password.
    throw error instanceof TomlError ? new NotEditable(`line ${error.line} of ${file} is not valid TOML`) : error
  }
}

/** Converts a table such as `apache-airflow = { extras = ["hashicorp"] }` to requirements. */
function namesIn(table: unknown): string[] {
  return [...entriesOf(table)].flatMap(([name, value]) => {
    const details = entriesOf(value)
    return details.get('optional') === true ? [] : `${name}[${stringsIn(details.get('extras')).join(',')}]`
  })
}

function entriesOf(table: unknown): Map<string, unknown> {
  return new Map(typeof table === 'object' && table !== null ? Object.entries(table) : [])
}

function stringsIn(list: unknown): string[] {
  return Array.isArray(list) ? list.filter((item) => typeof item === 'string') : []
}
