/**
 * `plenum sync status`: fetches and shows the status of a running sync. Does not need a hub, Vault or the database.
 */
import { fetchSyncHealth } from '../fetch-status.ts'
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import { type Screen, withMessage } from '../../../terminal/screen.ts'
import { urlOf } from '../../../terminal/status-listener.ts'
import { healthText } from './output.ts'
import type { StatusFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Returns exit status 1 if sync is failing or if any entries need attention. */
export async function syncStatus({ listen }: StatusFlags, screen: Screen): Promise<number> {
  if (listen === 'none') {
    throw usageError('cannot request the status with --listen none', 'pass the --listen HOST:PORT of the running sync')
  }
  const url = urlOf(listen)
  const health = await fetchSyncHealth(url)
  if (health === undefined) {
    throw new CommandError('sync-not-running', `no running plenum sync found at ${url}`, {
      hint: `start it with ${plenum('sync')}, or pass --listen HOST:PORT if it listens on another address`,
    })
  }
  screen.print(healthText(health))
  screen.document({ ...health, trouble: health.trouble && withMessage(health.trouble) })
  return health.status === 'failing' || health.problems > 0 ? 1 : 0
}
