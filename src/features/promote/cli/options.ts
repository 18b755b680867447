/** The options of `plenum promote` and `plenum compare`. */
import type { Flags } from '../../../terminal/globals.ts'

const PROJECT = { '--project <name>': 'only the entries of this project' } as const

export const PROMOTE_OPTIONS = {
  '--from <environment>': { help: 'the source environment', required: true },
  '--to <environment>': { help: 'the target environment', required: true },
  ...PROJECT,
  '--newest': 'copy only the latest version of a new entry',
  '--share-secrets': 'give the target the SAME SECRETS and loopback hosts as the source',
  '--exact': 'share all secrets, even overridden ones, to move an environment to another Vault',
  '--overwrite': 'also overwrite values that were set directly in the target',
  '--dry-run': 'only show the plan; exit with status 3 if there are changes',
  '--all': 'do not shorten a long plan',
  '-y, --yes': 'do not ask for confirmation',
} as const
export type PromoteFlags = Flags<typeof PROMOTE_OPTIONS>

export const COMPARE_OPTIONS = {
  ...PROJECT,
  '--equal': 'check a copy: exit with status 1 only if an entry differs or is missing',
  '--all': 'also show entries that are equal in all environments',
} as const
export type CompareFlags = Flags<typeof COMPARE_OPTIONS>
