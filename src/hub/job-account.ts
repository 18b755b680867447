/** How a CronJob logs in with its own service account: at the auth method that Airflow's pods use. Pure. */
import type { PlatformLogin, VaultTarget } from './hub.ts'
import { type ServiceAccount, serviceAccountsOf } from './platform-login.ts'
import { TIMER } from './timers.ts'

/** Names the file with the account's token. Only a CronJob sets it. */
export const ACCOUNT_TOKEN_VARIABLE = 'PLENUM_ACCOUNT_TOKEN_FILE'

/** Has the name of the CronJob, in each of its pods. */
export const CRON_JOB_VARIABLE = 'PLENUM_CRON_JOB'

/** The logins of Airflow that admit service accounts. */
export function podLogins(target: VaultTarget): PlatformLogin[] {
  if (target.kind !== 'remote') return []
  const all = [target.airflowAuth ?? [], ...(target.teamAuth?.values() ?? [])].flat()
  return all.filter((login) => serviceAccountsOf(login).length > 0)
}

/** The login whose method and audience the job shares. The other jobs keep credentials in the hub's folder anyway. */
export function jobPlatform(target: VaultTarget, job: string | undefined): PlatformLogin | undefined {
  return job === TIMER.backup || job === TIMER.rotate ? podLogins(target)[0] : undefined
}

/** `platform` for this one account. Of a JWT's other claims only the issuer is kept: the rest describe Airflow's pods. */
export function loginOfAccount(platform: PlatformLogin, { namespace, name }: ServiceAccount): PlatformLogin {
  if (platform.kind === 'kubernetes') return { ...platform, serviceAccounts: [name], namespaces: [namespace] }
  const issuer = [...platform.claims].filter(([claim]) => claim === 'iss')
  return { ...platform, claims: new Map([...issuer, ['sub', [`system:serviceaccount:${namespace}:${name}`]]]) }
}
