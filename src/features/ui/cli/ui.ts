/** `plenum ui`: serves the web UI until Ctrl-C, or opens an instance that is already running. */
import { pathToFileURL } from 'node:url'
import { isUnannounced } from '../../../core/runtime/embedded/on-demand.ts'
import { type OpenHub, openHub } from '../../../core/runtime/open-hub.ts'
import { DEFAULT_ORIGIN } from '../../../core/runtime/ui-address.ts'
import { withServerOnDemand } from '../../lifecycle/cli/index.ts'
import type { HandOver } from '../sign-in-link.ts'
import { openRunning } from '../open-running.ts'
import { type ServeUiOptions, serveUi } from '../serve.ts'
import { watchInterruption } from '../../../terminal/interrupt.ts'
import { openBrowser } from '../../../terminal/browser.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { UiFlags } from './options.ts'
import { usesService } from '../../../core/runtime/with-vault.ts'
import { servingEndpoint } from '../../../core/runtime/local-vault.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function ui(flags: UiFlags, screen: Screen): Promise<number> {
  const hub = openHub(flags, screen, 'unchecked')
  // If the embedded server has never run, as is the case right after `plenum init`, start it once. The web UI would
  // otherwise have nothing to show. The OpenBao service must be running in any case.
  if (usesService(hub) || (flags.url === undefined && isUnannounced(hub)))
    await withServerOnDemand(flags, screen, async () => undefined)
  const interruption = watchInterruption()
  try {
    const options = { ...flags, ...flags.listen, observer: screen, signal: interruption.signal }
    if (usesService(hub)) await servingEndpoint(hub, options)
    const running = await openRunning(hub, options)
    if (running === undefined) return await serve(hub, options, screen, interruption.arrived)
    const { address, pid, signIn, handOver } = running
    screen.say(`plenum ui is already running at ${address}/ui/ for ${titleOf(hub)} (process ${pid})`)
    await open({ address, fallback: signIn, handOver, alreadyRunning: true }, flags, screen)
    return 0
  } finally {
    interruption.release()
  }
}

async function serve(
  hub: OpenHub,
  options: UiFlags & ServeUiOptions,
  screen: Screen,
  stopped: Promise<void>,
): Promise<number> {
  const served = await serveUi(hub, options)
  try {
    const { address } = served
    const isLocal = options.url === undefined
    if (isLocal) served.announce()
    screen.say(`plenum ui: ${titleOf(hub)}, at ${address}/ui/`)
    if (options.allowPlainHttp === true)
      screen.warn('passwords and secrets travel unencrypted between the proxy and this server')
    if (isLocal && options.port === undefined && address !== DEFAULT_ORIGIN)
      screen.say(
        `The default port is in use (${DEFAULT_ORIGIN}). Invite links and SSO point to that port unless they were set up with --url.`,
      )
    await open(
      { address, fallback: `${address}/ui/`, handOver: await served.handOver(), alreadyRunning: false },
      options,
      screen,
    )
    screen.say('Press Ctrl-C to stop.')
    await Promise.all([stopped, served.refreshIndexes()])
    return 0
  } finally {
    await served.close()
  }
}

function titleOf({ hub, environment }: OpenHub): string {
  return `${hub.name}, environment ${environment}`
}

interface Opening {
  readonly address: string
  /** The URL to open if there is no sign-in link. */
  readonly fallback: string
  readonly handOver: HandOver | undefined
  readonly alreadyRunning: boolean
}

async function open(
  { address, fallback, handOver, alreadyRunning }: Opening,
  flags: UiFlags,
  screen: Screen,
): Promise<void> {
  const link = flags.printLink === true ? handOver?.link.reveal() : undefined
  const environments = handOver?.environments ?? []
  screen.document({ url: `${address}/ui/`, signInFile: handOver?.file ?? null, link, environments, alreadyRunning })
  if (link !== undefined) return screen.print(link)
  if (flags.url !== undefined)
    return screen.say(`Each user signs in with their own account. Run ${plenum('people')} to list the accounts.`)
  const target = handOver === undefined ? fallback : pathToFileURL(handOver.file).href
  const isOpen = flags.open && flags.printLink !== true && (await openBrowser(target, screen.io.env))
  if (handOver === undefined)
    return screen.say(isOpen ? 'Opened your browser. Sign in there.' : `Open ${target} and sign in.`)
  const names = environments.join(', ')
  screen.say(
    isOpen ? `Opened your browser, signed in to ${names}.` : `To sign in to ${names}, open ${target} within a minute.`,
  )
  screen.say(`If your browser cannot open local files, run ${plenum('ui --print-link')}.`)
}
