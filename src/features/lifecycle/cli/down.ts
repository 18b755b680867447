/** `plenum down`: stops an environment's embedded server and waits for its process to exit. */
import { bringDown } from '../down.ts'
import { shown } from '../../../core/runtime/open-hub.ts'
import type { Flags } from '../../../terminal/globals.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { DRY_RUN } from '../../../terminal/shared-options.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'

export async function down(options: Flags<typeof DRY_RUN>, screen: Screen): Promise<number> {
  const server = await bringDown(options)
  if (options.dryRun === true) {
    const changes =
      server === undefined
        ? []
        : [`stop the embedded server (process ${server.pid}) and keep its data in ${shown(server.data)}`]
    return concludeDryRun(screen, changes, { pid: server?.pid })
  }
  screen.say(
    server === undefined
      ? 'not running'
      : `stopped (process ${server.pid}); the data is still in ${shown(server.data)}`,
  )
  screen.document({ stopped: server !== undefined, pid: server?.pid })
  return 0
}
