/**
 * Reads a YAML file that may contain invalid UTF-8.
 *
 * Invariant: no value is imported with a part missing. The whole file is parsed, and each line with invalid UTF-8 is
 * reported. Callers use `isBroken` to skip the items that include such a line.
 */
import { decodeLossy } from '../../base/text/index.ts'
import type { Finding } from './found.ts'
import type { Span, YamlNode } from './located-tree.ts'
import { readLocatedYaml } from './located-yaml.ts'
import { decodeText, type TextFile } from './text-files.ts'

export interface YamlFile extends TextFile {
  readonly documents: readonly YamlNode[]
  readonly badLines: readonly number[]
}

export function readYamlFile(file: TextFile, findings: Finding[]): YamlFile {
  const { shown } = file
  const { text, badLines } = decodeText(file)
  for (const line of badLines) {
    findings.push({
      severity: 'error',
      code: 'import-not-text',
      where: `${shown}:${line}`,
      id: undefined,
      text: 'this line is not valid UTF-8',
      hint: 'save the file as UTF-8',
    })
  }
  // Decode invalid bytes as U+FFFD, so that the YAML structure stays intact. Callers skip the affected values.
  const whole = badLines.length === 0 ? text : decodeLossy(file)
  return { ...file, documents: readLocatedYaml({ shown, text: whole, findings }), badLines }
}

export function isBroken({ badLines }: YamlFile, { line, lastLine }: Pick<Span, 'line' | 'lastLine'>): boolean {
  return badLines.some((bad) => bad >= line && bad <= lastLine)
}

/** The location of an item in a YAML file. */
export interface YamlLocation {
  readonly file: YamlFile
  readonly span: Span
}

export function formatYamlLocation({ file, span }: YamlLocation): string {
  return `${file.shown}:${span.line}:${span.column}`
}

/** Returns the finding for an item that includes a line of invalid UTF-8 (see `isBroken`). */
export function brokenFinding(spot: YamlLocation, id: string | undefined): Finding {
  return {
    severity: 'error',
    code: 'import-not-text',
    where: formatYamlLocation(spot),
    id: id === '' || id?.includes('\uFFFD') === true ? undefined : id,
    text: 'the item is not imported, because one of its lines is not valid UTF-8',
    hint: 'save the file as UTF-8',
  }
}
