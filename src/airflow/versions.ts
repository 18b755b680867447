/**
 * Versions of Airflow and of its HashiCorp provider, and what depends on them.
 *
 * A version without its last part (`3.3`, `4.8`) stands for the newest release of that line.
 */
import type { ProviderGeneration } from './reading.ts'

export class AirflowVersionError extends Error {
  override readonly name = 'AirflowVersionError'
  readonly code: 'airflow-version-unreadable' | 'airflow-version-unsupported'
  readonly version: string

  constructor(code: AirflowVersionError['code'], version: string, message: string) {
    super(message)
    this.code = code
    this.version = version
  }
}

/** Major, minor, patch; the patch of a whole line is infinite. */
export type Version = readonly [number, number, number]

export interface Provider {
  readonly version: string
  readonly generation: ProviderGeneration
  /** HTTP requests of the first look-up of a backend instance that logs in with AppRole. */
  readonly requestsPerLookup: number
  /** HTTP requests of each further look-up of the same instance. */
  readonly requestsPerRepeat: number
}

/** @throws {AirflowVersionError} */
export function providerOf(version: string): Provider {
  const parsed = parseVersion(version, 'provider')
  const cheap = isAtLeast(parsed, [4, 8, 1])
  return {
    version,
    generation: isAtLeast(parsed, [4, 7, 2]) ? 'json' : 'constructor',
    requestsPerLookup: cheap ? 2 : 4,
    requestsPerRepeat: cheap ? 1 : 2,
  }
}

/** The first provider whose VaultBackend logs in with a JWT. All that Plenum knows log in with Kubernetes. */
export const FIRST_WITH_JWT = '4.5.0'

/** @throws {AirflowVersionError} */
export function logsInWithJwt(provider: string): boolean {
  return isAtLeast(parseVersion(provider, 'provider'), parseVersion(FIRST_WITH_JWT, 'provider'))
}

/**
 * Whether the provider takes a list of folders as `connections_path` and `variables_path`. With an older one a list
 * stops every command of Airflow, so a version that cannot be read gets none either.
 */
export function takesPathLists(provider: string): boolean {
  try {
    return isAtLeast(parseVersion(provider, 'provider'), [4, 8, 0])
  } catch (error) {
    if (error instanceof AirflowVersionError) return false
    throw error
  }
}

const OLDEST = { airflow: [2, 0, 0], provider: [2, 0, 0] } as const
const NAMES = { airflow: 'Airflow', provider: 'apache-airflow-providers-hashicorp' } as const
const EXAMPLES = { airflow: '3.3 or 3.3.2', provider: '4.8 or 4.8.4' } as const

/** @throws {AirflowVersionError} */
export function parseVersion(text: string, what: keyof typeof NAMES): Version {
  const [, major, minor, patch] = /^(\d{1,4})\.(\d{1,4})(?:\.(\d{1,4}))?$/.exec(text.trim()) ?? []
  if (major === undefined || minor === undefined) {
    throw new AirflowVersionError(
      'airflow-version-unreadable',
      text,
      `${JSON.stringify(text)} is not a version of ${NAMES[what]}: write it as ${EXAMPLES[what]}`,
    )
  }
  const version: Version = [
    Number(major),
    Number(minor),
    patch === undefined ? Number.POSITIVE_INFINITY : Number(patch),
  ]
  if (isAtLeast(version, OLDEST[what])) return version
  throw new AirflowVersionError(
    'airflow-version-unsupported',
    text,
    `${NAMES[what]} ${text} is too old: 2.0.0 is the oldest that Plenum knows`,
  )
}

/** `2.11.0` for `2.11.0rc1` and `2.11.0+astro.3`. Undefined unless `parseVersion` accepts that release. */
export function supportedRelease(text: string | undefined, what: keyof typeof NAMES): string | undefined {
  const [release = ''] = /^\d+\.\d+(?:\.\d+)?/.exec(text ?? '') ?? []
  try {
    parseVersion(release, what)
    return release
  } catch (error) {
    if (error instanceof AirflowVersionError) return undefined
    throw error
  }
}

export function isAtLeast(version: Version, floor: Version): boolean {
  const [major, minor, patch] = version
  if (major !== floor[0]) return major > floor[0]
  if (minor !== floor[1]) return minor > floor[1]
  return patch >= floor[2]
}

/** Releases that read secrets differently from the earlier ones of their line. */
const TURNS: Readonly<Record<keyof typeof NAMES, readonly Version[]>> = {
  airflow: [
    [2, 6, 2],
    [3, 3, 2],
  ],
  provider: [
    [3, 4, 2],
    [3, 7, 1],
    [4, 7, 2],
    [4, 8, 1],
  ],
}

/**
 * Shortens 2.9.3 to `2.9`, so that the next patch release does not make it wrong. Keeps the whole version if the newest
 * 2.9 reads secrets differently.
 */
export function briefVersion(text: string, what: keyof typeof NAMES): string {
  const [major, minor, patch] = parseVersion(text, what)
  const isLikeNewest = TURNS[what].every((turn) => turn[0] !== major || turn[1] !== minor || patch >= turn[2])
  return isLikeNewest ? `${major}.${minor}` : text
}

/** Warns of what this combination of versions costs or breaks. */
export function versionWarnings(airflow: string, provider: string): string[] {
  const airflowVersion = parseVersion(airflow, 'airflow')
  const providerVersion = parseVersion(provider, 'provider')
  const warnings: string[] = []
  const needed = isAtLeast(providerVersion, [4, 4, 0])
    ? '2.11'
    : isAtLeast(providerVersion, [4, 2, 0])
      ? '2.10'
      : undefined
  if (needed !== undefined && !isAtLeast(airflowVersion, parseVersion(`${needed}.0`, 'airflow')))
    warnings.push(`provider ${provider} needs Airflow ${needed} or newer`)
  const { requestsPerLookup } = providerOf(provider)
  // The Task SDK of 3.0 to 3.3.1 builds a new backend for every look-up.
  if (isAtLeast(airflowVersion, [3, 0, 0]) && !isAtLeast(airflowVersion, [3, 3, 2]))
    warnings.push(
      `Airflow ${airflow} logs in to Vault again for every secret that a task reads, ${requestsPerLookup} requests each time with provider ${provider}; Airflow 3.3.2 with provider 4.8.1 makes 2 for the first and 1 for each other`,
    )
  else if (requestsPerLookup !== 2)
    warnings.push(
      `provider ${provider} makes 4 requests for the first secret of a process and 2 for each other; from 4.8.1 on it makes 2 and 1`,
    )
  const [major, minor, patch] = providerVersion
  if (major === 4 && minor === 7 && patch === Number.POSITIVE_INFINITY)
    warnings.push(
      `provider ${provider} can be 4.7.1, which reads the fields of a connection as they are, or 4.7.2, which reads them as JSON; declare the full version`,
    )
  if (!isAtLeast(airflowVersion, [2, 10, 0]))
    warnings.push(`Airflow ${airflow} is older than those that Plenum is tested with (2.11 and 3.3)`)
  if (isAtLeast(airflowVersion, [3, 4, 0]))
    warnings.push(`Airflow ${airflow} is newer than those that Plenum is tested with (2.11 and 3.3)`)
  if (isAtLeast(providerVersion, [4, 9, 0]))
    warnings.push(`provider ${provider} is newer than those that Plenum is tested with (4.7 and 4.8)`)
  return warnings
}
