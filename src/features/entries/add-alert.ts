/** Lists a connection under `airflow.alert_connections`. An environment need not have that connection. */
import { plenum } from '../../base/findings/command-line.ts'
import { withAlertConnections } from '../../core/entries/alert-connections.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { type EntryOptions, inSession } from '../../core/entries/find.ts'
import { updateHint } from '../../core/kubernetes/hub-pods.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { usageError } from '../../base/findings/failure.ts'
import { serveAdded } from './serve-added.ts'

/** Returns what the user must do for Airflow to get the list. @throws {CommandError | ProblemsError | VaultError} */
export async function addAlertConnection(open: OpenHub, id: string, options: EntryOptions): Promise<string[]> {
  const { hub, target, environment } = open
  // The ID is not repeated, because a URI would print its password.
  if (!/^[\w.-]+$/.test(id)) throw usageError('invalid connection ID', 'use letters, digits, `_`, `.` and `-`')
  if (hub.airflow.backend === 'provider')
    throw usageError(
      "the provider's backend keeps no connection for alerts",
      "set its AIRFLOW_CONN_ variable in Airflow's environment, or use Plenum's backend",
    )
  if (!hub.entries.some((one) => one.kind === 'connection' && one.id === id))
    warn(options.observer, `${environment} has no connection ${id}`, `run ${plenum(`add connection ${id}`)}`)
  const edits = withAlertConnections(new FileEdits(open), [id])
  if (options.isDryRun === true) return []
  edits.write()
  if (target.airflowLocation?.kubernetes !== undefined) return [updateHint(open)]
  if (hub.airflow.backend === 'wheel') return ["update Airflow's settings, and restart it"]
  if (target.kind === 'remote') return [`run ${plenum('up', environment)}, or invite a joined host again`]
  return inSession(open, options, 'add', serveAdded)
}
