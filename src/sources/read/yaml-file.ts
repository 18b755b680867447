/**
 * Reads a YAML file that may have lines which are not UTF-8.
 *
 * Invariant: such a line is a finding and keeps its place in the tree. So `isBroken` knows which entries it belongs to,
 * and no value is imported without a part of it.
 */
import { textWithGaps } from '../../base/text/index.ts'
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
      text: 'this line is not UTF-8',
      hint: 'save the file as UTF-8',
    })
  }
  // Replacement characters keep the structure of the file. Callers leave out values that have one.
  const whole = badLines.length === 0 ? text : textWithGaps(file)
  return { ...file, documents: readLocatedYaml({ shown, text: whole, findings }), badLines }
}

export function isBroken({ badLines }: YamlFile, { line, lastLine }: Pick<Span, 'line' | 'lastLine'>): boolean {
  return badLines.some((bad) => bad >= line && bad <= lastLine)
}

/** An entry of a file. */
export interface YamlSpot {
  readonly file: YamlFile
  readonly span: Span
}

export function placedAt({ file, span }: YamlSpot): string {
  return `${file.shown}:${span.line}:${span.column}`
}

/** The finding for an entry that `isBroken`. */
export function brokenFinding(spot: YamlSpot, id: string | undefined): Finding {
  return {
    severity: 'error',
    code: 'import-not-text',
    where: placedAt(spot),
    id: id === '' || id?.includes('\uFFFD') === true ? undefined : id,
    text: 'a line of it is not UTF-8; it is not imported',
    hint: 'save the file as UTF-8',
  }
}
