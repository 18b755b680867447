/**
 * Determines the capitalization of an id that comes from an environment variable name. `AIRFLOW_VAR_TIDE_TABLE` could
 * mean `tide_table` or `Tide_Table`, and Vault paths are case-sensitive. No side effects.
 *
 * Spellings are collected from plenum.yaml, from import sources that preserve case, and from the DAGs. Each spelling
 * gets its own entry. Those from plenum.yaml come first, so that repeating an import finds the same entries. If no
 * spelling is found, `--spelling` decides, and defaults to lower case.
 */
import type { FoundEntry } from './found.ts'
import type { SelectOptions, SpellingRules } from './selection.ts'

/** One capitalization of an id, such as `Tide_Table`, and why it was chosen. */
export interface Spelling {
  readonly id: string
  /** The reason for this spelling, as shown to the user. Undefined if there was no choice. */
  readonly because?: string
}

export type Speller = (found: FoundEntry, kind: 'connection' | 'variable') => readonly [Spelling, ...Spelling[]]

const LOWER: SpellingRules = { asked: new Map(), otherwise: 'lower' }

/** Creates a function that returns the spellings of an entry's id. `all` contains the entries of all sources. */
export function createSpeller(
  all: readonly FoundEntry[],
  options: Pick<SelectOptions, 'declared' | 'spelling'>,
): Speller {
  const { asked, otherwise } = options.spelling ?? LOWER
  /** The known spellings, keyed by kind and upper-cased id. */
  const known = new Map<string, Map<string, string>>()
  const learn = (kind: string, id: string, because: string): void => {
    const address = `${kind}:${id.toUpperCase()}`
    const spellings = known.get(address) ?? new Map<string, string>()
    known.set(address, spellings.set(id, spellings.get(id) ?? because))
  }
  for (const address of options.declared.keys()) {
    const colon = address.indexOf(':')
    learn(address.slice(0, colon), address.slice(colon + 1), 'plenum.yaml uses this spelling')
  }
  for (const { kind, id, environmentName, origin } of all)
    if (environmentName === undefined) learn(kind, id, `${origin.where} uses this spelling`)

  return (found, kind) => {
    const { id, environmentName } = found
    const upperCase = id.toUpperCase()
    const lower = id.toLowerCase()
    if ((found.kind !== 'name' && environmentName === undefined) || upperCase === lower) return [{ id }]
    const uses = [...(asked.get(upperCase) ?? [])].map(([one, file]) => [one, `${file} uses this spelling`] as const)
    const spellings = new Map([...(known.get(`${kind}:${upperCase}`) ?? []), ...uses])
    const [first, ...rest] = [...spellings].map(([one, because]): Spelling => ({ id: one, because }))
    if (first !== undefined) return [first, ...rest]
    return otherwise === 'lower'
      ? [
          {
            id: lower,
            because: `cannot determine the id's capitalization, so lower case is assumed; pass --spelling upper to import it as ${upperCase}`,
          },
        ]
      : [
          {
            id: upperCase,
            because: `cannot determine the id's capitalization, so upper case is assumed; pass --spelling lower to import it as ${lower}`,
          },
        ]
  }
}
