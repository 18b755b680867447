/**
 * Collects every environment variable that the values give to a container: from `env` lists at the top and of
 * components, from `secret` and `extraEnv`, and from the secrets and config maps that the chart itself creates.
 * `decide.ts` then chooses between those of one name.
 *
 * Invariant: each entry comes out once, or is a finding with its place.
 */
import { findStandIn } from '../../../airflow/detect/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, Note } from '../found.ts'
import type { YamlScalar } from '../located-tree.ts'
import { notAValueFinding } from '../not-a-value.ts'
import { brokenFinding, isBroken, placedAt } from '../yaml-file.ts'
import { base64Text } from './base64.ts'
import { kubernetesReference } from './deferred.ts'
import { isNothing, type MergedMap, type Placed, placedItem, placedNode } from './merge.ts'
import { type ReadBy, scalarText } from './scalar-text.ts'
import { holdsTemplate, readNested, templateFinding } from './templates.ts'

export type GivenValue =
  | { readonly kind: 'text'; readonly value: Sensitive<string>; readonly notes: readonly Note[] }
  /** A key of a Kubernetes secret or config map, as the values name it. */
  | { readonly kind: 'reference'; readonly holder: Holder; readonly key: string }
  /** A key in a manifest that is not text. That is a finding only if something needs the key. */
  | { readonly kind: 'unreadable'; readonly written: Sensitive<string>; readonly finding: Finding }

export interface Holder {
  readonly kind: 'secret' | 'config map'
  readonly name: string
}

export interface Given {
  readonly name: string
  /** `env`, `workers.env`, `extraSecrets.my-secret`. */
  readonly path: string
  readonly placed: Placed
  readonly value: GivenValue
  /** The Secret or ConfigMap of which it is a key. */
  readonly holder?: Holder
}

export type Key = Given & { readonly holder: Holder }

export interface GivenValues {
  /** What env lists set. */
  readonly set: readonly Given[]
  /** What the chart's own secrets and config maps hold, with the holder's name as it is written. */
  readonly held: readonly Key[]
  /** Secrets and config maps of which a container gets every key. */
  readonly taken: readonly { readonly holder: Holder; readonly prefix: string; readonly placed: Placed }[]
}

