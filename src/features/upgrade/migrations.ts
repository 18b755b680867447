/** Every migration, in the order in which their steps run. */
import type { Migration } from './migration.ts'

export const MIGRATIONS: readonly Migration[] = []
