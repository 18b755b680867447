/**
 * Gets the token that `vault login` gave to the user's token helper. Plenum runs only `get`, never `store` or `erase`.
 *
 * Invariants: the current folder, which may be someone else's repository, has no say in what runs. The helper's output
 * and the text of `~/.vault`, which some people use for Ansible's password, never appear in a message.
 */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { dirname, isAbsolute } from 'node:path'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'
import { HclSyntaxError, parseSyntax } from '../../server/hcl/index.ts'
import type { TokenProvider } from '../../vault/index.ts'
import { isToken } from '../../vault/login.ts'
import type { Endpoint } from './endpoint-type.ts'
import { homeOf, type ProcessEnvSource } from './process-env.ts'

type Server = Pick<Endpoint, 'address' | 'namespace'>

/** Has neither field if no helper is configured. */
export interface HelperResult {
  readonly token?: Sensitive<string>
  readonly problem?: string
}

/** Long enough to unlock a keychain. */
const TIMEOUT_MS = 60_000
/** A helper may prompt each time it runs, so an open hub's clients share its result. */
const REUSE_MS = 60_000

const results = new WeakMap<ProcessEnvSource, Map<string, HelperResult & { readonly at: number }>>()

const keyOf = ({ address, namespace = '' }: Server): string => `${address} ${namespace}`

/** Returns what the helper last returned for this server, without running it. */
export function lastHelperResult(env: ProcessEnvSource, server: Server): HelperResult {
  return results.get(env)?.get(keyOf(server)) ?? {}
}

/** Returns undefined if there is no helper or it has no token. After a 403, the provider looks for a newer token. */
export function helperTokens(env: ProcessEnvSource, server: Server): TokenProvider | undefined {
  const first = recentResult(env, server).token
  if (first === undefined) return undefined
  let held = first
  return {
    token: async () => held,
    invalidate(used) {
      held = recentResult(env, server).token ?? held
      return held.reveal() !== used.reveal()
    },
  }
}

/** Reads `token_helper` from the Vault CLI's configuration. The result has neither field if it is not set. */
export function findHelper(env: NodeJS.ProcessEnv): { readonly program?: string; readonly problem?: string } {
  const file = (env['VAULT_CONFIG_PATH'] || '~/.vault').replace(/^~(?=\/)/, () => homeOf(env))
  if (!isAbsolute(file)) return { problem: 'VAULT_CONFIG_PATH must be an absolute path' }
  if (!existsSync(file)) return {}
  try {
    const text = readStoredFile(file, MAX_RECORD_SIZE).toString()
    if (!text.includes('token_helper')) return {}
    const node = parseSyntax(text).entries.findLast(({ key }) => key === 'token_helper')?.value
    if (node === undefined || (node.kind === 'string' && node.value === '')) return {}
    if (node.kind === 'string' && isAbsolute(node.value)) return { program: node.value }
    return { problem: `token_helper in ${file} must be an absolute path` }
  } catch (error) {
    if (error instanceof HclSyntaxError) return { problem: `${file} has a syntax error on line ${error.line}` }
    const { code } = error as NodeJS.ErrnoException
    if (code === undefined) throw error
    return code === 'EISDIR' ? {} : { problem: `cannot read ${file} (${code})` }
  }
}

function recentResult(env: ProcessEnvSource, server: Server): HelperResult {
  const last = results.get(env)?.get(keyOf(server))
  if (last !== undefined && Date.now() - last.at < REUSE_MS) return last
  const { program, ...unusable } = findHelper(env.all())
  const result = program === undefined ? unusable : runHelper(program, env.all(), server)
  results.set(env, new Map(results.get(env)).set(keyOf(server), { ...result, at: Date.now() }))
  return result
}

/** Synchronous, because callers choose their credentials before they send a request, and so before its timeout starts. */
function runHelper(program: string, env: NodeJS.ProcessEnv, { address, namespace }: Server): HelperResult {
  // Many helpers keep one token for each value of VAULT_ADDR, so keep the user's spelling of this address.
  const spelled = env['VAULT_ADDR']?.replace(/\/+$/, '') === address ? env['VAULT_ADDR'] : address
  const { error, status, signal, stdout } = spawnSync(program, ['get'], {
    cwd: dirname(program),
    env: { ...env, VAULT_ADDR: spelled, VAULT_NAMESPACE: namespace },
    stdio: ['ignore', 'pipe', 'ignore'],
    encoding: 'utf8',
    timeout: TIMEOUT_MS,
    killSignal: 'SIGKILL',
  })
  const failed = (what: string): HelperResult => ({ problem: `the token helper ${program} ${what}` })
  if (error !== undefined) return failed(`failed (${(error as NodeJS.ErrnoException).code})`)
  if (status !== 0) return failed(`exited with ${signal ?? `status ${status}`}`)
  const token = stdout.trim()
  if (token === '') return failed(`has no token for ${address}`)
  return isToken(token) ? { token: sensitive(token) } : failed('printed something other than a token')
}
