/**
 * A stand-in for one Snowflake account, following Snowflake's documentation of key-pair authentication, the SQL API,
 * DESCRIBE USER and ALTER USER. It also answers the Python driver's login and queries. It shares no code with Plenum.
 */
import { createHash, createPublicKey, generateKeyPairSync, randomUUID, verify } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:https'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { certify } from './certificate.helper.ts'

export interface SnowflakeUser {
  NAME: string
  /** Default: the name. */
  LOGIN_NAME?: string
  PASSWORD?: string
  RSA_PUBLIC_KEY?: string
  RSA_PUBLIC_KEY_2?: string
  /** The users on which this one has MODIFY PROGRAMMATIC AUTHENTICATION METHODS. */
  modifies?: string[]
  /** The users on which this one has OWNERSHIP. */
  owns?: string[]
}

const SLOTS = ['RSA_PUBLIC_KEY', 'RSA_PUBLIC_KEY_2'] as const
const NAME = String.raw`("(?:[^"]|"")+"|[a-z_][\w$]*)`
const BAD_JWT = { code: '390144', message: 'JWT token is invalid.' }
const BAD_PASSWORD = { code: '390100', message: 'Incorrect username or password was specified.' }
const DENIED = { code: '003001', sqlState: '42501', message: 'SQL access control error: Insufficient privileges.' }
const NO_USER = { code: '002003', sqlState: '02000', message: 'User does not exist or not authorized.' }
const SYNTAX = { code: '001003', sqlState: '42000', message: 'SQL compilation error: syntax error.' }
const DONE = { columns: ['status'], rows: [['Statement executed successfully.']] }

/** Returns a private key in PEM format, and its public key as ALTER USER takes it. */
export function newKeyPair(passphrase?: string) {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const encryption = passphrase === undefined ? {} : { cipher: 'aes-256-cbc', passphrase }
  return {
    pem: privateKey.export({ type: 'pkcs8', format: 'pem', ...encryption }),
    publicKey: publicKey.export({ type: 'spki', format: 'der' }).toString('base64'),
  }
}

const fingerprint = (key: string) => `SHA256:${createHash('sha256').update(key, 'base64').digest('base64')}`
const loginOf = (user: SnowflakeUser) => (user.LOGIN_NAME ?? user.NAME).toUpperCase()

export class SnowflakeStandIn {
  users: SnowflakeUser[] = []
  readonly statements: string[] = []
  /** How each of the driver's logins went. */
  readonly logins: ('key' | 'password' | 'rejected')[] = []
  /** Called after the SQL API has executed a statement. A returned status replaces that of the response. */
  onStatement: (statement: string) => number | undefined | Promise<number | undefined> = () => undefined
  /** The `extra` keys that lead a connection here. With a key, driver 5 also needs `authenticator: SNOWFLAKE_JWT`. */
  readonly extra = { account: 'acme-main', host: 'localhost', port: 0 }
  /** Makes Plenum and the driver trust the stand-in, and keeps the driver from looking for a cloud's metadata service. */
  readonly env: Record<string, string>
  /** If set, the SQL API answers every request with HTTP 401 and this body. */
  refusal: object | undefined
  readonly #server
  readonly #sessions = new Map<string, SnowflakeUser>()
  readonly #results = new Map<string, object>()

  /** Writes its certificate to `folder`. */
  constructor(folder: string, { certificate, key, certificateFile } = certify(folder, 'snowflake', { isLeaf: true })) {
    this.env = {
      SSL_CERT_FILE: certificateFile,
      REQUESTS_CA_BUNDLE: certificateFile,
      NODE_EXTRA_CA_CERTS: certificateFile,
      SNOWFLAKE_DISABLE_PLATFORM_DETECTION: 'true',
    }
    const serve = async (request, response) => {
      const bytes = await buffer(request)
      const body = JSON.parse(String(request.headers['content-encoding'] ? gunzipSync(bytes) : bytes) || '{}')
      const [path] = request.url.split('?')
      const [status, answer] = path.startsWith('/api/v2/statements')
        ? await this.#sqlApi(path, request.headers, body)
        : [200, this.#driver(path, request.headers, body)]
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(answer))
    }
    this.#server = createServer({ cert: certificate, key }, (request, response) => void serve(request, response))
  }

