/**
 * Sends requests to Vault with the agent's role, without retries, and distinguishes Vault's error responses from an
 * outage.
 */
import { createHash } from 'node:crypto'
import { PROBE } from '../../../core/audit-log/record.ts'
import { type Json, type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { type JsonRecord, VaultClient, VaultError, type VaultErrorCode, VaultUsageError } from '../../../vault/index.ts'
import { folderConnection, readIn } from '../../../vault/service-folder.ts'
import { AGENT_FILE, type AgentFile } from '../../../core/credentials/agent-file.ts'
import type { VaultResponse, UpstreamFailure, Upstream } from './cache.ts'
import type { TokenProvider } from '../../../vault/token-providers.ts'

/** The longest that a client waits if Vault hangs. hvac times out after 30 s. */
const TIMEOUT_MS = 5000
const REFUSALS: ReadonlySet<VaultErrorCode> = new Set([
  'vault-denied',
  'vault-bad-request',
  'vault-not-found',
  'vault-no-namespace',
  'vault-unsupported',
])

export async function openUpstream(
  folder: string,
  file: AgentFile,
  login: TokenProvider,
  env: NodeJS.ProcessEnv,
  now: () => number,
): Promise<Upstream & { close(): Promise<void> }> {
  // Ignore VAULT_ADDR, because on a worker it probably points to the agent itself.
  const connection = await folderConnection(folder, AGENT_FILE, file, {
    ...env,
    VAULT_ADDR: undefined,
    VAULT_NAMESPACE: undefined,
  })
  const pem = file.certificate === undefined ? undefined : readIn(folder, file.certificate)
  let canRetryLogin = false
  const client = new VaultClient({
    ...connection,
    ...(pem === undefined ? {} : { clientCert: pem, clientKey: pem }),
    timeoutMs: connection.timeoutMs ?? TIMEOUT_MS,
    maxRetries: 0,
    now,
    tokens: {
      token: (transport) => login.token(transport),
      // Disable the client's built-in retry after a 403. If Vault went down before that retry, a revocation would look
      // like an outage. `read` retries instead, and returns the 403 if Vault has gone down.
      invalidate(used: Sensitive<string>) {
        canRetryLogin = login.invalidate(used)
        return false
      },
    },
  })
  const read = async (key: string, isIdleMiss = false): Promise<VaultResponse | UpstreamFailure> => {
    const first = await readOnce(client, key, isIdleMiss)
    if ('trouble' in first || first.status !== 403 || !canRetryLogin) return first
    const second = await readOnce(client, key, isIdleMiss)
    return 'trouble' in second && second.trouble === 'away' ? first : second
  }
  return {
    read,
    async probe() {
      const response = await read('auth/token/lookup-self')
      return 'trouble' in response ? response : undefined
    },
    close: () => client.close(),
  }
}

async function readOnce(
  client: VaultClient,
  key: string,
  isIdleMiss: boolean,
): Promise<VaultResponse | UpstreamFailure> {
  const [path = '', version] = key.split('?version=')
  try {
    // `plenum monitor` counts lookups of missing keys. A background refresh would inflate that count, so add the
    // `PROBE` parameter, which makes the monitor ignore the request.
    const query = { ...(version === undefined ? {} : { version }), ...(isIdleMiss ? { [PROBE]: '1' } : {}) }
    const { status, body } = await client.request('GET', path, { query, exactNumbers: true })
    return responseOf(status, body)
  } catch (error) {
    // The Kubernetes token or JWT is unreadable, so the agent cannot find out whether its access has been revoked. To
    // be safe, treat this as a rejected login rather than an outage.
    if (error instanceof VaultUsageError && error.code === 'vault-setting')
      return { trouble: 'shut-out', why: error.message }
    if (!(error instanceof VaultError)) throw error
    if (!REFUSALS.has(error.code)) return { trouble: 'away', why: error.message }
    if (error.path !== path) return { trouble: 'shut-out', why: error.message }
    return responseOf(error.status ?? 400, { errors: error.errors })
  }
}

function responseOf(status: number, body: Json): VaultResponse {
  const content = JSON.stringify([status, (body as JsonRecord | null)?.['data'] ?? null])
  return {
    status,
    text: sensitive(JSON.stringify(body)),
    digest: createHash('sha256').update(content).digest('base64'),
  }
}
