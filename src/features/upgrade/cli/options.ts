/** The options of `plenum upgrade`. */
import type { Flags } from '../../../terminal/globals.ts'
import { DRY_RUN, YES } from '../../../terminal/shared-options.ts'

export const UPGRADE_OPTIONS = { ...YES, ...DRY_RUN } as const
export type UpgradeFlags = Flags<typeof UPGRADE_OPTIONS>
