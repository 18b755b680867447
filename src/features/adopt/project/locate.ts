/** Finds the files that start Airflow, anywhere in a repository. */
import { existsSync, readdirSync } from 'node:fs'
import { dirname, join, posix, relative, resolve } from 'node:path'
import { ASTRO_OVERRIDE } from '../model/astro.ts'
import { type ChartOptions, chartFlags } from './chart-release.ts'
import { airflowReleases } from '../model/chart/chart-declared.ts'
import { chartsIn, chartsWith } from '../model/chart/chart-search.ts'
import { type Candidate, chooseDeployment, type Deployment } from '../model/deployment.ts'
import { leadsToHub } from '../model/wiring.ts'
import { withoutComments } from '../../../sources/clean-up/index.ts'
import { chosenComposeFiles, readContainers } from '../../../sources/read/index.ts'
import { type FolderFiles, projectFiles } from '../../doctor/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { diskFilesWith, otherEnvironmentFiles } from '../../import/index.ts'
import { type EnvironmentOptions, HUB_FILE, nearestHub, peekHub } from '../../../core/runtime/open-hub.ts'
import type { ReleaseOptions } from '../../../core/kubernetes/release.ts'
import { isInside } from '../../../base/system/programs.ts'
import { envSourceOf } from '../../../core/runtime/process-env.ts'
import { type EnvSource, keepsOwnLogin } from '../../../hub/index.ts'
import { namedServices } from '../model/move-record.ts'
import type { ProjectOptions } from './project.ts'
import { generatedBeside } from '../../../sources/read/helm/releases/declaration.ts'

type LocateOptions = ProjectOptions & Omit<ChartOptions, 'signal'> & { readonly file?: readonly string[] | undefined }

interface ServiceSearch {
  readonly env: EnvSource
  readonly airflowServices: readonly string[] | undefined
}

/**
 * Returns the most likely Airflow deployments in the folder. `options.file` lists the compose or values files that the
 * user selected.
 * @throws {CommandError}
 */
export function locateAirflow(folder: string, options: LocateOptions): readonly [Deployment, ...Deployment[]] {
  const { file: named = [], environment } = options
  const env = envSourceOf(options)
  const files = projectFiles(folder, env.all())
  const search = { env, airflowServices: namedServices(options.airflowService, files.read(HUB_FILE) ?? '') }
  const flags = chartFlags(options)
  // The others also apply to an Airflow that already reads Vault.
  const flag = flags.find(([name, value]) => !name.endsWith('-address') && value !== 'approle')
  const file = join(folder, HUB_FILE)
  const target = existsSync(file) ? peekHub({ folder, file }, options)?.environments.get(environment) : undefined
  const recorded = target?.airflowLocation?.kubernetes
  const names = { release: options.release ?? recorded?.release, namespace: options.namespace ?? recorded?.namespace }
  const ofChart = (found: readonly Deployment[]): readonly [Deployment, ...Deployment[]] => {
    const [first, ...rest] = found
    if (first?.kind === 'helm') return [first, ...rest]
    const declared = airflowReleases(files).find(({ tool }) => tool !== 'helm')
    throw usageError(
      `${flag?.[0]} applies only to a Helm chart, but no values files for the Airflow chart were found`,
      declared === undefined
        ? 'specify the values files with --file'
        : `${declared.file} deploys Airflow: give that release a values file that is neither a template nor encrypted`,
    )
  }
  if (named.length > 0) {
    const deployments = namedDeployments(folder, named, files, search, names)
    return flag === undefined ? deployments : ofChart(deployments)
  }
  const wired = (one: Deployment): Candidate => ({
    ...one,
    isWired: one.files.some((file) =>
      [file, generatedBeside(file)].some((path) => leadsToHub(files.read(path) ?? '', undefined)),
    ),
  })
  const charts = chartsIn(files, (paths) => environmentsByName(paths, environment), names).map(wired)
  const keepsLogin = target !== undefined && keepsOwnLogin(target)
  const isInPods = (recorded ?? target?.chartValues) !== undefined || options.prefersChart === true
  const prefersChart = isInPods || (flags.length > 0 && !(keepsLogin && target.airflowLocation !== undefined))
  if (flag !== undefined || (prefersChart && charts.length > 0)) return ofChart(chooseDeployment(charts))
  const rest = [...astroProjects(files), ...composeProjects(folder, files, search), ...pipProjects(files)].map(wired)
  // A repository may use compose for one environment and the chart for another.
  const isTaken = rest.some((one) =>
    one.files.some((path) => files.read(path)?.includes(`/credentials/${environment}/`)),
  )
  if (target?.kind === 'remote' && !isTaken && charts.some(({ isWired }) => isWired)) return chooseDeployment(charts)
  return chooseDeployment([...rest, ...charts.map((one) => ({ ...one, isWired: false }))])
}

function environmentsByName(paths: readonly string[], environment: string): Map<string, 'ours' | 'other'> {
  const nameOf = (path: string): string => path.replaceAll('/', '.')
  const besides = (chosen: string): string[] => otherEnvironmentFiles(paths.map(nameOf), chosen).map(({ name }) => name)
  const [others, named] = [besides(environment), besides('/')]
  return new Map(
    paths.flatMap((path): [string, 'ours' | 'other'][] => {
      if (others.includes(nameOf(path))) return [[path, 'other']]
      return named.includes(nameOf(path)) || path.split(/[-_./]/).includes(environment) ? [[path, 'ours']] : []
    }),
  )
}

