/** The source of a project's secrets for `exec` and `env`: either its credential folder or the user's own login. */
import { readServiceFile, type ServiceFile } from '../../vault/service-folder.ts'
import { followFolder, type FollowOptions, type ServiceSecrets } from '../../vault/service.ts'

export interface FoundService {
  /** The environment variables that contain an operator's credentials and must not be passed to the program. */
  readonly withheld: readonly string[]
  open(options: FollowOptions): Promise<ServiceSecrets>
}

/** If `declared` is set, it selects the secrets instead of the folder's `service.json`. */
export function inFolder(
  credentials: string,
  env: NodeJS.ProcessEnv,
  declared?: Omit<ServiceFile, 'format' | 'addresses'>,
): FoundService {
  const { withheld } = readServiceFile(credentials)
  const describe = () => declared ?? readServiceFile(credentials)
  return { withheld, open: (options) => followFolder(credentials, describe, { ...options, env }) }
}
