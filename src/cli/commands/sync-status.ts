/** `plenum sync --status`: asks the running sync for its state and shows it. Needs no hub, Vault or database. */
import { askSync } from '../../operations/syncing/ask-status.ts'
import { CommandError } from '../../operations/failure.ts'
import type { Screen } from '../screen.ts'
import type { SyncCommandOptions } from '../syncing/options.ts'
import { urlOf } from '../syncing/status-listener.ts'
import { healthText } from '../syncing/words.ts'

/** Returns status 1 if sync is failing or has objects that somebody has to look at. */
export async function syncStatus({ listen }: SyncCommandOptions, screen: Screen): Promise<number> {
  if (listen === 'none') {
    throw new CommandError('call-wrong', '--status needs a place to ask at', {
      hint: 'give the --listen HOST:PORT of the sync that runs',
      status: 2,
    })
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
