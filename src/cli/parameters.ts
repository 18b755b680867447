/** Converts a command's option and argument tables into commander objects. */
import { Argument, type Command, Option } from 'commander'
import { GLOBAL_OPTIONS } from '../terminal/globals.ts'
import type { Parameter, ParameterTable } from '../terminal/parameters.ts'

export function optionsOf(table: ParameterTable = {}): Option[] {
  return entriesOf(table).map(([flags, parameter]) => optionOf(flags, parameter))
}

export function globalOptions(): Option[] {
  // Commander allows an option two names, so `--env`, the third name of `-e`, is an option that sets the same value.
  const env = Object.assign(new Option('--env <name>').hideHelp(), { attributeName: () => 'environment' })
  return [...optionsOf(GLOBAL_OPTIONS), env]
}

function optionOf(flags: string, parameter: Parameter): Option {
  const { help, repeat, required = false, hidden = false, preset, env, conflicts = [], implies, group } = parameter
  const option = new Option(flags, repeat ? `${help} (repeatable)` : help)
  if (repeat) option.argParser((value, earlier?: readonly string[]) => [...(earlier ?? []), value])
  if (preset !== undefined) option.preset(preset)
  if (env !== undefined) option.env(env)
  if (implies !== undefined) option.implies(implies)
  if (group !== undefined) option.helpGroup(`${group}:`)
  option
    .makeOptionMandatory(required)
    .hideHelp(hidden)
    .conflicts([...conflicts])
  return withValues(option, parameter)
}

/**
 * Returns the options that were parsed by a parent command but do not apply to `command`. Commander accepts a parent's
 * options anywhere on the command line, so without this check they would be silently ignored.
 */
export function unusedOptions(command: Command): string[] {
  const own = new Set(command.options.map((option) => option.attributeName()))
  const unused = new Map<string, string>()
  for (let parent = command.parent; parent !== null; parent = parent.parent)
    for (const option of parent.options.toReversed()) {
      const name = option.attributeName()
      if (!own.has(name) && parent.getOptionValueSource(name) === 'cli') unused.set(name, option.long ?? option.flags)
    }
  return [...unused.values()]
}

/**
 * Checks dependencies between options. If `--a` requires `--b` and the user passed only `--a`, returns an error
 * message. Only the first such problem is reported.
 */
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
