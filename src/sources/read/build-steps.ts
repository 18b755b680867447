/** Lists a Dockerfile's instructions with their variables filled in. Pure. */
import { posix } from 'node:path'
import { instructionsOf } from './compose/dockerfile-lines.ts'
import { dockerWords } from './compose/dockerfile-words.ts'

export interface BuildStep {
  readonly keyword: string
  /** The arguments, and the lines of any heredoc. An unknown variable stays as it is written. */
  readonly text: string
  /** The working directory. */
  readonly folder: string
  /** The values of the `ARG` and `ENV` instructions so far. */
  readonly variables: ReadonlyMap<string, string>
}

/** A `COPY` or `ADD` from the build context. */
export interface Copy {
  readonly sources: readonly string[]
  /** An absolute path, which ends with a slash if it is written as a folder. */
  readonly target: string
}

/** Longer values are cut off, so that variables which refer to each other cannot exhaust the memory. */
const MAX_VALUE_LENGTH = 4096

/** `argument` returns the value of a build argument. */
export function buildSteps(dockerfile: string, argument: (name: string) => string | undefined): BuildStep[] {
  const { escape, instructions } = instructionsOf(dockerfile)
  const lines = dockerfile.split(/\r?\n/)
  // Airflow's images work in their Airflow home.
  let folder = /^\s*FROM\s.*astro/im.test(dockerfile) ? '/usr/local/airflow' : '/opt/airflow'
  let variables = new Map([['AIRFLOW_HOME', folder]])
  return instructions.map(({ keyword, rest, lastLine }, index) => {
    const below = lines.slice(lastLine, (instructions[index + 1]?.line ?? Infinity) - 1)
    const text = [rest, ...below.filter((line) => !/^\s*(?:#|$)/.test(line))]
      .join('\n')
      .replaceAll(
        /\$(?:(\w+)|\{(\w+)(?::?-([^{}]*))?\})/g,
        (all, bare?: string, braced?: string, fallback?: string) =>
          variables.get(bare ?? braced ?? '') ?? fallback ?? all,
      )
    if (keyword === 'WORKDIR') folder = posix.resolve(folder, unquoted(text))
    if (keyword === 'ARG' || keyword === 'ENV') {
      variables = new Map(variables)
      // `ENV NAME value` is the old form of `ENV NAME=value`.
      for (const word of dockerWords(keyword === 'ENV' ? text.replace(/^(\w+)\s+/, '$1=') : text, escape)) {
        const [, name = '', written] = /^([^=]*)(?:=(.*))?/s.exec(word) ?? []
        const value = (keyword === 'ARG' ? argument(name) : undefined) ?? written
        if (value !== undefined) variables.set(name, unquoted(value).slice(0, MAX_VALUE_LENGTH))
      }
    }
    return { keyword, text, folder, variables }
  })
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
