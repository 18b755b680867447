/**
 * Detects which managed Airflow services a project runs on, and which settings it passes to them. Terraform,
 * CloudFormation and CDK code is searched as plain text, so computed values are unknown.
 */
import { environmentName, type ManagedService } from '../../../../airflow/index.ts'
import type { FilePosition } from '../../../../base/findings/index.ts'
import { versionIn } from '../../../../sources/read/detected-version.ts'
import type { ManagedFacts, ManagedSetting } from '../facts.ts'
import { NOT_IN_USE } from '../places.ts'

/** Patterns that show that a project is deployed to a managed service, or uses the vendor's local runner. */
const SERVICE_PATTERNS: readonly (readonly [ManagedService, RegExp])[] = [
  ['mwaa', /^resource +"aws(?:cc)?_mwaa_environment"|^[ \t]*source *= *".*\bmwaa\b/m],
  [
    'mwaa',
    /AWS::MWAA::Environment|mwaa\.(?:Cfn)?Environment\(|aws[-_]mwaa\b.*\bCfnEnvironment|\baws +mwaa +(?:create|update)-environment/,
  ],
  ['mwaa', /^[ \t]*image: *["']?(?:amazon\/mwaa-local|amazon-mwaa-docker-images\/)/m],
  [
    'composer',
    /^resource +"google_composer_environment"|^[ \t]*source *= *".*\b(?:composer\/google|google-composer|modules\/composer)\b/m,
  ],
  ['composer', /\bgcloud +(?:beta +)?composer +environments +(?:create|update|storage)|"composer_image_version" *:/],
  ['astro', /^resource +"astro_deployment"|\bastro +deploy\b|\bastronomer\/deploy-action@/m],
]

const TEXT = /\.(?:tf|tfvars|hcl|ya?ml|sh|bash|mk)$|(?:^|\/)(?:Makefile|[Jj]ustfile|Jenkinsfile)$/
/** The JSON files to search. Other JSON files are data and may be huge. */
const JSON_FILE =
  /(?:^|\/)composer\/[^/]+\/config\.json$|(?:mwaa|template|cloudformation|cfn|tfvars|options|flags)[^/]*\.json$|\.template$/i
const CODE = /\.(?:py|ts|js)$/
const CODE_PROJECT = /(?:^|\/)(?:cdk\.json|Pulumi\.yaml)$/
const IGNORED_FOLDERS = /(?:^|\/)(?:tests?|docs?|cdk\.out)\//

export function readManaged(paths: readonly string[], read: (path: string) => string | undefined): ManagedFacts {
  const roots = paths.filter((path) => CODE_PROJECT.test(path)).map((path) => path.replace(/[^/]*$/, ''))
  const isRead = (path: string): boolean =>
    TEXT.test(path) || JSON_FILE.test(path) || (CODE.test(path) && roots.some((root) => path.startsWith(root)))
  const found: ManagedFacts = { environments: [], settings: [] }
  for (const file of paths.filter((path) => isRead(path) && !IGNORED_FOLDERS.test(path) && !NOT_IN_USE.test(path))) {
    const whole = read(file) ?? ''
    if (!/mwaa|composer|astro|backend_kwargs|airflow_config/i.test(whole)) continue
    const text = whole.replaceAll(/^[ \t]*(?:#|\/\/|@?echo [^;&|\n]*$).*/gm, '')
    const services = new Set<ManagedService>()
    for (const [service, sign] of SERVICE_PATTERNS) {
      const index = text.search(sign)
      if (index === -1 || services.has(service)) continue
      services.add(service)
      found.environments.push({ service, at: placeAt(file, text, index), airflow: versionOf(text) })
    }
    found.settings.push(...optionsIn(file, text), ...(services.has('composer') ? variablesIn(file, text) : []))
  }
  return found
}

function versionOf(text: string): string | undefined {
  const named = /composer-[\w.]+-airflow-(\d[\d.]*)|\bairflow_?version["']? *[:=] *["']?(\d[\d.]*)/i.exec(text)
  return versionIn(named?.[1] ?? named?.[2] ?? '')
}

/** Matches an Airflow option in MWAA's syntax (`secrets.backend`) or Composer's (`secrets-backend`). */
const OPTION =
  /(?<![\w./-])(secrets|workers|core|database|celery|webserver|api|api_auth)([.-])([a-z_]+)\\?["']?[ \t]*[:=]/g
const OPTION_LIST = /airflow[-_]?config(?:uration[-_]?options|_overrides|s\b)/i

function* optionsIn(file: string, text: string): Generator<ManagedSetting> {
  // The file written by `plenum airflow config mwaa` contains only options, so it is recognized by its first key.
  if (!OPTION_LIST.test(text) && !/^\{\s*"secrets\.backend"/.test(text)) return
  for (const { 0: all, 1: section = '', 2: separator, 3: key = '', index } of text.matchAll(OPTION))
    yield {
      service: separator === '.' ? 'mwaa' : 'composer',
      name: environmentName({ section, key, value: '' }),
      written: `${section}${separator}${key}`,
      text: valueAt(text, index + all.length),
      at: placeAt(file, text, index),
    }
}

function* variablesIn(file: string, text: string): Generator<ManagedSetting> {
  for (const list of text.matchAll(/\benv_variables *=|--(?:update-)?env-variables[ =]/g)) {
    const start = list.index + list[0].length
    for (const { 1: name = '', index } of valueAt(text, start).matchAll(/\b(AIRFLOW__\w+__\w+)["']? *[:=]/g)) {
      const at = placeAt(file, text, start + index)
      yield { service: 'composer', name, written: name, text: valueAt(text, start + index + name.length), at }
    }
  }
}

const MAX_VALUE = 8000

/**
 * Returns the rest of the line from `start`. Also includes the following lines if they belong to a heredoc or are
 * indented further than the first line.
 */
function valueAt(text: string, start: number): string {
  const indentOf = (line: string): number => line.search(/\S|$/)
  const own = indentOf(text.slice(text.lastIndexOf('\n', start - 1) + 1, start))
  const [first = '', ...rest] = text.slice(start, start + MAX_VALUE).split('\n')
  const mark = /<<-?(\w+)/.exec(first)?.[1]
  const end = rest.findIndex((line) =>
    mark === undefined ? line.trim() !== '' && indentOf(line) <= own : line.trim() === mark,
  )
  return [first, ...(end === -1 ? rest : rest.slice(0, end))].join('\n')
}

function placeAt(file: string, text: string, index: number): FilePosition {
  return { file, line: text.slice(0, index).split('\n').length, column: 1 }
}
