/** Checks the flags that describe a Helm release, and whether Vault is ready for its pods. */
import { NotEditable, type VaultTarget } from '../../../hub/index.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { checkAuthMethods } from '../../../core/kubernetes/auth-setup.ts'
import type { ReleaseOptions } from '../../../core/kubernetes/release.ts'
import type { Plan } from '../../../core/plan/index.ts'
import { HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import type { ImportHub } from '../../import/index.ts'
import { chartValues } from '../model/chart/chart-files.ts'
import { type VaultOptions, withVaultOptions } from '../model/chart/chart-logins.ts'
import { someOf } from '../model/step.ts'
import type { Project } from './project.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

export interface ChartOptions extends VaultOptions, ReleaseOptions {
  /** How pods log in. Default: `kubernetes` if `vaultAddress` is set, otherwise the method in plenum.yaml. */
  readonly login?: 'kubernetes' | 'approle' | undefined
  /** Allows reading the release with the user's kubectl. Setting `kubeContext` also allows it. */
  readonly kubectl?: boolean | undefined
  readonly kubeContext?: string | undefined
  /** Chooses a chart over the repository's other deployments, although plenum.yaml records none. Default false. */
  readonly prefersChart?: boolean | undefined
  /** Sets `airflow_writes: all`. Default false. */
  readonly allowsWrites?: boolean | undefined
  readonly airflowVersion?: string | undefined
  readonly signal: AbortSignal
}

/** Returns the chart-only flags that the user passed, with their values. */
export function chartFlags(options: Omit<ChartOptions, 'signal'>): [flag: string, value: string][] {
  const names = ['vaultAddress', 'airflowAddress', 'release', 'namespace', 'login', 'teams', 'kubeContext'] as const
  return names.flatMap((name) => {
    const value = options[name]
    return value === undefined ? [] : [[`--${name.replace(/[A-Z]/, '-$&').toLowerCase()}`, value]]
  })
}

/** Returns a function that applies the chart flags to the text of plenum.yaml before the hub is opened. */
export function amendHub(options: ChartOptions): (text: string, isNew: boolean) => string {
  for (const [flag, value] of chartFlags(options))
    if (flag.endsWith('-address') && !(/^https?:\/\/[^\s@]+$/.test(value) && URL.canParse(value)))
      throw usageError(`${flag} must be a URL without credentials, such as https://vault.example.com:8200`)
  return (text, isNew) => {
    try {
      return withVaultOptions(text, options, isNew)
    } catch (error) {
      if (!(error instanceof NotEditable)) throw error
      throw usageError(
        `cannot add the environment to ${HUB_FILE}: ${error.message}`,
        'add the environment to the file manually',
      )
    }
  }
}

/** Throws if the environment has another Vault than `--vault-address`, or shares its paths. @throws {CommandError} */
export function validateVaultAddress({ hub, target, environment }: OpenHub, { vaultAddress }: VaultOptions): void {
  if (
    vaultAddress !== undefined &&
    (target.kind !== 'remote' || new URL(target.address).href !== new URL(vaultAddress).href)
  )
    throw usageError(`environment ${environment} already uses a different Vault`, 'pass a new environment name with -e')
  const [twin] = [...hub.environments].find(([name, other]) => name !== environment && isSameVault(target, other)) ?? []
  if (twin !== undefined)
    throw usageError(
      `environment ${twin} already uses this Vault, so the two environments would share entries and roles`,
      `declare environments.${environment}.vault in ${HUB_FILE} with the address and  prefix: NAME , or use a separate Vault`,
    )
}

/**
 * Throws if the chart values cannot be read, or if the flags would produce a plenum.yaml that does not match the Helm
 * release.
 * @throws {CommandError | NotEditable}
 */
export function validateChartOptions(
  { draft, deployment }: Project,
  { hub, target, environment }: OpenHub,
  { warnings }: ImportHub,
  options: ChartOptions,
): void {
  chartValues(draft, deployment)
  const { teams, login } = options
  if (teams !== undefined && hub.teams === undefined)
    throw usageError(
      `--teams can only be used when creating a new ${HUB_FILE}`,
      'see docs/guides/team-isolation.md to migrate an existing hub',
    )
  if (login === 'approle' && target.kind === 'remote' && target.airflowAuth !== undefined)
    throw usageError(
      `--login approle conflicts with airflow_auth for environment ${environment} in ${HUB_FILE}`,
      'remove airflow_auth, or omit --login',
    )
  if (target.kind !== 'remote' && (warnings.length > 0 || chartFlags(options).length > 0))
    throw usageError(NO_EMBEDDED, `specify your Vault: \`${adoptWithVault()}\``)
  if (warnings.length > 0 && deployment.chart?.isOfficial === true && options.airflowVersion === undefined)
    throw usageError(
      "the chart values do not show the Airflow version, which Plenum needs to determine the chart's service accounts",
      'pass --airflow-version',
    )
}

function isSameVault(one: VaultTarget, other: VaultTarget): boolean {
  if (one.kind !== 'remote' || other.kind !== 'remote' || one.namespace !== other.namespace) return false
  return one.prefix === other.prefix && new URL(one.address).href === new URL(other.address).href
}

/**
 * Refuses to overwrite another deployment's Vault roles, which would lock out that deployment's pods.
 *
 * The check applies when this run adds `airflow_auth` to plenum.yaml. The environment has no roles for pods yet, so any
 * existing roles are someone else's. They belong to another hub with the same name, or to another environment that
 * reaches this Vault at a different address.
 * @throws {CommandError}
 */
export function requireOwnRoles(before: OpenHub, after: OpenHub, changes: Plan['changes']): void {
  const hasLogin = ({ target }: OpenHub): boolean => target.kind === 'remote' && target.airflowAuth !== undefined
  const taken = changes.filter(({ kind, action }) => kind === 'role' && action === 'update')
  if (hasLogin(before) || !hasLogin(after) || taken.length === 0) return
  throw usageError(
    `other service accounts already use these Vault roles: ${someOf(taken.map(({ address }) => address))}. Overwriting the roles would lock those accounts out`,
    'use a different Vault, or pass --overwrite if no release uses these roles',
  )
}

export const NO_EMBEDDED = 'pods cannot reach the embedded server'
export const adoptWithVault = (): string => commandLine('adopt --vault-address URL', 'prod')

/** Describes what is missing from the pods' auth method, with the script that sets it up. */
export interface AuthMethodProblem {
  readonly text: string
  readonly script: string | undefined
}

/**
 * Returns the first auth method that still needs to be set up. Skips methods that the token is not allowed to inspect,
 * because planning checks them later.
 */
export async function findAuthMethodProblem(
  hub: OpenHub,
  options: ChartOptions,
): Promise<AuthMethodProblem | undefined> {
  const { methods, script } = await checkAuthMethods(hub, options)
  const method = methods.find(({ state }) => state !== 'ready' && state !== 'unknown')
  return method && { text: method.text, script }
}
