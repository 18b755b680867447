/**
 * Finds the settings and passwords in Helm values and Kubernetes manifests, using the same parser as `plenum import
 * helm`.
 */
import type { FilePosition } from '../../../../base/findings/index.ts'
import { BUILT_IN_VARIABLES_KEY } from '../../../../core/kubernetes/chart.ts'
import type { Finding } from '../../../../sources/read/found.ts'
import {
  type ChartVariable,
  collectChartVariables,
  type ChartVariables,
} from '../../../../sources/read/helm/container-variables.ts'
import { keyOf } from '../../../../sources/read/helm/decide.ts'
import { isAirflowValues, isOfficialValues, rootsOf, sortDocuments } from '../../../../sources/read/helm/documents.ts'
import { labelOf, readManifests } from '../../../../sources/read/helm/manifests.ts'
import { type MergedMap, type LocatedNode } from '../../../../sources/read/helm/merge.ts'
import { ownSecrets } from '../../../../sources/read/helm/own-settings.ts'
import type { YamlNode } from '../../../../sources/read/located-tree.ts'
import type { FileFacts, Password, Setting } from '../facts.ts'
import { loginOf } from '../values.ts'
import { isBitnami, readValues, SETTING } from './chart.ts'
import { hasRule, holderOf, readKey, secretIn } from './keys.ts'
import { firstError, Tree } from './tree.ts'

/** Adds the facts from these YAML documents to `into`. If `only` is `secrets`, reads only Secrets and ConfigMaps. */
export function readKubernetes(file: string, documents: readonly YamlNode[], into: FileFacts, only?: 'secrets'): void {
  const findings: Finding[] = []
  // Leave the display name (`shown`) empty, because this module adds the file name to each location.
  const yaml = { shown: '', path: file, bytes: Buffer.alloc(0), documents }
  const { values, manifests } = sortDocuments(yaml, findings)
  const first = into.settings.length
  const { holders, containers } = readManifests(manifests, [])
  for (const holder of holders) {
    const label = labelOf(holder)
    if (label !== undefined && label.kind !== 'setting')
      into.definitions.push({ kind: label.kind, id: label.id, store: 'database', at: placeOf(holder.object) })
    const keys = holder.keys.filter((key) => key.holder.kind === 'secret')
    const named = keys.map((key) => (label !== undefined && key.name === 'value' ? { ...key, name: label.id } : key))
    readVariables(named, containers, 'yaml', into)
    for (const { name, value, placed, holder: own } of holder.keys) {
      if (value.kind === 'reference') continue
      // Skip a ConfigMap's Airflow settings when `readValues` will find them later.
      const isNew = name.endsWith('.cfg') || (own.kind !== 'secret' && (only !== undefined || !SETTING.test(name)))
      const text = (value.kind === 'text' ? value.value : value.written).reveal()
      if (isNew) readKey(name, text, placeOf(placed), holderOf('ConfigMap', own.name), into)
    }
  }
  if (only === undefined) {
    const isNamedChart = /values|helm|chart/i.test(file)
    for (const placed of values) {
      const root = placed.node.kind === 'map' ? placed.node : undefined
      const isAirflow =
        root !== undefined &&
        (placed.isRelease === true ||
          isAirflowValues(root) ||
          isBitnami(treeOf(placed)) ||
          (isNamedChart && /airflow/i.test(file)))
      const isChart = isAirflow || isNamedChart || root?.entries.has('extraSecrets') === true
      readValues(treeOf(placed), isChart, into)
      if (root !== undefined && isChart) readChartSecrets(placed, root, isAirflow, findings, into)
    }
    for (const placed of manifests) readValues(treeOf(placed), false, into)
  }
  into.unread.push(
    ...firstError(
      file,
      findings.filter(({ code }) => code.startsWith('import-yaml')),
    ),
  )
  // Remove duplicates: a setting is found twice when Helm values are nested in a manifest, or a manifest is nested in
  // Helm values.
  const seen = new Set<string>()
  for (const setting of into.settings.splice(first)) {
    const place = `${setting.name} ${setting.at.line}`
    if (setting.service !== undefined || !seen.has(place)) into.settings.push(setting)
    seen.add(place)
  }
}

/** These keys are reported by the `encryption-key-in-repository` rule. */
const KEYS = /^(?:fernetKey|webserverSecretKey|apiSecretKey|jwtSecret)$/

