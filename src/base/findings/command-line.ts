/**
 * Builds the `plenum` commands that messages suggest, so that a copied command reaches the hub and environment that it
 * is meant for. The screen prints them unchanged.
 *
 * Call these functions when the message is made. A module's constant would keep the flags of whatever ran first.
 */

/** What the running operation works on. */
export interface Selection {
  readonly environment: string
  /** The value of `--hub`, quoted for a shell. */
  readonly hub?: string | undefined
}

const DEFAULT_ENVIRONMENT = 'dev'

let readSelection: () => Selection | undefined = () => undefined

/** Only for `base/system/selection.ts`, which this file cannot import because it also runs in the browser. */
export function readSelectionWith(read: typeof readSelection): void {
  readSelection = read
}

/**
 * Returns a command such as `plenum set NAME -e prod`. Pass `environment` if the command is meant for another
 * environment than the selected one. `-e dev` is left out only while `dev` is selected.
 */
export function commandLine(words: string, environment?: string): string {
  const { environment: selected = DEFAULT_ENVIRONMENT, hub } = readSelection() ?? {}
  const meant = environment ?? selected
  const isImplied = meant === DEFAULT_ENVIRONMENT && selected === DEFAULT_ENVIRONMENT
  return `plenum ${words}${isImplied ? '' : ` -e ${meant}`}${hub === undefined ? '' : ` --hub ${hub}`}`
}

/** Returns `commandLine` in backticks, for use in a sentence. */
export function plenum(words: string, environment?: string): string {
  return `\`${commandLine(words, environment)}\``
}
