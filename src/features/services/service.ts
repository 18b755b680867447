/**
 * How `exec` and `env` read a project's secrets: with the project's credential folder, or with the user's personal
 * token.
 */
import { readServiceFile, type ServiceFile } from '../../vault/service-folder.ts'
import { followFolder, type FollowOptions, type ServiceSecrets } from '../../vault/service.ts'

export interface FoundService {
  /** The environment variables that contain an operator's credentials and must not be passed to the program. */
  readonly withheld: readonly string[]
  open(options: FollowOptions): Promise<ServiceSecrets>
}

/**
 * Prepares to read a project's secrets with the role ID and secret ID in the `credentials` folder. `declared` lists the
 * secrets to read. By default, the list comes from the folder's `service.json`.
 */
export function inFolder(
  credentials: string,
  env: NodeJS.ProcessEnv,
  declared?: Omit<ServiceFile, 'format' | 'addresses'>,
): FoundService {
  const { withheld } = readServiceFile(credentials)
  const describe = () => declared ?? readServiceFile(credentials)
  return { withheld, open: (options) => followFolder(credentials, describe, { ...options, env }) }
}