/** `prefix`: `airflow.` where the chart is a part of another one. */
export function givenValues(
  root: MergedMap,
  prefix: string,
  findings: Finding[],
  strictness: Strictness = 'strict',
): GivenValues {
  const reader = new VariableCollector(prefix, findings, strictness)
  const at = (key: string): Placed | undefined => root.entries.get(key)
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

/** Keys below which no component's `env` is looked for. */
const NO_COMPONENTS: ReadonlySet<string> = new Set(['env', 'config', 'extraSecrets', 'extraConfigMaps', 'airflow'])

/** `lenient` returns templates as they are written, and a key that is not text as `unreadable`. */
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

  /** Reads `env` and `extraEnv`: name and value, or where the value comes from. */
  envList(from: Placed | undefined, path: string, readBy: ReadBy): Given[] {
    return this.#items(from, path).flatMap((placed) => this.#envEntry(placed, path, readBy) ?? [])
  }

  /** Reads `secret`: the name in the container, and where its value lies. */
  secretList(from: Placed | undefined): Given[] {
    return this.#items(from, 'secret').flatMap((placed): Given[] => {
      const name = this.#name(placed, 'envName')
      const holder = this.#text(placed.node, 'secretName')
      if (name === undefined) return []
      if (holder === undefined || holder === '') {
        this.#shape(placed, name, 'it has no secretName', 'name the Kubernetes secret, or remove the entry')
        return []
      }
      const key = this.#text(placed.node, 'secretKey') ?? 'value'
      return [this.#given(name, 'secret', placed, { kind: 'reference', holder: { kind: 'secret', name: holder }, key })]
    })
  }

  /** Reads every `env` list below the top, also those of containers in lists. */
  components(root: MergedMap): Given[] {
    return [...root.entries].flatMap(([key, placed]) => (NO_COMPONENTS.has(key) ? [] : this.#below(placed, key)))
  }

  #below({ file, node }: Placed, path: string): Given[] {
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

  /** Reads `extraSecrets` and `extraConfigMaps`: name -> data. */
  held(from: Placed | undefined, kind: Holder['kind']): Key[] {
    if (from === undefined || isNothing(from.node)) return []
    const path = kind === 'secret' ? 'extraSecrets' : 'extraConfigMaps'
    if (from.node.kind !== 'map') {
      this.#shape(
        from,
        `${this.#prefix}${path}`,
        'it is no mapping',
        'write the name of each as a key, with its data below',
      )
      return []
    }
    return [...from.node.entries].flatMap(([name, placed]) => {
      if (placed.node.kind !== 'map') {
        if (!isNothing(placed.node))
          this.#shape(placed, name, `it is no mapping`, 'write "data" or "stringData" below it')
        return []
      }
      return this.keys(placed.node, { kind, name }, `${path}.${name}`)
    })
  }

  /** Reads `data` and `stringData` of one Secret or ConfigMap. */
  keys({ entries }: MergedMap, holder: Holder, path: string): Key[] {
    const isEncoded = holder.kind === 'secret'
    return [
      ...this.#data(entries.get('data'), `${path}.data`, isEncoded),
      ...(isEncoded ? this.#data(entries.get('stringData'), `${path}.stringData`, false) : []),
    ].map((given) => ({ ...given, holder }))
  }

  #data(from: Placed | undefined, path: string, isEncoded: boolean): Given[] {
    if (from === undefined) return []
    const node = this.#nested(from)
    if (node === undefined) return []
    if (node.kind !== 'map') {
      this.#shape(
        from,
        `${this.#prefix}${path}`,
        'it is no mapping of names to values',
        'write KEY: value, a line for each',
      )
      return []
    }
    return [...node.entries].flatMap(([key, placed]) => this.#dataEntry(key, placed, path, isEncoded) ?? [])
  }

  #dataEntry(key: string, placed: Placed, path: string, isEncoded: boolean): Given | undefined {
    if (this.#isBroken(placed, key)) return undefined
    if (holdsTemplate(key)) return this.#template(placed, undefined, 'its name holds a template')
    const { node } = placed
    if (node.kind !== 'scalar') return this.#shape(placed, key, 'its value is a list or a mapping', 'write a text')
    if (this.#isStrict && holdsTemplate(node.text)) return this.#template(placed, key, HOLDS)
    const { text, notes } = scalarText(node, 'kubernetes')
    // A placeholder that is not encoded is passed on as it is, to be refused for what it is.
    if (!isEncoded || findStandIn(text) !== undefined || /^(?:\$\{|\{\{)/.test(text))
      return this.#given(key, path, placed, { kind: 'text', value: sensitive(text), notes })
    const decoded = base64Text(node.text)
    if (decoded.kind === 'text') {
      return this.#given(key, path, placed, decoded)
    }
    const finding: Finding = {
      severity: 'error',
      code: 'import-helm-base64',
      where: placedAt(placed),
      id: key,
      text: decoded.text,
      hint: decoded.hint,
    }
    if (!this.#isStrict)
      return this.#given(key, path, placed, { kind: 'unreadable', written: sensitive(text), finding })
    this.#findings.push(finding)
    return undefined
  }

  /** Reads `extraEnvFrom`: secrets and config maps as a whole. */
  envFrom(from: Placed | undefined): GivenValues['taken'] {
    return this.#items(from, 'extraEnvFrom').flatMap((placed) => {
      const secret = this.#holder(placed, 'secretRef', 'secret')
      const map = this.#holder(placed, 'configMapRef', 'config map')
      const holder = secret ?? map
      if (holder !== undefined) return [{ holder, prefix: this.#text(placed.node, 'prefix') ?? '', placed }]
      this.#shape(
        placed,
        `${this.#prefix}extraEnvFrom`,
        'it names neither a secret nor a config map',
        'write secretRef with a name below',
      )
      return []
    })
  }

  #holder({ node }: Placed, key: string, kind: Holder['kind']): Holder | undefined {
    const reference = node.kind === 'map' ? node.entries.get(key)?.node : undefined
    const name = reference === undefined ? undefined : this.#text(reference, 'name')
    return name === undefined || name === '' ? undefined : { kind, name }
  }

  #envEntry(placed: Placed, path: string, readBy: ReadBy): Given | undefined {
    const name = this.#name(placed, 'name')
    if (name === undefined || placed.node.kind !== 'map') return undefined
    const from = placed.node.entries.get('valueFrom')
    if (from?.node.kind === 'map') {
      const reference = referenceOf(from.node)
      // Without a reference it is a field of the pod itself, which is no secret.
      return reference === undefined ? undefined : this.#given(name, path, placed, reference)
    }
    const value = placed.node.entries.get('value')
    if (value === undefined) return this.#given(name, path, placed, NOTHING)
    if (value.node.kind !== 'scalar')
      return this.#shape(placed, name, 'its value is a list or a mapping', 'write a text')
    if (this.#isStrict && holdsTemplate(value.node.text)) return this.#template(placed, name, HOLDS)
    const { text, notes } = scalarText(value.node, readBy)
    const reference = /^AIRFLOW_(?:CONN|VAR)_/.test(name) ? kubernetesReference(text) : undefined
    if (reference !== undefined) {
      this.#findings.push(notAValueFinding(reference, name, placedAt(placed)))
      return undefined
    }
    return this.#given(name, path, placed, { kind: 'text', value: sensitive(text), notes })
  }

  /** Undefined, with a finding, where the entry gives no name. */
  #name(placed: Placed, key: string): string | undefined {
    const name = this.#text(placed.node, key)
    if (this.#isBroken(placed, name)) return undefined
    if (name === undefined || name === '')
      return this.#shape(placed, undefined, `it has no ${key}`, 'name it, or remove it')
    return holdsTemplate(name) ? this.#template(placed, undefined, 'its name holds a template') : name
  }

  #text(node: Placed['node'], key: string): string | undefined {
    const value = node.kind === 'map' ? node.entries.get(key)?.node : undefined
    // `N` and `on` are names here, whatever YAML takes them for.
    return value?.kind === 'scalar' && !isNothing(value) ? value.text : undefined
  }

  /** The entries of a list, or of a text that holds one. */
  #items(from: Placed | undefined, path: string): Placed[] {
    if (from === undefined) return []
    const list = this.#nested(from)
    if (list === undefined) return []
    if (list.kind !== 'list') {
      this.#shape(from, `${this.#prefix}${path}`, 'it is no list', 'begin each entry with "-"')
      return []
    }
    return list.items.map((item) => placedItem(from.file, item))
  }

  /** The node itself, or the YAML inside it where it is a text. Undefined where there is nothing. */
  #nested(from: Placed): Placed['node'] | undefined {
    if (isNothing(from.node)) return undefined
    // SOPS encrypts a block of YAML as one word.
    const standIn = from.node.kind === 'scalar' && !/\s/.test(from.node.text) ? findStandIn(from.node.text) : undefined
    if (standIn !== undefined) {
      this.#findings.push(notAValueFinding(standIn, undefined, placedAt(from)))
      return undefined
    }
    const node = from.node.kind === 'scalar' ? this.#read(from.node, from) : from.node
    return node === undefined || isNothing(node) ? undefined : node
  }

  #read(scalar: YamlScalar, from: Placed): Placed['node'] | undefined {
    const node = readNested(scalar, from, this.#findings)
    return node === undefined ? undefined : placedNode(from.file, node)
  }

  #given(name: string, path: string, placed: Placed, value: GivenValue): Given {
    return { name, path: `${this.#prefix}${path}`, placed, value }
  }

  #isBroken(placed: Placed, id: string | undefined): boolean {
    if (!isBroken(placed.file, placed.span)) return false
    this.#findings.push(brokenFinding(placed, id))
    return true
  }

  #shape(placed: Placed, id: string | undefined, text: string, hint: string): undefined {
    this.#findings.push({ severity: 'error', code: 'import-helm-shape', where: placedAt(placed), id, text, hint })
  }

  #template(placed: Placed, id: string | undefined, text: string): undefined {
    this.#findings.push(templateFinding(placedAt(placed), id, text))
  }
}

const HOLDS = 'its value holds a template, which is not executed'
const NOTHING: GivenValue = { kind: 'text', value: sensitive(''), notes: [] }

function referenceOf({ entries }: MergedMap): GivenValue | undefined {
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
