/**
 * Builds the program from the list of commands (`commands.ts`): adds the options that every command takes, help, error
 * messages and exit status.
 */
import { Command, type CommanderError, Help } from 'commander'
import * as COMMANDS from './commands.ts'
import type { CommandSpec } from '../terminal/command.ts'
import { CommandError, describeFailure, wrongCall } from '../base/findings/failure.ts'
import { GLOBAL_OPTIONS, type GlobalOptions } from '../terminal/globals.ts'
import type { Io } from '../terminal/io.ts'
import { callsOfHub } from '../terminal/same-hub.ts'
import { createScreen } from '../terminal/screen.ts'
import { addCompletion } from './completion.ts'
import { formatMainHelp } from './help.ts'
import { IoCommand } from './io-command.ts'
import { argumentsOf, optionsOf } from './parameters.ts'
import { readVersion } from '../base/system/version.ts'

/** Called with the exit status of a command that ran to its end. */
type Finish = (status: number) => void

interface Invocation {
  readonly argv: readonly string[]
  readonly io: Io
  readonly finish: Finish
}

/**
 * @throws {CommandError} from `parseAsync`, if the command line is wrong.
 * @throws {CommanderError} from `parseAsync`, if help or the version was shown instead of running something.
 */
export async function buildProgram(argv: readonly string[], io: Io, finish: Finish): Promise<Command> {
  const program = new IoCommand('plenum', io)
    .description("Keep Airflow's connections, variables and secrets in Vault.")
    .version(await readVersion(), '-V, --version', "print Plenum's version")
    .helpOption('-h, --help', 'show help')
    .showSuggestionAfterError(true)
    .exitOverride((error) => refuse(error, '`plenum --help` lists the commands'))
  // The global options are added here for `plenum --hub DIR plan`, and to each command for completion.
  for (const option of optionsOf(GLOBAL_OPTIONS)) program.addOption(option)
  for (const spec of Object.values(COMMANDS)) addCommand(program, spec, 'plenum', { argv, io, finish })
  program.helpCommand(true)
  addCompletion(program, io.stdout)
  // Last, because a command inherits the help settings that its parent has when it is added.
  program.configureHelp({ formatHelp: (_, helper) => formatMainHelp(program, helper, argv.includes('--all')) })
  return program
}

/**
 * Commander answers `--version` and `--help` with status 0 wherever they stand, so that `plenum restore x --version 1`
 * would look like a success.
 * @throws {CommandError}
 */
export function refuseStrayFlags(program: Command, args: readonly string[]): void {
  const hint = '`plenum --help` lists the commands'
  const probe = new Command().option('-V, --version').option('-h, --help')
  probe.configureOutput({ outputError: () => undefined }).exitOverride((error) => refuse(error, hint))
  for (const option of optionsOf(GLOBAL_OPTIONS)) probe.addOption(option)
  const { operands, unknown } = probe.parseOptions([...args])
  const { version = false, help = false } = probe.opts<{ version?: boolean; help?: boolean }>()
  if ((!version && !help) || operands[0] === 'help') return
  let [command, words] = [program, 'plenum']
  for (const word of operands) {
    if (command.commands.length === 0) break
    const below = command.commands.find((one) => one.name() === word)
    if (below === undefined) throw wrongCall(`unknown command '${word}'`, hint)
    command = below
    words += ` ${word}`
  }
  if (!version || operands.length + unknown.length === 0) return
  throw wrongCall("--version prints Plenum's own version, and stands alone", `usage: ${words} ${command.usage()}`)
}

function addCommand(parent: Command, spec: CommandSpec, above: string, invocation: Invocation): void {
  const words = `${above} ${spec.name}`
  const command = parent.command(spec.name).summary(spec.summary).description(spec.description)
  command.exitOverride((error) => refuse(error, `\`${words} --help\` shows the options`))
  command.addHelpText('after', `\nExamples:\n${spec.examples.map((example) => `  $ ${example}`).join('\n')}`)
  for (const argument of argumentsOf(spec.arguments)) command.addArgument(argument)
  for (const child of spec.commands ?? []) addCommand(command, child, words, invocation)
  const { run } = spec
  if (run === undefined) return
  for (const option of optionsOf(spec.options)) command.addOption(option)
  addGlobalOptions(command)
  const only = spec.arguments === undefined ? spec.commands : undefined
  // Without this, commander answers an unknown subcommand with the misleading message that `server` takes no arguments.
  if (only !== undefined) command.allowExcessArguments()
  command.action(async () => {
    if (only !== undefined && command.args.length > 0) throw noneOf(only, command.args[0] ?? '', words)
    const args = Object.fromEntries(
      command.registeredArguments.map((one, at) => [one.name(), command.processedArgs[at]]),
    )
    const options = { ...command.optsWithGlobals<GlobalOptions>(), processEnv: invocation.io.env }
    invocation.finish(await runReported(run, words, options, args, invocation))
  })
}

/** They are left out of the command's help, but not hidden: completion skips hidden options. */
function addGlobalOptions(command: Command): void {
  const options = optionsOf(GLOBAL_OPTIONS)
  for (const option of options) command.addOption(option)
  command
    .configureHelp({
      formatHelp: (_, helper) => {
        const own = helper.visibleOptions(command).filter((option) => !options.includes(option))
        return new Help().formatHelp(command, Object.assign(helper, { visibleOptions: () => own }))
      },
    })
    .addHelpText('after', '\nSee `plenum --help` for global options such as --hub, -e and --json.')
}

/** The error for an unknown subcommand of a command that also runs on its own, such as `server`. */
function noneOf(commands: readonly CommandSpec[], word: string, above: string): CommandError {
  const names = commands.map(({ name }) => `\`${above} ${name}\``)
  return wrongCall(
    `unknown command '${word}'`,
    `there is ${names.join(' and ')}; \`${above}\` alone takes options\n\`${above} --help\` shows them`,
  )
}

/**
 * Turns commander's error about a wrong command line into one in the style of `terminal/screen.ts`. Commander has already
 * printed help and the version itself, so those errors are passed on.
 */
function refuse(error: CommanderError, hint: string): never {
  if (error.exitCode === 0 || error.code === 'commander.help') throw error
  const [message = '', ...more] = error.message
    .replace(/^error: /, '')
    // What follows the name of an unknown option may be a secret.
    .replace(/^(unknown option '[^=]*)=[^]*'/, "$1='")
    .replaceAll(/\. ([A-Z])/g, (_, letter: string) => `; ${letter.toLowerCase()}`)
    .replaceAll(/\.$/gm, '')
    .split('\n')
  const suggestions = more.map((line) => line.replace(/^\(Did (.*)\)$/, 'did $1'))
  throw new CommandError('call-wrong', message, { hint: [...suggestions, hint].join('\n'), status: 2, cause: error })
}

/**
 * Runs a command and reports its failure on the same screen, which knows about `--json` and what was already printed.
 */
async function runReported(
  run: NonNullable<CommandSpec['run']>,
  words: string,
  options: GlobalOptions,
  args: object,
  { argv, io }: Invocation,
): Promise<number> {
  const screen = createScreen({ ...options, argv, io, calls: callsOfHub(options) })
  const [, command = ''] = words.split(' ')
  const { createConsent } = await import('../terminal/consent.ts')
  const consent = createConsent({ ...options, command }, screen)
  try {
    return await run({ ...options, consent }, screen, args)
  } catch (error) {
    const failure = describeFailure(error)
    screen.failure(failure)
    if (options.debug === true && error instanceof Error) screen.insist(error.stack ?? '')
    return failure.status
  }
}
