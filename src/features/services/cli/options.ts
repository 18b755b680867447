/** The options of `plenum exec` and `plenum env`. */
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'

const CHOICE = {
  '--project <name>': "project whose secrets to use (default: the hub's only project)",
  '--credentials <folder>': {
    help: "use a project's credential folder instead of plenum.yaml",
    env: 'PLENUM_CREDENTIALS',
    conflicts: ['project'],
  },
  '--secret <name>': { help: 'use only this secret', repeat: true },
  '--prefix <text>': 'prefix for every variable name',
} as const

export const EXEC_OPTIONS = {
  ...CHOICE,
  '--file <variable>': { help: "write this variable's value to a file and pass the path instead", repeat: true },
  '--files-in <folder>': 'folder for secret files (default: XDG_RUNTIME_DIR or /dev/shm; TMPDIR on macOS)',
  '--existing <what>': {
    help: 'what to do if a variable is already set (default: fail)',
    choices: ['keep', 'replace'],
  },
  '--restart': 'restart the program when a value changes',
  '--interval <duration>': {
    help: 'how often --restart checks for changes (default: 30s)',
    parse: parseDuration,
    implies: { restart: true },
  },
  '--kill-after <duration>': {
    help: 'time to wait between SIGTERM and SIGKILL (default: 10s)',
    parse: parseDuration,
  },
} as const
export type ExecFlags = Flags<typeof EXEC_OPTIONS>

export const ENV_OPTIONS = {
  ...CHOICE,
  '--format <reader>': {
    help: 'output format; required with --out (default: shell)',
    choices: ['shell', 'compose', 'systemd'],
  },
  '--out <file>': 'write the values to this file (0600)',
  '--reveal': { help: 'print the values IN PLAINTEXT', conflicts: ['out'] },
  ...DRY_RUN,
} as const
export type EnvFlags = Flags<typeof ENV_OPTIONS>
