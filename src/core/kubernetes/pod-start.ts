/** Finds problems that prevent a workload's pods from starting, regardless of their Airflow settings. */
import type { ReadData } from './container-view.ts'
import type { ReleaseProblem } from './release-findings.ts'
import type { Container, FileSource, Pod, Workload } from './workloads.ts'

interface Reference {
  readonly kind: 'secret' | 'configmap'
  readonly name: string
  readonly key?: string | undefined
  readonly optional?: boolean | undefined
}

type Target = Omit<Reference, 'kind'> | undefined

function references(secret: Target, configMap: Target): Reference[] {
  return secret ? [{ ...secret, kind: 'secret' }] : configMap ? [{ ...configMap, kind: 'configmap' }] : []
}

/** Returns the Secrets and ConfigMaps in a container's `envFrom`. */
export function variableSources({ envFrom = [] }: Container): (Reference & { readonly prefix: string })[] {
  return envFrom.flatMap(({ prefix = '', secretRef, configMapRef }) =>
    references(secretRef, configMapRef).map((one) => ({ ...one, prefix })),
  )
}

function ofFiles({ secret, configMap }: FileSource): Reference[] {
  const name = secret?.secretName ?? secret?.name
  return references(name === undefined ? undefined : { name, optional: secret?.optional }, configMap)
}

/**
 * Returns a problem for each required Secret, ConfigMap or key that is missing. The kubelet does not start the pod
 * until they exist.
 * @throws {CommandError}
 */
export async function missingObjects({ spec }: Pod, readData: ReadData): Promise<ReleaseProblem[]> {
  const containers = [...(spec.initContainers ?? []), ...spec.containers]
  const mounted = containers.flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ name }) => name))
  const all: Reference[] = [
    ...containers.flatMap(variableSources),
    ...containers
      .flatMap(({ env }) => env)
      .flatMap(({ valueFrom }) => references(valueFrom?.secretKeyRef, valueFrom?.configMapKeyRef)),
    ...(spec.volumes ?? [])
      .filter(({ name }) => mounted.includes(name))
      .flatMap((volume) => (volume.projected?.sources ?? [volume]).flatMap(ofFiles)),
  ]
  const missing = new Set<string>()
  for (const { kind, name, key } of all.filter(({ optional }) => optional !== true)) {
    const data = (await readData(kind, name)).reveal()
    const object = `${kind === 'secret' ? 'Secret' : 'ConfigMap'} ${name}`
    if (data === undefined) missing.add(`${object} does not exist`)
    else if (key !== undefined && !Object.hasOwn(data, key)) missing.add(`${object} has no key ${key}`)
  }
  return [...missing].map((text) => ({
    severity: 'error',
    message: `the pods cannot start: ${text}`,
    hint: 'create the missing object or key, or remove the reference to it',
  }))
}

/**
 * Returns a problem if the workload has no ready pods. A workload is not reported if it is scaled to zero, or if its
 * controller has not processed it yet.
 */
export function readinessProblems({ spec, status = {} }: Workload): ReleaseProblem[] {
  const { observedGeneration, replicas = 0, readyReplicas = 0, conditions = [] } = status
  if (spec.replicas === 0 || readyReplicas > 0) return []
  const hint = 'run `kubectl describe pods` and `kubectl logs` to find the cause'
  if (conditions.some(({ reason }) => reason === 'ProgressDeadlineExceeded'))
    return [{ severity: 'error', message: 'no pods are ready, and the rollout has timed out', hint }]
  if (observedGeneration === undefined && replicas === 0) return []
  return [{ severity: 'unchecked', message: 'no pods are ready', hint: `wait for the pods to start, or ${hint}` }]
}
