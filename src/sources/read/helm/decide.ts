/**
 * Chooses among several definitions of one environment variable in Helm values. Plenum imports the value that Airflow
 * tasks would see.
 *
 * Tasks run in the workers, so `workers.env` has the highest priority. It is followed by `extraEnv`, `secret`, `env`
 * and `extraEnvFrom`, in that order. The lists of other components, such as `scheduler.env`, come last.
 */
import type { Sensitive } from '../../../base/sensitive/index.ts'
import type { Finding, Note } from '../found.ts'
import type {
  ChartVariable,
  ChartVariables,
  ChartVariableValue,
  SecretOrConfigMap,
  Key,
} from './container-variables.ts'
import { type LocatedNode } from './merge.ts'
import { formatYamlLocation } from '../yaml-file.ts'
import { groupBy } from '../../../base/collections/groups.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

export interface Decision {
  readonly given: ChartVariable
  readonly value: Sensitive<string>
  readonly notes: readonly Note[]
  /** Every definition of the variable, plus the Secret and ConfigMap keys that the definitions refer to. */
  readonly parts: readonly ChartVariable[]
  /**
   * Instructions for removing the variable by hand. Set only if Plenum cannot remove it from the files automatically.
   */
  readonly obstacle: string | undefined
}

/**
 * Chooses the value to import for each environment variable.
 *
 * `outer` holds the Secret and ConfigMap keys from Kubernetes manifests. Such a key is used only if a variable refers
 * to it, or if a container loads the whole Secret or ConfigMap. This function adds every referenced key to the
 * `reached` set.
 */
