/** Finds reasons in Vault to run a job before its time. */
import { statSync } from 'node:fs'
import { readableDestinations } from '../../core/backups/known-destinations.ts'
import { readBackupStatus } from '../../core/backups/status.ts'
import type { Session } from '../../core/entries/find.ts'
import { LIMITS, secondsUntil } from '../../core/health/metrics.ts'
import { revocationLogPath } from '../../hub/record-rules.ts'
import { readSecretVersions } from '../../vault/index.ts'
import { mountedKeys } from './job-inputs.ts'
import type { Triggers } from './model/jobs.ts'

export async function readTriggers(session: Session): Promise<Triggers> {
  const { client, mount, hub, target, signal } = session
  if (target.maintenance?.backup === undefined) return {}
  const { last, lastLost, proven, isRekeyed } = await readBackupStatus(client, session)
  const log = (await readSecretVersions(client, mount, revocationLogPath(hub), signal))?.versions.at(-1)
  // After a restore to a new host, Vault's record names a backup that this host may not have.
  const isNewHost = readableDestinations(session).length === 0
  const isUntested = -secondsUntil(proven?.takenAt ?? 0) > LIMITS.restoreTestAge
  const keys = isUntested && target.maintenance.backup.test_every > 0 ? keysVersion(session) : undefined
  return {
    backup: isNewHost ? 'new host' : lastLost || isRekeyed ? last?.name : keys,
    revocations: log && `${log.version} ${log.createdAt}`,
  }
}

/** Changes when a pod gets new keys, so that the first restore test does not wait for the next backup. */
function keysVersion(session: Session): string | undefined {
  const { shares, sealFile } = mountedKeys(session)
  const file = shares ?? sealFile
  return file && `keys ${statSync(file).mtimeMs}`
}
