/** Every migration, in the order in which their steps run. */
import { listAlerts } from './alerts.ts'
import { upgradeBackend } from './backend.ts'
import { rewireChart } from './chart.ts'
import { moveOwnStore } from './compose/move-store.ts'
import { rewireCompose } from './compose/rewire.ts'
import type { Migration } from './migration.ts'
import { deleteRemovedKeys } from './removed-keys.ts'
import { deleteSyncRole } from './sync-role.ts'
import { upgradeVault } from './vault.ts'
import { splitDeclarations } from './env-vars/declarations.ts'
import { splitEntries } from './env-vars/entries.ts'
import { upgradeHosts } from './hosts.ts'

export const MIGRATIONS: readonly Migration[] = [
  deleteRemovedKeys,
  moveOwnStore,
  rewireCompose,
  rewireChart,
  upgradeBackend,
  listAlerts,
  deleteSyncRole,
  splitEntries,
  upgradeVault,
  splitDeclarations,
  upgradeHosts,
]
