/** The agent's login to Vault. It rereads the credential files, so a new secret ID takes effect without a restart. */
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import {
  appRoleToken,
  type LoginTransport,
  platformToken,
  type TokenProvider,
  VaultUsageError,
} from '../../../vault/index.ts'
import { refusalFolderOf } from '../../../vault/login-guard.ts'
import { readIn } from '../../../vault/service-folder.ts'
import type { AgentFile } from '../../../core/credentials/agent-file.ts'

export function agentLogin(
  folder: string,
  { role, platform }: AgentFile,
  env: NodeJS.ProcessEnv,
  now: () => number,
): TokenProvider {
  return platform === undefined
    ? new FolderLogin(folder, refusalFolderOf(env), now)
    : platformToken({ ...platform, role, now })
}

interface Login {
  readonly secretId: Sensitive<string>
  readonly roleId: Sensitive<string>
  readonly tokens: TokenProvider
}

class FolderLogin implements TokenProvider {
  readonly #folder: string
  readonly #refusalFolder: string
  readonly #now: () => number
  #login: Login

  constructor(folder: string, refusalFolder: string, now: () => number) {
    this.#folder = folder
    this.#refusalFolder = refusalFolder
    this.#now = now
    this.#login = this.#read()
  }

  token(transport: LoginTransport): Promise<Sensitive<string>> {
    this.#follow()
    return this.#login.tokens.token(transport)
  }

  invalidate(used: Sensitive<string>): boolean {
    return this.#login.tokens.invalidate(used)
  }

  /**
   * Reloads the credentials. Keeps the current ones if the files are missing or empty, which happens briefly while the
   * files are being replaced.
   */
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
    const tokens = appRoleToken({
      mount: 'approle',
      roleId,
      secretId,
      now: this.#now,
      refusalFolder: this.#refusalFolder,
    })
    return { roleId, secretId, tokens }
  }
}
