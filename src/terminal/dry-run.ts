/** The output of `--dry-run`, for commands whose preview is a list of changes. */
import type { Preview } from '../core/runtime/preview.ts'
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

export interface DryRun {
  /** Pass this callback to an operation to make it report its changes instead of making them. */
  readonly preview: Preview
  /** Calls `concludeDryRun` with the reported changes. */
  conclude(details?: object): number
}

/** Starts collecting the changes of a dry run. Returns undefined without `--dry-run`. */
export function startDryRun({ dryRun }: { readonly dryRun?: boolean | undefined }, screen: Screen): DryRun | undefined {
  if (dryRun !== true) return undefined
  const changes = new Set<string>()
  return {
    preview: (change) => void changes.add(change),
    conclude: (details) => concludeDryRun(screen, [...changes], details),
  }
}
