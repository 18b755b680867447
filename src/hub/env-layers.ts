/**
 * Looks up the variables of `env` references in the process environment, then in the hub's env_files in order. The
 * first source that defines a variable wins, even if the value is empty.
 *
 * Invariant: if a file is not valid text, the lookup reports it and never falls back to a later file.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { type Dotenv, parseDotenv, type EnvSource } from './dotenv.ts'
import { type FileContent, readText } from './file-text.ts'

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
  /** The first line that is not valid text, if any. Such a file has no `content`. */
  readonly notTextAt: number | undefined
  readonly isTooLarge: boolean
}

export type EnvValue =
  | { readonly kind: 'value'; readonly value: Sensitive<string> }
  /** The variable may be set in a file that is not valid text. `file` is undefined for the process environment. */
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
        if (file.notTextAt !== undefined) return { kind: 'not-text', file, line: file.notTextAt }
        const line = file.content?.tooLargeAt
        if (line !== undefined) return { kind: 'too-large', file, line }
        const found = file.content?.values.get(name)
        if (found !== undefined) return { kind: 'value', value: found.value }
      }
      return undefined
    },
  }
}

const REPLACEMENT_CHARACTER = '\uFFFD'

function readEnvFile(path: string, env: EnvSource, source: HubFiles): EnvFile {
  const written = source.read(path)
  const reading = written === undefined ? undefined : readText(written)
  return {
    path,
    content: reading?.kind === 'text' ? parseDotenv(reading.text, env) : undefined,
    notTextAt: reading?.kind === 'not-text' ? reading.line : undefined,
    isTooLarge: reading?.kind === 'too-large',
  }
}
