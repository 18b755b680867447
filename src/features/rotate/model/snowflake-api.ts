/**
 * Runs one statement through Snowflake's SQL API, with a key pair. Only a short-lived signed token leaves this machine,
 * always over HTTPS, and redirects are not followed.
 */
import { type HttpError, type HttpRequest, sendRequest } from '../../../base/system/http.ts'
import { type KeyObject, sign } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import * as z from 'zod'
import { storedName } from '../../../airflow/credential-fields.ts'
import { parseRecord } from '../../../base/json/record.ts'
import type { Connection } from './database.ts'
import { ProviderError, RejectedError } from './rotator.ts'
import { fingerprintOf } from './snowflake-key.ts'

export interface SnowflakeLogin {
  readonly origin: string
  /** Without its region, and in upper case like `login`. */
  readonly account: string
  readonly login: string
  readonly role: string | undefined
}

/** The role may not run the statement, or may not see the user that it names. */
export class PrivilegeError extends ProviderError {}

const TIMEOUT_MS = 60_000
const RETRY_PAUSES_MS = [500, 2000, 5000]
const ANSWER = z.object({
  code: z.string().optional(),
  statementHandle: z.string().optional(),
  resultSetMetaData: z.object({ rowType: z.array(z.object({ name: z.string() })) }).optional(),
  data: z.array(z.array(z.string().nullable())).optional(),
})
type Answer = z.infer<typeof ANSWER> & { readonly status: number }

/** Finds the account's address as Airflow's hook and Snowflake's driver do. Both ignore the `host` field. */
export function snowflakeLogin(connection: Connection): SnowflakeLogin {
  const text = (field: string): string =>
    connection.get(storedName(field, [...connection.keys()]) ?? '')?.reveal() ?? ''
  const [name = '', ...suffix] = text('extra.account').split('.')
  if (text('conn_type') !== 'snowflake' || name === '' || text('login') === '')
    throw new ProviderError('the connection must have the type snowflake, a login and extra.account')
  const region = ['', 'us-west-2'].includes(text('extra.region')) ? suffix : [text('extra.region')]
  const domain = /^cn-/i.test(region[0] ?? '') ? 'snowflakecomputing.cn' : 'snowflakecomputing.com'
  const address = `${text('extra.host') || [name, ...region, domain].join('.')}:${text('extra.port') || 443}`
  if (!/^[\w.-]+:\d+$/.test(address) || !URL.canParse(`https://${address}`))
    throw new ProviderError('the account, region, host and port in extra do not form a valid address')
  return {
    origin: new URL(`https://${address}`).origin,
    account: (suffix[0] === 'global' ? name.replace(/-[^-]*$/, '') : name).toUpperCase(),
    login: text('login').toUpperCase(),
    role: resolvedName(text('extra.role')) || undefined,
  }
}

/** Returns the name that an identifier stands for: Snowflake stores an unquoted one in upper case. */
export function resolvedName(identifier: string): string {
  return /^"(.+)"$/.exec(identifier)?.[1]?.replaceAll('""', '"') ?? identifier.toUpperCase()
}

/**
 * Returns the rows, keyed by column name in lower case. The statement must be safe to repeat.
 * @throws {ProviderError}
 */
export async function runStatement(
  login: SnowflakeLogin,
  key: KeyObject,
  statement: string,
): Promise<Record<string, string | null | undefined>[]> {
  const request = {
    signal: AbortSignal.timeout(TIMEOUT_MS),
    headers: {
      accept: 'application/json',
      authorization: `Bearer ${tokenFor(login, key)}`,
      'content-type': 'application/json',
      'x-snowflake-authorization-token-type': 'KEYPAIR_JWT',
    },
  } as const
  const url = `${login.origin}/api/v2/statements`
  const body = JSON.stringify({ statement, role: login.role, timeout: TIMEOUT_MS / 1000 })
  let answer = await send(url, { ...request, method: 'POST', body })
  for (const { statementHandle = '' } = answer; answer.status === 202;) {
    await sleep(500)
    answer = await send(`${url}/${encodeURIComponent(statementHandle)}`, request)
  }
  const { status, data, resultSetMetaData: { rowType = [] } = {} } = answer
  if (status !== 200 || data === undefined) throw errorOf(answer)
  return data.map((row) => Object.fromEntries(rowType.map(({ name }, at) => [name.toLowerCase(), row[at]])))
}

function tokenFor({ account, login }: SnowflakeLogin, key: KeyObject): string {
  const iat = Math.floor(Date.now() / 1000)
  const sub = `${account}.${login}`
  const claims = { iss: `${sub}.${fingerprintOf(key)}`, sub, iat, exp: iat + 120 }
  const signed = [{ alg: 'RS256', typ: 'JWT' }, claims]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.')
  return `${signed}.${sign('sha256', Buffer.from(signed), key).toString('base64url')}`
}

async function send(url: string, request: HttpRequest, [pause, ...later] = RETRY_PAUSES_MS): Promise<Answer> {
  const { status, body = '' } = await sendRequest(url, request).catch(unreachable)
  if (pause === undefined || ![429, 500, 502, 503, 504].includes(status))
    return { ...ANSWER.safeParse(parseRecord(String(body))).data, status }
  await sleep(pause)
  return send(url, request, later)
}

function unreachable(error: HttpError): never {
  const { code } = error
  const advice = /CERT|SIGNATURE/.test(code)
    ? 'to trust your own CA, set NODE_EXTRA_CA_CERTS'
    : 'this machine needs direct HTTPS access to the account'
  throw new ProviderError(`cannot connect to Snowflake (${code}): ${advice}`, { cause: error })
}

/** JWT_TOKEN_INVALID, and the codes that say what is wrong with the token. */
const JWT_ERROR = /^(?:390144|39430[0-6])$/
const NO_ROLE = 'the role in extra.role is not granted to the Snowflake user'
const CAUSES = new Map([
  ['390101', 'the Snowflake user is disabled'],
  ['390102', 'the Snowflake user is temporarily locked'],
  ['390186', NO_ROLE],
  ['390189', NO_ROLE],
  ['390422', "Snowflake's network policy does not allow this machine's IP address"],
])

function errorOf({ status, code = '' }: Answer): ProviderError {
  const detail = `HTTP ${status}${/^\d{6}$/.test(code) ? `, code ${code}` : ''}`
  if (JWT_ERROR.test(code))
    return new RejectedError(
      `Snowflake rejected the key (${detail}); a wrong login, account or clock has the same effect`,
    )
  if (code === '003001' || code === '002003')
    return new PrivilegeError(`the Snowflake user does not exist, or the role has no privileges on it (${detail})`)
  if (CAUSES.has(code)) return new ProviderError(`${CAUSES.get(code)} (${detail})`)
  return new ProviderError(
    status === 401 || status === 403
      ? `Snowflake refused the login (${detail}): check the account, its network policy and the user's LOGIN_HISTORY`
      : `unexpected response from Snowflake (${detail})`,
  )
}
