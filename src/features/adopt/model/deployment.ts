/** Decides how a repository's Airflow is started, and in which folder. Pure. */
import { posix } from 'node:path'

export interface Deployment {
  /** `elsewhere`: by nothing that Plenum edits: from a shell, by a managed service, or from a plain Dockerfile. */
  readonly kind: 'compose' | 'astro' | 'cfg' | 'helm' | 'elsewhere'
  /** The folder of its files and its `.env`, relative to the project. */
  readonly home: string
  /** The compose files in their order, the chart's values files in Helm's order, or airflow.cfg. Relative to the project. */
  readonly files: readonly string[]
  /** The compose files that those include. */
  readonly included?: readonly string[]
  /** Whether docker compose needs `-f` to find them. */
  readonly isNamed?: boolean
  /** The files of the repository's other Airflows. */
  readonly others?: readonly string[]
  readonly chart?: Chart
}

export interface Chart {
  /** The keys below which its values are, if it is a part of another chart. */
  readonly root: readonly string[]
  readonly isOfficial: boolean
  /** The values files that other releases build on. */
  readonly shared: readonly string[]
  /** As a `helm` command of the repository has them. `source` is the chart's name, or its folder after `./`. */
  readonly release: string | undefined
  readonly namespace: string | undefined
  readonly source: string | undefined
  readonly version: string | undefined
}

export interface Candidate extends Deployment {
  /** It has the settings that an earlier adoption wrote. */
  readonly isWired: boolean
}

const NOWHERE: Deployment = { kind: 'elsewhere', home: '.', files: [] }
/** Folders whose files seldom start the Airflow that people work with. */
const ASIDE = /(?:^|\/)(?:\.[^/]+|tests?|examples?|docs?|archived?|old|backups?|templates?)\//
const KINDS = ['astro', 'compose', 'helm', 'cfg', 'elsewhere']

/** The best candidates. With more than one, the user has to choose. */
export function chooseDeployment(candidates: readonly Candidate[]): readonly [Deployment, ...Deployment[]] {
  let best = candidates
  for (const rank of RANKS) {
    const lowest = Math.min(...best.map(rank))
    best = best.filter((one) => rank(one) === lowest)
  }
  const [first = NOWHERE, ...others] = best
  const rest = candidates.filter((one) => one !== first && one.kind !== 'cfg' && !ASIDE.test(`${one.home}/`))
  return [
    { ...first, others: rest.flatMap(({ kind, files }) => (kind === 'helm' ? files.slice(-1) : files.slice(0, 1))) },
    ...others,
  ]
}

/** The earlier one decides, and the lower number wins. */
const RANKS: readonly ((one: Candidate) => number)[] = [
  ({ isWired }) => Number(!isWired),
  ({ home }) => Number(ASIDE.test(`${home}/`)),
  ({ kind }) => Number(kind !== 'compose' && kind !== 'astro'),
  ({ isNamed, kind }) => Number(isNamed === true && kind !== 'helm'),
  ({ home, kind }) => Number(home !== '.' || kind === 'helm'),
  ({ kind }) => KINDS.indexOf(kind),
  ({ files: [file = ''] }) => Number(!/(?:^|[^a-z])(?:local|dev|development)(?:[^a-z]|$)/i.test(file)),
  ({ files: [file = ''] }) => Number(/(?:^|[^a-z])(?:prod|production|staging|ci|test)(?:[^a-z]|$)/i.test(file)),
]

/** The start of each `docker compose` command, for a shell in the deployment's folder. */
export function composeWords({ home, files, isNamed }: Deployment): string[] {
  return ['docker', 'compose', ...(isNamed === true ? files.flatMap((file) => ['-f', posix.relative(home, file)]) : [])]
}
