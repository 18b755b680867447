/**
 * The Vault version that this server emulates. Clients use the version to detect features. It must be strict semver, or
 * the Terraform provider crashes. It must not contain `ent`, which clients interpret as Vault Enterprise.
 */
export const VAULT_VERSION = '1.14.8'
