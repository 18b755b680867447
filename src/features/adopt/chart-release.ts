/** Finds out about the Helm release of an adoption: its name, and whether Vault has the values of its own Secrets. */
import { NotEditable, type VaultTarget } from '../../hub/index.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import { checkAuthMethods } from '../../core/kubernetes/auth-setup.ts'
import { BUILT_IN_OPTIONS, variableOfOption } from '../../core/kubernetes/chart.ts'
import { type Kubectl, requestedKubectl } from '../../core/kubernetes/kubectl.ts'
import { placeOfRelease, type ReleaseOptions } from '../../core/kubernetes/release.ts'
import { readSecretKey, readWorkloads, type Workload } from '../../core/kubernetes/workloads.ts'
import type { Plan } from '../../core/plan/index.ts'
import { HUB_FILE, type OpenHub } from '../../core/runtime/open-hub.ts'
import type { Store } from '../../sources/clean-up/index.ts'
import type { ImportHub } from '../import/index.ts'
import { chartValues } from './model/chart-files.ts'
import { type VaultOptions, withVaultOptions } from './model/chart-logins.ts'
import { someOf } from './model/step.ts'
import type { Project } from './project.ts'

export interface ChartOptions extends VaultOptions, ReleaseOptions {
  /** How pods log in. Default: `kubernetes` with `vaultAddress`, else what plenum.yaml says. */
  readonly login?: 'kubernetes' | 'approle' | undefined
  /** Consent to read the release through the user's kubectl. Naming a context is consent too. */
  readonly kubectl?: boolean | undefined
  readonly kubeContext?: string | undefined
  readonly airflowVersion?: string | undefined
  readonly signal: AbortSignal
}

export interface ReleaseFacts {
  readonly name: string
  readonly namespace: string
  /** Whether nothing names the release or its namespace. */
  readonly isGuess: boolean
  /** By option of Airflow: how the value in Vault compares with the release's. Empty without kubectl. */
  readonly options: ReadonlyMap<string, 'same' | 'different' | 'absent'>
}

/** The flags that only a chart takes, as they were given. */
export function chartFlags(options: Omit<ChartOptions, 'signal'>): [flag: string, value: string][] {
  const names = ['vaultAddress', 'airflowAddress', 'release', 'namespace', 'login', 'teams', 'kubeContext'] as const
  return names.flatMap((name) => {
    const value = options[name]
    return value === undefined ? [] : [[`--${name.replace(/[A-Z]/, '-$&').toLowerCase()}`, value]]
  })
}

/** Changes the text of plenum.yaml as the flags say, before the hub is opened. */
export function amendHub(options: ChartOptions): (text: string, isNew: boolean) => string {
  for (const [flag, value] of chartFlags(options))
    if (flag.endsWith('-address') && !(/^https?:\/\/[^\s@]+$/.test(value) && URL.canParse(value)))
      throw wrongCall(`${flag} takes a URL without a login, such as https://vault.example.com:8200`)
  return (text, isNew) => {
    try {
      return withVaultOptions(text, options, isNew)
    } catch (error) {
      if (!(error instanceof NotEditable)) throw error
      throw wrongCall(`${HUB_FILE} cannot take the environment: ${error.message}`, 'add it there by hand')
    }
  }
}

/** Refuses a call that would leave a plenum.yaml which does not fit the release, and values that cannot be read. @throws {CommandError | NotEditable} */
export function requireFitting(
  { draft, deployment }: Project,
  { hub, target, environment }: OpenHub,
  { doubts }: ImportHub,
  options: ChartOptions,
): void {
  chartValues(draft, deployment)
  const { vaultAddress, teams, login } = options
  if (
    vaultAddress !== undefined &&
    (target.kind === 'embedded' || new URL(target.address).href !== new URL(vaultAddress).href)
  )
    throw wrongCall(`the environment ${environment} has another Vault`, 'name a new environment with -e')
  const [twin] = [...hub.environments].find(([name, other]) => name !== environment && isSameVault(target, other)) ?? []
  if (twin !== undefined)
    throw wrongCall(
      `the environment ${twin} has the same Vault, so both would have the same entries and roles`,
      'give each environment a Vault or a Vault namespace of its own',
    )
  if (teams !== undefined && hub.teams === undefined)
    throw wrongCall(`--teams is for a new ${HUB_FILE}`, 'docs/teams.md shows how to move an existing hub')
  if (login === 'approle' && target.kind === 'remote' && target.airflowAuth !== undefined)
    throw wrongCall(`${HUB_FILE} has airflow_auth for ${environment}`, 'remove that key, or leave out --login')
  if (target.kind === 'embedded' && (doubts.length > 0 || chartFlags(options).length > 0))
    throw wrongCall(NO_EMBEDDED, `name your Vault: \`${WITH_VAULT}\``)
  if (doubts.length > 0 && deployment.chart?.isOfficial === true && options.airflowVersion === undefined)
    throw wrongCall(
      "the values do not show one version of Airflow, on which the chart's accounts depend",
      'name it with --airflow-version',
    )
}

