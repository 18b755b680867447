const LOGIN = /^(?:VAULT|BAO|PLENUM)_(?:\w+_)?(?:TOKEN|ROLE_ID|SECRET_ID|JWT)$/

/**
 * Removes Vault credentials from the environment of a child process, so that the child cannot act with Plenum's
 * permissions.
 */
export function withoutLogins(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !LOGIN.test(name)))
}
