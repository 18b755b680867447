/** A Vault role that a hub declares. */
import type { Json } from '../base/sensitive/index.ts'
import type { PlatformLogin } from './hub.ts'

export type RolePurpose =
  | { readonly kind: 'airflow' }
  | { readonly kind: 'shared' }
  | { readonly kind: 'page' }
  | OfProject<'project'>
  | OfProject<'team'>
  | OfProject<'team-ci'>
  | { readonly kind: 'ci' }
  | { readonly kind: 'sync' }
  | { readonly kind: 'operator' }

interface OfProject<Kind> {
  readonly kind: Kind
  readonly project: string
  /** Default: `project`. */
  readonly vaultName?: string
}

export interface HubRole {
  readonly name: string
  readonly purpose: RolePurpose
  readonly policies: readonly string[]
  /** In Vault's own words, as `GET auth/approle/role/<name>` returns them. */
  readonly settings: Readonly<Record<string, Json>>
  /** How it logs in without a credential. Undefined: with AppRole. */
  readonly login?: PlatformLogin | undefined
}

/** As much of a role as it takes to compare and write it. */
export interface VaultRole extends Pick<HubRole, 'name' | 'policies' | 'settings'> {
  readonly login?: Pick<PlatformLogin, 'kind' | 'mount'> | undefined
}
