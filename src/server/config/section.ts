/**
 * Reads one configuration block key by key. Problems are collected with their positions, and parsing continues.
 *
 * Values are parsed as leniently as in Vault: numbers and booleans may be strings, and a duration may be a number of
 * seconds.
 */
import type { Position, SyntaxEntry, SyntaxNode, SyntaxObject } from '../hcl/index.ts'
import { parseDurationSeconds } from '../../base/text/duration.ts'
import { parseBoolean } from '../../base/text/boolean.ts'

export interface ConfigProblem {
  readonly line: number
  readonly column: number
  readonly message: string
}

export class Section {
  readonly at: Position
  readonly #where: string
  readonly #problems: ConfigProblem[]
  readonly #entries: readonly SyntaxEntry[]
  readonly #asked = new Set<string>()

  /** `where` labels the block in messages, for example `listener "tcp"`. It is empty for the top level. */
  constructor(block: SyntaxObject, where: string, problems: ConfigProblem[]) {
    this.at = block.at
    this.#where = where
    this.#problems = problems
    this.#entries = block.entries
  }

  refuse(message: string, at: Position = this.at): undefined {
    const { line, column } = at
    this.#problems.push({ line, column, message: this.#where === '' ? message : `${this.#where}: ${message}` })
    return undefined
  }

  /** Returns the position of a key, for error messages. */
  placeOf(key: string): Position {
    return this.#entries.find((entry) => entry.key === key)?.at ?? this.at
  }

  text(key: string): string | undefined {
    const node = this.#one(key)
    if (node === undefined) return undefined
    const text = plain(node)
    return text === undefined || text === '' ? this.refuse(`${key} must be a non-empty string`, node.at) : text
  }

  /** Reads a string that must be one of `choices`. */
  choice<T extends string>(key: string, choices: readonly T[]): T | undefined {
    const text = this.text(key)
    const found = choices.find((choice) => choice === text)
    if (text !== undefined && found === undefined)
      this.refuse(`${key} must be one of ${choices.join(', ')}`, this.placeOf(key))
    return found
  }

  flag(key: string): boolean | undefined {
    const node = this.#one(key)
    if (node === undefined) return undefined
    if (node.kind === 'boolean') return node.value
    return parseBoolean(plain(node) ?? '') ?? this.refuse(`${key} must be true or false`, node.at)
  }

  /** Reads a duration and returns it in seconds. */
  duration(key: string): number | undefined {
    const node = this.#one(key)
    if (node === undefined) return undefined
    const seconds = parseDurationSeconds(plain(node) ?? '')
    return seconds ?? this.refuse(`${key} must be a duration such as "30s" or "768h", or a number of seconds`, node.at)
  }

  whole(key: string, { least, most }: { readonly least: number; readonly most: number }): number | undefined {
    const node = this.#one(key)
    if (node === undefined) return undefined
    const text = plain(node) ?? ''
    const value = Number(text)
    if (/^\d{1,15}$/.test(text) && value >= least && value <= most) return value
    return this.refuse(`${key} must be a whole number from ${least} to ${most}`, node.at)
  }

  /** Reads a list of strings or a single comma-separated string. */
  texts(key: string): readonly string[] | undefined {
    const node = this.#one(key)
    if (node === undefined) return undefined
    const items = node.kind === 'list' ? node.items.map(plain) : plain(node)?.split(',')
    const texts = items?.map((item) => item?.trim() ?? '')
    if (texts === undefined || texts.includes(''))
      return this.refuse(`${key} must be a list of non-empty strings`, node.at)
    return texts
  }

  /** Allows keys that have no effect on this server. Their values are not validated. */
  accept(...keys: readonly string[]): void {
    for (const key of keys) this.#asked.add(key)
  }

  /** Reports a problem if `key` is set. Use it for Vault settings that this server does not support. */
  deny(key: string, reason: string): void {
    if (this.#one(key) !== undefined) this.refuse(`${key}: ${reason}`, this.placeOf(key))
  }

  /** Returns every `key "label" { … }` block with its label. */
  blocks(key: string): readonly { readonly label: string; readonly section: Section }[] {
    this.#asked.add(key)
    return this.#entries
      .filter((entry) => entry.key === key)
      .flatMap(({ value }) => this.#objects(value, `${key} needs a type and a block: ${key} "…" { … }`))
      .flatMap(({ entries }) => entries)
      .flatMap(({ key: label, value }) =>
        this.#objects(value, `${key} "${label}" needs a block`).map((block) => ({
          label,
          // Errors about the block point at its start. In JSON, that is just after the label, which is close enough.
          section: new Section(block, `${key} "${label}"`, this.#problems),
        })),
      )
  }

  /** Reads an unlabeled block: `key { … }`. */
  block(key: string): Section | undefined {
    this.#asked.add(key)
    const [first, second] = this.#entries
      .filter((entry) => entry.key === key)
      .flatMap(({ value }) => this.#objects(value, `${key} needs a block: ${key} { … }`))
    if (second !== undefined) this.refuse(`${key} is specified more than once`, second.at)
    return first === undefined ? undefined : new Section(first, key, this.#problems)
  }

  /** Reports an unknown-key problem for every key that has not been read or accepted. Call this last. */
  end(): void {
    for (const { key, at } of this.#entries) {
      if (!this.#asked.has(key)) this.refuse(`unknown key "${key}"`, at)
    }
  }

  #one(key: string): SyntaxNode | undefined {
    this.#asked.add(key)
    const [first, second] = this.#entries.filter((entry) => entry.key === key)
    if (second !== undefined) this.refuse(`${key} is specified more than once`, second.at)
    return first?.value.kind === 'null' ? undefined : first?.value
  }

  #objects(node: SyntaxNode, message: string): readonly SyntaxObject[] {
    return (node.kind === 'list' ? node.items : [node]).flatMap((item) => {
      if (item.kind === 'object') return [item]
      this.refuse(message, item.at)
      return []
    })
  }
}

/** Returns the text of a string or number node, as written. */
function plain(node: SyntaxNode): string | undefined {
  if (node.kind === 'string') return node.value
  return node.kind === 'number' ? node.text : undefined
}
