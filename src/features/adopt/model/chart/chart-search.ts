/**
 * Finds the values of a repository's Airflow releases. The best evidence is a declaration for a deployment tool, and
 * then a `helm upgrade` command. Without either, Plenum assumes that Helm applies `values.yaml` first and then the
 * environment's file. Pure.
 */
import { posix } from 'node:path'
import { parseJsonText } from '../../../../airflow/index.ts'
import { groupBy } from '../../../../base/collections/groups.ts'
import type { ReleaseOptions } from '../../../../core/kubernetes/release.ts'
import { GENERATED, type RepositoryFiles as Tree } from '../../../../sources/read/helm/releases/declaration.ts'
import { airflowReleases, type ChartDeployment, deploymentsOf, filesOf } from './chart-declared.ts'
import { chartOf } from './chart-kind.ts'

/**
 * Guesses from the file names whether values files belong to the selected environment or to a different environment.
 */
export type EnvironmentOf = (paths: readonly string[]) => ReadonlyMap<string, 'ours' | 'other'>

/** Starts the comment that records `--file` in the last values file. A JSON list of the files follows. */
export const CHOSEN_FILES = '# Plenum reads the values from: '

/** `names` are those from flags or plenum.yaml. They choose among releases that fit the environment equally well. */
export function chartsIn(tree: Tree, environmentOf: EnvironmentOf, names: ReleaseOptions = {}): ChartDeployment[] {
  const yaml = tree.paths.filter((path) => /\.ya?ml$/.test(path) && MAY_BE_VALUES.test(tree.read(path) ?? ''))
  if (yaml.length === 0) return []
  const found = yaml.filter((path) => chartOf([tree.read(path) ?? '']) !== undefined)
  const releases = airflowReleases(tree)
  const chosen = yaml.flatMap((path) => chosenIn(tree, path))
  const named = [...chosen, ...releases.map(filesOf).filter((files) => files.length > 0)]
  const byName = tree.paths.flatMap((path) => {
    const base = baseBeside(tree, path) ?? ''
    const isOverlay = base !== path && found.includes(base) && (OVERLAY.test(path) || found.includes(path))
    if (COPY.test(posix.basename(path)) || GENERATED.test(path)) return []
    return isOverlay ? [[base, path]] : found.includes(path) ? [[path]] : []
  })
  const guessed = byName.filter((one) => !named.some((files) => files.includes(lastOf(one))))
  const all = [...named, ...guessed].flatMap((files) => deploymentsOf(tree, releases, files, chosen.includes(files)))
  const distinct = [...groupBy(all, ({ chart }) => JSON.stringify(chart.layers)).values()].map(([first]) => first)
  const hintsOf = ({ files, chart: { declaredIn } }: ChartDeployment): string[] =>
    declaredIn === undefined || declaredIn.tool === 'helm' ? [lastOf(files)] : [...files.toReversed(), declaredIn.file]
  const environments = environmentOf(distinct.flatMap(hintsOf))
  const environmentAt = (one: ChartDeployment): string | undefined =>
    hintsOf(one).flatMap((path) => environments.get(path) ?? [])[0]
  const best = narrowed(distinct, [
    (one) => environmentAt(one) !== 'other',
    (one) => environmentAt(one) === 'ours',
    ...hasNames(names),
    ({ chart }) => chart.isChosen,
    ({ chart }) => chart.declaredIn !== undefined,
    ({ chart }) => chart.declaredIn?.tool !== 'helm',
    ({ files }) => files.length > 1 || !hasTemplates(tree, lastOf(files)),
  ])
  return best.map((own) => {
    const { files, chart } = own
    // `deploymentsOf` has already compared a tool's declarations.
    if (chart.declaredIn !== undefined && chart.declaredIn.tool !== 'helm') return own
    const others = distinct.filter(
      (one) =>
        one !== own &&
        one.files.length > 1 &&
        (one.chart.isChosen || (one.chart.declaredIn ?? environmentAt(one)) !== undefined),
    )
    const shared = files.filter((file) => chart.shared.includes(file) || others.some((one) => one.files.includes(file)))
    return { ...own, chart: { ...chart, shared } }
  })
}

/** Describes the releases that use the files that the user chose. Returns none if they are not Airflow's values. */
export function chartsWith(tree: Tree, files: readonly string[], names: ReleaseOptions): ChartDeployment[] {
  const own = files.filter((file) => !GENERATED.test(file))
  return narrowed(deploymentsOf(tree, airflowReleases(tree), own, true), hasNames(names))
}

type Preference = (one: ChartDeployment) => boolean

/** Applies the filters in order. A filter is skipped if it would remove every candidate. */
function narrowed(all: ChartDeployment[], preferences: readonly Preference[]): ChartDeployment[] {
  return preferences.reduce((left, isPreferred) => (left.some(isPreferred) ? left.filter(isPreferred) : left), all)
}

function hasNames(names: ReleaseOptions): Preference[] {
  return (['namespace', 'release'] as const).map(
    (key) =>
      ({ chart }) =>
        names[key] === undefined || (chart[key] ?? names[key]) === names[key],
  )
}

function chosenIn(tree: Tree, path: string): string[][] {
  const [, list = ''] = new RegExp(`^${CHOSEN_FILES}(.*)`, 'm').exec(tree.read(path) ?? '') ?? []
  const files = [parseJsonText(list)?.value].flat().filter((one) => typeof one === 'string')
  // A copy of the file, made for another environment, has the original's comment.
  return lastOf(files) === path && files.every((file) => tree.paths.includes(file)) ? [files] : []
}

function lastOf(files: readonly string[]): string {
  return files.at(-1) ?? ''
}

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
