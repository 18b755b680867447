/** The options of `plenum admin`. */
import type { Flags } from '../../../terminal/globals.ts'

export const ADMIN_OPTIONS = {
  '--offline': 'print the initial setup without contacting Vault',
  '--with-people': 'add the user policies: review, read, replace and edit',
  '--with-rotate': 'add the role for scheduled rotation',
  '--with-monitor': 'add the role for `plenum monitor`',
  '--with-backup': "add the backup role, which can read other teams' secrets",
  '--overwrite': {
    help: "replace existing policies or roles that have the same names as the hub's",
    conflicts: ['offline'],
  },
  '--at-once': { help: 'allow team isolation changes that interrupt running tasks', conflicts: ['offline'] },
  '--hand-over <id>': {
    help: 'move this entry to a new team, even if the old team never declared it',
    repeat: true,
    conflicts: ['offline'],
  },
} as const
export type AdminFlags = Flags<typeof ADMIN_OPTIONS>
