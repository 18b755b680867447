/** Finds the HashiCorp Vault or OpenBao binary on this machine. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { findProgram as findOnPath } from '../../base/system/programs.ts'
import type { RaftServer } from '../../core/cluster/description.ts'
import { CommandError } from '../../base/findings/failure.ts'

const PROGRAMS = {
  vault: {
    title: 'HashiCorp Vault',
    command: 'vault',
    variable: 'PLENUM_VAULT',
    page: 'https://developer.hashicorp.com/vault/install',
  },
  openbao: { title: 'OpenBao', command: 'bao', variable: 'PLENUM_OPENBAO', page: 'https://openbao.org/docs/install/' },
} as const

export function serverTitle(server: RaftServer): string {
  return PROGRAMS[server].title
}

/**
 * Returns the absolute path of the server binary. Tries PLENUM_VAULT or PLENUM_OPENBAO, then PATH. If the variable
 * points to a missing file, there is no fallback.
 */
export function findProgram(server: RaftServer, env: NodeJS.ProcessEnv): string | undefined {
  const { command, variable } = PROGRAMS[server]
  const named = env[variable]
  if (named) return existsSync(named) ? resolve(named) : undefined
  return findOnPath(command, env)
}

/** Explains why `findProgram` found nothing, and how to fix it. */
export function explainMissingProgram(server: RaftServer, env: NodeJS.ProcessEnv): { reason: string; hint: string } {
  const { title, command, variable, page } = PROGRAMS[server]
  const named = env[variable]
  return {
    reason: named ? `${variable} is set to ${named}, which does not exist` : `\`${command}\` was not found on PATH`,
    hint: `install ${title} from ${page}, then put \`${command}\` on PATH or set ${variable} to its path`,
  }
}

/** @throws {CommandError} */
export function requireProgram(server: RaftServer, env: NodeJS.ProcessEnv): string {
  const found = findProgram(server, env)
  if (found !== undefined) return found
  const { reason, hint } = explainMissingProgram(server, env)
  throw new CommandError(server === 'vault' ? 'cluster-no-vault' : 'cluster-no-openbao', reason, { hint })
}

/** Returns the server for a new test cluster: OpenBao, unless this machine has only HashiCorp Vault. */
export function installedServer(env: NodeJS.ProcessEnv): RaftServer {
  const hasOpenBao = Boolean(env[PROGRAMS.openbao.variable]) || findProgram('openbao', env) !== undefined
  return hasOpenBao || findProgram('vault', env) === undefined ? 'openbao' : 'vault'
}
