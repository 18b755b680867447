/**
 * The settings of each kind of AppRole role, under Vault's own names. Times are in seconds; 0 means no limit.
 *
 * Every setting is given explicitly, defaults included, so that a plan notices a role that was changed by hand. Left
 * out are those that only narrow a role and that Vault reads back as null or [] (`secret_id_bound_cidrs`,
 * `token_bound_cidrs`: they may be set by hand), and `local_secret_ids`, which cannot be changed.
 */
import type { RolePurpose } from './role.ts'

export interface RoleSettings extends TokenSettings {
  readonly bind_secret_id: true
  readonly secret_id_num_uses: number
  readonly secret_id_ttl: number
}

/** The settings of the tokens that a role gives. Roles of all auth methods have them. */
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

type Lifetimes = Pick<RoleSettings, 'secret_id_ttl' | 'token_max_ttl' | 'token_ttl' | 'token_type'>

const BY_READER = {
  /**
   * Airflow logs in once per process, and on Airflow 3.0 to 3.3.1 once per secret. It never renews a token, and logs in
   * again when one has expired. Batch tokens are not stored, so these many logins leave nothing behind. They cannot be
   * revoked either, so a stolen one is limited to an hour. A change of the policy takes effect at once. The secret-id
   * does not expire: Airflow cannot fetch a new one, and when logins fail it silently falls back to environment
   * variables and its database. It is replaced by hand or by `plenum up`.
   */
  airflow: { token_type: 'batch', token_ttl: HOUR, token_max_ttl: HOUR, secret_id_ttl: 0 },
  /**
   * Services are long-running and mostly renew their token (Vault Agent, client libraries). So they get a service token
   * for an hour, renewable for a day, which can be revoked with one call when it leaks. The secret-id does not expire,
   * because nobody watches over each service.
   */
  project: { token_type: 'service', token_ttl: HOUR, token_max_ttl: DAY, secret_id_ttl: 0 },
  /**
   * A pipeline runs for minutes. It gets a service token, so that it can be revoked at the end or in an emergency. The
   * secret-id is kept in the settings of the pipeline, where secrets are forgotten: after 90 days logins fail, loudly.
   */
  ci: { token_type: 'service', token_ttl: 15 * MINUTE, token_max_ttl: HOUR, secret_id_ttl: 90 * DAY },
  /**
   * `plenum sync` runs for months and logs in anew every hour. The secret-id does not expire, because sync would then
   * stop unnoticed. An expiry would also gain little: the password of Airflow's database is kept beside it.
   */
  sync: { token_type: 'service', token_ttl: HOUR, token_max_ttl: HOUR, secret_id_ttl: 0 },
  /**
   * The token lasts a working day at most, with renewals. The secret-id is made for a person and is sooner or later
   * forgotten on a disk, so it expires.
   */
  operator: { token_type: 'service', token_ttl: HOUR, token_max_ttl: 8 * HOUR, secret_id_ttl: 30 * DAY },
} as const

const LIFETIMES: Readonly<Record<RolePurpose['kind'], Lifetimes>> = {
  ...BY_READER,
  shared: BY_READER.airflow,
  page: BY_READER.airflow,
  team: BY_READER.airflow,
  'team-ci': BY_READER.ci,
}

export function roleSettings(kind: RolePurpose['kind'], policies: readonly string[]): RoleSettings {
  return {
    bind_secret_id: true,
    // No limit: every process of Airflow and every run of a pipeline or a command logs in with the same secret-id.
    secret_id_num_uses: 0,
    secret_id_ttl: LIFETIMES[kind].secret_id_ttl,
    ...tokenSettings(kind, policies),
  }
}

export function tokenSettings(kind: RolePurpose['kind'], policies: readonly string[]): TokenSettings {
  const { token_max_ttl, token_ttl, token_type } = LIFETIMES[kind]
  return {
    token_explicit_max_ttl: 0,
    token_max_ttl,
    // The default policy allows a token to look at, renew and revoke itself, and little else. Providers up to 4.8.0
    // look their token up at every login and fail without it. Newer ones would work without it, but then a downgrade of
    // the provider, or a version given as `4.8`, would break every look-up.
    token_no_default_policy: false,
    // Look-ups of the token itself count as uses, too. Batch tokens cannot be limited at all.
    token_num_uses: 0,
    token_period: 0,
    token_policies: policies,
    token_ttl,
    token_type,
  }
}

/** The names of all settings. CI may write a role with these and no others. */
export const SETTING_NAMES: readonly string[] = Object.keys(roleSettings('airflow', []))
