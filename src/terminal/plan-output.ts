/** Prints the plans that an operation produces. All other progress events get the default terminal output. */
import type { Observer } from '../core/runtime/observer.ts'
import { renderPlan } from '../core/plan/index.ts'
import type { Screen } from './screen.ts'

/** Creates an observer that prints plans. With `all`, long lists are shown in full. */
export function showingPlans(screen: Screen, all: boolean): Observer {
  return {
    person: screen.person,
    tell(event) {
      if (event.kind === 'planned') screen.print(renderPlan(event.plan, { paint: screen.paint, all, now: Date.now() }))
      else screen.tell(event)
    },
  }
}
