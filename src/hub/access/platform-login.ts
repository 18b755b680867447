/**
 * Converts the Kubernetes and JWT auth settings in plenum.yaml to Vault role settings.
 *
 * Each role accepts only the listed identities, and issues the same kind of tokens as the equivalent AppRole. Every
 * setting that controls who may log in is set explicitly, even when empty. `plenum plan` can then detect manual changes
 * to those settings.
 */
import type { Json } from '../../base/sensitive/index.ts'
import type { ExternalLogin, PlatformLogin } from '../hub.ts'
import type { WrittenPlatformLogin } from '../written.ts'

/**
 * Converts the Kubernetes or JWT auth settings from plenum.yaml. `rules/airflow-auth.ts` checks that exactly one of
 * `kubernetes` and `jwt` is set.
 */
export function platformLogin({ kubernetes, jwt }: WrittenPlatformLogin): PlatformLogin | undefined {
  if (kubernetes !== undefined) {
    const { mount, service_accounts: serviceAccounts, namespaces, audience, token_file: tokenFile } = kubernetes
    return { kind: 'kubernetes', mount, tokenFile, serviceAccounts, namespaces, audience }
  }
  if (jwt === undefined) return undefined
  const { mount, audience, subject, claims = {}, token_file: tokenFile } = jwt
  const bound = Object.entries({ ...claims, ...(subject === undefined ? {} : { sub: subject }) })
  return { kind: 'jwt', mount, tokenFile, audience, claims: new Map(bound.map(([name, one]) => [name, [one].flat()])) }
}

export function teamLogins(written: Readonly<Record<string, WrittenPlatformLogin>>): Map<string, PlatformLogin> {
  return new Map(
    Object.entries(written).flatMap(([project, one]) => {
      const login = platformLogin(one)
      return login === undefined ? [] : [[project, login]]
    }),
  )
}

/** Checks whether a single identity could log in with both `a` and `b`. */
export function loginsOverlap(a: PlatformLogin, b: PlatformLogin): boolean {
  if (a.mount !== b.mount) return false
  if (a.kind === 'kubernetes' && b.kind === 'kubernetes')
    return overlap(a.serviceAccounts, b.serviceAccounts) && overlap(a.namespaces, b.namespaces)
  if (a.kind !== 'jwt' || b.kind !== 'jwt') return false
  // Ignore the audience. A workload can request a token for any audience, so different audiences do not stop it from
  // using both roles.
  return [...a.claims].every(([claim, values]) => overlap(values, b.claims.get(claim) ?? values))
}

export interface ServiceAccount {
  readonly namespace: string
  readonly name: string
}

/**
 * Returns the Kubernetes service accounts that may log in with these settings. The names may contain `*` wildcards.
 * Empty for an external login, and for JWTs not issued by Kubernetes.
 */
export function serviceAccountsOf(login: PlatformLogin | ExternalLogin): ServiceAccount[] {
  if (login.kind === 'external') return []
  if (login.kind === 'kubernetes')
    return login.namespaces.flatMap((namespace) => login.serviceAccounts.map((name) => ({ namespace, name })))
  return (login.claims.get('sub') ?? []).flatMap((subject) => {
    const [, namespace, name] = /^system:serviceaccount:([^:]+):(.+)$/.exec(subject) ?? []
    return namespace === undefined || name === undefined ? [] : { namespace, name }
  })
}

export function admitsAccount(login: PlatformLogin | ExternalLogin, { namespace, name }: ServiceAccount): boolean {
  return serviceAccountsOf(login).some((one) => covers(one.namespace, namespace) && covers(one.name, name))
}

/**
 * Narrows Airflow's login to the service account of its API server or webserver. Returns undefined unless the login
 * lists that account by its name, in one namespace.
 */
export function apiServerLogin(login: PlatformLogin | ExternalLogin): PlatformLogin | undefined {
  const named = serviceAccountsOf(login).filter(
    ({ namespace, name }) => !`${namespace}${name}`.includes('*') && /(?:^|-)(?:api-server|webserver)$/.test(name),
  )
  // After an upgrade to Airflow 3, the list may still have the webserver.
  const newer = named.filter(({ name }) => name.endsWith('api-server'))
  const [account, other] = newer.length > 0 ? newer : named
  if (login.kind === 'external' || account === undefined || other !== undefined) return undefined
  const { namespace, name } = account
  return login.kind === 'kubernetes'
    ? { ...login, serviceAccounts: [name], namespaces: [namespace] }
    : { ...login, claims: new Map([...login.claims, ['sub', [`system:serviceaccount:${namespace}:${name}`]]]) }
}

function overlap(some: readonly string[], others: readonly string[]): boolean {
  return some.some((one) => others.some((other) => covers(one, other) || covers(other, one)))
}

/** Matches a name like Vault does, where a leading or trailing `*` is a wildcard. */
function covers(pattern: string, name: string): boolean {
  const text = pattern.replaceAll(/^\*|\*$/g, '')
  if (pattern.startsWith('*')) return pattern.endsWith('*') ? name.includes(text) : name.endsWith(text)
  return pattern.endsWith('*') ? name.startsWith(text) : name === text
}

type Admission = PlatformLogin | Omit<Extract<PlatformLogin, { kind: 'jwt' }>, 'mount' | 'tokenFile'>

/**
 * Returns the role settings that control which identities may log in. Excludes the settings of the tokens that the role
 * issues.
 */
export function admissionSettings(login: Admission): Readonly<Record<string, Json>> {
  if (login.kind === 'kubernetes') {
    return {
      bound_service_account_names: login.serviceAccounts,
      bound_service_account_namespaces: login.namespaces,
      bound_service_account_namespace_selector: '',
      audience: login.audience ?? '',
    }
  }
  return {
    role_type: 'jwt',
    user_claim: 'sub',
    groups_claim: '',
    bound_audiences: [login.audience],
    bound_subject: '',
    bound_claims_type: 'string',
    bound_claims: Object.fromEntries(login.claims),
  }
}