/**
 * Returns the project folder for `path`. If `plenum adopt` previously ran at the repository root and `path` is the
 * Airflow subfolder, returns the root.
 */
export function projectFolder(path: string, options: EnvironmentOptions): string {
  const { processEnv, environment } = options
  const [folder, above] = [resolve(path), nearestHub(path)?.folder]
  if (above === undefined || above === folder || !existsSync(folder)) return path
  return locateAirflow(above, { processEnv, environment }).some(({ home }) => resolve(above, home) === folder)
    ? above
    : path
}

function namedDeployments(
  folder: string,
  named: readonly string[],
  tree: FolderFiles,
  search: ServiceSearch,
  names: ReleaseOptions,
): [Deployment, ...Deployment[]] {
  const wrong = named.find((file) => !existsSync(file) || !isInside(resolve(folder), resolve(file)))
  const files = named.map((file) => relative(folder, file))
  const [release, ...more] = wrong === undefined ? chartsWith(tree, files, names) : []
  if (release !== undefined) return [release, ...more]
  if (wrong === undefined && startsAirflow(folder, files, search))
    return [{ kind: 'compose', home: posix.dirname(files[0] ?? ''), files, isNamed: true }]
  const message =
    wrong === undefined
      ? `no Airflow deployment found in ${named.join(', ')}`
      : `${wrong} is not a file in ${resolve(folder)}`
  throw usageError(
    message,
    "use --file with the project's compose file or the values file of the Airflow chart, and --airflow-service if Airflow's services are not recognized",
  )
}

function astroProjects({ paths }: FolderFiles): Deployment[] {
  return paths
    .filter((path) => /(?:^|\/)\.astro\/config\.yaml$/.test(path))
    .map((path) => posix.join(path, '../..'))
    .filter((home) => paths.includes(posix.join(home, 'Dockerfile')))
    .map((home) => ({ kind: 'astro', home, files: [posix.join(home, ASTRO_OVERRIDE)] }))
}

function composeProjects(folder: string, tree: FolderFiles, search: ServiceSearch): Deployment[] {
  const { env } = search
  const all = tree.paths.filter(
    (path) => /\.ya?ml$/.test(path) && /^(?:services|include):/m.test(tree.read(path) ?? ''),
  )
  const found = [...new Set(all.map((path) => posix.dirname(path)))].flatMap((home) => {
    const at = resolve(folder, home)
    const usual = chosenComposeFiles(at, readdirSync(at), { env, files: diskFilesWith(new Map()) }).map((file) =>
      relative(folder, resolve(at, file)),
    )
    const rest = all.filter((path) => dirname(path) === home && !usual.includes(path))
    return [
      { kind: 'compose', home, files: usual } as const,
      ...rest.map((file) => ({ kind: 'compose', home, files: [file], isNamed: true }) as const),
    ].filter(({ files }) => startsAirflow(folder, files, search))
  })
  const withParts = found.map((one: Deployment) => ({ ...one, included: includedBy(one, tree) }))
  // A file included by the default compose file is not a separate deployment.
  const parts = new Set(withParts.flatMap(({ isNamed, included }) => (isNamed === true ? [] : included)))
  return withParts.filter(({ files: [file = ''] }) => !parts.has(file))
}

function includedBy({ files }: Deployment, tree: FolderFiles): string[] {
  return files.flatMap((file) => {
    const [list = ''] = /^include:.*(?:\r?\n(?:[ \t-].*)?)*/m.exec(withoutComments(file, tree.read(file) ?? '')) ?? []
    const named = (list.match(/[\w./-]+\.ya?ml/g) ?? []).map((one) => posix.join(posix.dirname(file), one))
    return named.filter((path) => tree.paths.includes(path))
  })
}

/**
 * Checks whether the compose files define an Airflow service with an image or build. Override-only files have neither.
 */
function startsAirflow(folder: string, paths: readonly string[], search: ServiceSearch): boolean {
  const files = diskFilesWith(new Map())
  const opened = paths.flatMap((path) => files.read(join(folder, path)) ?? [])
  return readContainers(opened, { ...search, files }).some(
    ({ isAirflow, image, build }) => isAirflow && (image ?? build) !== undefined,
  )
}

/** Folders whose airflow.cfg is not the one that the project's Airflow runs with. */
const SAMPLES = /(?:^|\/)(?:tests?|examples?|docs?|templates?)\//

function pipProjects(tree: FolderFiles): Deployment[] {
  const { paths } = tree
  const has = (path: string, pattern: RegExp): boolean => pattern.test(tree.read(path) ?? '')
  if (paths.some((path) => /dockerfile/i.test(path) && has(path, /^(?:COPY|ADD) .*airflow\.cfg/im))) return []
  const inContainer = /^dags_folder *= *\/(?:opt|usr\/local)\/airflow\//m
  const configs = paths.filter((path) => posix.basename(path) === 'airflow.cfg' && !has(path, inContainer))
  const wired = configs.filter((path) => leadsToHub(tree.read(path) ?? '', undefined))
  if (wired.length > 0)
    return wired.map((path) => ({
      kind: 'cfg',
      files: [path],
      home: posix.dirname(path).replace(/^(?:airflow|config)$/, '.'),
    }))
  const [config] = configs
    .filter((path) => !SAMPLES.test(path))
    .toSorted((a, b) => a.split('/').length - b.split('/').length)
  return config === undefined ? [] : [{ kind: 'elsewhere', home: '.', files: [], config }]
}
