/** `plenum sync --status`: asks the running sync for its state and shows it. Needs no hub, Vault or database. */
import { askSync } from '../fetch-status.ts'
import { CommandError, wrongCall } from '../../../base/findings/failure.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { urlOf } from '../../../terminal/status-listener.ts'
import { healthText } from './output.ts'
import type { SyncFlags } from './options.ts'

/** Returns status 1 if sync is failing or has objects that somebody has to look at. */
export async function syncStatus({ listen }: SyncFlags, screen: Screen): Promise<number> {
  if (listen === 'none') {
    throw wrongCall('--status needs a place to ask at', 'give the --listen HOST:PORT of the sync that runs')
  }
  const url = urlOf(listen)
  const health = await askSync(url)
  if (health === undefined) {
    throw new CommandError('sync-not-running', `no plenum sync answers at ${url}`, {
      hint: '`plenum sync` starts it; for one that listens elsewhere give --listen HOST:PORT',
    })
  }
  screen.print(healthText(health))
  screen.document(health)
  return health.status === 'failing' || health.problems > 0 ? 1 : 0
}
