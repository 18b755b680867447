/** `plenum down`: stops an environment's embedded server and waits for its process to exit. */
import { bringDown } from '../down.ts'
import { shown } from '../../../core/runtime/open-hub.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import type { Screen } from '../../../terminal/screen.ts'

export async function down(options: GlobalOptions, screen: Screen): Promise<number> {
  const server = await bringDown(options)
  screen.say(
    server === undefined
      ? 'not running'
      : `stopped (process ${server.pid}); the data is still in ${shown(server.data)}`,
  )
  screen.document({ stopped: server !== undefined, pid: server?.pid })
  return 0
}
