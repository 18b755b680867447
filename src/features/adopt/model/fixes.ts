/** The safe edits for findings of doctor outside of DAG code, one for each code. They need no Vault. Pure. */
import { BACKEND } from '../../../airflow/settings.ts'
import { shippedProvider } from '../../../airflow/shipped-provider.ts'
import { linesOf } from '../../../sources/clean-up/text-edit.ts'
import { jsonOf } from '../../../airflow/detect/index.ts'
import type { DoctorFinding } from '../../doctor/index.ts'
import type { FilePlace, FindingCode } from '../../../base/findings/index.ts'
import { NotEditable } from '../../../hub/index.ts'
import { environmentOf, setEnvironment } from './compose.ts'
import type { Draft } from './draft.ts'
import { addRequirement, requireProvider } from './provider.ts'
import { formatOf, setSetting, settingsIn } from './settings.ts'
import { SharedYaml } from './shared-yaml.ts'

export interface FixOptions {
  /** The version of Airflow, if the project tells it. */
  readonly airflow: string | undefined
  /** The compose file that starts Airflow. */
  readonly compose: string | undefined
  /** Airflow's services. */
  readonly services: readonly string[]
  /** Whether each of them reads this airflow.cfg, and gets `.env` as an env file. */
  readonly movesToDotenv: (cfg: string) => boolean
  /** Whether something reaches published ports through the host, as `host.docker.internal`. */
  readonly usesHostPorts: boolean
  /** The files that may hold its settings. */
  readonly settings: readonly string[]
  readonly requirements: string | undefined
  readonly isDotenvTracked: boolean
  /** A service that is not Airflow, and gets all of `.env`. */
  readonly otherDotenvReader: string | undefined
  /** For a project that has none. */
  readonly newFernetKey: string
  /** What compose says where `.env` lacks a key. */
  readonly whenUnset: string
  /** Makes an edit. @throws {NotEditable} if that changes what a lookup of Airflow gives. */
  readonly guarded: (edit: () => void) => void
}

type Fixer = (
  draft: Draft,
  found: FilePlace & { readonly id: string },
  options: FixOptions,
  all: readonly DoctorFinding[],
) => void

/** Those that go by the number of a line come first, because they move no line. */
const FIXERS: readonly (readonly [FindingCode, Fixer])[] = [
  ['database-open-with-default-password', closePort],
  ['vault-open-without-tls', closePort],
  ['cryptography-too-new-for-airflow-2', limitCryptography],
  ['encryption-key-in-repository', moveKey],
  ['fernet-key-empty', makeKey],
  ['settings-page-shows-secrets', hideSettings],
  ['empty-entry-hides-variable', leaveNameAlone],
  ['backend-class-not-loadable', fixBackend],
  ['service-loses-common-environment', mergeEnvironment],
  ['secret-variable-shown-in-clear', maskVariable],
  ['settings-lost-to-quoting', writeAsJson],
  ['vault-login-settings-refused', unquoteVersion],
]

export function applyFixes(draft: Draft, findings: readonly DoctorFinding[], options: FixOptions): void {
  for (const [mended, edit] of FIXERS) {
    for (const { code, severity, at, where, id = '' } of findings) {
      if (code === mended && severity !== 'note' && at !== undefined)
        draft.attempt(where, () => options.guarded(() => edit(draft, { ...at, id }, options, findings)))
    }
  }
}

type FixableFinding = Parameters<Fixer>[1]

function limitCryptography(draft: Draft, { file }: FixableFinding, { requirements }: FixOptions): void {
  if (file === requirements) addRequirement(draft, requirements, 'cryptography', '<51')
}

