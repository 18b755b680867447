/** Finds the parts of a YAML document that declare a Helm release, and the values that are written in them. */
import { readLocatedYaml } from '../../located-yaml.ts'
import { allBelow, type LocatedNode, placedItem, placedNode, textBelow } from '../merge.ts'
import type { RepositoryFiles, ValuesSource } from './declaration.ts'
import { type InlinePath, maskTemplates, splitDocuments } from './inline-values.ts'

export interface KeyedNode extends LocatedNode {
  readonly at: InlinePath
}

/** Parses a file, which may be a Go template. Invalid documents are left out: `plenum doctor` reports them. */
export function documentsIn(files: RepositoryFiles, path: string): KeyedNode[] {
  const file = { shown: path, path, bytes: Buffer.alloc(0), documents: [] }
  return splitDocuments(maskTemplates(files.read(path) ?? '')).flatMap((text, index) =>
    readLocatedYaml({ shown: path, text, findings: [] }).map(
      (node): KeyedNode => ({
        file,
        span: { line: 1, column: 1, lastLine: 1 },
        node: placedNode(file, node),
        at: [index],
      }),
    ),
  )
}

/** Returns the nodes at dotted paths, in which `*` matches every item of a list. */
export function nodesAt(from: KeyedNode, ...paths: readonly string[]): KeyedNode[] {
  return paths.flatMap((path) =>
    path.split('.').reduce((all, key) => all.flatMap((one) => childrenOf(one, key)), [from]),
  )
}

export function childrenOf(parent: KeyedNode, key: string): KeyedNode[] {
  const { file, node, at } = parent
  if (key !== '*' || node.kind !== 'list') return allBelow(parent, [key]).map((one) => ({ ...one, at: [...at, key] }))
  return node.items.map((item, index) => ({ ...placedItem(file, item), at: [...at, index] }))
}

export function textsAt(from: KeyedNode, ...paths: readonly string[]): string[] {
  return nodesAt(from, ...paths).flatMap(({ node }) => (node.kind === 'scalar' && node.text !== '' ? node.text : []))
}

/** Returns the text at the first of the paths that has one, or an empty string. */
export function firstText(from: KeyedNode, ...paths: readonly string[]): string {
  return textsAt(from, ...paths)[0] ?? ''
}

export function inlineSource({ file, at }: KeyedNode): ValuesSource {
  return { file: file.path, at }
}

export interface Section {
  readonly format: 'argo' | 'flux' | 'k3s' | 'helmfile' | 'kustomize'
  readonly document: KeyedNode
  readonly node: KeyedNode
  /** The chart's name or path. */
  readonly chart: string
  /** Mappings, or strings of YAML. */
  readonly inline: readonly KeyedNode[]
}

const ARGO_SOURCES = ['spec.source', 'spec.sources.*', 'spec.template.spec.source', 'spec.template.spec.sources.*']

/** For each format: the document's `kind`, the paths of its sections, and the paths of the chart and values in one. */
const FORMATS = [
  ['argo', /^Application(?:Set)?$/, ARGO_SOURCES, ['chart', 'path'], ['helm.valuesObject', 'helm.values']],
  ['flux', /^HelmRelease$/, ['spec'], ['chart.spec.chart', 'chartRef.name'], ['values']],
  ['k3s', /^HelmChart$/, ['spec'], ['chart'], ['valuesContent']],
  ['helmfile', /^$/, ['releases.*'], ['chart'], ['values.*']],
  ['kustomize', /^(?:Kustomization|Component|)$/, ['helmCharts.*'], ['name'], ['valuesInline']],
] as const

export function sectionsOf(document: KeyedNode): Section[] {
  return FORMATS.filter(([, kind]) => kind.test(textBelow(document, 'kind'))).flatMap(
    ([format, , paths, chart, values]) =>
      nodesAt(document, ...paths).map((node) => ({
        format,
        document,
        node,
        chart: firstText(node, ...chart),
        // In a helmfile, a string is the path of a file.
        inline: nodesAt(node, ...values).filter((one) => format !== 'helmfile' || one.node.kind === 'map'),
      })),
  )
}
