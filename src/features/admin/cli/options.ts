/** The options of `plenum admin`. */
import type { Flags } from '../../../terminal/globals.ts'

export const ADMIN_OPTIONS = {
  '--offline': 'print the first setup, without asking Vault',
  '--with-people': 'add the policies for people: review, read, replace and edit',
  '--with-rotate': 'add the role of the rotation timer',
  '--with-monitor': 'add the role of `plenum monitor`',
  '--with-backup': "add the backup role, which can read other teams' secrets",
  '--overwrite': { help: "replace a policy or role that has one of the hub's names", conflicts: ['offline'] },
  '--at-once': { help: 'also change team isolation in a way that interrupts running tasks', conflicts: ['offline'] },
  '--hand-over <id>': { help: 'as for `plenum apply`', repeat: true, conflicts: ['offline'] },
} as const
export type AdminFlags = Flags<typeof ADMIN_OPTIONS>
