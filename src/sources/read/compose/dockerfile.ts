/**
 * Reads the variables that `ENV` and `ARG` set in a Dockerfile, stage by stage, and fills in variables that are set
 * above them. Nothing is built.
 *
 * Invariant: a value that only a build knows (an `ARG` without default, what the base image sets, an expression that is
 * not understood) is a finding and never a guess.
 */
import type { Finding } from '../found.ts'
import { encodingErrorOf } from '../encoding-errors.ts'
import { decodeText, type TextFile } from '../text-files.ts'
import { notText } from './documents.ts'
import { type Instruction, instructionsOf } from './dockerfile-lines.ts'
import { dockerWord, dockerWords } from './dockerfile-words.ts'
import { plainText, type Setting, type SettingGroups } from './setting.ts'

interface Stage {
  readonly name: string
  /** Undefined: only a build knows the value. */
  readonly variables: Map<string, string | undefined>
  readonly own: Map<string, Setting>
}

/** The groups are the stages, in the order in which they are built. */
export function dockerSettings(file: TextFile): SettingGroups {
  const { text, badLines } = decodeText(file)
  const [bad] = badLines
  if (bad !== undefined) return { groups: [], findings: [notText(file, bad)] }
  const wrong = encodingErrorOf(file.shown, text)
  if (wrong !== undefined) return { groups: [], findings: [wrong] }
  const { escape, instructions } = instructionsOf(text)
  return new DockerReader(file, escape).read(instructions)
}

const BY_HAND = 'where it is a secret, put it into Vault by hand'
const KEEP_DOLLAR = `write the value in single quotes where the dollar sign is a part of it; ${BY_HAND}`

class DockerReader {
  readonly #file: TextFile
  readonly #escape: string
  readonly #findings: Finding[] = []
  readonly #global: Stage = { name: 'before FROM', variables: new Map(), own: new Map() }
  readonly #stages: Stage[] = [this.#global]
  readonly #named = new Map<string, Stage>()

  constructor(file: TextFile, escape: string) {
    this.#file = file
    this.#escape = escape
  }

  read(instructions: readonly Instruction[]): SettingGroups {
    for (const instruction of instructions) {
      if (instruction.keyword === 'FROM') this.#from(instruction)
      else if (instruction.keyword === 'ENV') this.#env(instruction)
      else if (instruction.keyword === 'ARG') this.#arg(instruction)
    }
    const groups = this.#stages.map(({ name, own }) => ({ name, settings: [...own.values()] }))
    return { groups, findings: this.#findings }
  }

  #from({ rest }: Instruction): void {
    const [, base = '', name] = /^(?:--\S+\s+)*(\S+)(?:\s+as\s+(\S+))?/i.exec(rest) ?? []
    const index = this.#stages.length - 1
    const variables = new Map(this.#named.get(base.toLowerCase())?.variables)
    const stage: Stage = { name: `stage ${name ?? index}`, variables, own: new Map() }
    this.#named.set(String(index), stage)
    if (name !== undefined) this.#named.set(name.toLowerCase(), stage)
    this.#stages.push(stage)
  }

  #env(instruction: Instruction): void {
    const words = dockerWords(instruction.rest, this.#escape)
    const [first = ''] = words
    if (first.includes('=')) {
      this.#assign(instruction, words)
      return
    }
    // `ENV NAME the rest of the line`
    const value = instruction.rest.slice(first.length).trim()
    if (value === '') this.#problem('error', instruction, undefined, 'ENV has a name and no value here')
    else this.#assign(instruction, [`${first}=${value}`])
  }

  #arg(instruction: Instruction): void {
    const words = dockerWords(instruction.rest, this.#escape)
    for (const word of words.filter((one) => !one.includes('='))) {
      this.#stage.variables.set(word, this.#global.variables.get(word))
    }
    this.#assign(
      instruction,
      words.filter((word) => word.includes('=')),
    )
  }

  get #stage(): Stage {
    return this.#stages.at(-1) ?? this.#global
  }

  /** Sets the variables of one instruction. All of them see the values from before it. */
  #assign(instruction: Instruction, words: readonly string[]): void {
    const { variables, own } = this.#stage
    const assigned = words.map((word) => {
      const equals = word.indexOf('=')
      const value = dockerWord(word.slice(equals + 1), this.#escape, variables)
      return { name: equals === -1 ? '' : word.slice(0, equals), value }
    })
    for (const { name, value } of assigned) {
      if (!/^[^\s"'$]+$/.test(name)) {
        this.#problem('error', instruction, undefined, 'this is not NAME=value')
        continue
      }
      // `ARG NAME=""` leaves the value to the build, like `ARG NAME`.
      const isOpen = instruction.keyword === 'ARG' && value.kind === 'text' && value.text === ''
      variables.set(name, value.kind === 'text' && !isOpen ? value.text : undefined)
      own.delete(name)
      if (isOpen) continue
      if (value.kind === 'text') this.#take(instruction, name, value.text)
      else if (value.kind === 'malformed') this.#problem('error', instruction, name, value.text)
      // `PATH=$PATH:…` only adds to what the image has, and needs no finding.
      else if (!value.names.includes(name)) {
        // The variables are not named: mostly they are the rest of a password.
        const text = 'a $ in it is read as a variable that is not set here and is known only to a build'
        this.#problem('warning', instruction, name, text, KEEP_DOLLAR)
      }
    }
  }

  #take({ line, lastLine, column }: Instruction, name: string, text: string): void {
    const spot = { file: this.#file, line, lastLine, column }
    this.#stage.own.set(name, { name, written: plainText(text), spot, whereOf: () => undefined, hides: [] })
  }

  #problem(
    severity: Finding['severity'],
    { line, column }: Instruction,
    id: string | undefined,
    text: string,
    hint: string = BY_HAND,
  ): void {
    const where = `${this.#file.shown}:${line}:${column}`
    this.#findings.push({
      severity,
      code: 'import-dockerfile-value',
      where,
      id,
      text: `${text}; the value is not imported`,
      hint,
    })
  }
}
