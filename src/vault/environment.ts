/**
 * Parses the VAULT_* environment variables used by the Vault CLI. Pure. Certificate files are read separately, by
 * `readCertificates`.
 *
 * As in the Vault CLI, an empty variable counts as unset. Not supported: VAULT_AGENT_ADDR, VAULT_SRV_LOOKUP,
 * VAULT_RATE_LIMIT, VAULT_WRAP_TTL, and OpenBao's BAO_* equivalents.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { VaultUsageError } from './errors.ts'
import { sumUnits } from '../base/text/duration.ts'
import { parseBoolean } from '../base/text/boolean.ts'
import { proxyOf } from './proxy.ts'

export interface VaultEnvironment {
  readonly address: string | undefined
  readonly token: Sensitive<string> | undefined
  readonly namespace: string | undefined
  readonly caCertFile: string | undefined
  /** PEM text from VAULT_CACERT_BYTES. */
  readonly caCertText: string | undefined
  readonly caCertFolder: string | undefined
  readonly clientCertFile: string | undefined
  readonly clientKeyFile: string | undefined
  readonly tlsServerName: string | undefined
  readonly skipVerify: boolean | undefined
  readonly timeoutMs: number | undefined
  readonly maxRetries: number | undefined
  /** From VAULT_PROXY_ADDR or VAULT_HTTP_PROXY. It is validated only when a client uses it. */
  readonly proxy?: Sensitive<string> | undefined
}

/** Parses the VAULT_* variables. Throws a VaultUsageError that identifies any invalid variable. */
export function readVaultEnvironment(env: NodeJS.ProcessEnv): VaultEnvironment {
  const read = (name: string): string | undefined => (env[name] === '' ? undefined : env[name])
  const token = read('VAULT_TOKEN')
  return {
    address: read('VAULT_ADDR'),
    token: token === undefined ? undefined : sensitive(token),
    namespace: read('VAULT_NAMESPACE'),
    caCertFile: read('VAULT_CACERT'),
    caCertText: read('VAULT_CACERT_BYTES'),
    caCertFolder: read('VAULT_CAPATH'),
    clientCertFile: read('VAULT_CLIENT_CERT'),
    clientKeyFile: read('VAULT_CLIENT_KEY'),
    tlsServerName: read('VAULT_TLS_SERVER_NAME'),
    skipVerify: parseBool('VAULT_SKIP_VERIFY', read('VAULT_SKIP_VERIFY')),
    timeoutMs: parseSeconds('VAULT_CLIENT_TIMEOUT', read('VAULT_CLIENT_TIMEOUT')),
    maxRetries: parseCount('VAULT_MAX_RETRIES', read('VAULT_MAX_RETRIES')),
    proxy: proxyOf(env),
  }
}

/** Parses a boolean strictly, so that `VAULT_SKIP_VERIFY=no` is an error instead of being treated as true. */
function parseBool(name: string, text: string | undefined): boolean | undefined {
  if (text === undefined) return undefined
  const value = parseBoolean(text)
  if (value === undefined) throw unparsable(name, 'true or false (or 1, 0, t, f)')
  return value
}

/** Parses a number of seconds, or a Go duration such as `90s` or `1m30s`, into milliseconds. */
function parseSeconds(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  const ms = /^\d{1,9}$/.test(text) ? Number(text) * 1000 : sumUnits(text)
  if (ms === undefined) throw unparsable(name, 'a number of seconds or a duration such as 90s')
  return ms
}

function parseCount(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (!/^\d{1,6}$/.test(text)) throw unparsable(name, 'a whole number')
  return Number(text)
}

function unparsable(name: string, expected: string): VaultUsageError {
  return new VaultUsageError('vault-setting', name, `invalid ${name}: expected ${expected}`)
}
