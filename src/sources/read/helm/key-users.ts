/**
 * Checks whether Helm values still use a key of a Secret or ConfigMap. Such a key must not be removed, because a pod
 * that refers to a missing key fails to start.
 */
import type { Finding } from '../found.ts'
import type { YamlMap, YamlNode } from '../located-tree.ts'
import type { TextFile } from '../text-files.ts'
import { readYamlFile } from '../yaml-file.ts'
import { placedItem } from './merge.ts'
import { readNested } from './templates.ts'

/**
 * Matches the key names that the official chart expects in a user-supplied Secret, such as the Secret named by
 * `fernetKeySecretName`.
 */
export const CHART_KEY: RegExp =
  /^(?:connection|kedaConnection|password|basicAuth|gitSshKey|(?:fernet|webserver-secret|api-secret)-key|jwt-secret|GIT_?SYNC_\w+)$/

/**
 * Checks whether a file refers to `key` in the Secret or ConfigMap named `holder`. A reference counts even if another
 * values file overrides it. If the file cannot be parsed, checks whether its text contains both names.
 *
 * `envFrom` loads all keys without naming them. It does not count as a reference in Airflow's pods, which can get the
 * value from Vault once the key is removed. It does count in other pods (`pods` is `'other'`).
 */
export function usesKey(source: TextFile, holder: string, key: string, pods: 'airflow' | 'other' = 'airflow'): boolean {
  const file = readYamlFile(source, [])
  const isHolder = (text: string | undefined): boolean => text !== undefined && bare(text) === bare(holder)
  const namesBoth = (text: string): boolean => bare(text).includes(bare(holder)) && text.includes(key)
  const uses = (node: YamlNode, above: string): boolean => {
    if (node.kind === 'scalar') return false
    if (node.kind === 'list') return node.items.some((item) => uses(item.node, above))
    return [...node.entries].some(([field, item]) => {
      const child = item.node
      if (child.kind !== 'scalar') return uses(child, field)
      const takesAll = pods === 'other' && /^(?:secret|configMap)Ref$/.test(above)
      if (isHolder(child.text)) return takesAll || refersTo(key, node, field, above)
      if (!child.text.includes(': ') || !bare(child.text).includes(bare(holder))) return false
      const faults: Finding[] = []
      const nested = readNested(child, placedItem(file, item), faults)
      return nested === undefined ? faults.length > 0 && namesBoth(child.text) : uses(nested, field)
    })
  }
  if (file.documents.length === 0) return namesBoth(source.bytes.toString())
  return file.documents.some((document) => uses(document, ''))
}

/**
 * Checks whether a reference to a Kubernetes Secret uses the given `key`. `field` is the YAML key that holds the
 * Secret's name, and `above` is its parent key. In `secretKeyRef: { name: my-secret }`, they are `name` and
 * `secretKeyRef`.
 */
function refersTo(key: string, { entries }: YamlMap, field: string, above: string): boolean {
  const named = (entries.get('secretKey') ?? entries.get('key') ?? entries.get(`${field}Key`))?.node
  if (named?.kind === 'scalar') return named.text === key
  if (entries.has('envName')) return key === 'value'
  if (/.Secret(?:Name)?$/.test(field)) return CHART_KEY.test(key)
  // A volume uses every key, because it mounts each key as a file.
  return field === 'secretName' || above === 'secret' || above === 'configMap'
}

/** Removes whitespace, because `{{ .Release.Name }}` may be written with or without spaces. */
function bare(name: string): string {
  return name.replaceAll(/\s+/g, '')
}
