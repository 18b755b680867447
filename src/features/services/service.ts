/** The source of a project's secrets for `exec` and `env`: either its credential folder or the user's own login. */
import { readServiceFile } from '../../vault/service-folder.ts'
import { type FollowOptions, openSecrets, type ServiceSecrets } from '../../vault/service.ts'

export interface FoundService {
  /** The environment variables that contain an operator's credentials and must not be passed to the program. */
  readonly withheld: readonly string[]
  open(options: FollowOptions): Promise<ServiceSecrets>
}

export function inFolder(credentials: string, env: NodeJS.ProcessEnv): FoundService {
  const { withheld } = readServiceFile(credentials)
  return { withheld, open: (options) => openSecrets({ ...options, credentials, env }) }
}
