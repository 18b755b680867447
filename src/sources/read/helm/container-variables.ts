/**
 * Collects every environment variable that Helm values pass to a container. Reads the `env` lists (top-level and per
 * component), `secret`, `extraEnv`, and the Secrets and ConfigMaps that the chart creates. If a name is defined more
 * than once, `decide.ts` picks the definition.
 *
 * Invariant: each item is either returned once or reported as a finding with its location.
 */
import { findStandIn } from '../../../airflow/detect/index.ts'
import { PACKAGE_SECRET } from '../../../airflow/pod-layout.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, Note } from '../found.ts'
import type { YamlScalar } from '../located-tree.ts'
import { notAValueFinding } from '../not-a-value.ts'
import { formatYamlLocation } from '../yaml-file.ts'
import { base64Text } from './base64.ts'
import { kubernetesReference } from './deferred.ts'
import { isNothing, type MergedMap, type LocatedNode, placedItem, placedNode } from './merge.ts'
import { type ReadBy, scalarText } from './scalar-text.ts'
import { containsTemplate, readNested, templateFinding } from './templates.ts'

export type ChartVariableValue =
  | { readonly kind: 'text'; readonly value: Sensitive<string>; readonly notes: readonly Note[] }
  /** A reference to a key of a Kubernetes Secret or ConfigMap, as written in the values. */
  | { readonly kind: 'reference'; readonly holder: SecretOrConfigMap; readonly key: string }
  /**
   * A value in a Kubernetes Secret or ConfigMap cannot be decoded to text. The problem is reported only if the value is
   * used.
   */
  | { readonly kind: 'unreadable'; readonly written: Sensitive<string>; readonly finding: Finding }

export interface SecretOrConfigMap {
  readonly kind: 'secret' | 'config map'
  readonly name: string
}

export interface ChartVariable {
  readonly name: string
  /** Where the variable is set in the values, such as `env`, `workers.env` or `extraSecrets.my-secret`. */
  readonly path: string
  readonly placed: LocatedNode
  readonly value: ChartVariableValue
  /** The Secret or ConfigMap that contains this key, if any. */
  readonly holder?: SecretOrConfigMap
}

export type Key = ChartVariable & { readonly holder: SecretOrConfigMap }

export interface ChartVariables {
  /** The variables that are set in lists such as `env` and `extraEnv`. */
  readonly set: readonly ChartVariable[]
  /**
   * The keys in the Secrets and ConfigMaps that the chart creates. Each key's `holder` names its Secret or ConfigMap,
   * exactly as written in the values file.
   */
  readonly held: readonly Key[]
  /** The Secrets and ConfigMaps that are listed in `extraEnvFrom`, which passes all their keys to containers. */
  readonly taken: readonly {
    readonly holder: SecretOrConfigMap
    readonly prefix: string
    readonly placed: LocatedNode
  }[]
}

/** Collects the variables in merged chart values. `prefix` is `airflow.` if Airflow is a subchart. */
export function collectChartVariables(
  root: MergedMap,
  prefix: string,
  findings: Finding[],
  strictness: Strictness = 'strict',
): ChartVariables {
  const reader = new VariableCollector(prefix, findings, strictness)
  const at = (key: string): LocatedNode | undefined => root.entries.get(key)
  return {
    set: [
      ...reader.envList(at('env'), 'env', 'helm'),
      ...reader.secretList(at('secret')),
      ...reader.envList(at('extraEnv'), 'extraEnv', 'kubernetes'),
      ...reader.components(root),
    ],
    held: [...reader.held(at('extraSecrets'), 'secret'), ...reader.held(at('extraConfigMaps'), 'config map')],
    taken: reader.envFrom(at('extraEnvFrom')),
  }
}

/** The top-level chart keys to skip when searching for the `env` lists of components. */
const NO_COMPONENTS: ReadonlySet<string> = new Set(['env', 'config', 'extraSecrets', 'extraConfigMaps', 'airflow'])

