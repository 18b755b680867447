/**
 * Finds the values files of a repository's Helm releases. The best evidence is a `helm upgrade` command in a script or
 * README. If there is no such command, Plenum assumes that Helm applies `values.yaml` first and then the environment's
 * file. Pure.
 */
import { posix } from 'node:path'
import type { Json } from '../../../base/sensitive/index.ts'
import { textAt } from '../../../core/kubernetes/chart.ts'
import { NotEditable } from '../../../hub/index.ts'
import { valueAt } from '../../../hub/value.ts'
import { mergedValues } from './chart-files.ts'
import type { Chart, Deployment } from './deployment.ts'
import { readValues } from './helm-yaml.ts'

export interface Tree {
  readonly paths: readonly string[]
  read(path: string): string | undefined
}

/**
 * Guesses from the file names whether values files belong to the selected environment or to a different environment.
 */
export type EnvironmentOf = (paths: readonly string[]) => ReadonlyMap<string, 'ours' | 'other'>

export function chartsIn(tree: Tree, environmentOf: EnvironmentOf): Deployment[] {
  const found = tree.paths.filter(
    (path) => /\.ya?ml$/.test(path) && MAY_BE_VALUES.test(tree.read(path) ?? '') && chartOf(tree, [path]) !== undefined,
  )
  if (found.length === 0) return []
  const named = helmCommands(tree).flatMap(({ files }) => (files.some((file) => found.includes(file)) ? [files] : []))
  const byName = tree.paths.flatMap((path) => {
    const base = baseBeside(tree, path) ?? ''
    const isOverlay = base !== path && found.includes(base) && (OVERLAY.test(path) || found.includes(path))
    if (COPY.test(posix.basename(path))) return []
    return isOverlay ? [[base, path]] : found.includes(path) ? [[path]] : []
  })
  const guessed = byName.filter((one) => !named.some((files) => files.includes(lastOf(one))))
  const chains = [...new Map([...named, ...guessed].map((one) => [one.join(), one])).values()]
  const environments = environmentOf(chains.map(lastOf))
  const best = PREFERENCES.reduce((left, isPreferred) => {
    const fitting = left.filter((files) =>
      isPreferred({
        environment: environments.get(lastOf(files)),
        isNamed: named.includes(files),
        isVendored: files.length === 1 && hasTemplates(tree, lastOf(files)),
      }),
    )
    return fitting.length === 0 ? left : fitting
  }, chains)
  return best.flatMap((files) => {
    const others = chains.filter(
      (one) => one !== files && one.length > 1 && (named.includes(one) || environments.has(lastOf(one))),
    )
    return (
      releaseOf(
        tree,
        files,
        files.filter((file) => others.some((one) => one.includes(file))),
      ) ?? []
    )
  })
}

/** Filters applied in order to narrow down the candidates. A filter is skipped if it would remove every candidate. */
const PREFERENCES: readonly ((one: {
  environment: string | undefined
  isNamed: boolean
  isVendored: boolean
}) => boolean)[] = [
  ({ environment }) => environment !== 'other',
  ({ environment }) => environment === 'ours',
  ({ isNamed }) => isNamed,
  ({ isVendored }) => !isVendored,
]

function lastOf(files: readonly string[]): string {
  return files.at(-1) ?? ''
}

/**
 * Describes the release that uses `files`, or returns undefined if they are not Airflow chart values. `shared` lists
 * the files that other releases also use.
 */
export function releaseOf(tree: Tree, files: readonly string[], shared: readonly string[]): Deployment | undefined {
  const chart = chartOf(tree, files)
  if (chart === undefined) return undefined
  const commands = helmCommands(tree).filter((one) => lastOf(one.files) === lastOf(files))
  // Prefer a `helm` command in a comment of the values file, because `plenum adopt` saves the user's flags in such a
  // comment.
  const command = commands.find(({ script }) => script === lastOf(files)) ?? commands[0]
  const local = files.map((file) => posix.join(file, '../Chart.yaml')).find((path) => tree.paths.includes(path))
  const source = command?.source ?? (local === undefined ? undefined : `./${posix.dirname(local)}`)
  const version =
    source?.startsWith('./') === true
      ? versionInChart(tree.read(posix.join(source, 'Chart.yaml')) ?? '')
      : command?.version
  return {
    kind: 'helm',
    home: posix.dirname(lastOf(files)),
    files,
    isNamed: true,
    chart: { ...chart, shared, release: command?.release, namespace: command?.namespace, source, version },
  }
}

/** Reads the version of the Airflow chart from a Chart.yaml, where it may be a dependency. */
function versionInChart(text: string): string | undefined {
  const own = readable([text])
  const dependencies = [valueAt(own, ['dependencies']) ?? []].flat()
  const chart = [...dependencies, own].find((one) => textAt(one, ['name']) === 'airflow')
  return VERSION.exec(textAt(chart, ['version']) ?? '')?.[0]
}

/** Parses and merges values files. Returns undefined if any of them is not a YAML mapping. */
function readable(texts: readonly string[]): Json | undefined {
  try {
    return mergedValues(texts.map((text) => readValues('', text)))
  } catch (error) {
    if (error instanceof NotEditable) return undefined
    throw error
  }
}

const VERSION = /^\d+\.\d+\.\d+$/
const COPY = /example|sample|default|orig|bak|\d\.\d/
const MAY_BE_VALUES = /executor|airflow|gitSync|fernetKey|webserver/i
const OVERLAY = /(?:^|\/)values[-_.][\w.-]+\.ya?ml$/

