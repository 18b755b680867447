/**
 * Splits an exported file of any format into its ids and their values. `connection-entry.ts` and `variable-entry.ts`
 * then interpret the values.
 */
import type { Finding } from '../found.ts'
import { jsonPlain } from '../json-text.ts'
import { readLocatedJson } from '../located-json.ts'
import type { YamlNode } from '../located-tree.ts'
import { readLocatedYaml } from '../located-yaml.ts'
import { decodeText, type TextFile } from '../text-files.ts'
import type { Entries, Entry } from './entry.ts'
import { readEnvLines } from './env-lines.ts'
import { formatOf } from './format.ts'
import { pythonPlain } from './python-plain.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** Parses a file into entries. If the file is not an export, adds findings and returns undefined. */
export function readEntries(file: TextFile, findings: Finding[]): Entries | undefined {
  const { shown, path } = file
  const text = decodeText(file)
  const format = formatOf(shown, text)
  if (format === 'env') return envEntries(file, text, findings)
  const tree = treeOf(shown, text, format, findings)
  if (tree === undefined) return undefined
  if (tree.node.kind !== 'map') {
    findings.push(notAnExport(shown, 'the file is not an Airflow export: expected a mapping from ids to values'))
    return undefined
  }
  const entries = [...tree.node.entries].map(([id, { node, span }]): Entry => {
    const where = `${shown}:${span.line}:${span.column}`
    return { id, node, origin: { source: 'airflow-export', where, place: { kind: 'file', file: path } } }
  })
  return { format: tree.format, plain: tree.format === 'json' ? jsonPlain : pythonPlain, entries }
}

function envEntries(file: TextFile, text: string, findings: Finding[]): Entries | undefined {
  const own: Finding[] = []
  const entries = readEnvLines(file, text, own)
  if (entries.some(({ id }) => /^(?:export\s+)?AIRFLOW_(?:_|CONN_|VAR_)/.test(id))) {
    const message = 'the file is not an Airflow export: it contains environment variables'
    findings.push(notAnExport(file.shown, message, `use ${plenum('import env-file')} instead`))
    return undefined
  }
  findings.push(...own)
  return { format: 'env', plain: jsonPlain, entries }
}

interface Tree {
  readonly format: 'json' | 'yaml'
  readonly node: YamlNode
}

/** Parses the file. If parsing as JSON fails and the file has a YAML extension, tries again as YAML. */
function treeOf(shown: string, text: string, format: 'json' | 'yaml', findings: Finding[]): Tree | undefined {
  if (format === 'json') {
    const own: Finding[] = []
    const node = readLocatedJson({ shown, text, findings: own })
    if (node !== undefined || !/\.ya?ml$/i.test(shown)) {
      findings.push(...own)
      return node === undefined ? undefined : { format: 'json', node }
    }
  }
  const own: Finding[] = []
  const documents = readLocatedYaml({ shown, text, findings: own, isExport: true })
  findings.push(...own)
  const [node] = documents
  if (node !== undefined && documents.length === 1) return { format: 'yaml', node: explicit(node) }
  if (documents.length > 1 || own.length === 0) {
    const message =
      node === undefined ? 'the file is empty' : `the file contains ${documents.length} YAML documents: expected one`
    findings.push(notAnExport(shown, message))
  }
  return undefined
}

/** Marks scalars tagged as strings (`!!str 012`) as quoted, so that they are not interpreted as another type. */
function explicit(node: YamlNode): YamlNode {
  switch (node.kind) {
    case 'scalar':
      return node.tag === 'tag:yaml.org,2002:str' ? { ...node, isPlain: false } : node
    case 'list':
      return { ...node, items: node.items.map((item) => ({ ...item, node: explicit(item.node) })) }
    case 'map': {
      const entries = [...node.entries].map(([key, item]) => [key, { ...item, node: explicit(item.node) }] as const)
      return { ...node, entries: new Map(entries) }
    }
  }
}

const SHAPE = 'pass a file created by `airflow connections export` or `airflow variables export`'

function notAnExport(shown: string, text: string, hint: string = SHAPE): Finding {
  return { severity: 'error', code: 'import-export-shape', where: shown, id: undefined, text, hint }
}
