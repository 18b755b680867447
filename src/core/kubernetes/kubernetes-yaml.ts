import { stringify } from 'yaml'
import type { Json } from '../../base/sensitive/index.ts'

/**
 * Serializes as YAML 1.1, because Helm and Kubernetes use that version and would read an unquoted `no` as a boolean.
 */
export function kubernetesYaml(value: Json): string {
  return stringify(value, { version: '1.1', lineWidth: 0, aliasDuplicateObjects: false })
}
