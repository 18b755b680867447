/** Lists the alerts' entries for a hub from before `airflow.alerts`. */
import { plenum } from '../../base/findings/command-line.ts'
import { abridged } from '../../base/text/plural.ts'
import { withAlerts } from '../../core/entries/alert-list.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { silent } from '../../core/runtime/observer.ts'
import { requireCurrentWiring } from '../../core/runtime/old-wiring.ts'
import { openHub, reopenHub, shown } from '../../core/runtime/open-hub.ts'
import { findAlertEntries, gatherFacts, projectFiles } from '../doctor/index.ts'
import type { UpgradeContext, UpgradeStep } from './migration.ts'

export async function listAlerts({ options }: UpgradeContext): Promise<UpgradeStep | undefined> {
  const open = openHub(options, silent, 'unchecked')
  requireCurrentWiring(open)
  const { airflow, folder, file } = open.hub
  if (airflow.alerts !== undefined || (airflow.backend ?? 'provider') === 'provider') return undefined
  const { ids } = findAlertEntries(await gatherFacts(projectFiles(folder, open.env.all())))
  if (ids.length === 0) return undefined
  // A file that cannot be edited stops the upgrade before its plan is shown.
  withAlerts(new FileEdits(open), ids)
  return {
    changes: [`list ${abridged(ids, 6)} under airflow.alerts in ${shown(file)}, so that alerts survive an outage`],
    async run() {
      withAlerts(new FileEdits(reopenHub(open, 'unchecked')), ids).write()
      return [
        `Commit ${shown(file)}.`,
        `Give Airflow the alerts' entries: run ${plenum('up')}, or update the Helm release. For a joined host, see docs/operate/upgrade.md#restart-airflow.`,
      ]
    },
  }
}
