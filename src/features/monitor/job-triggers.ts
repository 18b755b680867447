/** Finds reasons in Vault to run a job before its time. */
import { readableDestinations } from '../../core/backups/known-destinations.ts'
import { readBackupStatus } from '../../core/backups/status.ts'
import type { Session } from '../../core/entries/find.ts'
import { revocationLogPath } from '../../hub/record-rules.ts'
import { readSecretVersions } from '../../vault/index.ts'
import type { Triggers } from './model/jobs.ts'

export async function readTriggers(session: Session): Promise<Triggers> {
  const { client, mount, hub, target, signal } = session
  if (target.maintenance?.backup === undefined) return {}
  const { last, lastLost } = await readBackupStatus(client, session)
  const log = (await readSecretVersions(client, mount, revocationLogPath(hub), signal))?.versions.at(-1)
  // After a restore to a new host, Vault's record names a backup that this host may not have.
  const isNewHost = readableDestinations(session).length === 0
  return {
    backup: isNewHost ? 'new host' : lastLost && last?.name,
    revocations: log && `${log.version} ${log.createdAt}`,
  }
}
