/** Files in the form in which importers get them. Importers never read the disk themselves: their callers do. */
import { isUtf16 } from '../../base/text/index.ts'
import type { Reading, SourceKind, ValueLocation } from './found.ts'

export { type DecodedText, decodeText } from '../../base/text/index.ts'

export interface TextFile {
  /** As the caller named it: `.env`, `../hub/docker-compose.yml`. */
  readonly shown: string
  /** Absolute. */
  readonly path: string
  readonly bytes: Buffer
  /** It was decrypted from the dotenv format of SOPS, which has no quotes and no comments after a value. */
  readonly isSopsDotenv?: boolean
}

export interface TextFiles {
  /** `from`: the folder that a relative path begins at. Undefined when it cannot be read. */
  read(path: string, from?: string): TextFile | undefined
}

export const UTF16_INSTRUCTION = 'Plenum does not edit UTF-16 files: save it as UTF-8 and run this again'

/**
 * The place of lines that set a name. `--finish` can edit them, but not in a UTF-16 file, because edits work on the
 * bytes of UTF-8: people remove those by hand.
 */
export function placeOfLines(
  file: TextFile,
  lines: Omit<Extract<ValueLocation, { kind: 'lines' }>, 'kind' | 'file'>,
): ValueLocation {
  return isUtf16(file)
    ? { kind: 'file', file: file.path, instruction: UTF16_INSTRUCTION }
    : { kind: 'lines', file: file.path, ...lines }
}

/** What one file holds. */
export type FileContent = Pick<Reading, 'found' | 'findings' | 'facts'>

/** The reading of a source whose files are read one by one. */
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
