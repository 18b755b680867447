/**
 * Merges several values files into one tree, as Helm does. Mappings are merged key by key. For any other value the
 * later file wins, and `null` removes the key. Every node records the file that it came from.
 *
 * Invariant: an overridden or removed value is reported if it may contain a secret, because the secret is still in the
 * earlier file.
 */
import type { Finding } from '../found.ts'
import { goScalar } from '../go-scalar.ts'
import { compactJson, jsonPlain } from '../json-text.ts'
import type { YamlItem, YamlList, YamlMap, YamlNode, YamlScalar } from '../located-tree.ts'
import { formatYamlLocation, type YamlFile, type YamlLocation } from '../yaml-file.ts'

export interface LocatedNode extends YamlLocation {
  readonly node: MergedNode
}

export interface MergedMap {
  readonly kind: 'map'
  readonly entries: ReadonlyMap<string, LocatedNode>
}

/** A node of the merged tree. Lists are never merged, so a list and all its items come from one file. */
export type MergedNode = YamlScalar | YamlList | MergedMap

export const NO_VALUES: MergedMap = { kind: 'map', entries: new Map() }

export function placedBelow(root: MergedMap, path: readonly string[]): LocatedNode | undefined {
  const [key = '', ...rest] = path
  const placed = root.entries.get(key)
  if (rest.length === 0 || placed === undefined) return placed
  return placed.node.kind === 'map' ? placedBelow(placed.node, rest) : undefined
}

/** Returns the text of the scalar at `path`, or an empty string if there is none. */
export function textBelow({ node }: Pick<LocatedNode, 'node'>, ...path: readonly string[]): string {
  const last = node.kind === 'map' ? placedBelow(node, path)?.node : undefined
  return last?.kind === 'scalar' && !isNothing(last) ? last.text : ''
}

/** Returns all nodes at a path. `*` matches every item of a list. */
export function allBelow(placed: LocatedNode, [key, ...rest]: readonly string[]): LocatedNode[] {
  const { file, node } = placed
  if (key === undefined) return isNothing(node) ? [] : [placed]
  if (node.kind === 'list')
    return key === '*' ? node.items.flatMap((item) => allBelow(placedItem(file, item), rest)) : []
  const next = node.kind === 'map' ? node.entries.get(key) : undefined
  return next === undefined ? [] : allBelow(next, rest)
}

function placedMap(file: YamlFile, { entries }: YamlMap): MergedMap {
  return { kind: 'map', entries: new Map([...entries].map(([key, item]) => [key, placedItem(file, item)])) }
}

export function placedItem(file: YamlFile, { node, span }: YamlItem): LocatedNode {
  return { file, span, node: placedNode(file, node) }
}

export function placedNode(file: YamlFile, node: YamlNode): MergedNode {
  return node.kind === 'map' ? placedMap(file, node) : node
}

export function isNothing(node: MergedNode | YamlNode): boolean {
  return node.kind === 'scalar' && goScalar(node, 'v2').kind === 'nothing'
}

export function mergeValues(
  earlier: MergedMap,
  later: MergedMap,
  findings: Finding[],
  path: readonly string[] = [],
): MergedMap {
  const entries = new Map(earlier.entries)
  for (const [key, placed] of later.entries) {
    const before = entries.get(key)
    const here = [...path, key]
    if (before?.node.kind === 'map' && placed.node.kind === 'map') {
      entries.set(key, { ...before, node: mergeValues(before.node, placed.node, findings, here) })
      continue
    }
    if (before !== undefined) findings.push(...replaced(before, placed, here))
    if (isNothing(placed.node)) entries.delete(key)
    else entries.set(key, placed)
  }
  return { kind: 'map', entries }
}

const OF_INTEREST =
  /^(?:airflow\.)?(?:(?:.+\.)?env|secret|extraEnv|extraEnvFrom|(?:extraSecrets|extraConfigMaps)(?:\..+)?|connections|variables)$/s

function replaced(before: LocatedNode, after: LocatedNode, path: readonly string[]): Finding[] {
  const name = path.join('.')
  if (!OF_INTEREST.test(name) || isEmpty(before.node) || written(before.node) === written(after.node)) return []
  const what = isNothing(after.node) ? 'removed' : 'replaced entirely'
  return [
    {
      severity: 'warning',
      code: 'import-helm-replaced',
      where: formatYamlLocation(before),
      id: name,
      text: `this value is not read, because it is ${what} by ${formatYamlLocation(after)}`,
      hint: 'Helm merges only mappings, not lists or scalars: move this value to the later values file if you still need it, or else remove it',
    },
  ]
}

function isEmpty(node: MergedNode): boolean {
  switch (node.kind) {
    case 'scalar':
      return node.text === '' || isNothing(node)
    case 'list':
      return node.items.length === 0
    case 'map':
      return node.entries.size === 0
  }
}

function written(node: MergedNode): string {
  if (node.kind !== 'map') return compactJson(node, jsonPlain)
  return JSON.stringify([...node.entries].map(([key, placed]) => [key, written(placed.node)]))
}
