/** Matches values files with the releases that a repository declares. Pure. */
import { posix } from 'node:path'
import { groupBy } from '../../../../base/collections/groups.ts'
import { textAt } from '../../../../core/kubernetes/chart.ts'
import { valueAt } from '../../../../hub/value.ts'
import {
  agreed,
  type Declaration,
  type Layer,
  type Parameter,
  type RepositoryFiles,
  type ValuesSource,
} from '../../../../sources/read/helm/releases/declaration.ts'
import { declaredReleases } from '../../../../sources/read/helm/releases/index.ts'
import { inlineText } from '../../../../sources/read/helm/releases/inline-values.ts'
import { matchesText } from '../../../../sources/read/patterns.ts'
import { chartOf, readable } from './chart-kind.ts'
import type { Chart, Deployment } from '../deployment.ts'
import { someOf } from '../step.ts'

export type ChartDeployment = Deployment & { readonly chart: Chart }

/** The chart values that decide which service accounts exist. */
const ACCOUNT_KEYS =
  /^(?:executor|airflowVersion|(?:fulln|n)ameOverride|(?:webserver|apiServer|scheduler|workers(?:\.celery)?|dagProcessor|triggerer|flower|\w+Job|\w*[cC]leanup)\.(?:enabled|serviceAccount\.(?:name|create)))$/
