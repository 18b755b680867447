/**
 * Finds files that belong to another environment. For example, `.env.dev` and `.env.prod` set the same variables to
 * different values, and `-e` selects one of them. Pure.
 *
 * Invariant: a file with no environment in its name, such as `.env.local`, belongs to every environment. If the user
 * has not selected an environment, a lone `.env.prod` also belongs to every environment.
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
 * Returns the files that belong to an environment other than `chosen`. If `chosen` is `dev`, the user may simply have
 * omitted `-e`. In that case, files are returned only if the file names mention more than one environment.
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