function readChartSecrets(
  placed: LocatedNode,
  values: MergedMap,
  isAirflow: boolean,
  findings: Finding[],
  into: FileFacts,
): void {
  for (const { root, prefix } of rootsOf(values)) {
    const given = collectChartVariables(root, prefix, findings, 'lenient')
    const all = [...given.held, ...given.set].filter(
      ({ name, holder }) => isAirflow || holder?.kind === 'secret' || SETTING.test(name),
    )
    readVariables(all, [given], 'helm', into)
    if (!isAirflow) continue
    const tree = treeOf({ ...placed, node: root })
    const switches = tree
      .get(BUILT_IN_VARIABLES_KEY)
      .entries.map(([name, { text }]) => [name, !/^(?:false|no|off)$/i.test(text)] as const)
    into.charts.push({
      at: tree.get(BUILT_IN_VARIABLES_KEY).at,
      isOfficial: isOfficialValues(root),
      switches: Object.fromEntries(switches),
    })
    for (const { path, placed: spot, text, host } of ownSecrets(root).filter(({ path }) => !KEYS.test(path))) {
      const login = loginOf(text.reveal())
      const password =
        login.password === '' ? { text: text.reveal(), host } : { text: login.password, host: login.host }
      into.passwords.push({ id: `${prefix}${path}`, ...password, at: placeOf(spot), belongsIn: 'cluster' })
    }
    // Read the `connections` and `variables` lists of the User-Community chart.
    for (const [kind, key, field] of LISTS) {
      for (const item of prefix === '' ? [] : tree.get(`${kind}s`).items) {
        const id = item.get(key).text
        if (id === '') continue
        into.definitions.push({ kind, id, store: 'database', at: item.at })
        const { text, at } = item.get(field)
        if (kind === 'connection')
          into.passwords.push({ id, text, at, host: item.get('host').text, belongsIn: 'vault' })
        const rest = kind === 'connection' ? item.get('extra') : item.get(field)
        const secret = secretIn(kind === 'connection' ? 'extra' : id, rest.text)
        if (secret !== undefined) into.passwords.push({ id, ...secret, at: rest.at, belongsIn: 'vault' })
      }
    }
  }
  if (!isAirflow) return
  const lines = new Set(into.passwords.flatMap(({ at }) => (at.file === placed.file.path ? at.line : [])))
  into.passwords.push(...[...passwordsUnder(treeOf(placed), '')].filter(({ at }) => !lines.has(at.line)))
}

const LISTS = [
  ['connection', 'id', 'password'],
  ['variable', 'key', 'value'],
] as const

/**
 * Adds the settings and passwords from `all` to `into`. A container may expose a Secret's key as an environment
 * variable with a different name. Such names are looked up in `users`, the containers' variables, and are checked too.
 */
function readVariables(
  all: readonly ChartVariable[],
  users: readonly ChartVariables[],
  source: Setting['source'],
  into: FileFacts,
): void {
  const references = users.flatMap(({ set }) => set)
  for (const { name, value, holder, placed } of all) {
    if (value.kind === 'reference') {
      if (SETTING.test(name)) into.settings.push({ name, value: `\${${name}?}`, at: placeOf(placed), source })
      continue
    }
    const text = (value.kind === 'text' ? value.value : value.written).reveal()
    const at = placeOf(placed)
    if (SETTING.test(name)) into.settings.push({ name, value: text, at, source })
    if (hasRule(name)) continue
    const aliases = references.flatMap(({ name: alias, value: to }) =>
      to.kind === 'reference' && holder !== undefined && keyOf(to.holder, to.key) === keyOf(holder, name) ? alias : [],
    )
    const [secret] = [name, ...aliases].flatMap((one) => secretIn(one, text) ?? [])
    const isEntry = [name, ...aliases].some((one) => /^AIRFLOW_(?:CONN|VAR)_/.test(one))
    const within = holder && holderOf(holder.kind === 'secret' ? 'Secret' : 'ConfigMap', holder.name)
    if (secret !== undefined)
      into.passwords.push({ id: name, ...secret, at, holder: within, belongsIn: isEntry ? 'vault' : 'cluster' })
  }
}

/**
 * Yields every `password` or `pass` value in any chart. Skips sections such as `existingSecret`, where `password` holds
 * only the name of a key in a Kubernetes Secret.
 */
function* passwordsUnder(tree: Tree, path: string): Generator<Password> {
  for (const [key, child] of tree.entries) {
    if (/^pass(?:word)?$/.test(key) && child.text !== '')
      yield { id: path + key, text: child.text, at: child.at, host: tree.get('host').text, belongsIn: 'cluster' }
    else if (!/secret|keys$/i.test(key)) yield* passwordsUnder(child, `${path}${key}.`)
  }
}

function placeOf({ file, span: { line, column } }: LocatedNode): FilePosition {
  return { file: file.path, line, column }
}

function treeOf(placed: LocatedNode): Tree {
  return new Tree(placed.node, placeOf(placed))
}
