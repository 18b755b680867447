/**
 * Collects the keys of Secrets and ConfigMaps, and the environment of containers, from Kubernetes manifests.
 *
 * Invariant: annotations are never read, because `kubectl.kubernetes.io/last-applied-configuration` contains a copy of
 * every value.
 */
import type { Finding } from '../found.ts'
import { type ChartVariables, type Key, VariableCollector } from './container-variables.ts'
import { MANIFEST } from './decide.ts'
import { allBelow, type LocatedNode, textBelow } from './merge.ts'
import { PACKAGE_SECRET } from '../../../airflow/pod-layout.ts'

/** A Secret or ConfigMap. */
export interface KeyHolder {
  readonly object: LocatedNode
  readonly keys: readonly Key[]
}

export interface Manifests {
  readonly holders: readonly KeyHolder[]
  readonly containers: readonly ChartVariables[]
  /** The SealedSecret and ExternalSecret manifests, from which a controller creates a Secret. */
  readonly sealed: readonly LocatedNode[]
}

/** The paths of the containers in a Pod, a workload and a CronJob. */
const CONTAINERS = ['spec', 'spec.template.spec', 'spec.jobTemplate.spec.template.spec'].flatMap((pod) =>
  ['initContainers', 'containers'].map((list) => [...pod.split('.'), list, '*']),
)

export function readManifests(objects: readonly LocatedNode[], findings: Finding[]): Manifests {
  const reader = new VariableCollector(MANIFEST, findings, 'lenient')
  const holders = objects.flatMap((object): KeyHolder[] => {
    const [kind, name] = [textBelow(object, 'kind'), textBelow(object, 'metadata', 'name')]
    if (object.node.kind !== 'map' || (kind !== 'Secret' && kind !== 'ConfigMap')) return []
    if (name.startsWith(PACKAGE_SECRET)) return []
    const keys = reader.keys(object.node, { kind: kind === 'Secret' ? 'secret' : 'config map', name }, name)
    return [{ object, keys }]
  })
  const containers = objects
    .flatMap((object) => CONTAINERS.flatMap((path) => allBelow(object, path)))
    .map((container) => ({
      set: reader.envList(allBelow(container, ['env'])[0], 'env', 'kubernetes'),
      held: [],
      taken: reader.envFrom(allBelow(container, ['envFrom'])[0]),
    }))
  const sealed = objects.filter((object) => /^(?:Sealed|External)Secret$/.test(textBelow(object, 'kind')))
  return { holders, containers, sealed }
}

/**
 * Reads a Secret's labels to find which connection, variable or setting the Secret holds. Airflow's Kubernetes secrets
 * backend finds Secrets by these labels, and reads their `value` key.
 */
export function labelOf({ object }: KeyHolder): Label | undefined {
  const label = (name: string): string => textBelow(object, 'metadata', 'labels', name)
  const [found] = LABELS.filter(([name]) => label(name) !== '')
  return found && { kind: found[1], id: label(found[0]), team: label('airflow.apache.org/team') || undefined }
}

export interface Label {
  readonly kind: 'connection' | 'variable' | 'setting'
  readonly id: string
  readonly team: string | undefined
}

const LABELS = [
  ['airflow.apache.org/connection-id', 'connection'],
  ['airflow.apache.org/variable-key', 'variable'],
  ['airflow.apache.org/config-key', 'setting'],
] as const
