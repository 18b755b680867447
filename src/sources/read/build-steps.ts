/** Lists a Dockerfile's instructions with their variables filled in. Pure. */
import { posix } from 'node:path'
import { instructionsOf } from './compose/dockerfile-lines.ts'
import { dockerWords } from './compose/dockerfile-words.ts'

interface Stage {
  /** The image that the stage starts from, directly or through earlier stages. */
  base: string
  /** The working directory. */
  folder: string
  /** The values of the `ARG` and `ENV` instructions so far. */
  variables: ReadonlyMap<string, string>
}

export interface BuildStep extends Readonly<Stage> {
  readonly keyword: string
  /** The arguments, and the lines of any heredoc. An unknown variable stays as it is written. */
  readonly text: string
}

/** A `COPY` or `ADD` from the build context. */
export interface Copy {
  readonly sources: readonly string[]
  /** An absolute path, which ends with a slash if it is written as a folder. */
  readonly target: string
}

/** Longer values are cut off, so that variables which refer to each other cannot exhaust the memory. */
const MAX_VALUE_LENGTH = 4096
/** Further variables are ignored, because each `ENV` copies them all. */
const MAX_VARIABLES = 500

/** `argument` returns the value of a build argument. */
export function buildSteps(dockerfile: string, argument: (name: string) => string | undefined): BuildStep[] {
  const { escape, instructions } = instructionsOf(dockerfile)
  const lines = dockerfile.split(/\r?\n/)
  const stages = new Map<string, Stage>()
  // Airflow's images work in their Airflow home.
  const home = /^\s*FROM\s.*astro/im.test(dockerfile) ? '/usr/local/airflow' : '/opt/airflow'
  let stage: Stage = { base: '', folder: home, variables: new Map([['AIRFLOW_HOME', home]]) }
  /** The state before the first `FROM`, whose arguments all stages can use. */
  let first: Stage | undefined
  return instructions.map(({ keyword, rest, lastLine }, index) => {
    if (keyword === 'FROM') stage = first ??= stage
    const below = lines.slice(lastLine, (instructions[index + 1]?.line ?? Infinity) - 1)
    const text = filledIn([rest, ...below.filter((line) => !/^\s*(?:#|$)/.test(line))].join('\n'), stage.variables)
    if (keyword === 'FROM') {
      const [, base = '', name = ''] = /^(?:--\S+\s+)*(\S+)(?:\s+as\s+(\S+))?/i.exec(text) ?? []
      stage = { ...(stages.get(base) ?? { ...stage, base }) }
      stages.set(name, stage)
    }
    if (keyword === 'WORKDIR') stage.folder = posix.resolve(stage.folder, unquoted(text))
    if (keyword === 'ARG' || keyword === 'ENV') {
      const variables = new Map(stage.variables)
      // `ENV NAME value` is the old form of `ENV NAME=value`.
      for (const word of dockerWords(keyword === 'ENV' ? text.replace(/^(\w+)\s+/, '$1=') : text, escape)) {
        const [, name = '', written] = /^([^=]*)(?:=(.*))?/s.exec(word) ?? []
        const value = (keyword === 'ARG' ? argument(name) : undefined) ?? written
        if (value !== undefined && variables.size < MAX_VARIABLES)
          variables.set(name, unquoted(value).slice(0, MAX_VALUE_LENGTH))
      }
      stage.variables = variables
    }
    return { keyword, text, ...stage }
  })
}

function filledIn(text: string, variables: ReadonlyMap<string, string>): string {
  return text.replaceAll(
    /\$(?:(\w+)|\{(\w+)(?::?-([^{}]*))?\})/g,
    (all, bare?: string, braced?: string, fallback?: string) => variables.get(bare ?? braced ?? '') ?? fallback ?? all,
  )
}

export function copiesIn(steps: readonly BuildStep[]): Copy[] {
  return steps.flatMap(({ keyword, text, folder }) => {
    if ((keyword !== 'COPY' && keyword !== 'ADD') || /--from=|<</.test(text)) return []
    const sources = text.replaceAll(/(?<!\S)--\S+/g, '').match(/[^\s[\]",]+/g) ?? []
    const target = sources.pop() ?? ''
    return { sources, target: posix.resolve(folder, target) + (/(?:^\.|\/\.?)$/.test(target) ? '/' : '') }
  })
}

function unquoted(word: string): string {
  return word.replaceAll(/["']/g, '')
}
