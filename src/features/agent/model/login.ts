/**
 * The agent's own login. It follows the files of its folder, so a renewed secret-id needs no restart.
 *
 * Five failed logins with less than 15 minutes between them lock a role out on every machine. So a secret-id that Vault
 * has called invalid is not sent again within that time.
 */
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import {
  appRoleToken,
  type LoginTransport,
  platformToken,
  type TokenProvider,
  VaultError,
  VaultUsageError,
} from '../../../vault/index.ts'
import { readIn } from '../../../vault/service-folder.ts'
import type { AgentFile } from '../../../core/credentials/agent-file.ts'

const PAUSE_MS = 16 * 60_000

export function agentLogin(folder: string, { role, platform }: AgentFile, now: () => number): TokenProvider {
  return platform === undefined ? new FolderLogin(folder, now) : platformToken({ ...platform, role, now })
}

interface Login {
  readonly secretId: Sensitive<string>
  readonly roleId: Sensitive<string>
  readonly tokens: TokenProvider
  refused?: { readonly error: VaultError; readonly until: number }
}

class FolderLogin implements TokenProvider {
  readonly #folder: string
  readonly #now: () => number
  #login: Login

  constructor(folder: string, now: () => number) {
    this.#folder = folder
    this.#now = now
    this.#login = this.#read()
  }

  async token(transport: LoginTransport): Promise<Sensitive<string>> {
    this.#follow()
    const login = this.#login
    if (login.refused !== undefined && this.#now() < login.refused.until) throw login.refused.error
    try {
      return await login.tokens.token(transport)
    } catch (error) {
      if (error instanceof VaultError && error.code === 'vault-bad-request')
        login.refused = { error, until: this.#now() + PAUSE_MS }
      throw error
    }
  }

  invalidate(used: Sensitive<string>): boolean {
    return this.#login.tokens.invalidate(used)
  }

  /** Files are missing or empty for a moment while somebody copies new ones. The last login stays in use then. */
  #follow(): void {
    try {
      const found = this.#read()
      const parts = ['roleId', 'secretId'] as const
      if (parts.some((part) => found[part].reveal() === '')) return
      if (parts.some((part) => found[part].reveal() !== this.#login[part].reveal())) this.#login = found
    } catch (error) {
      if (!(error instanceof VaultUsageError)) throw error
    }
  }

  #read(): Login {
    const roleId = sensitive(readIn(this.#folder, 'role_id'))
    const secretId = sensitive(readIn(this.#folder, 'secret_id'))
    return { roleId, secretId, tokens: appRoleToken({ mount: 'approle', roleId, secretId, now: this.#now }) }
  }
}