function isSameVault(one: VaultTarget, other: VaultTarget): boolean {
  if (one.kind === 'embedded' || other.kind === 'embedded' || one.namespace !== other.namespace) return false
  return new URL(one.address).href === new URL(other.address).href
}

/**
 * A role that exists before plenum.yaml has its login belongs to somebody else: this Vault under another address, or
 * another hub of this name. Rewriting it would lock their pods out. @throws {CommandError}
 */
export function requireOwnRoles(before: OpenHub, after: OpenHub, changes: Plan['changes']): void {
  const hasLogin = ({ target }: OpenHub): boolean => target.kind === 'remote' && target.airflowAuth !== undefined
  const taken = changes.filter(({ kind, action }) => kind === 'role' && action === 'update')
  if (hasLogin(before) || !hasLogin(after) || taken.length === 0) return
  throw wrongCall(
    `Vault has ${someOf(taken.map(({ address }) => address))} already, for other service accounts, which would be locked out`,
    'choose another Vault, or add --overwrite if no release uses these roles',
  )
}

export const NO_EMBEDDED = 'pods do not reach the embedded server'
export const WITH_VAULT = 'plenum adopt -e prod --vault-address URL'

/** `vault` has the hub's values. @throws {CommandError} */
export async function readRelease(
  project: Project,
  hub: OpenHub,
  vault: Store,
  options: ChartOptions,
): Promise<ReleaseFacts> {
  const { chart } = project.deployment
  const given = { release: options.release ?? chart?.release, namespace: options.namespace ?? chart?.namespace }
  const { name, namespace } = placeOfRelease(hub, given)
  const hasAccounts = hub.target.kind === 'remote' && hub.target.airflowAuth !== undefined
  const place = { name, namespace, isGuess: !hasAccounts && Object.values(given).includes(undefined) }
  const own = [...hub.hub.airflow.options].filter(([option]) => BUILT_IN_OPTIONS.includes(option))
  const kubectl = own.length === 0 ? undefined : await requestedKubectl(hub, options, options.signal)
  if (kubectl === undefined) return { ...place, options: new Map() }
  const workloads = (await readWorkloads(kubectl, namespace))
    .reveal()
    .filter(({ metadata }) => metadata.labels['release'] === name)
  const compared = new Map<string, 'same' | 'different' | 'absent'>()
  for (const [option, id] of own) {
    const values = await valuesInCluster(kubectl, namespace, workloads, variableOfOption(option))
    const stored = vault.get(`secret:${id}`)?.reveal()['value']
    const isSame = stored !== undefined && values.every((value) => value === stored)
    compared.set(option, values.length === 0 ? 'absent' : isSame ? 'same' : 'different')
  }
  return { ...place, options: compared }
}

/** What the auth method of the pods lacks, and the script that sets it up. */
export interface Unready {
  readonly text: string
  readonly script: string | undefined
}

/** No role can be written until the method is ready. If the token may not look, the plan decides. */
export async function unreadyMethod(hub: OpenHub, options: ChartOptions): Promise<Unready | undefined> {
  const { methods, script } = await checkAuthMethods(hub, options)
  const method = methods.find(({ state }) => state !== 'ready' && state !== 'unknown')
  return method && { text: method.text, script }
}

/** What the containers of the release get for a variable. */
async function valuesInCluster(
  kubectl: Kubectl,
  namespace: string,
  workloads: readonly Workload[],
  variable: string,
): Promise<(string | undefined)[]> {
  const settings = workloads
    .flatMap(({ spec }) => spec.template.spec.containers)
    .flatMap(({ env }) => env.findLast((one) => one.name === variable) ?? [])
  const distinct = new Map(settings.map((one) => [JSON.stringify(one), one]))
  return Promise.all(
    [...distinct.values()].map(async ({ value, valueFrom }) =>
      valueFrom?.secretKeyRef ? (await readSecretKey(kubectl, namespace, valueFrom.secretKeyRef)).reveal() : value,
    ),
  )
}
