/** Makes a plan keep what plenum.yaml does not declare, because another git branch may. Pure. */
import { OPTION_RULE } from '../../hub/access/access-policies.ts'
import { type Hub, layoutPolicies, teamCiName, URI_FIELD } from '../../hub/index.ts'
import { addressOf, idOf, isEntry, isSettings } from './address.ts'
import type { Actual, Change, Desired, Plan } from './plan.ts'
import { ENV_VARS_RULE, ENV_FOLDER_RULE } from '../../hub/access/env-var-rules.ts'

/** Sets `kept` to the undeclared fields of each entry, and to the undeclared rules of each policy. */
export function withUndeclaredParts(hub: Hub, desired: readonly Desired[], actual: readonly Actual[]): Desired[] {
  const live = actual.filter(isEntry).filter(({ managed, deleted, keptBy }) => managed && !deleted && !keptBy)
  const fields = new Map(live.map((one) => [one.address, [...one.fields.keys()]]))
  const rules = new Map(actual.filter(isSettings).map((one) => [one.address, one.managed && one.settings['rules']]))
  const declared = new Map(hub.entries.map((one) => [addressOf(one.kind, one.id), [...one.fields.keys()]]))
  return desired.map((one) => {
    if (isEntry(one)) {
      const names = declared.get(one.address) ?? []
      const others =
        fields.get(one.address)?.filter((field) => !names.some((name) => overlaps(one.kind, name, field))) ?? []
      return { ...one, kept: [...(one.kept ?? []), ...others] }
    }
    const [wanted, stored] = [one.settings['rules'], rules.get(one.address)]
    // A team's pipeline policy records what the team shares, so it must be exact.
    if (typeof wanted !== 'string' || typeof stored !== 'string' || idOf(one.address).startsWith(teamCiName(hub, '')))
      return one
    const [own, there] = [blocksOf(wanted), blocksOf(stored)]
    const kept = otherRules(own, there)
    const isSame = [...own, ...kept].sort().join() === there.toSorted().join()
    return { ...one, kept, settings: { rules: isSame ? stored : withRules(wanted, kept) } }
  })
}

/** Keeps each policy's rule for these paths under `data/`. */
export function withRulesFor(
  paths: readonly string[],
  desired: readonly Desired[],
  actual: readonly Actual[],
): Desired[] {
  const rules = new Map(actual.filter(isSettings).map((one) => [one.address, one.managed && one.settings['rules']]))
  return desired.map((one) => {
    const [wanted, stored] = [isEntry(one) ? undefined : one.settings['rules'], rules.get(one.address)]
    if (isEntry(one) || typeof wanted !== 'string' || typeof stored !== 'string') return one
    const isKept = (block: string): boolean =>
      !block.includes('"deny"') && paths.some((path) => block.includes(`/data/${path}" {`))
    const kept = blocksOf(stored).filter(isKept)
    return { ...one, kept, settings: { rules: withRules(wanted, kept) } }
  })
}

/** A URI stands for all of a connection's fields, and a nested key for its parents and children. */
function overlaps(kind: string, name: string, field: string): boolean {
  const isUri = kind === 'connection' && [name, field].some((one) => one === URI_FIELD || one === 'conn_uri')
  return isUri || `${field}.`.startsWith(`${name}.`) || name.startsWith(`${field}.`)
}

const blocksOf = (policy: string): string[] => policy.trimEnd().split('\n\n')

/** Returns the stored rules that Plenum wrote for single paths and variables' folders that `own` lacks. A hand-written rule is drift. */
function otherRules(own: readonly string[], stored: readonly string[]): string[] {
  const lines = new Set([`# ${ENV_VARS_RULE}`, ...own.flatMap((block) => block.split('\n', 2))])
  return stored.filter((block) => {
    const [why = '', path = ''] = block.split('\n', 2)
    const isPlenums = lines.has(why) || why.startsWith(`# ${OPTION_RULE}`)
    const isKept = (isPlenums && /^path "[^*+]+"/.test(path)) || why === `# ${ENV_FOLDER_RULE}`
    return isKept && !lines.has(path)
  })
}

export function withRules(policy: string, kept: readonly string[] = []): string {
  return policy + kept.map((block) => `\n${block}\n`).join('')
}

/** Still deletes a declared entry's surplus copies, and the roles whose presence says how teams are laid out. */
export function withoutDeletions(hub: Hub, plan: Plan, desired: readonly Desired[]): Plan {
  const declared = new Set(desired.map(({ address }) => address))
  const isOwn = ({ address }: Pick<Change, 'address'>): boolean =>
    declared.has(address) || layoutPolicies(hub).includes(idOf(address))
  return {
    ...plan,
    changes: plan.changes.filter((one) => one.action !== 'delete' || isOwn(one)),
    keepsUndeclared: true,
  }
}
