/**
 * Decides between several places of the values that set one name: the value that tasks get is imported.
 *
 * In a container the last setting of a name wins, in this order: secrets and config maps that are passed as a whole
 * (`extraEnvFrom`), `env`, `secret`, `extraEnv`, the component's own `env`. Tasks run in the workers, so the `env` of
 * any other component counts least here.
 */
import type { Sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, Note } from '../found.ts'
import type { Given, GivenValues, GivenValue, Holder, Key } from './container-variables.ts'
import { type Placed } from './merge.ts'
import { placedAt } from '../yaml-file.ts'
import { groupBy } from '../../../base/collections/groups.ts'

export interface Decision {
  readonly given: Given
  readonly value: Sensitive<string>
  readonly notes: readonly Note[]
  /** Every entry that sets the name, and the keys that these refer to. */
  readonly parts: readonly Given[]
  /** Why a clean-up cannot remove it. */
  readonly obstacle: string | undefined
}

/** `outer` has the keys of manifests, which count only where something refers to them. They are added to `reached`. */
export function decide(
  { set, held, taken }: GivenValues,
  outer: readonly Key[],
  reached: Set<Given>,
  findings: Finding[],
): Decision[] {
  const all = [...outer, ...held]
  const keys = new Map(all.map((given) => [keyOf(given.holder, given.name), given]))
  const resolved = set.map((given) => resolve(given, keys))
  const whole = new Map(taken.map(({ holder, prefix }) => [nameOf(holder), prefix]))
  const isGivenWhole = ({ holder }: Given): boolean => holder !== undefined && whole.has(nameOf(holder))
  const used = new Set([...resolved.flatMap(({ from }) => from ?? []), ...all.filter(isGivenWhole)])
  for (const key of used) reached.add(key)
  const asKeys = [...outer.filter(isGivenWhole), ...held.filter((key) => !used.has(key) || isGivenWhole(key))].map(
    (key) => ({ ...key, name: `${whole.get(nameOf(key.holder)) ?? ''}${key.name}` }),
  )
  findings.push(...outside(taken, new Set(all.map(({ holder }) => nameOf(holder)))))
  const byName = groupBy([...asKeys, ...resolved.map((one) => one.given)], ({ name }) => name)
  const keyBehind = new Map(resolved.map(({ given, from }) => [given, from]))
  return [...byName.values()].flatMap((places) => {
    const won = winner(places, findings)
    if (won === undefined) return []
    // A key that containers also get under its own name is another variable.
    const behind = places.flatMap((one) => keyBehind.get(one) ?? []).filter((key) => !isGivenWhole(key))
    const parts = [...new Set([...places, ...behind])]
    const obstacles = [
      parts.some(({ path }) => path.startsWith(MANIFEST)) && IN_MANIFEST,
      places.some(({ value }) => !isSame(value, won.given.value)) && DIFFERS,
      places.some((one) => one.holder !== undefined && !isGivenWhole(one)) && UNREACHED,
    ]
    return { ...won, parts, obstacle: obstacles.find((text) => text !== false) }
  })
}

/** The paths of what is read from a manifest begin with it. */
export const MANIFEST = 'manifest '
export const IN_MANIFEST =
  'once Airflow reads Vault, remove the variable from its pods, then the key from its Secret; look into the history of a committed manifest too'
const DIFFERS =
  'the values set it to different values, and Vault has only one: remove them when the other is not needed'
const UNREACHED =
  'these values give its Secret or ConfigMap to no container: remove the key when you know that nothing else reads it'

/** Identifies a secret or config map. Blanks do not count, because people write `{{ .Release.Name }}` also without. */
function nameOf({ kind, name }: Holder): string {
  return JSON.stringify([kind, name.replaceAll(/\s+/g, '')])
}

export function keyOf(holder: Holder, key: string): string {
  return `${nameOf(holder)} ${key}`
}

