/**
 * What clients gate features on, and what this server behaves like. It is strict semver, without which Terraform's
 * provider crashes, and holds no `ent`, which clients take for Vault Enterprise.
 */
export const VAULT_VERSION = '1.14.8'
