/**
 * Reads settings from Helm values files and from other YAML or JSON files, such as Kubernetes manifests, CI jobs and
 * dev container configurations.
 */
import type { FileFacts, Setting } from '../facts.ts'
import { settingName } from './settings-files.ts'
import type { Tree } from './tree.ts'

export const CHART_KEYS: Readonly<Record<string, string>> = {
  fernetKey: 'AIRFLOW__CORE__FERNET_KEY',
  webserverSecretKey: 'AIRFLOW__WEBSERVER__SECRET_KEY',
  apiSecretKey: 'AIRFLOW__API__SECRET_KEY',
  jwtSecret: 'AIRFLOW__API_AUTH__JWT_SECRET',
  // Keys used by Bitnami's chart.
  'auth.fernetKey': 'AIRFLOW__CORE__FERNET_KEY',
  'auth.secretKey': 'AIRFLOW__WEBSERVER__SECRET_KEY',
  'auth.jwtSecretKey': 'AIRFLOW__API_AUTH__JWT_SECRET',
}
const COMPONENT = /^(?:scheduler|workers|webserver|apiServer|triggerer|dagProcessor)$/
export const SETTING: RegExp = /^(?:_?AIRFLOW|VAULT|BAO|_PIP)_\w+$/

export function readValues(tree: Tree, isChart: boolean, into: FileFacts): void {
  // When a chart is a dependency of another chart, its values are nested under its name.
  if (isChart)
    for (const chart of [tree, tree.get('airflow'), tree.get('vault'), tree.get('openbao')]) readChart(chart, into)
  into.settings.push(...settingsUnder(tree, isChart ? 'helm' : 'yaml', undefined))
}

function* settingsUnder(tree: Tree, source: Setting['source'], service: string | undefined): Generator<Setting> {
  // Skip Secrets and SealedSecrets. `kubernetes.ts` decodes the base64 data of a Secret, and the data of a SealedSecret
  // is encrypted.
  if (tree.get('kind').text.endsWith('Secret')) return
  const name = tree.get('name').text || tree.get('envName').text
  if (SETTING.test(name)) {
    const { kind, text } = tree.get('value')
    yield { name, value: kind === 'scalar' ? text : `\${${name}?}`, at: tree.at, source, service }
  }
  for (const [key, child] of tree.entries) {
    if (key === 'enableBuiltInSecretEnvVars' || key === 'extraSecrets') continue
    if (SETTING.test(key) && child.kind === 'scalar')
      yield { name: key, value: child.text, at: child.at, source, service }
    else yield* settingsUnder(child, source, source === 'helm' && COMPONENT.test(key) ? key : service)
  }
  if (tree.kind === 'list') for (const item of tree.items) yield* settingsUnder(item, source, service)
}

export function isBitnami(chart: Tree): boolean {
  return (
    chart.get('auth').entries.some(([key]) => key === 'fernetKey') || chart.get('executor').text.endsWith('Executor')
  )
}

function readChart(chart: Tree, into: FileFacts): void {
  for (const [key, name] of Object.entries(CHART_KEYS)) {
    // Other charts also have an `auth.secretKey`, so read `auth.*` keys only from Bitnami's chart.
    if (key.startsWith('auth.') && !isBitnami(chart)) continue
    const { text: value, at } = key.split('.').reduce((tree, part) => tree.get(part), chart)
    if (value !== '') into.settings.push({ name, value, at, source: 'helm' })
  }
  for (const [section, options] of chart.get('config').entries) {
    for (const [option, { text, at, kind }] of options.entries) {
      const value = text.trim()
      const fault = value.includes('\n') || kind === 'map' ? 'the chart requires a single-line string' : undefined
      if (kind !== undefined)
        into.settings.push({ name: settingName(section, option), value, at, source: 'helm', fault })
    }
  }
  for (const bundle of chart.get('dagProcessor').get('dagBundleConfigList').items) {
    const kwargs = [...bundle.get('kwargs').entries].filter(([key]) => key.endsWith('conn_id'))
    const value = JSON.stringify([
      bundle.get('classpath').text,
      Object.fromEntries(kwargs.map(([key, one]) => [key, one.text])),
    ])
    into.settings.push({
      name: settingName('dag_processor', 'dag_bundle_config_list'),
      value,
      at: bundle.at,
      source: 'helm',
    })
  }
  const image = chart.get('images').get('airflow')
  const repository = image.get('repository').text || chart.get('defaultAirflowRepository').text || 'apache/airflow'
  const tag = [image.get('tag'), chart.get('defaultAirflowTag'), chart.get('airflowVersion')].find(
    ({ text }) => text !== '',
  )
  if (tag !== undefined) into.images.push({ text: `${repository}:${tag.text}`, at: tag.at })
  into.packages.push(...chart.get('extraPipPackages').items)
  into.users.push(...chart.get('uid').items, ...chart.get('securityContexts').get('pod').get('runAsUser').items)
  const dev = chart.get('server').get('dev').get('enabled')
  if (dev.text === 'true') into.devServers.push(dev.at)
}
