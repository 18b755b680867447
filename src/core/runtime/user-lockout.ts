/**
 * Whether a server locks out users who fail to log in too often. VAULT_DISABLE_USER_LOCKOUT turns that off; the values
 * that count as true are those of Vault.
 */
export function userLockoutOf(env: NodeJS.ProcessEnv): boolean {
  return !/^(?:1|t|T|true|True|TRUE)$/.test(env['VAULT_DISABLE_USER_LOCKOUT'] ?? '')
}
