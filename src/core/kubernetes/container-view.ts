/**
 * Determines what a container would see: its environment variables, mounted files and Airflow options. The values may
 * be secrets.
 */
import { posix } from 'node:path'
import { variableOfOption } from '../../airflow/option-variables.ts'
import { parseAirflowCfg } from '../../airflow/db/airflow-cfg.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { Container, FileSource, Pod } from './workloads.ts'

/** Reads a Secret or ConfigMap in the pod's namespace. The data is undefined if the object does not exist. */
export type ReadData = (
  kind: 'secret' | 'configmap',
  name: string,
) => Promise<Sensitive<Readonly<Record<string, string>> | undefined>>

export type PodFile =
  | { readonly kind: 'text'; readonly text: string }
  /** A volume is mounted at the path but does not contain the file. */
  | { readonly kind: 'missing' }
  /** The file can only be in the image, or on a volume that cannot be read through the Kubernetes API. */
  | { readonly kind: 'unknown' }

/** The suffixes of an Airflow option: it can be set directly, by a command, or from the secrets backend. */
const FORMS = ['', '_cmd', '_secret'] as const

export interface GivenOption {
  readonly form: (typeof FORMS)[number]
  /** Where the option is set: the name of an environment variable, or `airflow.cfg`. */
  readonly from: string
  readonly read: () => Promise<string | undefined>
}

export interface ContainerView {
  readonly pod: Pod
  readonly container: Container
  file(path: string): Promise<PodFile>
  variableNames(): Promise<string[]>
  variable(name: string): Promise<string | undefined>
  /** Returns the setting that takes precedence for the option `section.key`. */
  option(name: string): Promise<GivenOption | undefined>
}

export function viewOf(pod: Pod, container: Container, readData: ReadData): ContainerView {
  const data = async (...object: Parameters<ReadData>) => (await readData(...object)).reveal() ?? {}

  /**
   * Returns a function that reads the variable's value, so that a `secretKeyRef` is resolved only if the value is
   * needed.
   */
  const variable = async (name: string): Promise<GivenOption['read'] | undefined> => {
    const own = container.env.findLast((one) => one.name === name)
    const { secretKeyRef, configMapKeyRef } = own?.valueFrom ?? {}
    const ref = secretKeyRef ?? configMapKeyRef
    if (ref !== undefined) return async () => (await data(secretKeyRef ? 'secret' : 'configmap', ref.name))[ref.key]
    if (own !== undefined) return async () => (own.value ?? '').replaceAll('$$', '$')
    for (const { prefix = '', secretRef, configMapRef } of (container.envFrom ?? []).toReversed()) {
      const source = secretRef ?? configMapRef
      if (source === undefined || !name.startsWith(prefix)) continue
      const value = (await data(secretRef ? 'secret' : 'configmap', source.name))[name.slice(prefix.length)]
      if (value !== undefined) return async () => value
    }
    return undefined
  }

  const fromSource = async (source: FileSource, path: string): Promise<PodFile | undefined> => {
    const { configMap, secret } = source
    const [object, items] = [configMap?.name ?? secret?.secretName ?? secret?.name, (configMap ?? secret)?.items]
    const key = items === undefined ? path : items.find((one) => one.path === path)?.key
    if (object === undefined || key === undefined) return undefined
    const text = (await data(secret ? 'secret' : 'configmap', object))[key]
    return text === undefined ? undefined : { kind: 'text', text }
  }

  const file = async (path: string): Promise<PodFile> => {
    const [mount] = (container.volumeMounts ?? [])
      .filter(({ mountPath }) => !posix.relative(mountPath, path).startsWith('..'))
      .toSorted((a, b) => b.mountPath.length - a.mountPath.length)
    if (mount === undefined) return { kind: 'unknown' }
    const volume = pod.spec.volumes?.find(({ name }) => name === mount.name)
    if (!(volume?.projected ?? volume?.configMap ?? volume?.secret)) return { kind: 'unknown' }
    const inner = posix.join(mount.subPath ?? '', posix.relative(mount.mountPath, path))
    for (const source of volume.projected?.sources ?? [volume]) {
      const found = await fromSource(source, inner)
      if (found !== undefined) return found
    }
    return { kind: 'missing' }
  }

  const configuration = async () => {
    const home = (await (await variable('AIRFLOW_HOME'))?.()) ?? '/opt/airflow'
    const path = (await (await variable('AIRFLOW_CONFIG'))?.()) ?? posix.join(home, 'airflow.cfg')
    const found = await file(path)
    return parseAirflowCfg(found.kind === 'text' ? found.text : '', path)
  }
  let parsed: ReturnType<typeof configuration> | undefined

  return {
    pod,
    container,
    file,
    variable: async (name) => (await variable(name))?.(),
    async variableNames() {
      const names = container.env.map(({ name }) => name)
      for (const { prefix = '', secretRef, configMapRef } of container.envFrom ?? []) {
        const source = secretRef ?? configMapRef
        const all = source === undefined ? {} : await data(secretRef ? 'secret' : 'configmap', source.name)
        names.push(...Object.keys(all).map((key) => prefix + key))
      }
      return names
    },
    async option(name) {
      for (const form of FORMS) {
        const from = variableOfOption(name + form)
        const read = await variable(from)
        if (read !== undefined) return { form, from, read }
      }
      const [section = '', key = ''] = name.split('.')
      const cfg = await (parsed ??= configuration())
      for (const form of FORMS) {
        const value = cfg.get(section, key + form)
        if (value) return { form, from: 'airflow.cfg', read: async () => value }
      }
      return undefined
    },
  }
}
