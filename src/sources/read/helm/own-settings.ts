/**
 * Finds the settings of Airflow and its supporting services in Helm values: the `config` section, and dedicated values
 * such as `fernetKey`. Settings are not imported, but any that contain a plaintext secret are reported.
 */
import { findStandIn } from '../../../airflow/detect/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { settingFinding } from '../environment-setting.ts'
import type { Finding, Origin } from '../found.ts'
import { allBelow, type MergedMap, type LocatedNode, textBelow } from './merge.ts'
import { scalarText } from './scalar-text.ts'
import { containsTemplate } from './templates.ts'
import { formatYamlLocation } from '../yaml-file.ts'

export interface OwnSettings {
  /** The options under `config`, keyed by the names of their `AIRFLOW__…` environment variables. */
  readonly options: ReadonlyMap<string, Sensitive<string>>
  readonly findings: readonly Finding[]
}

/**
 * The official chart's settings that take a secret in plaintext. The chart can read each of these secrets from a
 * Kubernetes Secret instead.
 */
const SECRETS = [
  'apiSecretKey',
  'createUserJob.defaultUser.password',
  'dags.gitSync.sshKey',
  'data.metadataConnection.pass',
  'data.resultBackendConnection.pass',
  'elasticsearch.connection.pass',
  'fernetKey',
  'flower.password',
  'jwtSecret',
  'kerberos.keytabBase64Content',
  'opensearch.connection.pass',
  'pgbouncer.ssl.key',
  'postgresql.auth.password',
  'postgresql.auth.postgresPassword',
  'redis.password',
  'registry.connection.pass',
  'webserver.defaultUser.password',
  'webserverSecretKey',
] as const

/** The paths in the User-Community chart's values that hold a plaintext secret. */
const COMMUNITY_SECRETS = [
  'externalDatabase.password',
  'externalRedis.password',
  'postgresql.postgresqlPassword',
  'redis.auth.password',
  'users.*.password',
] as const

/** The paths of chart values that hold a URL. Such a URL counts as a secret only if it contains credentials. */
const URLS: readonly string[] = ['data.brokerUrl', 'dags.gitSync.repo']

export interface OwnSecret {
  readonly path: string
  readonly placed: LocatedNode
  readonly text: Sensitive<string>
  /** The `host` value next to the secret, or an empty string if there is none. */
  readonly host: string
}

export function ownSecrets(root: MergedMap): OwnSecret[] {
  return [...SECRETS, ...COMMUNITY_SECRETS, ...URLS].flatMap((path) => {
    const [first = '', ...rest] = path.split('.')
    const top = root.entries.get(first)
    const host = textBelow({ node: root }, ...path.split('.').slice(0, -1), 'host')
    return (top === undefined ? [] : allBelow(top, rest)).flatMap((placed) => {
      const text = placed.node.kind === 'scalar' ? placed.node.text : ''
      if (text === '' || (URLS.includes(path) && !/:\/\/[^/@:]*:.*@|^https?:\/\/[\w-]{30,}@/.test(text))) return []
      return { path: path.replace('.*', '[]'), placed, text: sensitive(text), host }
    })
  })
}

export function ownSettings(root: MergedMap, prefix: string): OwnSettings {
  const secrets = ownSecrets(root)
    .filter(({ text }) => !containsTemplate(text.reveal()) && findStandIn(text.reveal()) === undefined)
    .map(({ path, placed }) => secretFinding(`${prefix}${path}`, placed))
  const options = optionsOf(root)
  return {
    options: new Map(
      options.map(({ name, placed: { node } }) => [name, sensitive(node.kind === 'scalar' ? node.text : '')]),
    ),
    findings: [...secrets, ...options.flatMap(({ name, placed }) => optionFinding(name, placed) ?? [])],
  }
}

function secretFinding(path: string, placed: LocatedNode): Finding {
  return {
    severity: 'warning',
    code: 'import-setting-secret',
    where: formatYamlLocation(placed),
    id: path,
    text: `${path} contains a plaintext secret; it configures Airflow or a supporting service, so it is not imported`,
    hint: "store the value in a Kubernetes Secret, and set that Secret's name in the chart values instead",
  }
}

interface Option {
  readonly name: string
  readonly placed: LocatedNode
}

/**
 * Returns the options under `config`, each with the name of its environment variable. The official chart nests the
 * options by section and key, whereas the User-Community chart uses the environment variable names directly.
 */
function optionsOf(root: MergedMap): Option[] {
  const config = root.entries.get('config')?.node
  if (config?.kind !== 'map') return []
  return [...config.entries].flatMap(([section, whole]) => {
    const { node } = whole
    if (node.kind !== 'map') return section.startsWith('AIRFLOW__') ? [{ name: section, placed: whole }] : []
    return [...node.entries].map(([key, placed]) => ({ name: `AIRFLOW__${section}__${key}`.toUpperCase(), placed }))
  })
}

function optionFinding(name: string, placed: LocatedNode): Finding | undefined {
  const { node, file } = placed
  if (node.kind !== 'scalar' || containsTemplate(node.text)) return undefined
  const origin: Origin = { source: 'helm', where: formatYamlLocation(placed), place: { kind: 'file', file: file.path } }
  return settingFinding(name, sensitive(scalarText(node, 'helm').text), origin)
}
