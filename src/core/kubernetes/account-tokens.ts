/** Gets tokens of service accounts from the cluster, so that a role can be checked outside a pod. They stay in memory. */
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import {
  accessOf,
  admitsAccount,
  type HubRole,
  type PlatformLogin,
  type ServiceAccount,
  serviceAccountsOf,
} from '../../hub/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { Kubectl } from './kubectl.ts'
import { placeOfRelease } from './release.ts'

/** `reason` says why there is none. */
export type AccountToken = { readonly jwt: Sensitive<string> } | { readonly jwt?: undefined; readonly reason: string }

/** By the role's name. It lacks the roles that name no service account. */
export type RoleTokens = ReadonlyMap<string, AccountToken>

export function accountName({ namespace, name }: ServiceAccount): string {
  return `${namespace}/${name}`
}

/** One token for each role, for the first account that it admits. `namespace` is used if the role's namespace is a pattern. */
export async function requestRoleTokens(
  hub: Pick<OpenHub, 'hub' | 'target'>,
  kubectl: Kubectl | undefined,
  { namespace, roles }: { readonly namespace?: string; readonly roles?: readonly HubRole[] } = {},
): Promise<RoleTokens> {
  const tokens = new Map<string, AccountToken>()
  if (kubectl === undefined) return tokens
  for (const { name, login } of roles ?? accessOf(hub.hub, hub.target).roles) {
    if (login === undefined || serviceAccountsOf(login).length === 0) continue
    const usual = namespace ?? placeOfRelease(hub, {}).namespace
    tokens.set(name, await firstToken(kubectl, login, usual).catch(asReason))
  }
  return tokens
}

/** It expires after ten minutes, the least that Kubernetes allows. */
export async function requestToken(
  kubectl: Kubectl,
  account: ServiceAccount,
  audience: string | undefined,
): Promise<AccountToken> {
  // kubectl would take such a name for a flag.
  if (account.name.startsWith('-')) return { reason: `${account.name} is not the name of a service account` }
  const flags = [`--namespace=${account.namespace}`, '--duration=10m', ...(audience ? [`--audience=${audience}`] : [])]
  return kubectl
    .run(['create', 'token', account.name, ...flags])
    .then((text) => ({ jwt: text.map((token) => token.trim()) }), asReason)
}

/** @throws {CommandError} */
export async function listAccounts(kubectl: Kubectl, namespace: string): Promise<ServiceAccount[]> {
  const listed = await kubectl.run(['get', 'serviceaccounts', `--namespace=${namespace}`, '--output=name'])
  return [...listed.reveal().matchAll(/^serviceaccount\/(.+)$/gm)].map(([, name = '']) => ({ namespace, name }))
}

async function firstToken(kubectl: Kubectl, login: PlatformLogin, usual: string): Promise<AccountToken> {
  const named = serviceAccountsOf(login)
  let refused: AccountToken | undefined
  for (const pattern of named) {
    const namespace = pattern.namespace.includes('*') ? usual : pattern.namespace
    const accounts = pattern.name.includes('*') ? await listAccounts(kubectl, namespace) : [{ ...pattern, namespace }]
    for (const account of accounts.filter((one) => admitsAccount(login, one))) {
      const token = await requestToken(kubectl, account, login.audience)
      if (token.jwt !== undefined) return token
      refused ??= token
    }
  }
  return refused ?? { reason: `context ${kubectl.context} has no account ${named.map(accountName).join(' or ')}` }
}

function asReason(error: unknown): AccountToken {
  if (error instanceof CommandError && error.code === 'kubectl-failed') return { reason: error.message }
  throw error
}
