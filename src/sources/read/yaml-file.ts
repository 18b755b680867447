/** Reads a YAML file, and locates its items. */
import type { Finding } from './found.ts'
import type { Span, YamlNode } from './located-tree.ts'
import { readLocatedYaml } from './located-yaml.ts'
import { decodeText, type TextFile } from './text-files.ts'

export interface YamlFile extends TextFile {
  readonly documents: readonly YamlNode[]
}

export function readYamlFile(file: TextFile, findings: Finding[]): YamlFile {
  return { ...file, documents: readLocatedYaml({ shown: file.shown, text: decodeText(file), findings }) }
}

/** The location of an item in a YAML file. */
export interface YamlLocation {
  readonly file: YamlFile
  readonly span: Span
}

export function formatYamlLocation({ file, span }: YamlLocation): string {
  return `${file.shown}:${span.line}:${span.column}`
}