interface Resolved {
  readonly given: Given
  /** The entry of the chart's own secrets that it refers to. */
  readonly from?: Given | undefined
}

function resolve(given: Given, keys: ReadonlyMap<string, Given>): Resolved {
  const { value } = given
  const from = value.kind === 'reference' ? keys.get(keyOf(value.holder, value.key)) : undefined
  return from === undefined ? { given } : { given: { ...given, value: from.value }, from }
}

/** Findings for secrets that are imported as a whole and are not made by these values. */
function outside(taken: GivenValues['taken'], made: ReadonlySet<string>): Finding[] {
  return taken
    .filter(({ holder }) => !made.has(nameOf(holder)))
    .map(({ holder, placed }) =>
      referenceFinding(
        placed,
        undefined,
        `every key of the Kubernetes ${holder.kind} ${JSON.stringify(holder.name)} is given to the containers; its values are not in this file`,
      ),
    )
}

function referenceFinding(placed: Placed, id: string | undefined, text: string): Finding {
  return {
    severity: 'warning',
    code: 'import-helm-reference',
    where: placedAt(placed),
    id,
    text,
    hint: 'give the Secret too: `kubectl get secret NAME -o yaml | plenum import helm FILE -`',
  }
}

function winner(all: readonly Given[], findings: Finding[]): Omit<Decision, 'parts' | 'obstacle'> | undefined {
  const given = all.toSorted((one, other) => rank(one.path) - rank(other.path)).at(-1)
  if (given === undefined) return undefined
  if (given.value.kind === 'unreadable') {
    findings.push(given.value.finding)
    return undefined
  }
  const others = all.filter((one) => one !== given)
  const equal = others.filter((one) => isSame(one.value, given.value))
  // Each team's workers have settings of their own.
  const isBackend = /^AIRFLOW__(?:SECRETS__|WORKERS__SECRETS_)BACKEND/.test(given.name)
  for (const other of others.filter((one) => !isBackend && !equal.includes(one))) findings.push(differs(given, other))
  const { value } = given
  if (value.kind === 'reference') {
    // A setting of Airflow itself is where it should be, and needs no finding.
    if (given.name.startsWith('AIRFLOW__')) return undefined
    const { kind, name } = value.holder
    const text = `its value lies in the Kubernetes ${kind} ${JSON.stringify(name)}, and not in this file`
    findings.push(referenceFinding(given.placed, given.name, text))
    return undefined
  }
  const also = equal.map(
    ({ placed }): Note => ({ kind: 'dialect', text: `it is also at ${placedAt(placed)}, with the same value` }),
  )
  return { given, value: value.value, notes: [...value.notes, ...also] }
}

/** How much a place counts. The highest wins; of equal ones the last. */
function rank(path: string): number {
  const own = path.replace(/^airflow\./, '')
  if (/^workers\.(?:celery\.|kubernetes\.)?env$/.test(own)) return 5
  if (own === 'extraEnv') return 4
  if (own === 'secret') return 3
  if (own === 'env' || own === `${MANIFEST}env`) return 2
  return /^extra(?:Secrets|ConfigMaps)\./.test(own) || own.startsWith(MANIFEST) ? 1 : 0
}

function isSame(one: GivenValue, other: GivenValue): boolean {
  if (one.kind === 'text' && other.kind === 'text') return one.value.reveal() === other.value.reveal()
  if (one.kind === 'reference' && other.kind === 'reference') {
    return keyOf(one.holder, one.key) === keyOf(other.holder, other.key)
  }
  return false
}

function differs(given: Given, other: Given): Finding {
  return {
    severity: 'warning',
    code: 'import-helm-differs',
    where: placedAt(other.placed),
    id: given.name,
    text: `${other.path} has another value for it than ${given.path} at ${placedAt(given.placed)}, which tasks get and which is imported`,
    hint: 'if both are needed, give one of them another name: Vault has one value for a name',
  }
}
