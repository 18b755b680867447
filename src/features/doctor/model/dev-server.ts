/**
 * Detects compose services that run a Vault or OpenBao dev server. `plenum doctor` reports these services, and `plenum
 * adopt` replaces them.
 */

export interface ServerTraits {
  readonly image: string | undefined
  /** The service's entrypoint and command. */
  readonly command: string
  /** The names of the service's environment variables. */
  readonly names: readonly string[]
}

export function isVaultImage(image: string | undefined): boolean {
  return /(?:^|\/)(?:vault|vault-enterprise|openbao)(?:[:@]|$)/.test(image ?? '')
}

export function hasRootToken({ names }: Pick<ServerTraits, 'names'>): boolean {
  return names.some((name) => /^(?:VAULT|BAO)_DEV_ROOT_TOKEN_ID$/.test(name))
}

export function isDevServer(signs: ServerTraits): boolean {
  const { image, command } = signs
  const isVault = hasRootToken(signs) || isVaultImage(image)
  // The Vault and OpenBao images start a dev server by default.
  if (command.trim() === '') return isVault
  if (!/\bserver\b[^]*\s--?dev\b/.test(command)) return false
  // A service with only `build:` has no image name to check, so check its command instead.
  return isVault || (image === undefined && /^\s*(?:\S*(?:vault|bao)\s+)?server\b/.test(command))
}