/**
 * What to do if a value is a Helm template or cannot be decoded. `strict` reports both cases as findings. `lenient`
 * returns a template as written, and an undecodable value as `unreadable`.
 */
type Strictness = 'strict' | 'lenient'

export class VariableCollector {
  readonly #prefix: string
  readonly #findings: Finding[]
  readonly #isStrict: boolean

  constructor(prefix: string, findings: Finding[], strictness: Strictness) {
    this.#isStrict = strictness === 'strict'
    this.#prefix = prefix
    this.#findings = findings
  }

  /** Reads an `env` or `extraEnv` list, whose items have a name and either `value` or `valueFrom`. */
  envList(from: LocatedNode | undefined, path: string, readBy: ReadBy): ChartVariable[] {
    return this.#items(from, path).flatMap((placed) => this.#envEntry(placed, path, readBy) ?? [])
  }

  /** Reads the `secret` list, which maps environment variable names to keys of Kubernetes Secrets. */
  secretList(from: LocatedNode | undefined): ChartVariable[] {
    return this.#items(from, 'secret').flatMap((placed): ChartVariable[] => {
      const name = this.#name(placed, 'envName')
      const holder = this.#text(placed.node, 'secretName')
      if (name === undefined) return []
      if (holder === undefined || holder === '') {
        this.#shape(
          placed,
          name,
          'the item has no secretName',
          'set secretName to the name of the Kubernetes Secret, or remove the item',
        )
        return []
      }
      const key = this.#text(placed.node, 'secretKey') ?? 'value'
      return [this.#given(name, 'secret', placed, { kind: 'reference', holder: { kind: 'secret', name: holder }, key })]
    })
  }

  /** Reads every nested `env` list, including those in lists of containers. */
  components(root: MergedMap): ChartVariable[] {
    return [...root.entries].flatMap(([key, placed]) => (NO_COMPONENTS.has(key) ? [] : this.#below(placed, key)))
  }

  #below({ file, node }: LocatedNode, path: string): ChartVariable[] {
    switch (node.kind) {
      case 'scalar':
        return []
      case 'list':
        return node.items.flatMap((item, index) => this.#below(placedItem(file, item), `${path}[${index}]`))
      case 'map':
        return [...node.entries].flatMap(([key, placed]) => {
          const here = `${path}.${key}`
          return key === 'env' && placed.node.kind === 'list'
            ? this.envList(placed, here, 'helm')
            : this.#below(placed, here)
        })
    }
  }

  /** Reads `extraSecrets` or `extraConfigMaps`, which map names to data. */
  held(from: LocatedNode | undefined, kind: SecretOrConfigMap['kind']): Key[] {
    if (from === undefined || isNothing(from.node)) return []
    const path = kind === 'secret' ? 'extraSecrets' : 'extraConfigMaps'
    if (from.node.kind !== 'map') {
      this.#shape(
        from,
        `${this.#prefix}${path}`,
        'expected a mapping',
        'use the name of each Secret or ConfigMap as a key, with its data nested under it',
      )
      return []
    }
    return [...from.node.entries].flatMap(([name, placed]) => {
      if (name.startsWith(PACKAGE_SECRET)) return []
      if (placed.node.kind !== 'map') {
        if (!isNothing(placed.node))
          this.#shape(placed, name, 'expected a mapping', 'add "data" or "stringData" under the name')
        return []
      }
      return this.keys(placed.node, { kind, name }, `${path}.${name}`)
    })
  }

  /** Reads `data` and `stringData` of one Secret or ConfigMap. */
  keys({ entries }: MergedMap, holder: SecretOrConfigMap, path: string): Key[] {
    const isEncoded = holder.kind === 'secret'
    return [
      ...this.#data(entries.get('data'), `${path}.data`, isEncoded),
      ...(isEncoded ? this.#data(entries.get('stringData'), `${path}.stringData`, false) : []),
    ].map((given) => ({ ...given, holder }))
  }

  #data(from: LocatedNode | undefined, path: string, isEncoded: boolean): ChartVariable[] {
    if (from === undefined) return []
    const node = this.#nested(from)
    if (node === undefined) return []
    if (node.kind !== 'map') {
      this.#shape(
        from,
        `${this.#prefix}${path}`,
        'expected a mapping of names to values',
        'write one KEY: value pair per line',
      )
      return []
    }
    return [...node.entries].flatMap(([key, placed]) => this.#dataEntry(key, placed, path, isEncoded) ?? [])
  }

  #dataEntry(key: string, placed: LocatedNode, path: string, isEncoded: boolean): ChartVariable | undefined {
    if (containsTemplate(key)) return this.#template(placed, undefined, 'the name contains a Helm template')
    const { node } = placed
    if (node.kind !== 'scalar')
      return this.#shape(placed, key, 'the value is a list or a mapping', 'write the value as a string')
    if (this.#isStrict && containsTemplate(node.text)) return this.#template(placed, key, TEMPLATE_IN_VALUE)
    const { text, notes } = scalarText(node, 'kubernetes')
    // Leave a placeholder undecoded. A later check then reports it as a placeholder, which is more helpful than
    // "invalid base64".
    if (!isEncoded || findStandIn(text) !== undefined || /^(?:\$\{|\{\{)/.test(text))
      return this.#given(key, path, placed, { kind: 'text', value: sensitive(text), notes })
    const decoded = base64Text(node.text)
    if (decoded.kind === 'text') {
      return this.#given(key, path, placed, decoded)
    }
    const finding: Finding = {
      severity: 'error',
      code: 'import-helm-base64',
      where: formatYamlLocation(placed),
      id: key,
      text: decoded.text,
      hint: decoded.hint,
    }
    if (!this.#isStrict)
      return this.#given(key, path, placed, { kind: 'unreadable', written: sensitive(text), finding })
    this.#findings.push(finding)
    return undefined
  }

  /** Reads `extraEnvFrom`, which passes all keys of a Secret or ConfigMap to containers. */
  envFrom(from: LocatedNode | undefined): ChartVariables['taken'] {
    return this.#items(from, 'extraEnvFrom').flatMap((placed) => {
      const secret = this.#holder(placed, 'secretRef', 'secret')
      const map = this.#holder(placed, 'configMapRef', 'config map')
      const holder = secret ?? map
      if (holder !== undefined) return [{ holder, prefix: this.#text(placed.node, 'prefix') ?? '', placed }]
      this.#shape(
        placed,
        `${this.#prefix}extraEnvFrom`,
        'the item does not refer to a Secret or ConfigMap',
        'add secretRef.name to the item',
      )
      return []
    })
  }

  #holder({ node }: LocatedNode, key: string, kind: SecretOrConfigMap['kind']): SecretOrConfigMap | undefined {
    const reference = node.kind === 'map' ? node.entries.get(key)?.node : undefined
    const name = reference === undefined ? undefined : this.#text(reference, 'name')
    return name === undefined || name === '' ? undefined : { kind, name }
  }

  #envEntry(placed: LocatedNode, path: string, readBy: ReadBy): ChartVariable | undefined {
    const name = this.#name(placed, 'name')
    if (name === undefined || placed.node.kind !== 'map') return undefined
    const from = placed.node.entries.get('valueFrom')
    if (from?.node.kind === 'map') {
      const reference = referenceOf(from.node)
      // Any other `valueFrom` refers to a field of the pod, which is not a secret.
      return reference === undefined ? undefined : this.#given(name, path, placed, reference)
    }
    const value = placed.node.entries.get('value')
    if (value === undefined) return this.#given(name, path, placed, NOTHING)
    if (value.node.kind !== 'scalar')
      return this.#shape(placed, name, 'the value is a list or a mapping', 'write the value as a string')
    if (this.#isStrict && containsTemplate(value.node.text)) return this.#template(placed, name, TEMPLATE_IN_VALUE)
    const { text, notes } = scalarText(value.node, readBy)
    const reference = /^AIRFLOW_(?:CONN|VAR)_/.test(name) ? kubernetesReference(text) : undefined
    if (reference !== undefined) {
      this.#findings.push(notAValueFinding(reference, name, formatYamlLocation(placed)))
      return undefined
    }
    // Kubernetes reduces `$$` to `$` in every `env` value.
    return this.#given(name, path, placed, { kind: 'text', value: sensitive(text.replaceAll('$$', '$')), notes })
  }

  /** Returns the item's variable name. If it has no usable name, adds a finding and returns undefined. */
  #name(placed: LocatedNode, key: string): string | undefined {
    const name = this.#text(placed.node, key)
    if (name === undefined || name === '')
      return this.#shape(placed, undefined, `the item has no ${key}`, 'add a name, or remove the item')
    return containsTemplate(name) ? this.#template(placed, undefined, 'the name contains a Helm template') : name
  }

  #text(node: LocatedNode['node'], key: string): string | undefined {
    const value = node.kind === 'map' ? node.entries.get(key)?.node : undefined
    // Use the source text. YAML would turn a variable name such as `N` or `on` into a boolean.
    return value?.kind === 'scalar' && !isNothing(value) ? value.text : undefined
  }

  /** Returns the items of a list. The list may also be written as YAML inside a string. */
  #items(from: LocatedNode | undefined, path: string): LocatedNode[] {
    if (from === undefined) return []
    const list = this.#nested(from)
    if (list === undefined) return []
    if (list.kind !== 'list') {
      this.#shape(from, `${this.#prefix}${path}`, 'expected a list', 'start each item with "-"')
      return []
    }
    return list.items.map((item) => placedItem(from.file, item))
  }

  /**
   * Parses YAML that is embedded in a string. Other nodes are returned unchanged. Returns undefined if the node is
   * empty or unreadable.
   */
  #nested(from: LocatedNode): LocatedNode['node'] | undefined {
    if (isNothing(from.node)) return undefined
    // SOPS encrypts a whole block of YAML into one string without whitespace.
    const standIn = from.node.kind === 'scalar' && !/\s/.test(from.node.text) ? findStandIn(from.node.text) : undefined
    if (standIn !== undefined) {
      this.#findings.push(notAValueFinding(standIn, undefined, formatYamlLocation(from)))
      return undefined
    }
    const node = from.node.kind === 'scalar' ? this.#read(from.node, from) : from.node
    return node === undefined || isNothing(node) ? undefined : node
  }

  #read(scalar: YamlScalar, from: LocatedNode): LocatedNode['node'] | undefined {
    const node = readNested(scalar, from, this.#findings)
    return node === undefined ? undefined : placedNode(from.file, node)
  }

  #given(name: string, path: string, placed: LocatedNode, value: ChartVariableValue): ChartVariable {
    return { name, path: `${this.#prefix}${path}`, placed, value }
  }

  #shape(placed: LocatedNode, id: string | undefined, text: string, hint: string): undefined {
    this.#findings.push({
      severity: 'error',
      code: 'import-helm-shape',
      where: formatYamlLocation(placed),
      id,
      text,
      hint,
    })
  }

  #template(placed: LocatedNode, id: string | undefined, text: string): undefined {
    this.#findings.push(templateFinding(formatYamlLocation(placed), id, text))
  }
}

const TEMPLATE_IN_VALUE = 'the value contains a Helm template, which Plenum does not render'
const NOTHING: ChartVariableValue = { kind: 'text', value: sensitive(''), notes: [] }

function referenceOf({ entries }: MergedMap): ChartVariableValue | undefined {
  for (const [key, kind] of [
    ['secretKeyRef', 'secret'],
    ['configMapKeyRef', 'config map'],
  ] as const) {
    const node = entries.get(key)?.node
    if (node?.kind !== 'map') continue
    const [name, field] = ['name', 'key'].map((one) => {
      const part = node.entries.get(one)?.node
      return part?.kind === 'scalar' ? part.text : ''
    })
    return { kind: 'reference', holder: { kind, name: name ?? '' }, key: field ?? '' }
  }
  return undefined
}
