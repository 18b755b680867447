/** The types through which importers receive files. Importers never access the disk themselves. */
import { isUtf16 } from '../../base/text/index.ts'
import type { Reading, SourceKind, ValueLocation } from './found.ts'

export { decodeLossy, decodeText } from '../../base/text/index.ts'

export interface TextFile {
  /** The path as the caller passed it, for display: `.env`, `../hub/docker-compose.yml`. */
  readonly shown: string
  /** The absolute path. */
  readonly path: string
  readonly bytes: Buffer
  /** Whether the file was decrypted from the SOPS dotenv format, which has no quoting or trailing comments. */
  readonly isSopsDotenv?: boolean
}

export interface TextFiles {
  /**
   * Reads a file, resolving a relative path against the folder `from`. Returns undefined if the file cannot be read.
   */
  read(path: string, from?: string): TextFile | undefined
}

export const UTF16_INSTRUCTION = 'Plenum does not edit UTF-16 files; save the file as UTF-8 and run the command again'

/**
 * Returns the location of the lines that set a variable, so that `plenum import finish` can edit them. Plenum can only
 * edit UTF-8. For a UTF-16 file, the result instead tells the user to convert the file.
 */
export function placeOfLines(
  file: TextFile,
  lines: Omit<Extract<ValueLocation, { kind: 'lines' }>, 'kind' | 'file'>,
): ValueLocation {
  return isUtf16(file)
    ? { kind: 'file', file: file.path, instruction: UTF16_INSTRUCTION }
    : { kind: 'lines', file: file.path, ...lines }
}

/** The entries, findings and facts from one file. */
export type FileContent = Pick<Reading, 'found' | 'findings' | 'facts'>

/** Reads each file separately and combines the results into one `Reading`. */
export function readEach(
  source: SourceKind,
  files: readonly TextFile[],
  read: (file: TextFile) => FileContent,
): Reading {
  const contents = files.map((file) => read(file))
  return {
    source,
    label: files.map(({ shown }) => shown).join(', '),
    facts: contents.flatMap(({ facts }) => facts),
    found: contents.flatMap(({ found }) => found),
    findings: contents.flatMap(({ findings }) => findings),
  }
}
