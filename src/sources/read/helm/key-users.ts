/** Tells whether chart values still need a key of a Secret or ConfigMap. A pod that refers to a missing key does not start. */
import type { Finding } from '../found.ts'
import type { YamlMap, YamlNode } from '../located-tree.ts'
import type { TextFile } from '../text-files.ts'
import { readYamlFile } from '../yaml-file.ts'
import { placedItem } from './merge.ts'
import { readNested } from './templates.ts'

/** The keys that the official chart reads from a Secret which a value such as `fernetKeySecretName` names. */
export const CHART_KEY: RegExp =
  /^(?:connection|kedaConnection|password|basicAuth|gitSshKey|(?:fernet|webserver-secret|api-secret)-key|jwt-secret|GIT_?SYNC_\w+)$/

/**
 * Reads the file alone, so it also finds what another file replaces. What cannot be parsed counts if it names both.
 * `envFrom` counts only for `other` pods than Airflow's, which do not ask Vault instead.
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

/** `field` of `map` names the Secret, and `above` is the key of `map`. */
function refersTo(key: string, { entries }: YamlMap, field: string, above: string): boolean {
  const named = (entries.get('secretKey') ?? entries.get('key') ?? entries.get(`${field}Key`))?.node
  if (named?.kind === 'scalar') return named.text === key
  if (entries.has('envName')) return key === 'value'
  if (/.Secret(?:Name)?$/.test(field)) return CHART_KEY.test(key)
  // A volume has a file for every key.
  return field === 'secretName' || above === 'secret' || above === 'configMap'
}

/** People write `{{ .Release.Name }}` also without spaces. */
function bare(name: string): string {
  return name.replaceAll(/\s+/g, '')
}
