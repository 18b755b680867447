/** The output of `--dry-run`, for commands whose preview is a list of changes. */
import type { Screen } from './screen.ts'

/**
 * Prints the changes that a command would make, and returns the exit status. Each change is an imperative phrase, such
 * as `write plenum.yaml`. `details` is added to the JSON document.
 */
export function concludeDryRun(screen: Screen, changes: readonly string[], details: object = {}): number {
  for (const change of changes) screen.print(`would ${change}`)
  screen.say(changes.length === 0 ? 'nothing to do' : 'nothing was changed')
  screen.document({ ...details, dryRun: true, changes })
  return 0
}
