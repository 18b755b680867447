/** The options of `plenum ci`. */
import type { Flags } from '../../../terminal/globals.ts'

const PROJECT = { '--project <name>': "one team's pipeline, for this project alone" } as const
const APPROLE = { '--approle': 'sign in with PLENUM_ROLE_ID and PLENUM_SECRET_ID, not by OIDC' } as const

export const WRITE_OPTIONS = {
  '--repository <path>': { help: 'such as acme/hub (default: that of origin)', conflicts: ['approle'] },
  '--branch <name>': 'the protected branch that applies (default: that of origin, else main)',
  ...PROJECT,
  ...APPROLE,
  '-y, --yes': 'replace a file that differs without asking',
} as const
export type WriteFlags = Flags<typeof WRITE_OPTIONS>

export const PLAN_OPTIONS = {
  '--base <commit>': { help: 'the commit of the target branch', required: true },
  ...PROJECT,
  '--offline': 'do not ask Vault',
  '--comment': 'also put the plan on the pull request, with PLENUM_COMMENT_TOKEN',
} as const
export type PlanFlags = Flags<typeof PLAN_OPTIONS>

export const APPLY_OPTIONS = { ...PROJECT, ...APPROLE } as const
export type ApplyFlags = Flags<typeof APPLY_OPTIONS>