/** The chart values that adopt edits. A parameter would override the edit, or change the wrong item of a list. */
const EDITED_KEYS = /^(?:volumes|volumeMounts|env|secret|config\.secrets\.backend\w*|workers\.celery\.sets)(?:$|\[)/

export function airflowReleases(tree: RepositoryFiles): Declaration[] {
  return declaredReleases(tree)
    .filter((one) => kindOf(tree, sourcesOf(one), one) !== undefined)
    .map((one) => (one.tool === 'helm' ? one : { ...one, layers: one.layers.map((layer) => ifReadable(tree, layer)) }))
}

function ifReadable(tree: RepositoryFiles, layer: Layer): Layer {
  if ('unread' in layer) return layer
  const text = layer.file.endsWith('.gotmpl') ? undefined : textOf(tree, layer)
  const values = text === undefined ? undefined : readable([text])
  // SOPS rejects a file that was edited without it.
  if (values !== undefined && !/^sops:/m.test(tree.read(layer.file) ?? '')) return layer
  return { unread: layer.at === undefined ? layer.file : `the inline values in ${layer.file}` }
}

function textOf(tree: RepositoryFiles, { file, at }: ValuesSource): string | undefined {
  return at === undefined ? tree.read(file) : inlineText(tree.read(file) ?? '', at)
}

function sourcesOf({ layers }: Pick<Declaration, 'layers'>): ValuesSource[] {
  return layers.filter((one) => 'file' in one)
}

/** The last file has the last layer. */
export function filesOf(release: Pick<Declaration, 'layers'>): string[] {
  return sourcesOf(release)
    .map(({ file }) => file)
    .filter((file, index, all) => all.lastIndexOf(file) === index)
}

/** Describes each release that uses `files`. A tool's declaration adds the values that it has besides them. */
export function deploymentsOf(
  tree: RepositoryFiles,
  releases: readonly Declaration[],
  files: readonly string[],
  isChosen: boolean,
): ChartDeployment[] {
  const declared = releases.filter(({ tool }) => tool !== 'helm')
  const resolved = declared.map((one) => ({
    ...one,
    layers: one.layers.map((layer) => resolve(tree, layer, files, one)),
  }))
  const using = resolved.filter(
    (one) => filesOf(one).length > 0 && files.every((file) => [one.file, ...filesOf(one)].includes(file)),
  )
  const exact = using.filter((one) => filesOf(one).join() === files.join())
  const groups = [...groupBy(exact.length > 0 ? exact : using, (one) => JSON.stringify(sourcesOf(one))).values()]
  const sharedWith = (others: readonly Declaration[], layers: readonly ValuesSource[]): string[] => {
    const theirs = new Set(others.flatMap(sourcesOf).map((one) => JSON.stringify(one)))
    return layers.flatMap((one) => (theirs.has(JSON.stringify(one)) ? one.file : []))
  }
  if (groups.length > 0)
    return groups.flatMap((group) => {
      const [own] = group
      // A declaration with a templated path stands for several releases, which share its other values.
      const others = declared.filter(
        (one, index) => resolved[index] !== own || one.layers.some((layer) => 'pattern' in layer),
      )
      const unread = own.layers.flatMap((one) => ('unread' in one ? one.unread : []))
      const doubt =
        unread.length === 0 ? undefined : `the release also depends on ${someOf(unread)}, which Plenum cannot read`
      return describe(tree, sourcesOf(own), group, { isChosen, doubt, shared: sharedWith(others, sourcesOf(own)) })
    })
  const last = files.at(-1)
  const commands = releases.filter((one) => one.tool === 'helm' && filesOf(one).at(-1) === last)
  const layers = files.map((file) => ({ file }))
  const [other] = declared
  const doubt = other && `${other.file} deploys Airflow, but does not list ${last}`
  return describe(tree, layers, commands, { isChosen, doubt, shared: sharedWith(declared, layers) })
}

/** Takes a templated path to mean the one file among `files` that matches it. */
function resolve(tree: RepositoryFiles, layer: Layer, files: readonly string[], release: Declaration): Layer {
  if (!('pattern' in layer)) return layer
  const known = [release.file, ...filesOf(release)]
  const file = agreed(files.filter((one) => !known.includes(one) && matchesText(layer.pattern ?? '', one)))
  return file === undefined ? layer : ifReadable(tree, { file })
}

function describe(
  tree: RepositoryFiles,
  layers: readonly ValuesSource[],
  declarations: readonly Declaration[],
  found: Pick<Chart, 'isChosen' | 'doubt' | 'shared'>,
): ChartDeployment[] {
  const [first] = declarations
  const kind = kindOf(tree, layers, first)
  if (kind === undefined) return []
  const files = filesOf({ layers })
  const local = files.map((file) => posix.join(file, '../Chart.yaml')).find((path) => tree.paths.includes(path))
  const source = /^\.\/|^[\w-]+\/airflow$/.test(first?.chart ?? '')
    ? first?.chart
    : local && `./${posix.dirname(local)}`
  const version = source?.startsWith('./') === true ? airflowIn(tree, source)?.version : first?.version
  const chart: Chart = {
    ...kind,
    ...found,
    layers,
    parameters: parametersOf(declarations, kind.root),
    declaredIn: first && { tool: first.tool, file: first.file },
    release: agreed(declarations.map(({ release }) => release)),
    namespace: agreed(declarations.map(({ namespace }) => namespace)),
    source,
    // `1.15.x` and `~1.15.0` have the features of 1.15.0.
    version: /^\d+\.\d+\.(?:\d+|x)$/.exec(version?.replace(/^~(\d+\.\d+).*/, '$1.x') ?? '')?.[0],
  }
  return [{ kind: 'helm', home: posix.dirname(files.at(-1) ?? ''), files, isNamed: true, chart }]
}

function parametersOf(declarations: readonly Declaration[], root: readonly string[]): Parameter[] {
  const prefix = root.map((key) => `${key}.`).join('')
  const paths = new Set(declarations.flatMap(({ parameters }) => parameters.map(({ path }) => path)))
  return [...paths].flatMap((path) => {
    const key = path.startsWith(prefix) ? path.slice(prefix.length) : ''
    const values = declarations.map(({ parameters }) => parameters.findLast((one) => one.path === path)?.value)
    if (ACCOUNT_KEYS.test(key)) return { path, value: agreed(values) }
    return EDITED_KEYS.test(key) ? { path, value: undefined } : []
  })
}

/** Returns undefined if neither the values nor the chart's name show an Airflow chart. */
function kindOf(
  tree: RepositoryFiles,
  layers: readonly ValuesSource[],
  declaration: Declaration | undefined,
): Pick<Chart, 'root' | 'isOfficial'> | undefined {
  const byValues = chartOf(layers.map((one) => textOf(tree, one) ?? ''))
  if (declaration === undefined || declaration.tool === 'helm') return byValues
  const { chart, repository, version } = declaration
  const named = chart.startsWith('./')
    ? airflowIn(tree, chart)
    : posix.basename(chart) === 'airflow'
      ? { root: [], repository: `${repository} ${chart}`, version }
      : undefined
  // A home-made chart may be called airflow too.
  if (named === undefined || (chart.startsWith('./') && named.root.length === 0)) return byValues
  const isOther = /bitnami|airflow-helm\.|stable\//.test(named.repository) || /^\D*(?:[6-9]|\d\d)\./.test(named.version)
  // An alias changes the names of the service accounts.
  const isOfficial = !isOther && byValues?.isOfficial !== false && named.root.every((key) => key === 'airflow')
  return { root: named.root, isOfficial }
}

/** Finds Airflow's chart in a folder's Chart.yaml, where it may be a dependency. */
function airflowIn(
  tree: RepositoryFiles,
  folder: string,
): { root: string[]; repository: string; version: string } | undefined {
  const own = readable([tree.read(posix.join(folder, 'Chart.yaml')) ?? ''])
  const dependencies = [valueAt(own, ['dependencies']) ?? []].flat()
  const chart = [...dependencies, own].find((one) => textAt(one, ['name']) === 'airflow')
  if (chart === undefined) return undefined
  return {
    root: chart === own ? [] : [textAt(chart, ['alias']) ?? 'airflow'],
    repository: textAt(chart, ['repository']) ?? '',
    version: textAt(chart, ['version']) ?? '',
  }
}
