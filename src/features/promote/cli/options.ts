/** The options of `plenum promote` and `plenum compare`. */
import type { Flags } from '../../../terminal/globals.ts'

const PROJECT = { '--project <name>': 'only the entries of this project' } as const

export const PROMOTE_OPTIONS = {
  '--from <environment>': { help: 'the environment that is read', required: true },
  '--to <environment>': { help: 'the environment that is written', required: true },
  ...PROJECT,
  '--newest': 'only the newest version of each entry',
  '--overwrite': 'also replace values that the target has of its own',
  '--dry-run': 'only show the plan; exit status 3 if it has changes',
  '--all': 'show every line of a long plan',
  '-y, --yes': 'do not ask',
} as const
export type PromoteFlags = Flags<typeof PROMOTE_OPTIONS>

export const COMPARE_OPTIONS = { ...PROJECT, '--all': 'also show the entries that are equal everywhere' } as const
export type CompareFlags = Flags<typeof COMPARE_OPTIONS>
