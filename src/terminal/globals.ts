/** Options that every command accepts. */
import type { ConsentOptions } from '../core/runtime/consent.ts'
import type { ValuesOf } from './parameters.ts'

export const GLOBAL_OPTIONS = {
  '--hub <dir>': 'folder with plenum.yaml (default: search upwards)',
  '-e, --environment <name>': { help: 'environment to use (alias: --env)', default: 'dev' },
  '--trust': "trust the servers and commands in this folder's files",
  '--json': 'print the result as JSON',
  '--no-color': 'disable colors',
  '-q, --quiet': 'print only errors and data',
  '--debug': 'print stack traces',
} as const

export type GlobalOptions = ValuesOf<typeof GLOBAL_OPTIONS> &
  ConsentOptions & { readonly processEnv: NodeJS.ProcessEnv; readonly commandName?: string }

/** The values that a command's handler receives for these options, including the global options. */
export type Flags<Options> = GlobalOptions & ValuesOf<Options>
