/** Lists an entry under `airflow.alerts`. An environment need not have that entry. */
import { plenum } from '../../base/findings/command-line.ts'
import { withAlerts } from '../../core/entries/alert-list.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { type EntryOptions, inSession } from '../../core/entries/find.ts'
import { updateHint } from '../../core/kubernetes/hub-pods.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { usageError } from '../../base/findings/failure.ts'
import { listedAs, readListed } from '../../hub/alerts.ts'
import { serveAdded } from './serve-added.ts'

/** Returns what the user must do for Airflow to get the list. @throws {CommandError | ProblemsError | VaultError} */
export async function listAlert(open: OpenHub, given: string, options: EntryOptions): Promise<string[]> {
  const { hub, target, environment } = open
  const named = readListed(given.replace(/^connection:/, ''))
  const { id } = named
  // The ID is not repeated, because a URI would print its password.
  if (!/^[\w.-]+$/.test(id)) throw usageError('invalid ID', 'use letters, digits, `_`, `.` and `-`')
  if (hub.airflow.backend === 'provider')
    throw usageError(
      "the provider's backend keeps nothing for alerts",
      "set its AIRFLOW_CONN_ or AIRFLOW_VAR_ variable in Airflow's environment, or use Plenum's backend",
    )
  if (named.kind === 'connection' && !hub.entries.some((one) => one.kind === 'connection' && one.id === id))
    warn(
      options.observer,
      `${environment} has no connection ${id}`,
      `run ${plenum(`add connection ${id}`)}, or list a variable as variable:${id}`,
    )
  const edits = withAlerts(new FileEdits(open), [listedAs(named)])
  if (options.isDryRun === true) return []
  edits.write()
  if (target.airflowLocation?.kubernetes !== undefined) return [updateHint(open)]
  if (hub.airflow.backend === 'wheel') return ["update Airflow's settings, and restart it"]
  if (target.kind === 'remote')
    return [`run ${plenum('up', environment)}, or ${plenum('apply', environment)} for a joined host`]
  return inSession(open, options, 'add', serveAdded)
}
