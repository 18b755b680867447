/** Chooses the Airflow and provider versions of a new hub. Pure. */
import { AirflowVersionError, briefVersion } from '../../airflow/index.ts'
import { chooseVersions } from '../../sources/read/index.ts'

/** A place that may tell the versions. */
export interface VersionSource {
  readonly name: string
  readonly airflow: string | undefined
  readonly provider: string | undefined
}

export interface FoundVersion {
  readonly version: string
  /** Undefined if the version is assumed. */
  readonly source: string | undefined
}

export type FoundVersions = Readonly<Record<'airflow' | 'provider', FoundVersion>>

/** The first source with a supported version wins. The default provider is the one in that Airflow's image. */
export function findVersions(sources: readonly VersionSource[]): FoundVersions {
  const first = (of: keyof FoundVersions): FoundVersion | undefined =>
    sources.flatMap((source) => {
      const version = supported(source[of], of)
      return version === undefined ? [] : [{ version, source: source.name }]
    })[0]
  const [airflow, provider] = [first('airflow'), first('provider')]
  const chosen = chooseVersions([], { airflow: airflow?.version, provider: provider?.version })
  return {
    airflow: { version: briefVersion(chosen.airflow, 'airflow'), source: airflow?.source },
    provider: { version: briefVersion(chosen.provider, 'provider'), source: provider?.source },
  }
}

/** Drops a suffix such as `rc1` or `+astro.2`. */
function supported(text: string | undefined, of: keyof FoundVersions): string | undefined {
  const [version = ''] = /^\d+\.\d+(?:\.\d+)?/.exec(text ?? '') ?? []
  try {
    briefVersion(version, of)
    return version
  } catch (error) {
    if (error instanceof AirflowVersionError) return undefined
    throw error
  }
}
