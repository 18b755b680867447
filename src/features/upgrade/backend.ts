/** Gives Plenum's secrets backend to a hub that has the provider's without having chosen it. */
import { plenum } from '../../base/findings/command-line.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { backendObstacle, hasUnchosenBackend } from '../../core/health/backend.ts'
import { silent } from '../../core/runtime/observer.ts'
import { requireCurrentWiring } from '../../core/runtime/old-wiring.ts'
import { type OpenHub, openHub, reopenHub, shown } from '../../core/runtime/open-hub.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { setValue } from '../../hub/index.ts'
import type { UpgradeContext, UpgradeStep } from './migration.ts'

export async function upgradeBackend({ options, observer, signal }: UpgradeContext): Promise<UpgradeStep | undefined> {
  const open = openHub(options, silent, 'unchecked')
  requireCurrentWiring(open)
  if (open.lacksBackendKey !== true || backendObstacle(open) !== undefined) return undefined
  const isUnchosen = await withVault({
    hub: open,
    observer,
    signal,
    readOnly: true,
    work: (_, client) => hasUnchosenBackend({ ...open, client, signal }),
  })
  if (!isUnchosen) return undefined
  // A file that cannot be edited stops the upgrade before its plan is shown.
  withKey(open)
  const file = shown(open.hub.file)
  return {
    changes: [`set airflow.backend to plenum in ${file}, so that tasks get no old values during an outage`],
    async run() {
      withKey(reopenHub(open, 'unchecked')).write()
      return [
        `Commit ${file}.`,
        `Keep Airflow's credential folder on PYTHONPATH, as ${plenum('run')} and Plenum's settings do. If your unit or image replaces that variable, use the wheel (docs/reference/secrets-backend.md).`,
      ]
    },
  }
}

function withKey(open: OpenHub): FileEdits {
  const edits = new FileEdits(open)
  edits.edit(open.hub.file, (text) => setValue(text, ['airflow', 'backend'], 'plenum'))
  edits.result()
  return edits
}
