/**
 * Returns whether a server locks out users after too many failed logins. VAULT_DISABLE_USER_LOCKOUT disables this, and
 * accepts the same true values as in Vault.
 */
export function userLockoutOf(env: NodeJS.ProcessEnv): boolean {
  return !/^(?:1|t|T|true|True|TRUE)$/.test(env['VAULT_DISABLE_USER_LOCKOUT'] ?? '')
}
