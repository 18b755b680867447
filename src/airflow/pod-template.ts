/** Renders Airflow's settings as a pod template for the KubernetesExecutor. The template contains no secrets. Pure. */
import { envItems, objectName } from './pod-layout.ts'
import { type AirflowSettings, shellQuote } from './settings.ts'

export interface PodTemplate {
  /** The name of the role in Vault. */
  readonly role: string
  readonly settings: AirflowSettings
  /**
   * The files that Airflow's settings refer to. Each has an absolute path on this machine and a path in the pod. All
   * the files are stored in one Kubernetes Secret.
   */
  readonly files: readonly { readonly source: string; readonly target: string }[]
  readonly serviceAccount: string | undefined
  /**
   * A projected service account token to mount. Needed only if the pod logs in with a token other than Kubernetes'
   * default token.
   */
  readonly token: { readonly folder: string; readonly name: string; readonly audience: string | undefined } | undefined
  /** The arguments for the `airflow` command. Undefined for a worker, because the executor supplies them. */
  readonly command: readonly string[] | undefined
}

export function renderPodTemplate({ role, settings, files, serviceAccount, token, command }: PodTemplate): string {
  const name = objectName(role)
  const env = envItems(settings.settings)
  const mounts: object[] = files.map(({ target }, index) => ({
    name: 'plenum',
    mountPath: target,
    subPath: `file-${index}`,
    readOnly: true,
  }))
  const volumes: object[] = files.length === 0 ? [] : [{ name: 'plenum', secret: { secretName: name } }]
  if (token !== undefined) {
    mounts.push({ name: 'identity', mountPath: token.folder, readOnly: true })
    const serviceAccountToken = { path: token.name, audience: token.audience }
    volumes.push({ name: 'identity', projected: { sources: [{ serviceAccountToken }] } })
  }
  const sources = files.map(({ source }, index) => shellQuote(`--from-file=file-${index}=${source}`))
  return [
    '# add this to your pod template, which defines the image and the other Airflow settings',
    ...(files.length === 0 ? [] : [`# first: kubectl create secret generic ${name} ${sources.join(' ')}`]),
    'apiVersion: v1',
    'kind: Pod',
    'metadata:',
    `  name: ${name}`,
    'spec:',
    ...(serviceAccount === undefined ? [] : [`  serviceAccountName: ${JSON.stringify(serviceAccount)}`]),
    '  containers:',
    '    - name: base',
    ...(command === undefined ? [] : [`      args: ${JSON.stringify(command)}`]),
    ...list('      ', 'env', env),
    ...list('      ', 'volumeMounts', mounts),
    ...list('  ', 'volumes', volumes),
    '',
  ].join('\n')
}

function list(indent: string, key: string, items: readonly object[]): string[] {
  return items.length === 0 ? [] : [`${indent}${key}:`, ...items.map((item) => `${indent}  - ${JSON.stringify(item)}`)]
}
