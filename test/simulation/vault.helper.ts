/** Reads a Vault for the simulation's oracle, using plain requests instead of Plenum's client. */
import { once } from 'node:events'
import { type IncomingMessage, request as httpRequest } from 'node:http'
import { type LocalServer, startServer } from '../../src/server/index.ts'

export type Data = Readonly<Record<string, string>>

export interface Version {
  readonly number: number
  readonly isDeleted: boolean
  /** Undefined if the version was deleted before the oracle could read it. */
  readonly data: Data | undefined
}

export interface Stored {
  /** The data that a client currently reads. */
  readonly live: Data | undefined
  /** The versions that are not destroyed, oldest first. */
  readonly versions: readonly Version[]
  readonly marks: Data
}

/** The stored entries, keyed by their path in the hub's mount. */
export type Contents = ReadonlyMap<string, Stored>

export interface RawRequest {
  readonly method: string
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly body: string | Uint8Array | null
}

export interface RawResponse {
  readonly status: number
  readonly bytes: Buffer
}

interface Response {
  readonly status: number
  // oxlint-disable-next-line typescript/no-explicit-any -- responses have every shape
  readonly body: any
}

interface Server {
  readonly address: string
  readonly token: string
  /** Only the embedded server has `answer` and `close`. */
  readonly answer?: LocalServer['answer']
  readonly share?: string
  readonly close?: () => Promise<void>
}

export class Vault {
  readonly address: string
  /** The ways to write the address. */
  readonly spellings: readonly string[]
  readonly token: string
  readonly share: Server['share']
  readonly close: Server['close']
  readonly #answer: Server['answer']
  readonly #seen = new Map<string, Data>()

  constructor(server: Server) {
    this.address = server.address
    this.spellings = [server.address, `${server.address}/`, server.address.replace('127.0.0.1', 'localhost')]
    this.token = server.token
    this.#answer = server.answer
    this.share = server.share
    this.close = server.close
  }

  /** Starts an embedded server. Lockouts are disabled, because they would hide a revoked password that still works. */
  static async embedded(): Promise<Vault> {
    const server = await startServer({
      storage: { kind: 'memory' },
      port: 0,
      userLockout: false,
      auditPlace: { stdout: async () => undefined },
      now: () => Date.now(),
    })
    const { keys, rootToken } = await server.core.initialize({ shares: 1, threshold: 1 })
    const share = Buffer.from(keys[0] ?? '').toString('hex')
    await server.core.unsealWithKey(Buffer.from(share, 'hex'))
    return new Vault({
      address: server.address,
      token: rootToken,
      share,
      answer: (request) => server.answer(request),
      close: () => server.close(),
    })
  }

  /** Sends a raw request. Requests to the embedded server use a socket only for snapshots. */
  async send({ method, path, headers, body }: RawRequest): Promise<RawResponse> {
    if (this.#answer === undefined || path.includes('/snapshot')) {
      const sent = httpRequest(this.address + path, { method, headers }).end(body ?? undefined)
      const [response] = (await once(sent, 'response')) as [IncomingMessage]
      return { status: response.statusCode ?? 0, bytes: Buffer.concat(await response.toArray()) }
    }
    const lowered = Object.fromEntries(Object.entries(headers).map(([name, text]) => [name.toLowerCase(), text]))
    const { status, text } = await this.#answer({ method, path, headers: lowered, body: body?.toString() })
    return { status, bytes: Buffer.from(text) }
  }

  async request(method: string, path: string, data?: object, token: string = this.token): Promise<Response> {
    const headers = token === '' ? {} : { 'x-vault-token': token }
    const body = data === undefined ? null : JSON.stringify(data)
    const { status, bytes } = await this.send({ method, path: `/v1/${path}`, headers, body })
    const text = bytes.toString()
    if (status >= 500) throw new Error(`${method} ${path}: ${status} ${text}`)
    return { status, body: text === '' ? undefined : JSON.parse(text) }
  }

  /** Unseals the server if needed. Returns whether it was sealed. */
  async unseal(): Promise<boolean> {
    if ((await this.request('GET', 'sys/seal-status')).body.sealed !== true) return false
    await this.request('PUT', 'sys/unseal', { key: this.share })
    return true
  }

  async tokenWith(policies: readonly string[]): Promise<string> {
    return (await this.request('POST', 'auth/token/create', { policies, ttl: '1h' })).body.auth.client_token
  }

  /** Reads a secret with the given token. Returns undefined if it is missing or access is denied. */
  async read(mount: string, path: string, token: string): Promise<Data | undefined> {
    const { status, body } = await this.request('GET', `${mount}/data/${path}`, undefined, token)
    return status === 200 ? body.data.data : undefined
  }

  /** Returns every entry and copy below `root`, keyed by the rest of its path. */
  async contents(mount: string, root = ''): Promise<Contents> {
    const contents = new Map<string, Stored>()
    for (const folder of ['airflow/', 'projects/'])
      for (const path of await this.list(mount, root + folder))
        contents.set(path.slice(root.length), await this.#stored(mount, path))
    return contents
  }

  async list(mount: string, folder: string): Promise<string[]> {
    const { body } = await this.request('GET', `${mount}/metadata/${folder}?list=true`)
    const paths: string[] = []
    for (const key of (body.data?.keys ?? []) as string[])
      paths.push(...(key.endsWith('/') ? await this.list(mount, folder + key) : [folder + key]))
    return paths
  }

  async #stored(mount: string, path: string): Promise<Stored> {
    const metadata = (await this.request('GET', `${mount}/metadata/${path}`)).body.data
    const listed: Record<string, { created_time: string; deletion_time: string; destroyed: boolean }> =
      metadata.versions ?? {}
    const versions: Version[] = []
    for (const [number, { created_time, deletion_time, destroyed }] of Object.entries(listed)) {
      if (destroyed) continue
      const key = `${path} ${number} ${created_time}`
      const isDeleted = deletion_time !== ''
      const data = this.#seen.get(key) ?? (await this.read(mount, `${path}?version=${number}`, this.token))
      if (data !== undefined) this.#seen.set(key, data)
      versions.push({ number: Number(number), isDeleted, data })
    }
    const newest = versions.find(({ number }) => number === metadata.current_version)
    return {
      live: newest?.isDeleted === false ? newest.data : undefined,
      versions,
      marks: metadata.custom_metadata ?? {},
    }
  }
}
