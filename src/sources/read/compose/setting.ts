/**
 * A variable that one place sets for a container or a build (`Setting`), and how the settings of one place are laid
 * over those of another (`Layer`). Pure.
 *
 * Invariant: a setting remembers the places that it hides, so that no value is lost without a word.
 */
import { sensitive, type Sensitive } from '../../../base/sensitive/index.ts'
import type { Span } from '../located-tree.ts'
import type { TextFile } from '../text-files.ts'
import type { Trace } from '../variable-trace.ts'
import type { Finding } from '../found.ts'

export interface Spot extends Span {
  readonly file: TextFile
}

export type Written =
  | {
      readonly kind: 'text'
      readonly value: Sensitive<string>
      /** Variables that it refers to, and whose value it got. */
      readonly used: readonly string[]
      /** What to do about a variable in it that is set nowhere. Undefined where there is none. */
      readonly unset: string | undefined
      /** Says that the value is handed on in another form than it is written. */
      readonly note: string | undefined
      /** Absent where no variable was substituted. */
      readonly trace?: Trace
    }
  /** A name without a value, which takes what the environment has. */
  | { readonly kind: 'bare'; readonly value: Sensitive<string> | undefined }
  | { readonly kind: 'refused'; readonly code: RefusedCode; readonly text: string; readonly hint: string }

/** A text that refers to no variable. */
export function plainText(text: string): Extract<Written, { kind: 'text' }> {
  return { kind: 'text', value: sensitive(text), used: [], unset: undefined, note: undefined }
}

export type RefusedCode =
  | 'import-compose-variable'
  | 'import-compose-shape'
  | 'import-bad-line'
  | 'import-not-text'
  | 'import-not-a-value'

export interface Setting {
  readonly name: string
  readonly written: Written
  readonly spot: Spot
  /** Where a variable of the project comes from: `.env:3`; undefined for the environment of the call. */
  readonly whereOf: (variable: string) => string | undefined
  /** Earlier places that set it too, and lose. */
  readonly hides: readonly Spot[]
}

/** What a Dockerfile or devcontainer.json sets. `name` is for people. */
export interface SettingGroups {
  readonly groups: readonly { readonly name: string; readonly settings: readonly Setting[] }[]
  readonly findings: readonly Finding[]
}

/** `gone`: removed by `!reset`. */
export type Settings = ReadonlyMap<string, Setting | 'gone'>

export interface Layer {
  /** `!override` or `!reset`: nothing of an earlier layer stays. */
  readonly isFresh: boolean
  readonly settings: Settings
  /** Whether it comes from a list or from several layers. Compose cannot `!reset` a single entry of such a layer. */
  readonly isListed: boolean
}

export const NO_LAYER: Layer = { isFresh: false, settings: new Map(), isListed: false }

/** Lays `top` over `below`. Each name keeps the position of its first setting. */
export function layOver(below: Layer, top: Layer): Layer {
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

/** The settings that are left after `!override` and `!reset`, without these tags. */
export function withoutTags(layer: Layer): Layer {
  const settings = new Map(settingsOf(layer).map((setting) => [setting.name, setting]))
  return { ...layer, isFresh: false, settings }
}

function hiding(below: Setting | 'gone' | undefined, top: Setting): Setting {
  if (below === undefined || below === 'gone' || isSamePlace(below.spot, top.spot)) return top
  return { ...top, hides: [...below.hides, below.spot, ...top.hides] }
}

/** Two settings have one place where a service extends another one that has the same YAML anchor. */
function isSamePlace(a: Spot, b: Spot): boolean {
  return a.file.path === b.file.path && a.line === b.line && a.column === b.column
}

export function settingsOf({ settings }: Layer): readonly Setting[] {
  return [...settings.values()].filter((setting) => setting !== 'gone')
}

/** `docker-compose.yml:14:7` */
export function whereIs({ file, line, column }: Spot): string {
  return `${file.shown}:${line}:${column}`
}
