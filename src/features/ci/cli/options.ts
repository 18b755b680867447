/** The options of `plenum ci`. */
import type { Flags } from '../../../terminal/globals.ts'
import { DRY_RUN } from '../../../terminal/shared-options.ts'

const PROJECT = { '--project <name>': 'limit the pipeline to this project' } as const
const APPROLE = {
  '--approle': 'log in as a joined runner, or with PLENUM_ROLE_ID and PLENUM_SECRET_ID, instead of OIDC',
} as const

export const WRITE_OPTIONS = {
  '--repository <path>': {
    help: "repository path, e.g. acme/hub (default: from the 'origin' remote)",
    conflicts: ['approle', 'runner'],
  },
  '--branch <name>': "protected branch to apply from (default: origin's default branch, or main)",
  ...PROJECT,
  ...APPROLE,
  '--runner <label>': 'apply on your own joined runner with this label or tag; implies --approle',
  '-y, --yes': 'replace an existing pipeline file without prompting',
  ...DRY_RUN,
} as const
export type WriteFlags = Flags<typeof WRITE_OPTIONS>

export const PLAN_OPTIONS = {
  '--base <commit>': { help: 'commit of the target branch to compare with', required: true },
  ...PROJECT,
  '--offline': 'do not connect to Vault',
  '--comment': 'also post the plan on the pull request, using PLENUM_COMMENT_TOKEN',
} as const
export type PlanFlags = Flags<typeof PLAN_OPTIONS>

export const APPLY_OPTIONS = { ...PROJECT, ...APPROLE, ...DRY_RUN } as const
export type ApplyFlags = Flags<typeof APPLY_OPTIONS>