  async start(port = 0, address = '127.0.0.1'): Promise<this> {
    await once(this.#server.listen(port, address), 'listening')
    this.extra.port = this.#server.address().port
    return this
  }

  stop(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }

  /** Runs a statement, by default as an administrator. */
  execute(statement: string, as: SnowflakeUser = { NAME: '', owns: this.users.map((user) => user.NAME) }) {
    this.statements.push(statement)
    const match = (pattern: string) => new RegExp(`^${pattern};?$`, 'i').exec(statement.trim())
    if (match(String.raw`SELECT CURRENT_USER\(\)`)) return { columns: ['CURRENT_USER()'], rows: [[as.NAME]] }
    if (match('SELECT 1(?: AS id)?')) return { columns: ['1'], rows: [['1']] }
    if (match('(?:ALTER SESSION .*|COMMIT|ROLLBACK)')) return DONE
    const [, name, property, value] =
      match(`DESC(?:RIBE)? USER ${NAME}`) ??
      match(`ALTER USER ${NAME} SET (RSA_PUBLIC_KEY(?:_2)?) ?= ?'([a-z0-9+/=]+)'`) ??
      match(`ALTER USER ${NAME} UNSET (RSA_PUBLIC_KEY(?:_2)?|PASSWORD)`) ??
      []
    if (name === undefined) return SYNTAX
    const resolved = name.startsWith('"') ? name.slice(1, -1).replaceAll('""', '"') : name.toUpperCase()
    const user = this.users.find((one) => one.NAME === resolved)
    if (user === undefined) return NO_USER
    const isOwner = as.owns?.includes(resolved)
    if (property === undefined) return isOwner || as === user ? described(user) : DENIED
    if (!isOwner && (/PASSWORD/i.test(property) || !as.modifies?.includes(resolved))) return DENIED
    user[property.toUpperCase()] = value
    return DONE
  }

  #signer(jwt: string): SnowflakeUser | undefined {
    const [head, payload, signature] = jwt.split('.')
    if (signature === undefined) return undefined
    const [{ alg }, { iss, sub, iat, exp }] = [head, payload].map((one) => JSON.parse(Buffer.from(one, 'base64url')))
    const now = Date.now() / 1000
    if (alg !== 'RS256' || !(Math.abs(now - iat) < 60 && exp > now)) return undefined
    const user = this.users.find((one) => sub === `${this.extra.account.toUpperCase()}.${loginOf(one)}`)
    const key = SLOTS.map((slot) => user?.[slot]).find((one) => one && iss === `${sub}.${fingerprint(one)}`)
    if (key === undefined) return undefined
    const parsed = createPublicKey({ key: Buffer.from(key, 'base64'), type: 'spki', format: 'der' })
    const isSigned = verify('sha256', Buffer.from(`${head}.${payload}`), parsed, Buffer.from(signature, 'base64url'))
    return isSigned && parsed.asymmetricKeyDetails.modulusLength >= 2048 ? user : undefined
  }

  async #sqlApi(path: string, headers, { statement }) {
    if (!headers['user-agent'] || headers['x-snowflake-authorization-token-type'] !== 'KEYPAIR_JWT') return [400, {}]
    if (this.refusal !== undefined) return [401, this.refusal]
    const user = this.#signer(headers.authorization.replace('Bearer ', ''))
    if (user === undefined) return [401, BAD_JWT]
    if (statement === undefined) return [200, this.#results.get(path.split('/').at(-1))]
    const result = this.execute(statement, user)
    const status = await this.onStatement(statement)
    if (!('rows' in result)) return [422, result]
    const statementHandle = randomUUID()
    const answer = { code: '090001', resultSetMetaData: { rowType: columnsOf(result) }, data: result.rows }
    this.#results.set(statementHandle, answer)
    return status === undefined ? [200, answer] : [status, { statementHandle }]
  }

  #driver(path: string, headers, { data, sqlText }) {
    if (path === '/session/v1/login-request') return this.#logIn(data)
    if (path !== '/queries/v1/query-request') return { success: true, data: {} }
    const user = this.#sessions.get(headers.authorization.split('"')[1])
    const result = user === undefined ? DENIED : this.execute(sqlText, user)
    const queryId = randomUUID()
    if (!('rows' in result)) return { success: false, ...result, data: { queryId, sqlState: result.sqlState } }
    const { length } = result.rows
    const rows = { rowtype: columnsOf(result), rowset: result.rows, total: length, returned: length }
    return {
      success: true,
      data: { queryId, queryResultFormat: 'json', statementTypeId: 4096, parameters: [], ...rows },
    }
  }

  #logIn({ AUTHENTICATOR, TOKEN, LOGIN_NAME, PASSWORD }) {
    const hasKey = AUTHENTICATOR === 'SNOWFLAKE_JWT'
    const user = hasKey
      ? this.#signer(TOKEN)
      : this.users.find((one) => loginOf(one) === LOGIN_NAME.toUpperCase() && PASSWORD && one.PASSWORD === PASSWORD)
    this.logins.push(user === undefined ? 'rejected' : hasKey ? 'key' : 'password')
    if (user === undefined) return { success: false, data: {}, ...(hasKey ? BAD_JWT : BAD_PASSWORD) }
    const token = randomUUID()
    this.#sessions.set(token, user)
    const validity = { validityInSeconds: 3600, masterValidityInSeconds: 14_400 }
    const session = { sessionId: this.#sessions.size, parameters: [], sessionInfo: {} }
    return { success: true, data: { token, masterToken: randomUUID(), ...validity, ...session } }
  }
}

function columnsOf({ columns }) {
  const size = { length: 4096, byteLength: 4096, precision: null, scale: null }
  return columns.map((name) => ({ name, type: 'text', nullable: true, ...size }))
}

/** An unset property is the string `null`. */
function described(user: SnowflakeUser) {
  const properties = [
    ['NAME', user.NAME],
    ['LOGIN_NAME', loginOf(user)],
    ['PASSWORD', user.PASSWORD && '********'],
    ...SLOTS.flatMap((slot) => [
      [slot, user[slot]],
      [`${slot}_FP`, user[slot] && fingerprint(user[slot])],
    ]),
  ]
  return {
    columns: ['property', 'value', 'default', 'description'],
    rows: properties.map(([name, value]) => [name, value ?? 'null', 'null', '']),
  }
}
