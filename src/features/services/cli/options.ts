/** The options of `plenum exec` and `plenum env`. */
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'

const CHOICE = {
  '--project <name>': 'whose secrets (default: the only project of the hub)',
  '--credentials <folder>': {
    help: "a project's credential folder; needs no plenum.yaml",
    env: 'PLENUM_CREDENTIALS',
    conflicts: ['project'],
  },
  '--secret <name>': { help: 'only this secret', repeat: true },
  '--prefix <text>': 'put this before the name of each variable',
} as const

export const EXEC_OPTIONS = {
  ...CHOICE,
  '--file <variable>': { help: 'pass this one as a file', repeat: true },
  '--files-in <folder>': 'where files go (default: XDG_RUNTIME_DIR or /dev/shm)',
  '--existing <what>': { help: 'for a variable that is set already (default: fail)', choices: ['keep', 'replace'] },
  '--restart': 'restart the program when a value changes',
  '--interval <duration>': {
    help: 'how often --restart looks (default: 30s)',
    parse: parseDuration,
    implies: { restart: true },
  },
  '--kill-after <duration>': {
    help: 'time from SIGTERM to SIGKILL when stopping it (default: 10s)',
    parse: parseDuration,
  },
} as const
export type ExecFlags = Flags<typeof EXEC_OPTIONS>

export const ENV_OPTIONS = {
  ...CHOICE,
  '--format <reader>': {
    help: 'who reads it; needed with --out (default: shell)',
    choices: ['shell', 'compose', 'systemd'],
  },
  '--out <file>': 'write the values to this file (0600)',
  '--reveal': { help: 'print the values IN CLEAR', conflicts: ['out'] },
} as const
export type EnvFlags = Flags<typeof ENV_OPTIONS>
