/**
 * Decides how an id is spelled that comes from the name of an environment variable. Such a name is in capitals and does
 * not show whether DAGs ask for `tide_table` or `Tide_Table`, but Vault finds only the exact spelling. Pure.
 *
 * The id gets an entry for each spelling that somebody needs: those that plenum.yaml declares, those of other sources
 * that keep the case, and those that the DAGs use. If there is none, it gets one entry, in lower case unless the call
 * says otherwise. Declared spellings come first, so that the same import finds the same entries again.
 */
import type { FoundEntry } from './found.ts'
import type { SelectOptions, SpellingRules } from './selection.ts'

/** An id, and why it is spelled so. */
export interface Spelling {
  readonly id: string
  /** Why it is spelled so, for people. Undefined where there is no choice. */
  readonly because?: string
}

export type Speller = (found: FoundEntry, kind: 'connection' | 'variable') => readonly [Spelling, ...Spelling[]]

const LOWER: SpellingRules = { asked: new Map(), otherwise: 'lower' }

/** `all`: everything that the sources hold. */
export function spellerOf(all: readonly FoundEntry[], options: Pick<SelectOptions, 'declared' | 'spelling'>): Speller {
  const { asked, otherwise } = options.spelling ?? LOWER
  /** The known spellings, by kind and by the id in capitals. */
  const known = new Map<string, Map<string, string>>()
  const learn = (kind: string, id: string, because: string): void => {
    const address = `${kind}:${id.toUpperCase()}`
    const spellings = known.get(address) ?? new Map<string, string>()
    known.set(address, spellings.set(id, spellings.get(id) ?? because))
  }
  for (const address of options.declared.keys()) {
    const colon = address.indexOf(':')
    learn(address.slice(0, colon), address.slice(colon + 1), 'plenum.yaml spells it so')
  }
  for (const { kind, id, environmentName, origin } of all)
    if (environmentName === undefined) learn(kind, id, `${origin.where} spells it so`)

  return (found, kind) => {
    const { id, environmentName } = found
    const capitals = id.toUpperCase()
    const lower = id.toLowerCase()
    if ((found.kind !== 'name' && environmentName === undefined) || capitals === lower) return [{ id }]
    const uses = [...(asked.get(capitals) ?? [])].map(([one, file]) => [one, `${file} spells it so`] as const)
    const spellings = new Map([...(known.get(`${kind}:${capitals}`) ?? []), ...uses])
    const [first, ...rest] = [...spellings].map(([one, because]): Spelling => ({ id: one, because }))
    if (first !== undefined) return [first, ...rest]
    return otherwise === 'lower'
      ? [{ id: lower, because: `no source shows its upper and lower case; --spelling upper imports it as ${capitals}` }]
      : [{ id: capitals, because: `no source shows its upper and lower case; --spelling lower imports it as ${lower}` }]
  }
}
