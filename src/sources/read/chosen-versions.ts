/**
 * Chooses the versions of Airflow and of its HashiCorp provider for a new plenum.yaml, from what the sources say. Where
 * the sources do not settle the version of Airflow, or contradict each other, `doubts` says so. Pure.
 */
import { briefVersion, shippedProvider } from '../../airflow/index.ts'
import type { DetectedVersion } from './found.ts'

export interface ChosenVersions {
  readonly airflow: string
  readonly provider: string
  /** The source of each version. Undefined if it is assumed or given. */
  readonly sources: Readonly<Record<DetectedVersion['of'], string | undefined>>
  /** What is uncertain about the two versions, and how to settle it. */
  readonly doubts: readonly { readonly text: string; readonly hint: string }[]
}

/** The Airflow that is assumed where no source names one. */
const NEWEST = '3.3'

const NAMES = { airflow: 'Airflow', provider: 'provider' } as const
const HINTS = {
  airflow: '`airflow version` shows it: give it with --airflow-version, or correct airflow.version in plenum.yaml',
  provider: '`airflow providers list` shows it: give it with --provider, or correct airflow.provider in plenum.yaml',
} as const

/** Chooses the versions. `given` are those that the caller names; they win. Then the first source does. */
export function chooseVersions(
  said: readonly DetectedVersion[],
  given: { readonly airflow: string | undefined; readonly provider: string | undefined },
): ChosenVersions {
  const airflow = given.airflow === undefined ? agreed(said, 'airflow') : NOTHING
  const version = given.airflow ?? airflow.versions.at(-1) ?? NEWEST
  const pinned = given.provider === undefined ? agreed(said, 'provider') : NOTHING
  const shipped = pinned.versions.at(-1) ?? shippedProvider(version)
  const chosen = {
    airflow: given.airflow ?? briefVersion(version, 'airflow'),
    provider: given.provider ?? briefVersion(shipped, 'provider'),
  }
  const unsure = given.airflow === undefined ? whyUnsure(said, airflow) : undefined
  const guess = { text: `${unsure}; the new plenum.yaml guesses ${chosen.airflow}`, hint: HINTS.airflow }
  return {
    ...chosen,
    sources: { airflow: airflow.where || undefined, provider: pinned.where || undefined },
    doubts: [
      ...(unsure === undefined ? [] : [guess]),
      ...contradiction(airflow, 'airflow', chosen.airflow),
      ...contradiction(pinned, 'provider', chosen.provider),
    ],
  }
}

interface Agreed {
  /** The possible versions, as in `DetectedVersion`. */
  readonly versions: readonly string[]
  readonly where: string
  /** Sources that contradict these versions. */
  readonly others: readonly DetectedVersion[]
}

const NOTHING: Agreed = { versions: [], where: '', others: [] }

/** Takes what the first source says. Later sources that fit make it more exact: `2.9`, then `2.9.3`, gives `2.9.3`. */
function agreed(said: readonly DetectedVersion[], of: DetectedVersion['of']): Agreed {
  const [first, ...rest] = said.filter((one) => one.of === of && one.versions.length > 0)
  return first === undefined
    ? NOTHING
    : rest.reduce<Agreed>(
        (sofar, one) => {
          const both = sofar.versions.flatMap((a) => one.versions.flatMap((b) => moreExact(a, b, of) ?? []))
          return both.length === 0 ? { ...sofar, others: [...sofar.others, one] } : { ...sofar, versions: both }
        },
        { ...first, others: [] },
      )
}

/**
 * The more exact one of two versions. Undefined where they contradict each other: neither is a release of the other (as
 * `2.9.3` is of `2.9`), and Airflow does not read secrets alike in both.
 */
function moreExact(a: string, b: string, of: DetectedVersion['of']): string | undefined {
  if (a.startsWith(`${b}.`) || briefVersion(a, of) === briefVersion(b, of)) return a
  return b.startsWith(`${a}.`) ? b : undefined
}

function whyUnsure(said: readonly DetectedVersion[], { versions, where }: Agreed): string | undefined {
  if (versions.length === 1) return undefined
  if (versions.length > 1) return `${where} may be of Airflow ${versions.join(', ')}`
  const silent = said.find((one) => one.of === 'airflow')
  return silent === undefined
    ? 'no source shows the version of Airflow'
    : `${silent.where} does not show its version of Airflow`
}

function contradiction(
  { versions, where, others }: Agreed,
  of: DetectedVersion['of'],
  chosen: string,
): ChosenVersions['doubts'] {
  if (others.length === 0) return []
  const against = others.map((one) => `${one.where} says ${one.versions.join(' or ')}`)
  const text = `${where} says ${NAMES[of]} ${versions.join(' or ')}, but ${[...new Set(against)].join(', ')}; the new plenum.yaml has ${chosen}`
  return [{ text, hint: HINTS[of] }]
}