function baseBeside({ paths }: Tree, path: string): string | undefined {
  return ['values.yaml', 'values.yml'].map((name) => posix.join(path, '..', name)).find((one) => paths.includes(one))
}

/** Checks whether the file is in a vendored copy of the Airflow chart, where values.yaml contains the defaults. */
function hasTemplates({ paths }: Tree, file: string): boolean {
  return paths.some((path) => path.startsWith(`${posix.join(file, '../templates/scheduler')}/`))
}

const OFFICIAL = [
  'airflowVersion defaultAirflowTag defaultAirflowRepository images.airflow fernetKey fernetKeySecretName',
  'webserverSecretKey webserverSecretKeySecretName data.metadataConnection data.metadataSecretName config.core',
  'migrateDatabaseJob createUserJob webserver.defaultUser enableBuiltInSecretEnvVars',
].flatMap((line) => line.split(' '))
/** Keys that identify the User-Community and Bitnami charts. */
const OTHER = [
  'airflow.config.AIRFLOW__',
  'airflow.legacyCommands',
  'airflow.users',
  'externalDatabase',
  'web.',
  'worker.',
]

function chartOf(tree: Tree, files: readonly string[]): Pick<Chart, 'root' | 'isOfficial'> | undefined {
  const texts = files.map((file) => tree.read(file) ?? '')
  if (texts.some((text) => /^(?:apiVersion|services|jobs):/m.test(text))) return undefined
  const values = readable(texts)
  if (values === undefined) {
    // Accept unparsable files that look like chart values. Adopt reports later why it cannot edit them.
    const looksOfficial = texts.some((text) => /^(?:executor|airflowVersion|defaultAirflowTag):/m.test(text))
    return looksOfficial ? { root: [], isOfficial: true } : undefined
  }
  const has = (paths: readonly string[], below: readonly string[] = []): boolean =>
    paths.some((path) => valueAt(values, [...below, ...path.split('.')]) !== undefined)
  if (has(OFFICIAL)) return { root: [], isOfficial: true }
  const root = [[], ['airflow']].find(
    (below) =>
      (textAt(values, [...below, 'executor']) ?? '').includes('Executor') ||
      has([...OFFICIAL, 'dags.gitSync.repo'], below),
  )
  const keys = keysOf(values, 4)
  const isOther = OTHER.some((start) =>
    keys.some((key) => [start, `airflow.${start}`].some((one) => key.startsWith(one))),
  )
  if (root === undefined && !(isOther && keys.some((key) => /^airflow\.airflow\.|AIRFLOW__/.test(key))))
    return undefined
  return { root: root ?? [], isOfficial: !isOther }
}

function keysOf(value: Json, depth: number): string[] {
  if (depth === 0 || typeof value !== 'object' || value === null || Array.isArray(value)) return []
  return Object.entries(value).flatMap(([key, one]) => [key, ...keysOf(one, depth - 1).map((rest) => `${key}.${rest}`)])
}

interface HelmCommand extends Pick<Chart, 'release' | 'namespace' | 'source' | 'version'> {
  readonly script: string
  readonly files: readonly string[]
}

const SCRIPT = /(?:\.(?:sh|bash|ps1|md|txt|mk|ya?ml)|Makefile|[Jj]ustfile|Jenkinsfile)$/
const COMMAND = /\bhelm3? +(?:upgrade|install) +((?:[^\n\\]|\\\r?\n|\\)+)/g
const WITH_VALUE = /^(?:-f|-n|--(?:values|namespace|version|set(?:-\w+)?|timeout|kube-context|kubeconfig|repo))$/
const NAME = /^[a-z\d][a-z\d-]*$/

function helmCommands(tree: Tree): HelmCommand[] {
  return tree.paths
    .filter((path) => SCRIPT.test(path))
    .flatMap((path) =>
      [...(tree.read(path) ?? '').matchAll(COMMAND)].flatMap(([, line = '']) => helmCommand(tree, path, line) ?? []),
    )
}

function helmCommand({ paths }: Tree, script: string, line: string): HelmCommand | undefined {
  const words = line.replace(/(?:&&|[;|`#])[^]*/, '').match(/[^\s"'\\=]+/g) ?? []
  const after = (flag: RegExp): string[] => words.filter((_, index) => flag.test(words[index - 1] ?? ''))
  const [release, chart = ''] = words.filter(
    (word, at) => !word.startsWith('-') && !WITH_VALUE.test(words[at - 1] ?? ''),
  )
  const located = (given: string): string | undefined => {
    const ending = paths.filter((path) => path.endsWith(`/${posix.normalize(given)}`))
    const near = [posix.join(script, '..', given), posix.normalize(given)].find((path) => paths.includes(path))
    return near ?? (ending.length === 1 ? ending[0] : undefined)
  }
  const local = located(`${chart}/Chart.yaml`)
  const defaults = local === undefined ? undefined : located(posix.join(local, '../values.yaml'))
  const given = after(/^(?:-f|--values)$/).map(located)
  if (given.includes(undefined)) return undefined
  const files = [...new Set([defaults, ...given].flatMap((file) => file ?? []))]
  const plain = (name: string | undefined): string | undefined => (NAME.test(name ?? '') ? name : undefined)
  return {
    script,
    files,
    release: plain(release),
    namespace: plain(after(/^(?:-n|--namespace)$/)[0]),
    source: local === undefined ? (/^[\w-]+\/airflow$/.test(chart) ? chart : undefined) : `./${posix.dirname(local)}`,
    version: VERSION.exec(after(/^--version$/)[0] ?? '')?.[0],
  }
}
