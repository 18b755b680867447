/** A project's files as they will be. Every step edits the draft, so that one diff shows all before anything is written. */
import { posix } from 'node:path'
import { setVariable } from '../../../sources/clean-up/index.ts'
import { NotEditable, parseDotenv } from '../../../hub/index.ts'
import { appendLine } from '../../../base/text/edit.ts'

/** Something that a person has to know or do. It holds no value. */
export interface Remark {
  readonly where: string
  readonly text: string
  /** It only says why something stays as it is, and is left out of the short output. */
  readonly isDetail?: boolean
}

/** Paths lead from the project's folder, with `/`. */
export class Draft {
  readonly remarks: Remark[] = []
  /** The `.env` beside the files that start Airflow. */
  readonly dotenv: string
  readonly #original: (path: string) => string | undefined
  readonly #nameOf: (path: string) => string
  #texts = new Map<string, string>()

  /** `nameOf` gives one path for all links to a file, so that it has one draft. */
  constructor(original: (path: string) => string | undefined, nameOf: (path: string) => string, home: string) {
    this.dotenv = posix.join(home, '.env')
    this.#nameOf = nameOf
    this.#original = original
  }

  /** A file that is not there is empty. @throws {NotEditable} for one that is no text. */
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

  /** Makes all edits of `work` or none. A refusal becomes a remark. */
  attempt(where: string, work: () => void): boolean {
    return this.refusalOf(where, work) === undefined
  }

  /** The same, for a caller that needs the reason. */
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

  /** A variable of `.env`. One that is not set is empty. */
  variable(name: string): string {
    return parseDotenv(this.read(this.dotenv), new Map()).values.get(name)?.value.reveal() ?? ''
  }

  /** Sets a variable of `.env`, and keeps that file out of git. */
  setVariable(name: string, value: string): void {
    if (this.variable(name) === value) return
    const text = setVariable(this.read(this.dotenv), name, value)
    if (text === undefined) throw new NotEditable(`${this.dotenv} cannot take ${name}`)
    this.write(this.dotenv, text)
    const beside = posix.join(posix.dirname(this.dotenv), '.gitignore')
    const isIgnored = /^[/*]*\.env\*?\s*$/m.test(this.read(beside)) || /^\**\.env\*?\s*$/m.test(this.read('.gitignore'))
    if (!isIgnored) this.addLine(beside, '.env')
  }
}
