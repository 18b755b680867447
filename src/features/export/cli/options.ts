/** The options of `plenum export`. */
import type { Flags } from '../../../terminal/globals.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'

export const EXPORT_OPTIONS = {
  '--project <name>': "only this project's entries",
  '--out <file>': 'write to this file, with mode 0600 (default: stdout)',
  '--overwrite': 'replace the file if it exists',
  '--allow-tracked': 'allow writing to a file that could be committed to git',
  '--reveal': { help: 'allow printing the secrets to a terminal', conflicts: ['out'] },
  '--quoting <reader>': {
    help: 'quote dotenv values for one program (default: compatible with python-dotenv, Compose and shells)',
    choices: ['shell', 'compose', 'systemd'],
  },
  ...DRY_RUN,
} as const
export type ExportFlags = Flags<typeof EXPORT_OPTIONS>
