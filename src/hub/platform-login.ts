/**
 * Readers that log in with the identity that their platform gives them: what plenum.yaml says about it, and the
 * settings of the role in Vault, under Vault's own names.
 *
 * The role admits only the named identities. Its tokens are like those of an AppRole role for the same reader. Settings
 * that could admit others are given explicitly, also when they are empty, so that a plan notices a role that was changed
 * by hand.
 */
import type { Json } from '../base/sensitive/index.ts'
import type { PlatformLogin } from './hub.ts'
import type { WrittenPlatformLogin } from './written.ts'

/** `rules/airflow-auth.ts` refuses one that is empty or has both kinds. */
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

/** Whether one identity may be admitted by both. */
export function admitSame(a: PlatformLogin, b: PlatformLogin): boolean {
  if (a.mount !== b.mount) return false
  if (a.kind === 'kubernetes' && b.kind === 'kubernetes')
    return overlap(a.serviceAccounts, b.serviceAccounts) && overlap(a.namespaces, b.namespaces)
  if (a.kind !== 'jwt' || b.kind !== 'jwt') return false
  // The audience keeps nobody out, because a workload chooses the one of its token.
  return [...a.claims].every(([claim, values]) => overlap(values, b.claims.get(claim) ?? values))
}

export interface ServiceAccount {
  readonly namespace: string
  readonly name: string
}

/** The Kubernetes accounts that it names, in which `*` may stand for any text. None for a JWT of another issuer. */
export function serviceAccountsOf(login: PlatformLogin): ServiceAccount[] {
  if (login.kind === 'kubernetes')
    return login.namespaces.flatMap((namespace) => login.serviceAccounts.map((name) => ({ namespace, name })))
  return (login.claims.get('sub') ?? []).flatMap((subject) => {
    const [, namespace, name] = /^system:serviceaccount:([^:]+):(.+)$/.exec(subject) ?? []
    return namespace === undefined || name === undefined ? [] : { namespace, name }
  })
}

export function admitsAccount(login: PlatformLogin, { namespace, name }: ServiceAccount): boolean {
  return serviceAccountsOf(login).some((one) => covers(one.namespace, namespace) && covers(one.name, name))
}

function overlap(some: readonly string[], others: readonly string[]): boolean {
  return some.some((one) => others.some((other) => covers(one, other) || covers(other, one)))
}

/** Vault takes a `*` at either end of a name for any text. */
function covers(pattern: string, name: string): boolean {
  const text = pattern.replaceAll(/^\*|\*$/g, '')
  if (pattern.startsWith('*')) return pattern.endsWith('*') ? name.includes(text) : name.endsWith(text)
  return pattern.endsWith('*') ? name.startsWith(text) : name === text
}

type Admission = PlatformLogin | Omit<Extract<PlatformLogin, { kind: 'jwt' }>, 'mount' | 'tokenFile'>

/** Which tokens the role admits. The settings of the tokens that it gives are not here. */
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
