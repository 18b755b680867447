/** Options and arguments as data, and the types of the values that they produce. */

export interface Parameter {
  readonly help: string
  /** Throws commander's `InvalidArgumentError`. `earlier` is its own result, if the option was given before. */
  parse?(this: void, text: string, earlier?: unknown): unknown
  readonly choices?: readonly string[]
  /** As it would be typed: it goes through `parse`. */
  readonly default?: string
  /** May be given more than once; the value is a list. */
  readonly repeat?: true
  readonly required?: true
  /** The value of `--name [value]` when it is given without one. */
  readonly preset?: string
  /** The environment variable that is read if the option is absent. */
  readonly env?: string
  /** Names of options, in camel case. */
  readonly conflicts?: readonly string[]
  /** The name of an option without which this one is refused. */
  readonly needs?: string
  readonly implies?: Readonly<Record<string, true>>
  readonly hidden?: true
}

/**
 * The keys are written as in the help: `-y, --yes`, `--no-color`, `--port <port>`, `<id>`, `[file...]`. A string is
 * short for `{ help }`.
 */
export type ParameterTable = Readonly<Record<string, string | Parameter>>

/** What a table produces: `{ '--dry-run': '…', '<id>': '…' }` gives `{ dryRun?: boolean; id: string }`. */
export type ValuesOf<T> = {
  readonly [Key in keyof T as Key extends AlwaysSet<T> ? NameOf<Key> : never]: ValueOf<T, Key>
} & {
  readonly [Key in keyof T as Key extends AlwaysSet<T> ? never : NameOf<Key>]?: ValueOf<T, Key>
}

/** Refuses misspelled properties, and conflicts with options that the table does not have. */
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

/** `--no-NAME`, unless the table also has `--NAME <value>`. */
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
