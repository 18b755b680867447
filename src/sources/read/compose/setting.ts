/**
 * A `Setting` is one definition of a variable for a container or a build. A `Layer` is a group of settings, such as one
 * `environment` section, that can be merged over another group. No side effects.
 *
 * Invariant: a setting records the definitions that it overrides, so that no value is dropped silently.
 */
import { sensitive, type Sensitive } from '../../../base/sensitive/index.ts'
import type { Span } from '../located-tree.ts'
import type { TextFile } from '../text-files.ts'
import type { Trace } from '../variable-trace.ts'
import type { Finding } from '../found.ts'

export interface ComposeLocation extends Span {
  readonly file: TextFile
}

export type Written =
  | {
      readonly kind: 'text'
      readonly value: Sensitive<string>
      /** The variables whose values were substituted into this value. */
      readonly used: readonly string[]
      /** The hint to show if the value refers to an unset variable. Otherwise undefined. */
      readonly unset: string | undefined
      /** A note for the user. Set if compose reformats the value before passing it to the container. */
      readonly note: string | undefined
      /** Where the substituted variables came from. Absent if none was substituted. */
      readonly trace?: Trace
    }
  /** A name without a value, which gets its value from the environment. */
  | { readonly kind: 'bare'; readonly value: Sensitive<string> | undefined }
  | { readonly kind: 'refused'; readonly code: RefusedCode; readonly text: string; readonly hint: string }

/** Creates a literal value that refers to no variables. */
export function plainText(text: string): Extract<Written, { kind: 'text' }> {
  return { kind: 'text', value: sensitive(text), used: [], unset: undefined, note: undefined }
}

export type RefusedCode =
  | 'import-compose-variable'
  | 'import-compose-shape'
  | 'import-bad-line'
  | 'import-not-text'
  | 'import-not-a-value'
  | 'import-too-large'

export interface Setting {
  readonly name: string
  readonly written: Written
  readonly spot: ComposeLocation
  /**
   * Returns where a project variable is set, such as `.env:3`, or undefined if it comes from the process environment.
   */
  readonly whereOf: (variable: string) => string | undefined
  /** The locations of the earlier definitions that this setting overrides. */
  readonly hides: readonly ComposeLocation[]
}

/**
 * The variables that a Dockerfile or devcontainer.json sets, grouped by build stage or section. `name` is the group's
 * display name.
 */
export interface SettingGroups {
  readonly groups: readonly { readonly name: string; readonly settings: readonly Setting[] }[]
  readonly findings: readonly Finding[]
}

/** Settings by name. `gone` marks a setting that `!reset` removed. */
export type Settings = ReadonlyMap<string, Setting | 'gone'>

export interface Layer {
  /** Whether the layer is tagged `!override` or `!reset`, which discards all earlier layers. */
  readonly isFresh: boolean
  readonly settings: Settings
  /**
   * True if these variables were written as a YAML list or were merged from several definitions. Compose then does not
   * support `!reset` on an individual variable.
   */
  readonly isListed: boolean
}

export const NO_LAYER: Layer = { isFresh: false, settings: new Map(), isListed: false }

/**
 * Merges two sets of variables, with `top` taking precedence. Each variable keeps the position of its first definition.
 */
export function mergeLayers(below: Layer, top: Layer): Layer {
  if (top.isFresh) return top
  if (below.settings.size === 0) return { ...top, isFresh: below.isFresh }
  if (top.settings.size === 0) return below
  const settings = new Map(below.settings)
  for (const [name, setting] of top.settings) {
    if (setting !== 'gone') settings.set(name, hiding(settings.get(name), setting))
    else if (!below.isListed) settings.set(name, 'gone')
  }
  return { isFresh: below.isFresh, settings, isListed: true }
}

/** Returns the layer without its `!override` and `!reset` tags, and without the settings that `!reset` deleted. */
export function withoutTags(layer: Layer): Layer {
  const settings = new Map(settingsOf(layer).map((setting) => [setting.name, setting]))
  return { ...layer, isFresh: false, settings }
}

function hiding(below: Setting | 'gone' | undefined, top: Setting): Setting {
  if (below === undefined || below === 'gone' || isSamePlace(below.spot, top.spot)) return top
  return { ...top, hides: [...below.hides, below.spot, ...top.hides] }
}

/**
 * Checks whether two locations are equal. Two settings share a location if a service and its base service use the same
 * YAML anchor.
 */
function isSamePlace(a: ComposeLocation, b: ComposeLocation): boolean {
  return a.file.path === b.file.path && a.line === b.line && a.column === b.column
}

export function settingsOf({ settings }: Layer): readonly Setting[] {
  return [...settings.values()].filter((setting) => setting !== 'gone')
}

/** Formats a location, for example `docker-compose.yml:14:7`. */
export function whereIs({ file, line, column }: ComposeLocation): string {
  return `${file.shown}:${line}:${column}`
}
