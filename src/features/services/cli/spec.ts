/** `plenum exec` and `plenum env` in the command tree. */
import { Argument, Option } from 'commander'
import { parseDuration, several } from '../../../terminal/arguments.ts'
import type { CommandSpec } from '../../../terminal/command.ts'

const choice = (): Option[] => [
  new Option('--project <name>', 'whose secrets (default: the only project of the hub)'),
  new Option('--credentials <folder>', "a project's credential folder; needs no plenum.yaml")
    .env('PLENUM_CREDENTIALS')
    .conflicts('project'),
  several('--secret <name>', 'only this secret'),
  new Option('--prefix <text>', 'put this before the name of each variable'),
]

export const SERVICE_COMMANDS: readonly CommandSpec[] = [
  {
    name: 'exec',
    summary: "run a program with its project's secrets",
    description:
      "Logs in as the project, and gives the program each field as the variable SECRET_FIELD. What is large or no text becomes a file on a memory disk, with its path in SECRET_FIELD_FILE. The exit status is the program's; 127 if it is not there, 126 if it cannot be started.",
    arguments: [new Argument('<command...>', 'the program and its arguments, after --')],
    options: [
      ...choice(),
      several('--file <variable>', 'pass this one as a file'),
      new Option('--files-in <folder>', 'where files go (default: XDG_RUNTIME_DIR or /dev/shm)'),
      new Option('--existing <what>', 'for a variable that is set already (default: fail)').choices([
        'keep',
        'replace',
      ]),
      new Option('--restart', 'restart the program when a value changes'),
      new Option('--interval <duration>', 'how often --restart looks (default: 30s)')
        .argParser(parseDuration)
        .implies({ restart: true }),
      new Option('--kill-after <duration>', 'time from SIGTERM to SIGKILL in a restart (default: 10s)').argParser(
        parseDuration,
      ),
    ],
    examples: [
      'plenum exec --project trading -- python service.py',
      'plenum exec --credentials /etc/trading --restart -- ./server',
    ],
    run: async (options, screen, command = []) => (await import('./exec.ts')).exec(options, screen, [command].flat()),
  },
  {
    name: 'env',
    summary: "write a project's secrets for a shell, compose or systemd",
    description:
      'Writes the variables of `plenum exec`, quoted for their reader. Without --out or --reveal it lists their names.',
    options: [
      ...choice(),
      new Option('--format <reader>', 'who reads it; needed with --out (default: shell)').choices([
        'shell',
        'compose',
        'systemd',
      ]),
      new Option('--out <file>', 'write the values to this file (0600)'),
      new Option('--reveal', 'print the values IN CLEAR').conflicts('out'),
    ],
    examples: [
      'plenum env --project trading',
      'plenum env --project trading --format compose --out .plenum/trading.env',
    ],
    run: async (options, screen) => (await import('./env.ts')).env(options, screen),
  },
]
