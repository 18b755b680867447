/** Warns of the scripts and DAGs that write an entry in Vault. Earlier releases let such a write pass without effect. */
import { errorCode } from '../../base/findings/coded-error.ts'
import { isLive } from '../../core/entries/entry.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { withBackend } from '../../core/runtime/backend-choice.ts'
import { silent } from '../../core/runtime/observer.ts'
import { openHub } from '../../core/runtime/open-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { warnOfWriters } from '../adopt/index.ts'
import { gatherFacts, projectFiles, rowUsesOf } from '../doctor/index.ts'
import type { UpgradeContext } from './migration.ts'

export async function warnOfRefusedWrites({ options, observer, signal }: UpgradeContext): Promise<void> {
  const open = openHub({ ...options, isUpgrading: true }, silent, 'unchecked')
  const { hub } = open
  const uses = rowUsesOf(await gatherFacts(projectFiles(hub.folder, open.env.all())))
  if (uses.length === 0) return
  // Vault may have entries that plenum.yaml does not declare.
  const stored = await withVault({
    hub: open,
    observer: silent,
    signal,
    readOnly: true,
    work: (_, client) => readInventory({ hub, client, signal }),
  }).catch((error: unknown) => {
    if (errorCode(error) === 'upgrade-needed') return []
    throw error
  })
  const entries = [...hub.entries, ...stored.filter((one) => isLive(one.stored))]
  // The upgrade gives Plenum's backend to a hub that has not chosen one.
  warnOfWriters(uses, entries, open.lacksBackendKey === true ? withBackend(open, 'plenum') : open, observer)
}
