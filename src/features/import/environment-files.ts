/**
 * Finds files to skip because they belong to another environment, such as `.env.dev` in an import with `-e prod`. Pure.
 *
 * Invariant: a file is skipped only if its name includes an environment (`local` does not count as one). Without `-e`,
 * a file such as `.env.prod` is skipped only if the folder also has files for a different environment.
 */

/** Maps common environment names to a canonical name, such as `develop` to `dev`. */
const ENVIRONMENT_ALIASES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    dev: ['dev', 'develop', 'development'],
    test: ['test', 'testing'],
    qa: ['qa'],
    uat: ['uat'],
    staging: ['staging', 'stage', 'stg'],
    prod: ['prod', 'production', 'prd', 'live'],
  }).flatMap(([word, all]) => all.map((one): [string, string] => [one, word])),
)

export interface OtherEnvironmentFile {
  readonly name: string
  /** The environment, as spelled in the file name. */
  readonly environment: string
}

/**
 * Returns the files that belong to an environment other than `chosen`. `dev` is a special case, because it is also the
 * default when `-e` is omitted. For `dev`, the result is empty unless the file names mention at least two environments.
 */
export function otherEnvironmentFiles(names: readonly string[], chosen: string): readonly OtherEnvironmentFile[] {
  const meant = (environment: string): string => ENVIRONMENT_ALIASES.get(environment) ?? environment
  const found = names.flatMap((name): OtherEnvironmentFile[] => {
    const environment = name.split(/[-_.]/).find((part) => ENVIRONMENT_ALIASES.has(part) || part === chosen)
    return environment === undefined ? [] : [{ name, environment }]
  })
  const isChosen = chosen !== 'dev' || new Set(found.map(({ environment }) => meant(environment))).size > 1
  return isChosen ? found.filter(({ environment }) => meant(environment) !== meant(chosen)) : []
}
