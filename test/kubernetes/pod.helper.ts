/**
 * Simulates a kubelet for one container without starting it: resolves its variables and writes its volumes under a
 * local folder. Mount paths in variables and files are replaced with the corresponding paths in that folder.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Cluster, Manifest } from './cluster.helper.ts'

export interface PreparedContainer {
  readonly env: Record<string, string>
  readonly args: string[]
  /** Maps a path in the container to the path on this machine. */
  readonly at: (path: string) => string
}

/** Prepares the container `name` (by default the first one) of a pod or pod template. */
export async function prepareContainer(
  cluster: Cluster,
  namespace: string,
  pod: Manifest,
  root: string,
  name?: string,
): Promise<PreparedContainer> {
  const { spec, metadata } = pod
  const container = [...spec.containers, ...(spec.initContainers ?? [])].find(
    (one) => name === undefined || one.name === name,
  )
  const data = async (kind: 'secrets' | 'configmaps', object: string): Promise<Record<string, string>> => {
    const { data: all = {} } = await cluster.request('GET', `/api/v1/namespaces/${namespace}/${kind}/${object}`)
    const decode = (text: string): string => (kind === 'secrets' ? Buffer.from(text, 'base64').toString() : text)
    return Object.fromEntries(Object.entries<string>(all).map(([key, text]) => [key, decode(text)]))
  }
  const filesOf = async (source: Manifest): Promise<Record<string, string>> => {
    const { projected, secret, configMap, serviceAccountToken: token, downwardAPI } = source
    if (projected) return Object.assign({}, ...(await Promise.all(projected.sources.map(filesOf))))
    const placed = (all: Record<string, string>, { items }: Manifest): Record<string, string> =>
      items === undefined ? all : Object.fromEntries(items.map(({ key, path }: Manifest) => [path, all[key]]))
    if (secret) return placed(await data('secrets', secret.secretName ?? secret.name), secret)
    if (configMap) return placed(await data('configmaps', configMap.name), configMap)
    if (token)
      return { [token.path]: await cluster.tokenOf(namespace, spec.serviceAccountName ?? 'default', token.audience) }
    const annotation = (item: Manifest): string =>
      metadata.annotations?.[/'(.*)'/.exec(item.fieldRef.fieldPath)?.[1] ?? ''] ?? ''
    return Object.fromEntries(downwardAPI?.items.map((item: Manifest) => [item.path, annotation(item)]) ?? [])
  }
  const mounts: Manifest[] = container.volumeMounts ?? []
  const paths = ['/opt/airflow', ...mounts.map(({ mountPath }) => mountPath)]
  const pattern = new RegExp(
    String.raw`(?<![\w/.-])(?:${paths.map((path) => path.replaceAll('.', '\\.')).join('|')})`,
    'g',
  )
  const moved = (text: string): string => text.replaceAll(pattern, (path) => root + path)
  for (const { name: volume, mountPath, subPath } of mounts) {
    const files = await filesOf(spec.volumes.find((one: Manifest) => one.name === volume) ?? {})
    if (subPath === undefined) mkdirSync(root + mountPath, { recursive: true })
    for (const [file, text] of Object.entries(files)) {
      if (subPath !== undefined && subPath !== file) continue
      const path = join(root, mountPath, subPath === undefined ? file : '')
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, moved(text))
    }
  }
  const env: Record<string, string> = {}
  for (const { secretRef, configMapRef } of container.envFrom ?? []) {
    const { name: object, optional } = secretRef ?? configMapRef
    const all = data(secretRef ? 'secrets' : 'configmaps', object)
    Object.assign(env, await (optional ? all.catch(onlyIfMissing) : all))
  }
  const expand = (text: string): string =>
    text.replaceAll(/\$\$|\$\((\w+)\)/g, (all, used?: string) => (used === undefined ? '$' : (env[used] ?? all)))
  for (const { name: variable, value = '', valueFrom } of container.env ?? []) {
    const from = valueFrom?.secretKeyRef ?? valueFrom?.configMapKeyRef
    const text = from
      ? (await data(valueFrom.secretKeyRef ? 'secrets' : 'configmaps', from.name))[from.key]
      : expand(value)
    if (text === undefined) throw new Error(`${from.name} has no key ${from.key}`)
    env[variable] = moved(text)
  }
  return { env, args: (container.args ?? []).map(expand).map(moved), at: (path) => root + path }
}

function onlyIfMissing(error: Error): object {
  if (error.message.includes(': 404 ')) return {}
  throw error
}
