/** The one test for a dev server of Vault or OpenBao among compose services. Doctor reports them, and adopt replaces them. */

export interface ServerSigns {
  readonly image: string | undefined
  /** Entry point and command. */
  readonly command: string
  /** The names of its environment variables. */
  readonly names: readonly string[]
}

export function isVaultImage(image: string | undefined): boolean {
  return /(?:^|\/)(?:vault|vault-enterprise|openbao)(?:[:@]|$)/.test(image ?? '')
}

export function hasRootToken({ names }: Pick<ServerSigns, 'names'>): boolean {
  return names.some((name) => /^(?:VAULT|BAO)_DEV_ROOT_TOKEN_ID$/.test(name))
}

export function isDevServer(signs: ServerSigns): boolean {
  const { image, command } = signs
  const isVault = hasRootToken(signs) || isVaultImage(image)
  // Without a command, the images start a dev server.
  if (command.trim() === '') return isVault
  if (!/\bserver\b[^]*\s--?dev\b/.test(command)) return false
  // A service that is only built has no image to go by.
  return isVault || (image === undefined && /^\s*(?:\S*(?:vault|bao)\s+)?server\b/.test(command))
}
