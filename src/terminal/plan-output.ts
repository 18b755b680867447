/** Makes an observer that prints the plans of an operation, and passes all other events to the screen. */
import type { Observer } from '../core/runtime/observer.ts'
import { renderPlan } from '../core/plan/index.ts'
import type { Screen } from './screen.ts'

/** With `all`, long lists are shown in full. */
export function showingPlans(screen: Screen, all: boolean): Observer {
  return {
    person: screen.person,
    tell(event) {
      if (event.kind === 'planned')
        screen.print(screen.calls(renderPlan(event.plan, { paint: screen.paint, all, now: Date.now() })))
      else screen.tell(event)
    },
  }
}
