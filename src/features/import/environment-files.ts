/**
 * Finds files that belong to another environment: `.env.dev` and `.env.prod` have the same names with different values,
 * and `-e` chooses between them. Pure.
 *
 * Invariant: a file whose name has no environment, such as `.env.local`, belongs to every environment. So does a single
 * `.env.prod` if nobody has chosen an environment.
 */

/** Maps each common name of an environment to one name that stands for all of them: `develop` to `dev`. */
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

export interface OfOther {
  readonly name: string
  /** As it is written in the file's name. */
  readonly environment: string
}

/**
 * The file names that belong to another environment than the chosen one. `dev` is the default of `-e`, so it only
 * counts as chosen if there are files of several environments.
 */
export function ofOtherEnvironments(names: readonly string[], chosen: string): readonly OfOther[] {
  const meant = (environment: string): string => ENVIRONMENT_ALIASES.get(environment) ?? environment
  const found = names.flatMap((name): OfOther[] => {
    const environment = name.split(/[-_.]/).find((part) => ENVIRONMENT_ALIASES.has(part) || part === chosen)
    return environment === undefined ? [] : [{ name, environment }]
  })
  const isChosen = chosen !== 'dev' || new Set(found.map(({ environment }) => meant(environment))).size > 1
  return isChosen ? found.filter(({ environment }) => meant(environment) !== meant(chosen)) : []
}
