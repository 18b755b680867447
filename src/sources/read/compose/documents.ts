/**
 * Parses a compose file into its YAML documents, each of which must be a mapping.
 *
 * Invariant: a file that is not valid YAML is skipped entirely and reported as a finding. Docker compose
 * rejects such a file too.
 */
import type { Finding } from '../found.ts'
import type { YamlMap, YamlNode } from '../located-tree.ts'
import { readLocatedYaml } from '../located-yaml.ts'
import { decodeText, type TextFile } from '../text-files.ts'
import { shapeFinding } from './scope.ts'

export function documentsOf(file: TextFile, findings: Finding[]): readonly YamlMap[] {
  const text = decodeText(file)
  const before = findings.length
  const documents = readLocatedYaml({ shown: file.shown, text, findings, hasNamesAlone: true }).filter(
    (node) => !isEmpty(node),
  )
  const start = { file, line: 1, column: 1, lastLine: 1 }
  if (documents.length === 0 && findings.length === before) {
    findings.push(shapeFinding(start, undefined, 'the compose file is empty'))
  }
  if (documents.length > 1) {
    findings.push({
      severity: 'warning',
      code: 'import-compose-documents',
      where: file.shown,
      id: undefined,
      text: `the file has ${documents.length} YAML documents; Plenum merges them, as current versions of docker compose do`,
      hint: 'merge the YAML documents into one, because older versions of compose read only the first',
    })
  }
  return documents.flatMap((root) => {
    if (root.kind === 'map') return [root]
    findings.push(shapeFinding(start, undefined, 'not a valid compose file: the top level must be a mapping'))
    return []
  })
}

export function isEmpty(node: YamlNode): boolean {
  return node.kind === 'scalar' && node.isPlain && node.text === ''
}
