/** Decides how a repository's Airflow is started, and in which folder. Pure. */
import { posix } from 'node:path'
import type { Declaration, Parameter, ValuesSource } from '../../../sources/read/helm/releases/declaration.ts'

export interface Deployment {
  /**
   * How Airflow is started. `elsewhere` means by something that Plenum does not edit: a shell, a managed service, or a
   * plain Dockerfile. `cfg` means with an airflow.cfg that already points to the hub, which Plenum does not edit either.
   */
  readonly kind: 'compose' | 'astro' | 'cfg' | 'helm' | 'elsewhere'
  /** The folder that contains the deployment's files and `.env`, relative to the project. */
  readonly home: string
  /** Either airflow.cfg, or the compose or chart values files in `-f` order. Paths are relative to the project. */
  readonly files: readonly string[]
  /** For `elsewhere`, an airflow.cfg in the project. Plenum reads it, but never edits it. */
  readonly config?: string
  /** The compose files that `files` pull in with `include`. */
  readonly included?: readonly string[]
  /** Whether docker compose needs `-f` to find `files`. */
  readonly isNamed?: boolean
  /** The files of other Airflow deployments in the repository. */
  readonly others?: readonly string[]
  readonly chart?: Chart | undefined
}

export interface Chart {
  /** The key path of the Airflow chart's values, if it is a subchart. */
  readonly root: readonly string[]
  readonly isOfficial: boolean
  /** The values files that other releases also use. */
  readonly shared: readonly string[]
  /** Where in `files` the values are, in Helm's order. */
  readonly layers: readonly ValuesSource[]
  /** The parameters that affect the service accounts or Plenum's settings. Only the former have values. */
  readonly parameters: readonly Parameter[]
  /** Why the release may get other values than those in `layers`. */
  readonly doubt: string | undefined
  /** Whether the user selected the files, in this run or an earlier one. */
  readonly isChosen: boolean
  readonly declaredIn: Pick<Declaration, 'tool' | 'file'> | undefined
  /** The release details, as far as they are declared. `source` is the chart's name, or its folder prefixed with `./`. */
  readonly release: string | undefined
  readonly namespace: string | undefined
  readonly source: string | undefined
  readonly version: string | undefined
}

export interface Candidate extends Deployment {
  /** Whether the deployment already has Vault settings from an earlier adoption. */
  readonly isWired: boolean
}

const NOWHERE: Deployment = { kind: 'elsewhere', home: '.', files: [] }
/** Folders that rarely contain the main Airflow deployment. */
const UNLIKELY_FOLDERS = /(?:^|\/)(?:\.[^/]+|tests?|examples?|docs?|archived?|old|backups?|templates?)\//
const KINDS = ['astro', 'compose', 'helm', 'cfg', 'elsewhere']

/** Returns the best candidates. If there is more than one, the user must choose. */
export function chooseDeployment(candidates: readonly Candidate[]): readonly [Deployment, ...Deployment[]] {
  let best = candidates
  for (const rank of RANKS) {
    const lowest = Math.min(...best.map(rank))
    best = best.filter((one) => rank(one) === lowest)
  }
  const [first = NOWHERE, ...others] = best
  const rest = candidates.filter((one) => one !== first && one.kind !== 'cfg' && !UNLIKELY_FOLDERS.test(`${one.home}/`))
  return [
    { ...first, others: rest.flatMap(({ kind, files }) => (kind === 'helm' ? files.slice(-1) : files.slice(0, 1))) },
    ...others,
  ]
}

/** Ranking criteria, in order of priority. The candidate with the lowest number wins. */
const RANKS: readonly ((one: Candidate) => number)[] = [
  ({ isWired }) => Number(!isWired),
  ({ home }) => Number(UNLIKELY_FOLDERS.test(`${home}/`)),
  ({ kind }) => Number(kind !== 'compose' && kind !== 'astro'),
  ({ isNamed, kind }) => Number(isNamed === true && kind !== 'helm'),
  ({ home, kind }) => Number(home !== '.' || kind === 'helm'),
  ({ kind }) => KINDS.indexOf(kind),
  ({ files: [file = ''] }) => Number(!/(?:^|[^a-z])(?:local|dev|development)(?:[^a-z]|$)/i.test(file)),
  ({ files: [file = ''] }) => Number(/(?:^|[^a-z])(?:prod|production|staging|ci|test)(?:[^a-z]|$)/i.test(file)),
]

/** Returns the prefix for `docker compose` commands run from the deployment's folder. */
export function composeWords({ home, files, isNamed }: Deployment): string[] {
  return ['docker', 'compose', ...(isNamed === true ? files.flatMap((file) => ['-f', posix.relative(home, file)]) : [])]
}
