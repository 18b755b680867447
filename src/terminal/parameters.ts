/** Declarative options and arguments, and the types of their parsed values. */

export interface Parameter {
  readonly help: string
  /**
   * Parses the value, or throws commander's `InvalidArgumentError`. `earlier` is the previous result if the option is
   * repeated.
   */
  parse?(this: void, text: string, earlier?: unknown): unknown
  readonly choices?: readonly string[]
  /** The default value as a user would type it. It is passed through `parse`. */
  readonly default?: string
  /** Whether the option can be repeated. Its value is then a list. */
  readonly repeat?: true
  readonly required?: true
  /** The value to use when `--name [value]` is passed without a value. */
  readonly preset?: string
  /** The environment variable that is read if the option is absent. */
  readonly env?: string
  /** The options that cannot be combined with this option, in camel case. */
  readonly conflicts?: readonly string[]
  /** The name of another option that this option requires. */
  readonly needs?: string
  readonly implies?: Readonly<Record<string, true>>
  readonly hidden?: true
  /** The heading that help lists the option under. Defaults to `Options`. */
  readonly group?: string
}

/**
 * Maps options and arguments to their definitions. Keys are written as in the help: `-y, --yes`, `--no-color`, `--port
 * <port>`, `<id>`, `[file...]`. A string value is shorthand for `{ help }`.
 */
export type ParameterTable = Readonly<Record<string, string | Parameter>>

/** Returns a copy of `table` whose options are listed under the heading `group`. */
export function inGroup<const T extends ParameterTable>(group: string, table: T): T {
  const entries = Object.entries(table).map(([flags, one]) => [
    flags,
    { ...(typeof one === 'string' ? { help: one } : one), group },
  ])
  // The cast is safe: `T` is used only for the types of the parsed values, which `group` does not affect.
  return Object.fromEntries(entries) as T
}

/**
 * The parsed values of a parameter table: `{ '--dry-run': '…', '<id>': '…' }` gives `{ dryRun?: boolean; id: string }`.
 */
export type ValuesOf<T> = {
  readonly [Key in keyof T as Key extends AlwaysSet<T> ? NameOf<Key> : never]: ValueOf<T, Key>
} & {
  readonly [Key in keyof T as Key extends AlwaysSet<T> ? never : NameOf<Key>]?: ValueOf<T, Key>
}

/** Rejects misspelled properties, and `conflicts` that refer to options outside the table. */
export type Checked<T> = {
  readonly [Key in keyof T]: T[Key] extends string
    ? string
    : Record<Exclude<keyof T[Key], keyof Parameter>, never> & Parameter & { conflicts?: readonly NameOf<keyof T>[] }
}

type NameOf<Key> = Key extends `${string}--${infer Long}`
  ? CamelCase<Long extends `${infer Name} ${string}` ? Name : Long extends `no-${infer Name}` ? Name : Long>
  : Key extends `${'<' | '['}${infer Name}${'>' | ']'}`
    ? Name extends `${infer Single}...`
      ? Single
      : Name
    : never

type CamelCase<Text> = Text extends `${infer Head}-${infer Rest}` ? `${Head}${Capitalize<CamelCase<Rest>>}` : Text

type AlwaysSet<T, Key = keyof T> = Key extends `<${string}>` | `[${string}...]` | OnByDefault<T>
  ? Key
  : Key extends keyof T
    ? T[Key] extends { default: string } | { required: true }
      ? Key
      : never
    : never

/** The options that default to true: each `--no-NAME` flag that has no `--NAME <value>` counterpart. */
type OnByDefault<T, Key = keyof T> = Key extends `--no-${infer Name}`
  ? [Extract<keyof T, `--${Name} ${string}`>] extends [never]
    ? Key
    : never
  : never

type ValueOf<T, Key extends keyof T> = Key extends `${string}${'>' | ']'}`
  ? Key extends `${string}...${string}`
    ? readonly ItemOf<T[Key]>[]
    : T[Key] extends { repeat: true }
      ? readonly string[]
      : ItemOf<T[Key]>
  : Key extends Exclude<Extract<Key, `--no-${string}`>, OnByDefault<T>>
    ? false
    : boolean

type ItemOf<Spec> = Spec extends { parse: (...args: never[]) => infer Value }
  ? Value
  : Spec extends { choices: readonly (infer Choice)[] }
    ? Choice
    : string
