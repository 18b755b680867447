/**
 * Builds the CLI program from the commands in `commands.ts`, and adds global options, help, error messages and exit
 * status handling.
 */
import { Command, Help } from 'commander'
import { requireUnix } from '../base/system/platform.ts'
import * as COMMANDS from './commands.ts'
import type { CommandSpec } from '../terminal/command.ts'
import { describeFailure, usageError } from '../base/findings/failure.ts'
import type { GlobalOptions } from '../terminal/globals.ts'
import type { Io } from '../terminal/io.ts'
import { shellQuote } from '../base/text/shell-quote.ts'
import { withSelection } from '../base/system/selection.ts'
import { createScreen } from '../terminal/screen.ts'
import { addCompletion } from './completion.ts'
import { formatMainHelp } from './help.ts'
import { IoCommand } from './io-command.ts'
import { argumentsOf, globalOptions, optionsOf, missingRequiredOption, unusedOptions } from './parameters.ts'
import { throwUsageError, unknownCommand } from './usage-errors.ts'
import { describeInstallation, readVersion } from '../base/system/version.ts'

/** These install or start Unix services, whatever their options. */
const UNIX_COMMANDS: ReadonlySet<string> = new Set([
  'plenum server install',
  'plenum credentials join',
  'plenum monitor join',
  'plenum cluster up',
])

/** Called with the exit status when a command completes. */
type Finish = (status: number) => void

interface Invocation {
  readonly argv: readonly string[]
  readonly io: Io
  readonly finish: Finish
}

/**
 * Builds the commander program.
 * @throws {CommandError} from `parseAsync`, if the command line is invalid.
 * @throws {CommanderError} from `parseAsync`, if help or the version was shown instead of running a command.
 */
export async function buildProgram(argv: readonly string[], io: Io, finish: Finish): Promise<Command> {
  const only = chosenCommand(argv)
  const isDetailed = only === undefined && argv.includes('--json')
  const version = isDetailed ? JSON.stringify(describeInstallation(), undefined, 2) : readVersion()
  const program = new IoCommand('plenum', io)
    .description("Manage Airflow's connections, variables and secrets in Vault.")
    .version(version, '-V, --version', "print Plenum's version")
    .helpOption('-h, --help', 'show help')
    .showSuggestionAfterError(true)
  program.exitOverride((error) => throwUsageError(error, program))
  // Add the global options to the program so that `plenum --hub DIR plan` works. They are also added to each command,
  // for shell completion.
  for (const option of globalOptions()) program.addOption(option)
  for (const spec of only === undefined ? Object.values(COMMANDS) : [only])
    addCommand(program, spec, 'plenum', { argv, io, finish })
  program.helpCommand(true)
  if (only === undefined) addCompletion(program, io)
  // Configure help last. A subcommand inherits its parent's help settings when it is added, and these settings are for
  // the top level only.
  program.configureHelp({ formatHelp: (_, helper) => formatMainHelp(program, helper, argv.includes('--all')) })
  return program
}

/**
 * Returns the command that follows the global options, so that the other commands need not be loaded. Returns undefined
 * for the main help, for completion and for an unknown command, which need all of them.
 */
function chosenCommand(argv: readonly string[]): CommandSpec | undefined {
  const globals = globalOptions()
  for (let at = 0; at < argv.length; at += 1) {
    const word = argv[at] ?? ''
    const option = globals.find(({ short, long }) => word === short || word === long)
    if (option === undefined) {
      const spec: CommandSpec | undefined = Reflect.get(COMMANDS, `${word.toUpperCase()}_COMMAND`)
      return spec?.name === word ? spec : undefined
    }
    if (option.required) at += 1
  }
  return undefined
}

/**
 * Rejects a misplaced `--version`, and `--help` after an unknown command. Commander handles both flags anywhere on the
 * command line and exits with status 0, so `plenum restore x --version 1` would look like a success.
 * @throws {CommandError}
 */
