/**
 * The token that the agent's clients present. A role's folder has it twice: `client_token` is for the clients, and the
 * agent requires the one in `agent_token`.
 *
 * Invariant: only the user adds `agent_token` to the folder of an agent that has none, because its running clients
 * would lose their secrets.
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { plenum } from '../../base/findings/command-line.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import type { CredentialFiles } from '../runtime/credential-files.ts'
import { AGENT_FILE, parseAgentFile } from './agent-file.ts'
import { readClientFile } from './compare-files.ts'

export interface AgentToken {
  readonly value: Sensitive<string>
  /** False for an agent that was set up without a token, and has not been given one. */
  readonly isRequired: boolean
}

/** Returns undefined if the file is missing or unreadable, or has no token of a safe length. */
export function readToken(path: string): Sensitive<string> | undefined {
  const found = readClientFile(path)
  const token = typeof found === 'string' ? undefined : found.map((text) => text.trim())
  return token !== undefined && /^[\w+/=-]{32,}$/.test(token.reveal()) ? token : undefined
}

/** Returns the folder's token, or a new one. */
export function agentTokenOf({ folder, agentToken, clientToken }: CredentialFiles): AgentToken {
  const text = readClientFile(join(folder, AGENT_FILE))
  const file = typeof text === 'string' ? undefined : parseAgentFile(text.reveal())
  return {
    value: readToken(agentToken) ?? readToken(clientToken) ?? sensitive(randomBytes(32).toString('base64url')),
    isRequired: file === undefined || file.requiresToken === true || existsSync(agentToken),
  }
}

export function addTokenHint(): string {
  return `run ${plenum('up')}, give the clients the new settings and client_token, and restart them. Then copy client_token to agent_token in the role's folder, and in each agent's copy of it`
}
