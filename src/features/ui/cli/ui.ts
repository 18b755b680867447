/** `plenum ui`: serves the page until Ctrl-C, and starts a browser or says what to open. */
import { pathToFileURL } from 'node:url'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { withServerOnDemand } from '../../lifecycle/cli/index.ts'
import { type ServedUi, serveUi } from '../serve.ts'
import { watchInterruption } from '../../../terminal/interrupt.ts'
import { openBrowser } from '../../../terminal/browser.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { UiFlags } from './options.ts'

export function ui(options: UiFlags, screen: Screen): Promise<number> {
  // With --url the web UI serves other people, and starts no server.
  return options.url === undefined
    ? withServerOnDemand(options, screen, () => serve(options, screen))
    : serve(options, screen)
}

async function serve(options: UiFlags, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const interruption = watchInterruption()
  let served: ServedUi | undefined
  try {
    served = await serveUi(hub, { ...options, ...options.listen, observer: screen, signal: interruption.signal })
    screen.say(`plenum ui: ${hub.hub.name}, environment ${hub.environment}, at ${served.address}/ui/`)
    await leadThere(served, options, screen)
    screen.say('Ctrl-C stops it')
    await interruption.arrived
    return 0
  } finally {
    await served?.close()
    interruption.release()
  }
}

async function leadThere(served: ServedUi, { open, printLink, url }: UiFlags, screen: Screen): Promise<void> {
  const page = `${served.address}/ui/`
  const handOver = await served.handOver()
  const link = printLink === true ? handOver?.link.reveal() : undefined
  screen.document({ page, signInFile: handOver?.file ?? null, link })
  if (link !== undefined) return screen.print(link)
  if (url !== undefined) return screen.say('everybody signs in on the page; `plenum people` shows who can')
  const target = handOver === undefined ? page : pathToFileURL(handOver.file).href
  const isOpen = open && printLink !== true && (await openBrowser(target, screen.io.env))
  const advice =
    handOver === undefined
      ? 'open it in a browser, and sign in there'
      : `to be signed in, open ${target} within a minute`
  screen.say(isOpen ? 'your browser opens it' : advice)
  if (handOver !== undefined)
    screen.say('if your browser cannot read files of this machine, use `plenum ui --print-link`')
}
