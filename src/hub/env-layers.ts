/**
 * Looks up the variables of `env` references in the process environment, then in the hub's env_files in order. The
 * first source that defines a variable wins, even if the value is empty.
 *
 * Invariant: if a value has an invalid encoding, the lookup reports it and never falls back to a later file. Only the
 * values of referenced variables need a valid encoding.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { decodeText, MAX_FILE_SIZE, decodeLossy } from '../base/text/index.ts'
import { type Dotenv, type DotenvValue, parseDotenv, type EnvSource } from './dotenv.ts'
import { type FileContent, isAscii, lineOfNul } from './file-text.ts'

/** Reads env_files and the files of `file` references. */
export interface HubFiles {
  /** Returns a file's raw bytes or its text, or undefined if the file cannot be read for any reason. */
  read(path: string): FileContent | undefined
  /** Checks whether the path is a folder. Used only to explain why a file cannot be read. */
  isFolder?(path: string): boolean
  /**
   * Returns the unresolved target of a symbolic link, or undefined if the path is not a link. Without this method, no
   * path is treated as a link.
   */
  readLink?(path: string): string | undefined
}

/** A `HubFiles` that provides file contents as strings instead of bytes. */
export interface FileSource extends HubFiles {
  read(path: string): string | undefined
}

export interface EnvFile {
  /** The file's absolute path. */
  readonly path: string
  /** Undefined when the file cannot be read. */
  readonly content: Dotenv | undefined
  /** The 1-based numbers of the lines that are not valid UTF-8. */
  readonly badLines: readonly number[]
  /**
   * True if the file mixes encodings: some lines are invalid UTF-8, while others contain valid non-ASCII characters.
   */
  readonly isMixed: boolean
  readonly isTooLarge: boolean
}

export type EnvValue =
  | { readonly kind: 'value'; readonly value: Sensitive<string> }
  /** The variable is set, but its value is not valid text. `file` is undefined for the process environment. */
  | { readonly kind: 'not-text'; readonly file: EnvFile | undefined; readonly line: number }
  /** The variable may be set in a file whose `${NAME}` references exceed the limit at this line. */
  | { readonly kind: 'too-large'; readonly file: EnvFile; readonly line: number }

export interface EnvLayers extends Pick<EnvSource, 'isDelivered'> {
  readonly files: readonly EnvFile[]
  get(name: string): EnvValue | undefined
}

/** Reads each env file once. Later changes on disk are not picked up. */
export function readEnvLayers(paths: readonly string[], env: EnvSource, source: HubFiles): EnvLayers {
  const files = paths.map((path) => readEnvFile(path, env, source))
  return {
    files,
    isDelivered: (name) => env.isDelivered?.(name) === true,
    get: (name) => {
      const own = env.get(name)
      // Node replaces invalid UTF-8 in environment variables with U+FFFD.
      if (own?.includes(REPLACEMENT_CHARACTER) === true) return { kind: 'not-text', file: undefined, line: 1 }
      if (own !== undefined) return { kind: 'value', value: sensitive(own) }
      for (const file of files) {
        const line = file.content?.tooLargeAt
        if (line !== undefined) return { kind: 'too-large', file, line }
        const found = file.content?.values.get(name)
        if (found !== undefined) return valueIn(file, found)
      }
      return undefined
    },
  }
}

const REPLACEMENT_CHARACTER = '\uFFFD'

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
  // Replace only the invalid bytes, not whole lines, so that each line still parses as an assignment, a comment or part
  // of a multi-line value.
  const content = parseDotenv(decodeLossy({ bytes: written }), env)
  return { ...whole, content, badLines, isMixed: !isAscii(text) }
}

function valueIn(file: EnvFile, found: DotenvValue): EnvValue {
  const { badLines, content } = file
  const { value } = found
  const [first] = badLines
  if (first === undefined || !/[\uFFFD\0]/.test(value.reveal())) return { kind: 'value', value }
  // The invalid bytes may come from an earlier line, through a `${NAME}` expansion.
  const taken = found.references.flatMap(({ name }) => content?.values.get(name) ?? [])
  const within = (bad: number): boolean =>
    [found, ...taken].some(({ line, lastLine }) => bad >= line && bad <= lastLine)
  return { kind: 'not-text', file, line: badLines.find(within) ?? first }
}
