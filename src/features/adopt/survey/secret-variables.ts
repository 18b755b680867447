/** Reads the variables that a release's pods get from Kubernetes Secrets, and whose values its repository lacks. */
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { type AirflowWorkload, UNKNOWN } from '../../../core/kubernetes/airflow-processes.ts'
import type { FoundRelease } from '../../../core/kubernetes/find-release.ts'
import type { Kubectl } from '../../../core/kubernetes/kubectl.ts'
import { environmentEntry } from '../../../sources/read/environment-object.ts'
import type { Reading } from '../../../sources/read/index.ts'
import { readWorkloads } from '../../../core/kubernetes/workloads.ts'
import { otherSecretUser, type SecretKey } from '../model/chart/secret-users.ts'

export interface SecretVariable extends SecretKey {
  readonly value: Sensitive<string>
  /** Whether the pods name the key, and so cannot start without it. Otherwise they load the whole Secret. */
  readonly isNamed: boolean
  /** A workload that needs the key even if Airflow gets the variable from Vault. */
  readonly otherUser: string | undefined
}

type Place = Pick<SecretVariable, 'secret' | 'key' | 'isNamed'>

/** The chart sets these itself. */
const OF_CHART = /^AIRFLOW__|^AIRFLOW_CONN_AIRFLOW_DB$/

/**
 * Returns those that all workloads have with one value. A Secret with an owner, such as an ExternalSecret, is left out,
 * because a copy in Vault would hide its updates.
 */
export async function readSecretVariables(
  kubectl: Kubectl,
  release: FoundRelease,
  variables: ReadonlyMap<string, ReadonlyMap<string, Sensitive<string>>>,
): Promise<SecretVariable[]> {
  const workloads = release.workloads.filter(({ component }) => component !== UNKNOWN)
  const scheduler = workloads.find(({ component }) => component === 'scheduler')
  const common = [...(scheduler === undefined ? [] : await keysOf(scheduler, release))].flatMap(([name, place]) => {
    const [value, ...rest] = workloads.map((one) => variables.get(one.name)?.get(name))
    const isCommon = value !== undefined && rest.every((one) => one?.reveal() === value.reveal())
    return isCommon && !OF_CHART.test(name) ? { name, ...place, value } : []
  })
  const owned = new Set<string>()
  const flags = [`--namespace=${release.namespace}`, '--output=jsonpath={.metadata.ownerReferences}']
  for (const secret of new Set(common.map((one) => one.secret)))
    if ((await kubectl.run(['get', `secret/${secret}`, ...flags])).reveal().trim() !== '') owned.add(secret)
  const all = (await readWorkloads(kubectl, release.namespace)).reveal()
  return common.flatMap((one) =>
    owned.has(one.secret) ? [] : { ...one, otherUser: otherSecretUser(one, all, release.name) },
  )
}

async function keysOf(
  { main: { container } }: AirflowWorkload,
  { readData }: FoundRelease,
): Promise<Map<string, Place>> {
  const keys = new Map<string, Place>()
  for (const { prefix = '', secretRef } of container.envFrom ?? [])
    if (secretRef !== undefined)
      for (const key of Object.keys((await readData('secret', secretRef.name)).reveal() ?? {}))
        keys.set(prefix + key, { secret: secretRef.name, key, isNamed: false })
  for (const { name, valueFrom } of container.env) {
    const reference = valueFrom?.secretKeyRef
    if (reference === undefined) keys.delete(name)
    else keys.set(name, { secret: reference.name, key: reference.key, isNamed: true })
  }
  return keys
}

/** Returns the connections and Airflow variables among them. */
export function readingOfSecrets(variables: readonly SecretVariable[]): Reading {
  const found = variables.flatMap(({ name, secret, value }) => {
    const where = `Secret ${secret}`
    const read = environmentEntry(
      name,
      value,
      { source: 'helm', where, place: { kind: 'file', file: where, name } },
      [],
    )
    return read.kind === 'found' && read.found.kind !== 'name' ? read.found : []
  })
  return { source: 'helm', label: "the release's Secrets", facts: [], found, findings: [] }
}
