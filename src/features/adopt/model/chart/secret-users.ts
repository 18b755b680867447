/** Finds the running workloads that need a key of a Secret, other than as one of Airflow's variables. Pure. */
import type { Workload } from '../../../../core/kubernetes/workloads.ts'

export interface SecretKey {
  /** The name of Airflow's variable. */
  readonly name: string
  readonly secret: string
  readonly key: string
}

/** Returns the name of the first such workload. */
export function otherSecretUser(
  { name, secret, key }: SecretKey,
  workloads: readonly Workload[],
  release: string,
): string | undefined {
  return workloads.find(({ metadata: { labels }, spec: { template } }) => {
    const { containers, initContainers = [], volumes = [] } = template.spec
    const names = [...containers, ...initContainers].flatMap(({ env, envFrom = [] }) => [
      ...envFrom.flatMap(({ prefix = '', secretRef }) => (secretRef?.name === secret ? prefix + key : [])),
      ...env.flatMap(({ name: own, valueFrom }) =>
        valueFrom?.secretKeyRef?.name === secret && valueFrom.secretKeyRef.key === key ? own : [],
      ),
    ])
    const isMounted = volumes
      .flatMap((volume) => volume.projected?.sources ?? [volume])
      .some(({ secret: one }) => (one?.secretName ?? one?.name) === secret)
    const isOfRelease = labels['release'] === release && labels['tier'] === 'airflow'
    return isMounted || names.some((one) => !isOfRelease || one !== name)
  })?.metadata.name
}
