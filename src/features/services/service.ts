/** Where `exec` and `env` get a project's secrets from: its credential folder, or the user's own login. */
import { readServiceFile } from '../../vault/service-folder.ts'
import { type FollowOptions, openSecrets, type ServiceSecrets } from '../../vault/service.ts'

export interface FoundService {
  /** The variables that hold an operator's login. */
  readonly withheld: readonly string[]
  open(options: FollowOptions): Promise<ServiceSecrets>
}

export function inFolder(credentials: string, env: NodeJS.ProcessEnv): FoundService {
  const { withheld } = readServiceFile(credentials)
  return { withheld, open: (options) => openSecrets({ ...options, credentials, env }) }
}
