/** The options of `plenum people`. */
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { DRY_RUN, YES } from '../../../terminal/shared-options.ts'

const ROLES = ['review', 'read', 'replace', 'edit'] as const
const ROLE = {
  '--role <role>': {
    help: 'review (cannot see values), read (read-only), replace (write-only) or edit (read and write); required',
    choices: ROLES,
  },
  '--project <name>': { help: 'the project that the role applies to', repeat: true },
  '--all-projects': { help: 'grant the role in all projects, including future ones', conflicts: ['project'] },
} as const
const GROUP = {
  '--group': "treat the name as an OIDC group; requires an administrator's token",
  '--oidc-mount <path>': { help: "the group's OIDC auth method, if Vault has several", implies: { group: true } },
} as const
const PAGE_URL = {
  '--url <address>': {
    help: 'URL of the web UI (default: ui_url in plenum.yaml, or http://127.0.0.1:8190)',
    env: 'PLENUM_UI_URL',
  },
} as const
const VALID = { help: 'how long the link is valid (default: 24h)', parse: parseDuration } as const

export const ADD_OPTIONS = {
  ...ROLE,
  ...GROUP,
  ...PAGE_URL,
  '--valid <duration>': { ...VALID, conflicts: ['group'] },
  ...YES,
  ...DRY_RUN,
} as const
export type AddFlags = Flags<typeof ADD_OPTIONS>

export const CHANGE_OPTIONS = { ...ROLE, ...GROUP, ...PAGE_URL, ...YES, ...DRY_RUN } as const

export const LINK_OPTIONS = { ...PAGE_URL, '--valid <duration>': VALID, ...YES, ...DRY_RUN } as const
export type LinkFlags = Flags<typeof LINK_OPTIONS>

export const REMOVE_OPTIONS = { ...GROUP, ...YES, ...DRY_RUN } as const
export type RemoveFlags = Flags<typeof REMOVE_OPTIONS>
