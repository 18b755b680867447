/** Shows the steps of a change and asks for approval. */
import type { AccessOptions } from '../core/runtime/steps.ts'
import type { Flags } from './globals.ts'
import type { Screen } from './screen.ts'
import type { YES } from './shared-options.ts'
import { confirmOrFail } from './confirm.ts'

export function approving({ yes = false, environment }: Flags<typeof YES>, screen: Screen): AccessOptions['approve'] {
  return async (steps, address) => {
    const text = [`in environment ${environment} at ${address}:`, ...steps].join('\n  ')
    screen[yes ? 'say' : 'sayAlways'](text)
    return confirmOrFail({ question: 'Continue?', isPlaceShown: true }, { yes }, screen)
  }
}