export function rejectStrayFlags(program: Command, args: readonly string[]): void {
  const probe = new Command().option('-V, --version').option('-h, --help')
  probe.configureOutput({ outputError: () => undefined }).exitOverride((error) => throwUsageError(error, program))
  for (const option of globalOptions()) probe.addOption(option)
  const { operands, unknown } = probe.parseOptions([...args])
  const { version = false, help = false } = probe.opts<{ version?: boolean; help?: boolean }>()
  const isHelpCommand = operands[0] === 'help'
  if (!version && !help && !isHelpCommand) return
  const names = operands.filter((word) => word !== 'help')
  let [command, words] = [program, 'plenum']
  for (const [at, word] of names.entries()) {
    if (command.commands.length === 0) break
    const below = command.commands.find((one) => one.name() === word)
    if (below === undefined) throw unknownCommand(command, names.slice(at))
    command = below
    words += ` ${word}`
  }
  if (!version || isHelpCommand || operands.length + unknown.length === 0) return
  throw usageError(
    "--version prints Plenum's version and cannot be combined with other arguments",
    `usage: ${words} ${command.usage()}`,
  )
}

function addCommand(parent: Command, spec: CommandSpec, above: string, invocation: Invocation): void {
  const words = `${above} ${spec.name}`
  const command = parent.command(spec.name).summary(spec.summary).description(spec.description)
  if (spec.group !== undefined) command.helpGroup(`${spec.group}:`)
  command.exitOverride((error) => throwUsageError(error, command, spec.excessHint))
  command.addHelpText('after', `\nExamples:\n${spec.examples.map((example) => `  $ ${example}`).join('\n')}`)
  for (const argument of argumentsOf(spec.arguments)) command.addArgument(argument)
  for (const child of spec.commands ?? []) addCommand(command, child, words, invocation)
  const { run } = spec
  if (run === undefined) return
  for (const option of optionsOf(spec.options)) command.addOption(option)
  addGlobalOptions(command)
  const only = spec.arguments === undefined ? spec.commands : undefined
  // Let an unknown subcommand reach the action below, which reports it. Otherwise commander would reject `plenum server
  // typo` with a misleading "too many arguments" error.
  if (only !== undefined) command.allowExcessArguments()
  command.action(async () => {
    if (only !== undefined && command.args.length > 0) throw unknownCommand(command, command.args)
    const unmet = missingRequiredOption(spec.options, command.opts())
    if (unmet !== undefined) throw usageError(unmet)
    const unused = unusedOptions(command)
    if (unused.includes('--dry-run')) throw usageError(`\`${words}\` does not support --dry-run`)
    const args = Object.fromEntries(
      command.registeredArguments.map((one, at) => [one.name(), command.processedArgs[at]]),
    )
    const options = {
      ...command.optsWithGlobals<GlobalOptions>(),
      processEnv: invocation.io.env,
      commandName: words.replace(/^plenum /, ''),
    }
    const selection = { environment: options.environment, hub: options.hub && shellQuote(options.hub) }
    invocation.finish(
      await withSelection(selection, () => runReported(run, { words, options, args, unused }, invocation)),
    )
  })
}

/**
 * Adds the global options to a command, but filters them out of its help text. Marking the options as hidden would also
 * remove them from shell completion.
 */
function addGlobalOptions(command: Command): void {
  const options = globalOptions()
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

interface ParsedCommand {
  /** The full name of the command, such as `plenum cluster status`. */
  readonly words: string
  readonly options: GlobalOptions
  readonly args: object
  /** Flags that the user passed, but that apply only to a parent command. */
  readonly unused: readonly string[]
}

/**
 * Runs a command and prints any error through the same `Screen` that the command used. That `Screen` knows whether
 * `--json` is set and what has already been printed.
 */
async function runReported(
  run: NonNullable<CommandSpec['run']>,
  { words, options, args, unused }: ParsedCommand,
  { argv, io }: Invocation,
): Promise<number> {
  const screen = createScreen({ ...options, argv, io })
  const [, command = ''] = words.split(' ')
  const { createConsent } = await import('../terminal/consent.ts')
  const consent = createConsent({ ...options, command }, screen)
  for (const flag of unused) screen.warn(`${flag} has no effect on \`${words}\``)
  try {
    if (UNIX_COMMANDS.has(words)) requireUnix(`\`${words}\``)
    return await run({ ...options, consent }, screen, args)
  } catch (error) {
    const failure = describeFailure(error)
    screen.failure(failure)
    if (options.debug === true && error instanceof Error) screen.sayAlways(error.stack ?? '')
    return failure.status
  }
}
