/**
 * Parses one assignment of a `.env` file as a POSIX shell would (`set -a; . ./.env`), without running anything. If the
 * shell would run a command or expand a variable, the result has no value and instead describes what the shell would
 * do.
 */
import type { Assignment } from './assignment.ts'

export type ShellReading =
  | { readonly kind: 'value'; readonly text: string }
  /**
   * The shell would not assign a literal value. `text` gives the reason by completing the sentence "a shell …", for
   * example with "would report an unclosed quote".
   */
  | { readonly kind: 'other'; readonly text: string }

export function shellReading({ name, isNameQuoted, hasBlanks, rest }: Assignment): ShellReading {
  if (isNameQuoted || !/^[A-Za-z_]\w*$/.test(name)) return other('does not allow this variable name')
  if (hasBlanks) return other('does not allow spaces around the equals sign')
  return new Word(rest).read()
}

function other(text: string): ShellReading {
  return { kind: 'other', text }
}

const RUNS = other('would run the command in the value')
const EXPANDS = other('also expands $NAME without braces')
const UNCLOSED = other('would report an unclosed quote')

/** Parses a shell word, up to the first whitespace outside quotes. */
class Word {
  readonly #rest: string
  #at = 0
  #text = ''

  constructor(rest: string) {
    this.#rest = rest
  }

  read(): ShellReading {
    if (this.#rest.startsWith('~')) return other('would expand ~ to the home folder')
    while (this.#at < this.#rest.length) {
      const sign = this.#rest.charAt(this.#at)
      if (/\s/.test(sign)) return this.#end()
      const stop = sign === "'" ? this.#single() : sign === '"' ? this.#double() : this.#bare(sign)
      if (stop !== undefined) return stop
    }
    return { kind: 'value', text: this.#text }
  }

  /**
   * Checks the text after the value. Only a comment may follow, because the shell would run anything else as a command.
   */
  #end(): ShellReading {
    const behind = this.#rest.slice(this.#at).trimStart()
    if (behind === '' || /^#[^\n]*$/.test(behind)) return { kind: 'value', text: this.#text }
    return other('would use only the first word as the value and run the rest as a command')
  }

  #single(): ShellReading | undefined {
    const end = this.#rest.indexOf("'", this.#at + 1)
    if (end === -1) return UNCLOSED
    this.#text += this.#rest.slice(this.#at + 1, end)
    this.#at = end + 1
    return undefined
  }

  #double(): ShellReading | undefined {
    for (this.#at += 1; this.#at < this.#rest.length; this.#at += 1) {
      const sign = this.#rest.charAt(this.#at)
      if (sign === '"') {
        this.#at += 1
        return undefined
      }
      if (sign === '\\') this.#escapeInQuotes()
      else {
        const stop = this.#special(sign)
        if (stop !== undefined) return stop
        this.#text += sign
      }
    }
    return UNCLOSED
  }

  /**
   * Handles a backslash inside double quotes. The backslash escapes only a few characters. Before any other character,
   * it is a literal backslash.
   */
  #escapeInQuotes(): void {
    const next = this.#rest.charAt(this.#at + 1)
    if (!'$`"\\\n'.includes(next)) {
      this.#text += '\\'
      return
    }
    this.#text += next === '\n' ? '' : next
    this.#at += 1
  }

  #bare(sign: string): ShellReading | undefined {
    if (/[;&|<>()]/.test(sign)) return other(`would end the value at the first "${sign}"`)
    const stop = this.#special(sign)
    if (stop !== undefined) return stop
    const isEscape = sign === '\\'
    const taken = isEscape ? this.#rest.charAt(this.#at + 1) : sign
    this.#text += isEscape && taken === '\n' ? '' : taken
    this.#at += isEscape ? 2 : 1
    return undefined
  }

  #special(sign: string): ShellReading | undefined {
    if (sign === '`') return RUNS
    if (sign !== '$') return undefined
    const next = this.#rest.charAt(this.#at + 1)
    if (next === '(') return RUNS
    return /[\w{?!#@*$'-]/.test(next) ? EXPANDS : undefined
  }
}
