/** A Vault role that a hub declares. */
import type { Json } from '../../base/sensitive/index.ts'
import type { ExternalLogin, PlatformLogin } from '../hub.ts'

export type RolePurpose =
  | { readonly kind: 'airflow' }
  | { readonly kind: 'shared' }
  | { readonly kind: 'page' }
  | { readonly kind: 'writer'; readonly hasVariables?: boolean | undefined }
  | OfProject<'project'>
  | OfProject<'team'>
  | OfProject<'team-ci'>
  | { readonly kind: 'ci' }
  | { readonly kind: 'operator' }

interface OfProject<Kind> {
  readonly kind: Kind
  readonly project: string
  /** The project's name in Vault. Default: the value of `project`. */
  readonly vaultName?: string
}

export interface HubRole {
  readonly name: string
  readonly purpose: RolePurpose
  readonly policies: readonly string[]
  /** The role's settings, in the form that `GET auth/approle/role/<name>` returns. */
  readonly settings: Readonly<Record<string, Json>>
  /**
   * The Kubernetes or JWT identities that may log in with this role. If undefined, the role uses AppRole. With an
   * external login, only the role's policy exists in Vault.
   */
  readonly login?: PlatformLogin | ExternalLogin | undefined
}

/** The fields that are needed to compare a role with the one in Vault, and to write the role. */
export interface VaultRole extends Pick<HubRole, 'name' | 'policies' | 'settings'> {
  readonly login?: Pick<PlatformLogin, 'kind' | 'mount'> | undefined
}
