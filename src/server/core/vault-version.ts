/**
 * The Vault version that this server emulates and that clients use for feature detection. It must be strict semver, or
 * the Terraform provider crashes. It must not contain `ent`, which clients interpret as Vault Enterprise.
 */
export const VAULT_VERSION = '1.14.8'
