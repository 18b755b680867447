/** The errors for a wrong command line: what is wrong, what was probably meant, and where the help is. */
import type { Command, CommanderError } from 'commander'
import { nearestWord } from '../airflow/index.ts'
import { CommandError, wrongCall } from '../base/findings/failure.ts'
import { type CommandTree, commandsMeant, optionsMeant } from './suggestions.ts'

/** `words` begins with the one that is not a subcommand of `command`. */
export function unknownCommand(command: Command, words: readonly string[]): CommandError {
  const above = pathOf(command)
  const { commands = [] } = treeOf(command)
  const meant = commandsMeant(above, commands, words).map((line) => `\`plenum ${line}\``)
  const choices = above.length === 0 ? [] : [`subcommands: ${commands.map(({ name }) => name).join(', ')}`]
  const hints = meant.length > 0 ? didYouMean(meant) : choices
  return wrongCall(`unknown command '${words[0] ?? ''}'`, [...hints, helpHint(command)].join('\n'))
}

/**
 * Turns commander's error into one in the style of `terminal/screen.ts`. Commander has already printed help and the
 * version itself, so those errors are passed on.
 */
export function refuse(error: CommanderError, command: Command, excessHint?: string): never {
  if (error.exitCode === 0 || error.code === 'commander.help') throw error
  if (error.code === 'commander.unknownCommand') throw unknownCommand(command, command.args)
  const [message = '', ...more] = error.message
    .replace(/^error: /, '')
    // What follows the name of an unknown option may be a secret.
    .replace(/^(unknown option '[^=]*)=[^]*'/, "$1='")
    .replaceAll(/\. ([A-Z])/g, (_, letter: string) => `; ${letter.toLowerCase()}`)
    .replaceAll(/\.$/gm, '')
    .split('\n')
  const meant = didYouMean(meantIn(message, command))
  const hints = [
    ...(meant.length > 0 ? meant : more.map((line) => line.replace(/^\(Did (.*)\)$/, 'did $1'))),
    ...(error.code === 'commander.excessArguments' && excessHint !== undefined ? [excessHint] : []),
    helpHint(command),
  ]
  throw new CommandError('call-wrong', message, { hint: hints.join('\n'), status: 2, cause: error })
}

/** Commander suggests only the near spellings of an option, and nothing for a choice. */
function meantIn(message: string, { options }: Command): string[] {
  const [, flag] = /^unknown option '([^=']*)/.exec(message) ?? []
  if (flag !== undefined)
    return optionsMeant(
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
    ? '`plenum --help` lists the commands'
    : `\`plenum ${path.join(' ')} --help\` shows the options`
}

/** The words between `plenum` and the command's arguments. */
function pathOf(command: Command): string[] {
  return command.parent === null ? [] : [...pathOf(command.parent), command.name()]
}

function treeOf(command: Command): CommandTree {
  const visible = command.createHelp().visibleCommands(command)
  return { name: command.name(), commands: visible.filter((one) => command.commands.includes(one)).map(treeOf) }
}
