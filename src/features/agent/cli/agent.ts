/** `plenum agent`: serves requests until it receives a stop signal. */
import { type AgentStartOptions, runAgent } from '../run.ts'
import { prepareAgentService } from '../unit.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { writeService } from '../../../terminal/schedule.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'

export async function agent(
  options: AgentStartOptions & GlobalOptions & { readonly schedule?: string; readonly dryRun?: boolean },
  screen: Screen,
): Promise<number> {
  if (options.schedule !== undefined) return writeService(undefined, prepareAgentService(options), options, screen)
  await interruptible((signal) =>
    runAgent(options, {
      observer: screen,
      signal,
      onListening({ address, role }) {
        screen.say(`plenum agent: serving ${role} at ${address}`)
        screen.document({ address, role })
      },
      onBack: () => screen.say('plenum agent: Vault is available again'),
    }),
  )
  return 0
}
