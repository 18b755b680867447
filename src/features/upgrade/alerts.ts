/** Lists the alerts' connections for a hub from before `airflow.alert_connections`. */
import { plenum } from '../../base/findings/command-line.ts'
import { abridged } from '../../base/text/plural.ts'
import { withAlertConnections } from '../../core/entries/alert-connections.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { silent } from '../../core/runtime/observer.ts'
import { requireCurrentWiring } from '../../core/runtime/old-wiring.ts'
import { openHub, reopenHub, shown } from '../../core/runtime/open-hub.ts'
import { findAlertConnections, gatherFacts, projectFiles } from '../doctor/index.ts'
import type { UpgradeContext, UpgradeStep } from './migration.ts'

export async function listAlertConnections({ options }: UpgradeContext): Promise<UpgradeStep | undefined> {
  const open = openHub(options, silent, 'unchecked')
  requireCurrentWiring(open)
  const { airflow, folder, file } = open.hub
  if (airflow.alertConnections !== undefined || (airflow.backend ?? 'provider') === 'provider') return undefined
  const { ids } = findAlertConnections(await gatherFacts(projectFiles(folder, open.env.all())))
  if (ids.length === 0) return undefined
  // A file that cannot be edited stops the upgrade before its plan is shown.
  withAlertConnections(new FileEdits(open), ids)
  return {
    changes: [
      `list ${abridged(ids, 6)} under airflow.alert_connections in ${shown(file)}, so that alerts survive an outage`,
    ],
    async run() {
      withAlertConnections(new FileEdits(reopenHub(open, 'unchecked')), ids).write()
      return [
        `Commit ${shown(file)}.`,
        `Give Airflow the alerts' connections: run ${plenum('up')}, invite a joined host again, or update the Helm release.`,
      ]
    },
  }
}
