/** `plenum agent`: serves until a signal comes. */
import { type AgentChoice, runAgent } from '../run.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'

export async function agent(options: AgentChoice, screen: Screen): Promise<number> {
  await interruptible((signal) =>
    runAgent(options, {
      observer: screen,
      signal,
      onListening({ address, role }) {
        screen.say(`plenum agent: serves ${role} at ${address}`)
        screen.document({ address, role })
      },
      onBack: () => screen.say('plenum agent: Vault answers again'),
    }),
  )
  return 0
}
