/** Builds usage errors: what is wrong, what the user probably meant, and how to get help. */
import type { Command, CommanderError } from 'commander'
import { nearestWord } from '../airflow/index.ts'
import { CommandError, usageError } from '../base/findings/failure.ts'
import { type CommandTree, suggestCommands, suggestOptions } from './suggestions.ts'

/** Builds the error for an unknown subcommand of `command`. `words` starts with the unknown word. */
export function unknownCommand(command: Command, words: readonly string[]): CommandError {
  const above = pathOf(command)
  const { commands = [] } = treeOf(command)
  const meant = suggestCommands(above, commands, words).map((line) => `\`plenum ${line}\``)
  const choices = above.length === 0 ? [] : [`subcommands: ${commands.map(({ name }) => name).join(', ')}`]
  const hints = meant.length > 0 ? didYouMean(meant) : choices
  return usageError(`unknown command '${words[0] ?? ''}'`, [...hints, helpHint(command)].join('\n'))
}

/**
 * Rethrows a commander error in the style of `terminal/screen.ts`. The errors that signal help or version output are
 * rethrown unchanged, because commander has already printed that output.
 */
export function throwUsageError(error: CommanderError, command: Command, excessHint?: string): never {
  if (error.exitCode === 0 || error.code === 'commander.help') throw error
  if (error.code === 'commander.unknownCommand') throw unknownCommand(command, command.args)
  const [message = '', ...more] = error.message
    .replace(/^error: /, '')
    // Remove surplus arguments and the value of an unknown option, because they may be secrets.
    .replace(/^(too many arguments[^:]*):[^]*/, '$1')
    .replace(/^(unknown option '[^=]*)=[^]*'/, "$1='")
    .replaceAll(/\. ([A-Z])/g, (_, letter: string) => `; ${letter.toLowerCase()}`)
    .replaceAll(/\.$/gm, '')
    .split('\n')
  const meant = didYouMean(suggestionsFor(message, command))
  const hints = [
    ...(meant.length > 0 ? meant : more.map((line) => line.replace(/^\(Did (.*)\)$/, 'did $1'))),
    ...(error.code === 'commander.excessArguments' && excessHint !== undefined ? [excessHint] : []),
    helpHint(command),
  ]
  throw new CommandError('call-wrong', message, { hint: hints.join('\n'), status: 2 })
}

/**
 * Returns suggestions for a commander error. Commander's own suggestions are limited to similarly spelled options, and
 * it suggests nothing for an invalid choice.
 */
function suggestionsFor(message: string, { options }: Command): string[] {
  const [, flag] = /^unknown option '([^=']*)/.exec(message) ?? []
  if (flag !== undefined)
    return suggestOptions(
      flag,
      options.flatMap(({ long }) => long ?? []),
    )
  const [, value = '', choices] = /(?:argument|value) '([^']*)' .*allowed choices are (.*)$/.exec(message) ?? []
  const nearest = nearestWord(value, choices?.split(', ') ?? [])
  return nearest === undefined ? [] : [nearest]
}

function didYouMean(meant: readonly string[]): string[] {
  return meant.length === 0 ? [] : [`did you mean ${meant.join(' or ')}?`]
}

function helpHint(command: Command): string {
  const path = pathOf(command)
  return path.length === 0
    ? 'run `plenum --help` to list the commands'
    : `run \`plenum ${path.join(' ')} --help\` for usage`
}

/** Returns the command's path without `plenum`, such as `['airflow', 'config']`. */
function pathOf(command: Command): string[] {
  return command.parent === null ? [] : [...pathOf(command.parent), command.name()]
}

function treeOf(command: Command): CommandTree {
  const visible = command.createHelp().visibleCommands(command)
  return { name: command.name(), commands: visible.filter((one) => command.commands.includes(one)).map(treeOf) }
}
