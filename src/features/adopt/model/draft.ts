/**
 * The pending edits to a project's files. Every step edits this draft, so that one diff shows all changes before
 * anything is written.
 */
import { posix } from 'node:path'
import { setVariable } from '../../../sources/clean-up/index.ts'
import { NotEditable, parseDotenv } from '../../../hub/index.ts'
import { appendLine } from '../../../base/text/edit.ts'

/** A note or instruction for the user. Never contains a secret value. */
export interface Remark {
  readonly where: string
  readonly text: string
  /** Whether the remark only explains why something is unchanged. Such remarks are omitted from the summary. */
  readonly isDetail?: boolean
}

/** The texts of the changed files at some point in the planning. */
export type Snapshot = ReadonlyMap<string, string>

/** The pending file contents. Paths are relative to the project's folder and use `/`. */
export class Draft {
  readonly remarks: Remark[] = []
  /** The path of the `.env` next to the files that start Airflow, or of the file that Compose reads instead. */
  readonly dotenv: string
  readonly #original: (path: string) => string | undefined
  readonly #nameOf: (path: string) => string
  #texts = new Map<string, string>()

  /** `nameOf` resolves links to a canonical path, so that a file with several paths has only one draft. */
  constructor(original: (path: string) => string | undefined, nameOf: (path: string) => string, dotenv: string) {
    this.dotenv = dotenv
    this.#nameOf = nameOf
    this.#original = original
  }

  /**
   * Returns the drafted text, or an empty string if the file does not exist.
   * @throws {NotEditable} if it is not a text file.
   */
  read(path: string): string {
    return this.#texts.get(this.#nameOf(path)) ?? this.#original(path) ?? ''
  }

  write(path: string, text: string): void {
    if (text === (this.#original(path) ?? '')) this.#texts.delete(this.#nameOf(path))
    else this.#texts.set(this.#nameOf(path), text)
  }

  isChanged(path: string): boolean {
    return this.#texts.has(this.#nameOf(path))
  }

  changed(): string[] {
    return [...this.#texts.keys()].sort()
  }

  snapshot(): Snapshot {
    return new Map(this.#texts)
  }

  /** Applies all of the edits in `work` or none of them. A `NotEditable` error is recorded as a remark. */
  attempt(where: string, work: () => void): boolean {
    return this.refusalOf(where, work) === undefined
  }

  /** Like `attempt`, but returns the error for callers that need the reason. */
  refusalOf(where: string, work: () => void): NotEditable | undefined {
    const [texts, remarks] = [new Map(this.#texts), this.remarks.length]
    try {
      work()
      return undefined
    } catch (error) {
      if (!(error instanceof NotEditable)) throw error
      this.#texts = texts
      this.remarks.splice(remarks, Infinity, { where, text: `not edited: ${error.message}`, isDetail: true })
      return error
    }
  }

  addLine(path: string, line: string): void {
    this.write(path, appendLine(this.read(path), line))
  }

  /** Returns a variable from `.env`, or an empty string if it is not set. */
  variable(name: string): string {
    return parseDotenv(this.read(this.dotenv), new Map()).values.get(name)?.value.reveal() ?? ''
  }

  /** Sets a variable in `.env`, and makes sure that git ignores the file. */
  setVariable(name: string, value: string): void {
    if (this.variable(name) === value) return
    const text = setVariable(this.read(this.dotenv), name, value)
    if (text === undefined) throw new NotEditable(`cannot write ${name} to ${this.dotenv}`)
    this.write(this.dotenv, text)
    const beside = posix.join(posix.dirname(this.dotenv), '.gitignore')
    const isIgnored = /^[/*]*\.env\*?\s*$/m.test(this.read(beside)) || /^\**\.env\*?\s*$/m.test(this.read('.gitignore'))
    if (!isIgnored) this.addLine(beside, '.env')
  }
}
