/**
 * Reads the name-value pairs in ConfigMaps, Kustomize files, and `kubectl` and `helm` commands. Doctor checks these
 * pairs for committed secrets and nothing else.
 */
import { classifyName, isSecretName } from '../../../../airflow/detect/index.ts'
import { SENSITIVE_OPTIONS } from '../../../../airflow/index.ts'
import type { FilePosition } from '../../../../base/findings/index.ts'
import { sensitive } from '../../../../base/sensitive/index.ts'
import type { FileFacts } from '../facts.ts'
import { loginOf } from '../values.ts'
import { CHART_KEYS, SETTING } from './chart.ts'
import { cfgSettings, settingName } from './settings-files.ts'
import type { Tree } from './tree.ts'

/**
 * Matches the names of settings that a dedicated doctor rule checks. That rule knows which part of the value is secret.
 */
const HAS_RULE =
  /^AIRFLOW_CONN_|^VAULT_(?:TOKEN|SECRET_ID)$|^AIRFLOW_.*(?:FERNET_KEY|SECRET_KEY|JWT_SECRET|SQL_ALCHEMY_CONN|BROKER_URL|RESULT_BACKEND|BACKEND_KWARG\w*)$/

export function hasRule(name: string): boolean {
  return HAS_RULE.test(name) || (name.startsWith('AIRFLOW_VAR_') && isSecretName(name))
}

/**
 * Extracts the secret from a value. In a URL or JSON object, the secret is the password. Any other value is returned
 * whole if its name or format suggests a secret.
 */
export function secretIn(name: string, text: string): { readonly text: string; readonly host?: string } | undefined {
  const { password, host } = loginOf(text)
  if (password !== '') return { text: password, host }
  const { kind, because } = classifyName(name, sensitive(text))
  return kind === 'secret' && (isSecretName(name) || !because.includes('random')) ? { text } : undefined
}

/** Reads one key of a Secret or ConfigMap. `holder` names that object, for example `Secret db`. */
export function readKey(key: string, value: string, at: FilePosition, holder: string, into: FileFacts): void {
  if (key.endsWith('.cfg')) {
    // The value is a whole airflow.cfg file, which starts on the line after the YAML key.
    for (const one of cfgSettings(at.file, value))
      into.nestedSettings.push({ ...one, source: 'yaml', at: { ...one.at, line: at.line + one.at.line } })
    return
  }
  const name = optionNamed(key) ?? key
  if (SETTING.test(name)) into.nestedSettings.push({ name, value, at, source: 'yaml' })
  const secret = hasRule(name) || value.trim().includes('\n') ? undefined : secretIn(key, value)
  if (secret !== undefined) into.passwords.push({ id: key, ...secret, at, holder, belongsIn: 'cluster' })
}

/**
 * Returns the Airflow environment variable for a key such as `sql_alchemy_conn`. `secret_key` is not mapped, because
 * many other programs use that name.
 */
function optionNamed(key: string): string | undefined {
  const own = key.toLowerCase().replaceAll('-', '_')
  if (!/^(?:sql_alchemy_conn|broker_url|result_backend|fernet_key)$/.test(own)) return undefined
  const [section] = [...SENSITIVE_OPTIONS].find((option) => option.endsWith(`.${own}`))?.split('.') ?? []
  return section && settingName(section, own)
}

/** Reads a `KEY=VALUE` literal, as used by Kustomize and `kubectl --from-literal`. */
export function readLiteral(literal: string, at: FilePosition, holder: string, into: FileFacts): void {
  const [, key, , value = ''] = /^([\w.-]+)=(["']?)(.*)\2$/s.exec(literal.trim()) ?? []
  if (key !== undefined) readKey(key, value, at, holder, into)
}

export function readGenerators(kustomization: Tree, into: FileFacts): void {
  for (const [list, kind] of [
    ['secretGenerator', 'Secret'],
    ['configMapGenerator', 'ConfigMap'],
  ] as const)
    for (const generator of kustomization.get(list).items)
      for (const { text, at } of generator.get('literals').items)
        readLiteral(text, at, holderOf(kind, generator.get('name').text), into)
}

/** Returns a label such as `Secret db`. The name is omitted if it is computed from a variable or template. */
export function holderOf(kind: 'Secret' | 'ConfigMap', name: string): string {
  return /^[a-z\d.-]+$/.test(name) ? `${kind} ${name}` : `a ${kind}`
}

/**
 * Reads one `path=value` argument of `helm --set`. A path that contains the word `secret` usually sets the name of a
 * Kubernetes Secret, so the word alone does not make the value confidential.
 */
export function readChartValue(path: string, value: string, at: FilePosition, into: FileFacts): void {
  const keys = path.split('.')
  const last = keys.at(-1) ?? ''
  const name =
    Object.entries(CHART_KEYS).find(([key]) => `.${path}`.endsWith(`.${key}`))?.[1] ??
    (keys.at(-3) === 'config' ? settingName(keys.at(-2) ?? '', last) : last)
  if (SETTING.test(name)) into.nestedSettings.push({ name, value, at, source: 'helm' })
  else {
    const { password, host } = loginOf(value)
    const text = password || (/^pass$|password$/i.test(last) ? value : '')
    if (text !== '') into.passwords.push({ id: path, text, host, at, belongsIn: 'cluster' })
  }
}
