/**
 * Looks up the variables of `env` references: in the process environment, then in the hub's env_files in order. The
 * first that has the variable wins, even if its value is empty.
 *
 * Invariant: a value that is not valid text is reported as such; a later file does not replace it. Lines that no
 * reference needs may hold anything.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { decodeText, MAX_FILE_SIZE, textWithGaps } from '../base/text/index.ts'
import { type Dotenv, type DotenvValue, parseDotenv, type EnvSource } from './dotenv.ts'
import { type FileContent, isAscii, lineOfNul } from './file-text.ts'

/** Reads env_files and the files of `file` references. */
export interface HubFiles {
  /** Bytes as they lie on the disk, or a text. Undefined when a file cannot be read, whatever the reason. */
  read(path: string): FileContent | undefined
  /** Whether there is a folder at this path. Only used to say why a file cannot be read. */
  isFolder?(path: string): boolean
  /** The target of a symbolic link, as it is written. Undefined for anything else. Default: there are no links. */
  readLink?(path: string): string | undefined
}

/** `HubFiles` of a program that has the texts of files and not their bytes. */
export interface FileSource extends HubFiles {
  read(path: string): string | undefined
}

export interface EnvFile {
  /** Absolute. */
  readonly path: string
  /** Undefined when the file cannot be read. */
  readonly content: Dotenv | undefined
  /** Lines that are not UTF-8, from 1. */
  readonly badLines: readonly number[]
  /** Whether the other lines have characters beyond ASCII. */
  readonly isMixed: boolean
  readonly isTooLarge: boolean
}

export type EnvValue =
  | { readonly kind: 'value'; readonly value: Sensitive<string> }
  /** The variable is set, but its value is not valid text. `file` is undefined for the process environment. */
  | { readonly kind: 'not-text'; readonly file: EnvFile | undefined; readonly line: number }

export interface EnvLayers {
  readonly files: readonly EnvFile[]
  get(name: string): EnvValue | undefined
}

/** Reads every file once. What changes on the disk afterwards is not seen. */
export function readEnvLayers(paths: readonly string[], env: EnvSource, source: HubFiles): EnvLayers {
  const files = paths.map((path) => readEnvFile(path, env, source))
  return {
    files,
    get: (name) => {
      const own = env.get(name)
      // Node puts this character in the place of bytes that are not UTF-8.
      if (own?.includes(GAP) === true) return { kind: 'not-text', file: undefined, line: 1 }
      if (own !== undefined) return { kind: 'value', value: sensitive(own) }
      for (const file of files) {
        const found = file.content?.values.get(name)
        if (found !== undefined) return valueIn(file, found)
      }
      return undefined
    },
  }
}

const GAP = '\uFFFD'

function readEnvFile(path: string, env: EnvSource, source: HubFiles): EnvFile {
  const written = source.read(path)
  const isTooLarge = written !== undefined && written.length > MAX_FILE_SIZE
  const whole = { path, badLines: [], isMixed: false, isTooLarge }
  if (written === undefined || isTooLarge) return { ...whole, content: undefined }
  if (typeof written === 'string') return { ...whole, content: parseDotenv(written, env) }
  const { text, badLines } = decodeText({ bytes: written })
  const nul = lineOfNul(text)
  if (badLines.length === 0)
    return { ...whole, content: parseDotenv(text, env), badLines: nul === undefined ? [] : [nul] }
  // Only the bad bytes are replaced, so that each line stays what it is: an assignment, a comment, a part of a longer
  // value.
  const content = parseDotenv(textWithGaps({ bytes: written }), env)
  return { ...whole, content, badLines, isMixed: !isAscii(text) }
}

function valueIn(file: EnvFile, found: DotenvValue): EnvValue {
  const { badLines, content } = file
  const { value } = found
  const [first] = badLines
  if (first === undefined || !/[\uFFFD\0]/.test(value.reveal())) return { kind: 'value', value }
  // The bad bytes may have come through `${NAME}`, from the variable of a line above.
  const taken = found.references.flatMap(({ name }) => content?.values.get(name) ?? [])
  const within = (bad: number): boolean =>
    [found, ...taken].some(({ line, lastLine }) => bad >= line && bad <= lastLine)
  return { kind: 'not-text', file, line: badLines.find(within) ?? first }
}
