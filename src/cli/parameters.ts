/** Converts a command's option and argument tables into commander objects. */
import { Argument, Option } from 'commander'
import type { Parameter, ParameterTable } from '../terminal/parameters.ts'

export function optionsOf(table: ParameterTable = {}): Option[] {
  return entriesOf(table).map(([flags, parameter]) => {
    const { help, repeat, required = false, hidden = false, preset, env, conflicts = [], implies } = parameter
    const option = new Option(flags, repeat ? `${help} (repeatable)` : help)
    if (repeat) option.argParser((value, earlier?: readonly string[]) => [...(earlier ?? []), value])
    if (preset !== undefined) option.preset(preset)
    if (env !== undefined) option.env(env)
    if (implies !== undefined) option.implies(implies)
    option
      .makeOptionMandatory(required)
      .hideHelp(hidden)
      .conflicts([...conflicts])
    return withValues(option, parameter)
  })
}

/** Returns an error message for the first option that was passed without the option that it requires. */
export function missingRequiredOption(
  table: ParameterTable = {},
  given: Readonly<Record<string, unknown>>,
): string | undefined {
  return entriesOf(table).flatMap(([flags, { needs }]) => {
    if (needs === undefined || given[needs] !== undefined) return []
    const option = new Option(flags)
    return given[option.attributeName()] === undefined ? [] : `${option.long} requires --${needs}`
  })[0]
}

export function argumentsOf(table: ParameterTable = {}): Argument[] {
  return entriesOf(table).map(([name, parameter]) => withValues(new Argument(name, parameter.help), parameter))
}

function entriesOf(table: ParameterTable): [string, Parameter][] {
  return Object.entries(table).map(([key, value]) => [key, typeof value === 'string' ? { help: value } : value])
}

function withValues<T extends Option | Argument>(target: T, { choices, parse, default: text }: Parameter): T {
  if (choices !== undefined) target.choices(choices)
  if (parse !== undefined) target.argParser(parse)
  if (text !== undefined) target.default(parse === undefined ? text : parse(text), parse && text)
  return target
}
