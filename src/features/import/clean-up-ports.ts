/**
 * The I/O that `plenum import finish` and `plenum import undo` need: access to the undo records in Vault, Airflow's
 * database and the files on disk.
 */
import { readFileSync } from 'node:fs'
import type { AirflowDatabase } from '../../airflow/db/index.ts'
import { type FileAccess, FinishError, type FinishPorts, type UndoStore } from '../../sources/clean-up/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { writePublicFile } from '../../base/system/public-files.ts'

export function portsOf(
  hub: OpenHub,
  client: VaultClient,
  database: AirflowDatabase | undefined,
  signal: AbortSignal,
): FinishPorts {
  return { store: storeOf(hub, client), files: DISK, database, signal }
}

export function storeOf(hub: OpenHub, client: VaultClient): UndoStore {
  return { client, mount: hub.hub.vault.mount, hub: hub.hub.name }
}

const DISK: FileAccess = {
  read: (path) => readFileSync(path),
  replace(path, before, after) {
    if (!readFileSync(path).equals(before))
      throw new FinishError('finish-file-changed', `${shown(path)} was modified while Plenum was updating it`)
    writePublicFile(path, after)
  },
}