function closePort(draft: Draft, { file, line }: FixableFinding, { usesHostPorts }: FixOptions): void {
  if (formatOf(file) !== 'compose') return
  if (usesHostPorts)
    throw new NotEditable('containers use host.docker.internal, and would not reach a port on 127.0.0.1')
  const closed = (text: string): string =>
    text.replaceAll(/(?<=(?:^\s*- +|ports: *\[(?:[^\]]*,)? *)["']?)(?:0\.0\.0\.0:)?(\d+:\d+)\b/g, '127.0.0.1:$1')
  draft.write(
    file,
    linesOf(draft.read(file))
      .map((text, index) => (index === line - 1 ? closed(text) : text))
      .join(''),
  )
  draft.remarks.push({ where: `${file}:${line}`, text: 'workers on other machines do not reach a port on 127.0.0.1' })
}

/** The old key is kept, because rows that it encrypted would be lost with it. */
function moveKey(draft: Draft, { file, id }: FixableFinding, options: FixOptions): void {
  const value = onlyValue(draft, file, id)
  const [, variable = id, key = value] = /^\$\{(\w+):?-(.*)\}$/.exec(value) ?? []
  if (key === '' || key.includes('$') || formatOf(file) === 'env') return
  const isCfg = formatOf(file) === 'cfg' && options.settings.includes(file) && options.movesToDotenv(file)
  if (!isCfg && file !== options.compose) throw new NotEditable(`nothing shows that this Airflow reads ${draft.dotenv}`)
  if (![key, ''].includes(draft.variable(variable))) throw new NotEditable(`${draft.dotenv} has another ${variable}`)
  requireOneKey(draft, id, [value, key], options)
  keepKey(draft, variable, key, options)
  setSetting(draft, file, id, isCfg ? undefined : `\${${variable}:?${options.whenUnset}}`)
  draft.remarks.push({
    where: file,
    text: `${id} moves to ${draft.dotenv}: every Airflow that used this file needs it from there. Git's history keeps the key, so replace it`,
  })
}

const FERNET = 'AIRFLOW__CORE__FERNET_KEY'

function makeKey(draft: Draft, { file }: FixableFinding, options: FixOptions, all: readonly DoctorFinding[]): void {
  // `${X:-}` may get a key from the shell, which a new one must not stand in for.
  if ((file !== draft.dotenv && file !== options.compose) || onlyValue(draft, file, FERNET) !== '') return
  requireOneKey(draft, FERNET, [draft.variable(FERNET)], options)
  for (const { code, severity, at, where } of all) {
    if (code !== 'cryptography-too-new-for-airflow-2' || severity === 'note' || at === undefined) continue
    if (!draft.read(at.file).includes('cryptography<51'))
      throw new NotEditable(`with a key Airflow 2 would find no connection: require cryptography<51 in ${where} first`)
  }
  keepKey(draft, FERNET, draft.variable(FERNET) || options.newFernetKey, options)
  if (file !== draft.dotenv) setSetting(draft, file, FERNET, `\${${FERNET}:?${options.whenUnset}}`)
  draft.remarks.push({
    where: draft.dotenv,
    text: 'keep a copy of the Fernet key; rows stay in clear until they are saved again',
  })
}

/** A key in `.env` comes before those of other files, and so would replace the one that Airflow uses. */
function requireOneKey(draft: Draft, name: string, own: readonly string[], { settings, whenUnset }: FixOptions): void {
  const same = ['', `\${${name}:?}`, `\${${name}:?${whenUnset}}`, ...own]
  const isOther = ([one, value]: readonly [string, string]): boolean => one.startsWith(name) && !same.includes(value)
  const other = settings.find((file) =>
    formatOf(file) === undefined ? draft.read(file).includes(name) : settingsIn(draft, file).some(isOther),
  )
  if (other !== undefined) throw new NotEditable(`${other} has another ${name}: keep the one that Airflow uses`)
}

function keepKey(draft: Draft, name: string, key: string, { isDotenvTracked, otherDotenvReader }: FixOptions): void {
  if (otherDotenvReader !== undefined && draft.variable(name) !== key)
    throw new NotEditable(`the service ${otherDotenvReader} gets all of ${draft.dotenv}, and would get the key too`)
  if (isDotenvTracked)
    throw new NotEditable(`git tracks ${draft.dotenv}, so it takes no key: run \`git rm --cached ${draft.dotenv}\``)
  draft.setVariable(name, key)
}

function hideSettings(draft: Draft, { file, id }: FixableFinding): void {
  setSetting(draft, file, id, id.endsWith('EXPOSE_CONFIG') ? 'non-sensitive-only' : 'True')
}

function leaveNameAlone(draft: Draft, { file, id }: FixableFinding, { services }: FixOptions): void {
  if (formatOf(file) !== 'compose') return
  const yaml = new SharedYaml(draft.read(file))
  for (const service of services)
    if (environmentOf(yaml, service).get(id) === `\${${id}}`) setEnvironment(yaml, service, id, null)
  draft.write(file, yaml.text)
}

function fixBackend(draft: Draft, { file }: FixableFinding, { requirements, airflow }: FixOptions): void {
  const name = 'AIRFLOW__SECRETS__BACKEND'
  if (!/^airflow\..*\.VaultBackend$/.test(onlyValue(draft, file, name))) return
  setSetting(draft, file, name, BACKEND)
  requireProvider(draft, requirements, airflow && shippedProvider(airflow))
}

function mergeEnvironment(draft: Draft, { file, id }: FixableFinding): void {
  if (formatOf(file) !== 'compose') return
  const yaml = new SharedYaml(draft.read(file))
  yaml.mergeHidden(['services', id], 'environment')
  draft.write(file, yaml.text)
}

function maskVariable(draft: Draft, { id }: FixableFinding, { compose, services, settings }: FixOptions): void {
  const name = 'AIRFLOW__CORE__SENSITIVE_VAR_CONN_NAMES'
  if (!/^[\w.-]+$/.test(id)) return
  const setters = settings.filter((one) => formatOf(one) !== undefined && onlyValue(draft, one, name) !== '')
  const added = (old: string): string => [...new Set(old.split(',')).add(id.toLowerCase())].filter(Boolean).join()
  for (const file of setters) setSetting(draft, file, name, added(onlyValue(draft, file, name)))
  if (setters.length > 0) return
  if (compose === undefined) {
    for (const file of settings.filter((one) => formatOf(one) === 'cfg')) setSetting(draft, file, name, added(''))
    return
  }
  const yaml = new SharedYaml(draft.read(compose), true)
  for (const service of services) setEnvironment(yaml, service, name, added(''))
  draft.write(compose, yaml.text)
}

const PYTHON_WORDS: Readonly<Record<string, string>> = { None: 'null', True: 'true', False: 'false' }

/** A literal of Python, or JSON with a last comma or over several lines, becomes JSON on one line. */
function writeAsJson(draft: Draft, { file, id }: FixableFinding): void {
  // The reader of env files has filled in their variables, which must not be written back.
  if (formatOf(file) === 'env' && draft.read(file).includes('${')) return
  const json = onlyValue(draft, file, id).replaceAll(
    /"(?:\\.|[^"\\])*"|'([^'\\]*)'|\w+|,(?=\s*\})|\s*\n\s*/g,
    (token, quoted: string | undefined) =>
      quoted === undefined ? (PYTHON_WORDS[token] ?? (/^[,\s]/.test(token) ? '' : token)) : JSON.stringify(quoted),
  )
  if (jsonOf(json) !== undefined) setSetting(draft, file, id, json)
}

function unquoteVersion(draft: Draft, { file }: FixableFinding): void {
  draft.write(file, draft.read(file).replaceAll(/("kv_engine_version": *)"([12])"/g, '$1$2'))
}

/** Empty if the file does not set it. @throws {NotEditable} */
export function onlyValue(draft: Draft, file: string, name: string): string {
  const [value = '', ...others] = new Set(settingsIn(draft, file).flatMap(([one, text]) => (one === name ? text : [])))
  if (others.length > 0) throw new NotEditable(`its services differ in ${name}`)
  return value
}