export function decide(
  { set, held, taken }: ChartVariables,
  outer: readonly Key[],
  reached: Set<ChartVariable>,
  findings: Finding[],
): Decision[] {
  const all = [...outer, ...held]
  const keys = new Map(all.map((given) => [keyOf(given.holder, given.name), given]))
  const resolved = set.map((given) => resolve(given, keys))
  const whole = new Map(taken.map(({ holder, prefix }) => [nameOf(holder), prefix]))
  const isGivenWhole = ({ holder }: ChartVariable): boolean => holder !== undefined && whole.has(nameOf(holder))
  const used = new Set([...resolved.flatMap(({ from }) => from ?? []), ...all.filter(isGivenWhole)])
  for (const key of used) reached.add(key)
  const asKeys = [
    ...outer.filter(isGivenWhole),
    ...held.filter((key) => (!used.has(key) && !isEmptied(key)) || isGivenWhole(key)),
  ].map((key) => ({ ...key, name: `${whole.get(nameOf(key.holder)) ?? ''}${key.name}` }))
  findings.push(...undefinedSourceFindings(taken, new Set(all.map(({ holder }) => nameOf(holder)))))
  const byName = groupBy([...asKeys, ...resolved.map((one) => one.given)], ({ name }) => name)
  const keyBehind = new Map(resolved.map(({ given, from }) => [given, from]))
  return [...byName.values()].flatMap((places) => {
    const won = winner(places, findings)
    if (won === undefined) return []
    // Collect the Secret and ConfigMap keys that this variable refers to. Skip any key that `extraEnvFrom` also loads:
    // that key is handled as a separate environment variable.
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

/** The clean-up leaves such keys for the pods of earlier revisions. */
function isEmptied({ value }: Key): boolean {
  return value.kind === 'text' && value.value.reveal() === ''
}

/** A variable's `path` starts with this prefix if the variable comes from a Kubernetes manifest. */
export const MANIFEST = 'manifest '
export const IN_MANIFEST =
  'once Airflow reads from Vault, remove the variable from the pods, then remove the key from the Secret; if the manifest is in Git, check the Git history for the value too'
const DIFFERS =
  'the chart sets this variable to different values, and Vault stores only one of them; remove the variable from the chart once the other values are no longer needed'
const UNREACHED =
  'the chart values do not pass this Secret or ConfigMap to any container; remove the key once you are sure that nothing else reads it'

/**
 * Returns an identifier for a Secret or ConfigMap. Whitespace is ignored, because `{{ .Release.Name }}` may be written
 * with or without spaces.
 */
function nameOf({ kind, name }: SecretOrConfigMap): string {
  return JSON.stringify([kind, name.replaceAll(/\s+/g, '')])
}

export function keyOf(holder: SecretOrConfigMap, key: string): string {
  return `${nameOf(holder)} ${key}`
}

interface Resolved {
  readonly given: ChartVariable
  /** The Secret or ConfigMap key that the variable refers to, if the files define it. */
  readonly from?: ChartVariable | undefined
}

function resolve(given: ChartVariable, keys: ReadonlyMap<string, ChartVariable>): Resolved {
  const { value } = given
  const from = value.kind === 'reference' ? keys.get(keyOf(value.holder, value.key)) : undefined
  return from === undefined ? { given } : { given: { ...given, value: from.value }, from }
}

/** Returns a finding for each `extraEnvFrom` item whose Secret or ConfigMap is not defined in the files. */
function undefinedSourceFindings(taken: ChartVariables['taken'], made: ReadonlySet<string>): Finding[] {
  return taken
    .filter(({ holder }) => !made.has(nameOf(holder)))
    .map(({ holder, placed }) =>
      referenceFinding(
        placed,
        undefined,
        `containers load their environment from the Kubernetes ${holder.kind} ${JSON.stringify(holder.name)}, but this file does not contain that ${holder.kind}'s values`,
      ),
    )
}

function referenceFinding(placed: LocatedNode, id: string | undefined, text: string): Finding {
  return {
    severity: 'warning',
    code: 'import-helm-reference',
    where: formatYamlLocation(placed),
    id,
    text,
    hint: `include the Secret in the import: \`kubectl get secret NAME -o yaml | ${commandLine('import helm FILE -')}\``,
  }
}

function winner(all: readonly ChartVariable[], findings: Finding[]): Omit<Decision, 'parts' | 'obstacle'> | undefined {
  const given = all.toSorted((one, other) => rank(one.path) - rank(other.path)).at(-1)
  if (given === undefined) return undefined
  if (given.value.kind === 'unreadable') {
    findings.push(given.value.finding)
    return undefined
  }
  const others = all.filter((one) => one !== given)
  const equal = others.filter((one) => isSame(one.value, given.value))
  // Secrets backend settings are expected to differ between the workers of different teams, so do not warn about them.
  const isBackend = /^AIRFLOW__(?:SECRETS__|WORKERS__SECRETS_)BACKEND/.test(given.name)
  for (const other of others.filter((one) => !isBackend && !equal.includes(one))) findings.push(differs(given, other))
  const { value } = given
  if (value.kind === 'reference') {
    // Do not report an Airflow setting that is stored in a Kubernetes Secret. That is the right place for it.
    if (given.name.startsWith('AIRFLOW__')) return undefined
    const { kind, name } = value.holder
    const text = `the value is stored in the Kubernetes ${kind} ${JSON.stringify(name)}, not in this file`
    findings.push(referenceFinding(given.placed, given.name, text))
    return undefined
  }
  const also = equal.map(
    ({ placed }): Note => ({ kind: 'dialect', text: `also set at ${formatYamlLocation(placed)} with the same value` }),
  )
  return { given, value: value.value, notes: [...value.notes, ...also] }
}

/** Returns the priority of a definition. The highest priority wins, and the last definition wins a tie. */
function rank(path: string): number {
  const own = path.replace(/^airflow\./, '')
  if (/^workers\.(?:celery\.|kubernetes\.)?env$/.test(own)) return 5
  if (own === 'extraEnv') return 4
  if (own === 'secret') return 3
  if (own === 'env' || own === `${MANIFEST}env`) return 2
  return /^extra(?:Secrets|ConfigMaps)\./.test(own) || own.startsWith(MANIFEST) ? 1 : 0
}

function isSame(one: ChartVariableValue, other: ChartVariableValue): boolean {
  if (one.kind === 'text' && other.kind === 'text') return one.value.reveal() === other.value.reveal()
  if (one.kind === 'reference' && other.kind === 'reference') {
    return keyOf(one.holder, one.key) === keyOf(other.holder, other.key)
  }
  return false
}

function differs(given: ChartVariable, other: ChartVariable): Finding {
  return {
    severity: 'warning',
    code: 'import-helm-differs',
    where: formatYamlLocation(other.placed),
    id: given.name,
    text: `${other.path} and ${given.path} have different values for this variable; Plenum imports the value that tasks use, from ${formatYamlLocation(given.placed)}`,
    hint: 'if you need both values, rename one of the variables, because Vault stores one value per name',
  }
}
