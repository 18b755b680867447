/**
 * The settings of each kind of AppRole role, using Vault's parameter names. Durations are in seconds, and 0 means no
 * limit.
 *
 * Even default values are listed, so that a plan detects manual changes. Three settings are omitted. `local_secret_ids`
 * cannot be changed. `secret_id_bound_cidrs` and `token_bound_cidrs` are safe to set manually, because they can only
 * restrict a role. Vault also returns these two inconsistently, as either null or [].
 */
import type { RolePurpose } from './role.ts'

export interface RoleSettings extends TokenSettings {
  readonly bind_secret_id: true
  readonly secret_id_num_uses: number
  readonly secret_id_ttl: number
}

/** The settings of the tokens that a role issues. They are common to all auth methods. */
export interface TokenSettings {
  readonly token_explicit_max_ttl: number
  readonly token_max_ttl: number
  readonly token_no_default_policy: boolean
  readonly token_num_uses: number
  readonly token_period: number
  readonly token_policies: readonly string[]
  readonly token_ttl: number
  readonly token_type: 'batch' | 'service'
}

const MINUTE = 60
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

type RoleKind = RolePurpose['kind'] | 'timer'
type Lifetimes = Pick<RoleSettings, 'secret_id_ttl' | 'token_max_ttl' | 'token_ttl' | 'token_type'>

const BY_READER = {
  /**
   * Airflow logs in once per process (once per secret on Airflow 3.0 to 3.3.1). It never renews a token, and logs in
   * again when a token expires. It gets batch tokens, which Vault does not store, so the many logins leave nothing
   * behind. Batch tokens cannot be revoked, so their lifetime is limited to an hour. Policy changes still affect them
   * immediately.
   *
   * The secret ID does not expire, because Airflow cannot fetch a new one. When its login fails, Airflow silently falls
   * back to environment variables and its database. The secret ID is replaced manually or by `plenum up`.
   */
  airflow: { token_type: 'batch', token_ttl: HOUR, token_max_ttl: HOUR, secret_id_ttl: 0 },
  /**
   * Services are long-running and usually renew their token (with Vault Agent or a client library). They get a one-hour
   * service token, which is renewable for up to a day. If the token leaks, a single call can revoke it. The secret ID
   * does not expire, because individual services are not monitored and an expiry could go unnoticed.
   */
  project: { token_type: 'service', token_ttl: HOUR, token_max_ttl: DAY, secret_id_ttl: 0 },
  /**
   * A pipeline runs for minutes. It gets a service token, which can be revoked when the run ends or in an emergency.
   * The secret ID expires after 90 days, because secrets in pipeline settings tend to be forgotten. Expiry is safe
   * here, since a failing pipeline is easy to notice.
   */
  ci: { token_type: 'service', token_ttl: 15 * MINUTE, token_max_ttl: HOUR, secret_id_ttl: 90 * DAY },
  /** The secret ID of a scheduled job does not expire, because that would stop the job without anyone noticing. */
  timer: { token_type: 'service', token_ttl: HOUR, token_max_ttl: HOUR, secret_id_ttl: 0 },
  /**
   * An operator's token can be renewed for at most one working day. The secret ID expires, because people tend to leave
   * secret IDs on a disk and forget them.
   */
  operator: { token_type: 'service', token_ttl: HOUR, token_max_ttl: 8 * HOUR, secret_id_ttl: 30 * DAY },
} as const

const LIFETIMES: Readonly<Record<RoleKind, Lifetimes>> = {
  ...BY_READER,
  shared: BY_READER.airflow,
  page: BY_READER.airflow,
  writer: BY_READER.airflow,
  team: BY_READER.airflow,
  'team-ci': BY_READER.ci,
}

export function roleSettings(kind: RoleKind, policies: readonly string[]): RoleSettings {
  return {
    bind_secret_id: true,
    // Unlimited, because every Airflow process, pipeline run and command logs in with the same secret ID.
    secret_id_num_uses: 0,
    secret_id_ttl: LIFETIMES[kind].secret_id_ttl,
    ...tokenSettings(kind, policies),
  }
}

export function tokenSettings(kind: RoleKind, policies: readonly string[]): TokenSettings {
  const { token_max_ttl, token_ttl, token_type } = LIFETIMES[kind]
  return {
    token_explicit_max_ttl: 0,
    token_max_ttl,
    // Keep Vault's `default` policy, which mainly lets a token look up, renew and revoke itself. Up to version 4.8.0,
    // Airflow's Vault provider looks up its token at every login and fails without this policy. Keep it for newer
    // versions too: the provider may be downgraded, and `4.8` in plenum.yaml may mean 4.8.0.
    token_no_default_policy: false,
    // 0 means unlimited uses. A limit is impractical: even looking up the token counts as a use, and batch tokens do
    // not support a limit.
    token_num_uses: 0,
    token_period: 0,
    token_policies: policies,
    token_ttl,
    token_type,
  }
}

/** The names of all role settings. These are the only parameters that CI may write to a role. */
export const SETTING_NAMES: readonly string[] = Object.keys(roleSettings('airflow', []))
