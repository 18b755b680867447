/**
 * Builds the program from the list of commands (`commands.ts`): adds the options that every command takes, help, error
 * messages and exit status.
 */
import { Command, Help, Option } from 'commander'
import * as COMMANDS from './commands.ts'
import type { CommandSpec } from '../terminal/command.ts'
import { describeFailure, wrongCall } from '../base/findings/failure.ts'
import { GLOBAL_OPTIONS, type GlobalOptions } from '../terminal/globals.ts'
import type { Io } from '../terminal/io.ts'
import { callsOfHub } from '../base/text/same-hub.ts'
import { createScreen } from '../terminal/screen.ts'
import { addCompletion } from './completion.ts'
import { formatMainHelp } from './help.ts'
import { IoCommand } from './io-command.ts'
import { argumentsOf, optionsOf, unmetNeed } from './parameters.ts'
import { refuse, unknownCommand } from './usage-errors.ts'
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
  program.exitOverride((error) => refuse(error, program))
  // The global options are added here for `plenum --hub DIR plan`, and to each command for completion.
  for (const option of globalOptions()) program.addOption(option)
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
  const probe = new Command().option('-V, --version').option('-h, --help')
  probe.configureOutput({ outputError: () => undefined }).exitOverride((error) => refuse(error, program))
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
  throw wrongCall("--version prints Plenum's own version, and stands alone", `usage: ${words} ${command.usage()}`)
}

function addCommand(parent: Command, spec: CommandSpec, above: string, invocation: Invocation): void {
  const words = `${above} ${spec.name}`
  const command = parent.command(spec.name).summary(spec.summary).description(spec.description)
  command.exitOverride((error) => refuse(error, command, spec.excessHint))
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
    if (only !== undefined && command.args.length > 0) throw unknownCommand(command, command.args)
    const unmet = unmetNeed(spec.options, command.opts())
    if (unmet !== undefined) throw wrongCall(unmet)
    const args = Object.fromEntries(
      command.registeredArguments.map((one, at) => [one.name(), command.processedArgs[at]]),
    )
    const options = {
      ...command.optsWithGlobals<GlobalOptions>(),
      processEnv: invocation.io.env,
      commandName: words.replace(/^plenum /, ''),
    }
    invocation.finish(await runReported(run, words, options, args, invocation))
  })
}

/** `--env` is a second name of `--environment`. Commander has no aliases, so it is an option that sets the same value. */
function globalOptions(): Option[] {
  const alias = Object.assign(new Option('--env <name>').hideHelp(), { attributeName: () => 'environment' })
  return [...optionsOf(GLOBAL_OPTIONS), alias]
}

/** They are left out of the command's help, but not hidden: completion skips hidden options. */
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
