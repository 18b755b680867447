/** Finds the token that clients of the agent's port must present. */
import { existsSync } from 'node:fs'
import { CommandError } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import type { AgentFile } from '../../core/credentials/agent-file.ts'
import { readToken } from '../../core/credentials/agent-token.ts'
import { credentialFiles } from '../../core/runtime/credential-files.ts'

/**
 * Returns undefined if the agent was set up without a token. `known` stays in force while the file is unusable, so
 * copying or deleting the file never opens the port.
 * @throws {CommandError} if the agent needs a token and has none
 */
export function currentToken(
  folder: string,
  file: AgentFile,
  known?: Sensitive<string>,
): Sensitive<string> | undefined {
  const path = credentialFiles(folder).agentToken
  const isRequired = file.requiresToken === true || existsSync(path)
  const token = readToken(path) ?? known
  if (token !== undefined || !isRequired) return token
  throw new CommandError('agent-folder', `${path} is missing, damaged or not readable by this user`, {
    hint: "copy it from the role's credential folder, and make the agent's user its owner",
  })
}
