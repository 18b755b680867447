/**
 * Reads and edits Airflow settings, by environment variable name, in airflow.cfg, Helm values, compose files and env
 * files. Pure.
 */
import { environmentName } from '../../../airflow/render.ts'
import { setVariable } from '../../../sources/clean-up/index.ts'
import { fileKindOf } from '../../../sources/read/file-kind.ts'
import { NotEditable, parseDotenv, statementsOf } from '../../../hub/index.ts'
import { valueAt } from '../../../hub/value.ts'
import { environmentOf, setEnvironment, textOf } from './compose.ts'
import type { Draft } from './draft.ts'
import { SharedYaml } from './shared-yaml.ts'
import { lineEndOf, splice } from '../../../base/text/edit.ts'

type Setting = readonly [name: string, value: string]

interface Format {
  read(text: string): Setting[]
  write(text: string, name: string, value: string | undefined): string
}

export function formatOf(path: string): 'cfg' | 'helm' | 'compose' | 'env' | undefined {
  const kind = fileKindOf(path)
  if (kind === 'cfg' || kind === 'helm') return kind
  if (kind === 'env' || kind === 'env-export') return 'env'
  // A compose file may have any name.
  return /\.ya?ml$/.test(path) ? 'compose' : undefined
}

/** @throws {NotEditable} */
export function settingsIn(draft: Draft, path: string): Setting[] {
  return settingsInText(path, draft.read(path))
}

/** @throws {NotEditable} */
export function settingsInText(path: string, text: string): Setting[] {
  return editorOf(path).read(text)
}

/**
 * Changes a setting, or removes it if `value` is undefined. In a compose file, only services that already have the
 * setting are changed.
 * @throws {NotEditable}
 */
export function setSetting(draft: Draft, path: string, name: string, value: string | undefined): void {
  draft.write(path, editorOf(path).write(draft.read(path), name, value))
}

function editorOf(path: string): Format {
  const format = formatOf(path)
  if (format === undefined) throw new NotEditable(`Plenum does not edit the settings in ${path}`)
  return { cfg: CFG, helm: HELM, compose: COMPOSE, env: ENV }[format]
}

const ENV: Format = {
  read: (text) => [...parseDotenv(text, new Map()).values].map(([name, { value }]) => [name, value.reveal()]),
  write(text, name, value) {
    const own = statementsOf(text).filter((one) => one.name === name)
    if (value === undefined) return own.reduceRight((rest, { start, end }) => splice(rest, start, end, ''), text)
    const edited = setVariable(text, name, value)
    if (edited === undefined) throw new NotEditable(`cannot write ${name} to this env file`)
    return edited
  },
}

const COMPOSE: Format = {
  read(text) {
    const yaml = new SharedYaml(text)
    return yaml.keysAt(['services']).flatMap((service) => [...environmentOf(yaml, service)])
  },
  write(text, name, value) {
    const yaml = new SharedYaml(text)
    for (const service of yaml.keysAt(['services']))
      if (environmentOf(yaml, service).has(name)) setEnvironment(yaml, service, name, value)
    return yaml.text
  },
}

/** The values format of the official Airflow chart. */
const HELM: Format = {
  read(text) {
    const yaml = new SharedYaml(text)
    const options = (section: string): Setting[] =>
      yaml.keysAt(['config', section]).map((key) => [nameOf(section, key), textOf(yaml.at(['config', section, key]))])
    return [
      ...yaml.keysAt(['config']).flatMap(options),
      ...yaml.listAt(['env']).map((one): Setting => [textOf(valueAt(one, ['name'])), textOf(valueAt(one, ['value']))]),
    ]
  },
  write(text, name, value) {
    const yaml = new SharedYaml(text)
    const ruling = ['extraEnv', 'extraSecrets', 'extraConfigMaps'].find((key) => textOf(yaml.at([key])).includes(name))
    if (ruling !== undefined)
      throw new NotEditable(`${ruling} sets ${name} and would override an edit; change the setting there`)
    yaml.drop(['env'], (one) => valueAt(one, ['name']) === name)
    if (value === undefined) yaml.remove(['config', ...optionOf(name)])
    else yaml.set(['config', ...optionOf(name)], value)
    return yaml.text
  },
}

const CFG: Format = {
  read: (text) => optionsIn(text).map(({ name, value }) => [name, value]),
  write(text, name, value) {
    const [section, key] = optionOf(name)
    const end = lineEndOf(text)
    const line = value === undefined ? '' : `${key} = ${value.replaceAll('%', '%%')}${end}`
    const old = optionsIn(text).find((one) => one.name === name)
    if (old === undefined && value === undefined) return text
    if (old !== undefined) return splice(text, old.start, old.end, line)
    const whole = text.endsWith('\n') ? text : text + end
    const head = new RegExp(String.raw`^\[${section}\][^\n]*\n`, 'm')
    return head.test(whole) ? whole.replace(head, (found) => found + line) : `${whole}${end}[${section}]${end}${line}`
  },
}

/**
 * Matches a section header, or an option with its continuation lines. A closing brace in the first column counts as a
 * continuation line.
 */
const CFG_PART = /^\[(.+)\]|^(\w+)[ \t]*[=:]([^\n]*(?:\n(?:[ \t]+[^\s#;]|\})[^\n]*)*)\n?/gm

function optionsIn(text: string): { name: string; value: string; start: number; end: number }[] {
  let section = ''
  return [...text.matchAll(CFG_PART)].flatMap(({ 0: all, 1: head, 2: key, 3: value = '', index: start }) => {
    section = head ?? section
    if (key === undefined) return []
    return { name: nameOf(section, key), value: value.trim().replaceAll('%%', '%'), start, end: start + all.length }
  })
}

function nameOf(section: string, key: string): string {
  return environmentName({ section, key, value: '' })
}

function optionOf(name: string): [section: string, key: string] {
  const [, section = '', ...key] = name.toLowerCase().split('__')
  return [section, key.join('__')]
}
