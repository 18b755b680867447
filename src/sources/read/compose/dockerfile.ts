/**
 * Reads the variables that `ENV` and `ARG` set in each stage of a Dockerfile, and expands references to variables that
 * were set earlier. Nothing is built.
 *
 * Invariant: if a value is unknown until build time, it is reported as a finding and never guessed. This applies to an
 * `ARG` without a default, a variable of the base image, and an unsupported expression.
 */
import { ExpansionBudget } from '../../../base/text/expansion-budget.ts'
import type { Finding } from '../found.ts'
import { encodingErrorOf } from '../encoding-errors.ts'
import { decodeText, type TextFile } from '../text-files.ts'
import { type Instruction, instructionsOf } from './dockerfile-lines.ts'
import { dockerWord, dockerWords } from './dockerfile-words.ts'
import { plainText, type Setting, type SettingGroups } from './setting.ts'

interface Stage {
  readonly name: string
  /** The stage's variables. A value is undefined if it is only known at build time. */
  readonly variables: Map<string, string | undefined>
  readonly own: Map<string, Setting>
}

/** Returns the settings of a Dockerfile, with one group for each build stage, in build order. */
export function dockerSettings(file: TextFile): SettingGroups {
  const text = decodeText(file)
  const wrong = encodingErrorOf(file.shown, text)
  if (wrong !== undefined) return { groups: [], findings: [wrong] }
  const { escape, instructions } = instructionsOf(text)
  return new DockerReader(file, escape).read(instructions)
}

const ADD_MANUALLY_HINT = 'if the value is a secret, add it to Vault manually'
const KEEP_DOLLAR = `put the value in single quotes if the dollar sign is literal; ${ADD_MANUALLY_HINT}`

class DockerReader {
  readonly #file: TextFile
  readonly #escape: string
  readonly #findings: Finding[] = []
  readonly #budget = new ExpansionBudget()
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
    // The legacy form, `ENV NAME value`, in which the value is the rest of the line.
    const value = instruction.rest.slice(first.length).trim()
    if (value === '') this.#problem('error', instruction, undefined, 'ENV has a name but no value')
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

  /**
   * Sets the variables of one instruction. References use the values from before the instruction: in `ENV A=1 B=$A`,
   * `B` gets the old value of `A`.
   */
  #assign(instruction: Instruction, words: readonly string[]): void {
    const { variables, own } = this.#stage
    const assigned = words.map((word) => {
      const equals = word.indexOf('=')
      const value = dockerWord(word.slice(equals + 1), this.#escape, variables, this.#budget)
      return { name: equals === -1 ? '' : word.slice(0, equals), value }
    })
    for (const { name, value } of assigned) {
      if (!/^[^\s"'$]+$/.test(name)) {
        this.#problem('error', instruction, undefined, 'expected NAME=value')
        continue
      }
      // Like `ARG NAME`, `ARG NAME=""` means that the value is passed at build time.
      const isOpen = instruction.keyword === 'ARG' && value.kind === 'text' && value.text === ''
      variables.set(name, value.kind === 'text' && !isOpen ? value.text : undefined)
      own.delete(name)
      if (isOpen) continue
      if (value.kind === 'text') this.#take(instruction, name, value.text)
      else if (value.kind === 'malformed') this.#problem('error', instruction, name, value.text)
      // `PATH=$PATH:…` only extends a variable of the base image, so it needs no finding.
      else if (!value.names.includes(name)) {
        // Leave the names of the referenced variables out of the message. They are usually part of a password, like
        // `word` in `pass$word`.
        const text = 'a $ in the value refers to a variable that is only known at build time'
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
    hint: string = ADD_MANUALLY_HINT,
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
