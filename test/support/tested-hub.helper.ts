/** An embedded hub for `plenum test`, and servers for its connections. All output is searched for the canary. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { join } from 'node:path'
import { bringUpHere, openHub, silent, type StartedHub } from '../../src/api/index.ts'
import type { ConnectionTest } from '../../src/features/test/model/result.ts'
import { freePort } from '../ports.helper.ts'
import { CANARY, clean } from './entries.helper.ts'
import { newPlace, type Place, plenum } from './hub-place.helper.ts'
import type { Ran } from './plenum.helper.ts'

export const PASSWORD: string = `${CANARY}-right`
export const WRONG: string = `${CANARY}-wrong`
/** A value for a connection's `password` field that resolves to the correct password. */
export const RIGHT_ONE = { env: 'RIGHT' } as const
export const WRONG_ONE = { env: 'WRONG' } as const

type Env = Readonly<Record<string, string>>

export class TestedHub {
  readonly place: Place = newPlace()
  readonly env: Record<string, string> = { RIGHT: PASSWORD, WRONG }

  declare(connections: object, more: object = {}): this {
    const hub = {
      version: 1,
      hub: 'tested',
      airflow: { version: '3.3', provider: '4.8' },
      environments: { dev: { vault: 'embedded' } },
      projects: { etl: { connections, variables: { region: 'north' } } },
      ...more,
    }
    writeFileSync(join(this.place.hub, 'plenum.yaml'), JSON.stringify(hub))
    return this
  }

  async applied(): Promise<this> {
    await (await this.up()).close()
    return this
  }

  /** Starts the embedded server in this process. */
  async up(): Promise<StartedHub> {
    const { hub, home } = this.place
    const processEnv = { ...this.env, HOME: home, XDG_CONFIG_HOME: join(home, 'config') }
    const open = openHub({ hub, environment: 'dev', processEnv }, silent)
    return bringUpHere(open, await freePort(), { observer: silent, signal: new AbortController().signal })
  }

  async run(args: readonly string[], env: Env = {}): Promise<Ran> {
    return clean(await plenum(this.place, args, { env: { ...this.env, ...env } }))
  }

  async results(args: readonly string[], env: Env = {}): Promise<Record<string, ConnectionTest>> {
    const { stdout, stderr } = await this.run(['test', '--json', ...args], env)
    const { results } = JSON.parse(stdout) as { results?: ConnectionTest[] }
    if (results === undefined) throw new Error(stderr)
    return Object.fromEntries(results.map((one) => [one.id, one]))
  }

  /** Returns `status method step` for each connection, keyed by ID. */
  async outcomes(args: readonly string[], env: Env = {}): Promise<Record<string, string>> {
    return outcomesOf(await this.results(args, env))
  }
}

export function outcomesOf(results: Record<string, ConnectionTest>): Record<string, string> {
  return Object.fromEntries(
    Object.values(results).map(({ id, status, method, step }) => [id, `${status} ${method} ${step ?? ''}`.trim()]),
  )
}

export interface Listening {
  readonly port: number
  readonly sockets: ReadonlySet<Socket>
  close(): void
}

/** Starts a server on a free loopback port. The default server accepts connections and never responds. */
export async function listen(server: Server = createServer((socket) => socket.resume())): Promise<Listening> {
  const sockets = new Set<Socket>()
  server.on('connection', (socket: Socket) => {
    sockets.add(socket)
    socket.on('error', () => socket.destroy()).on('close', () => sockets.delete(socket))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    port: (server.address() as AddressInfo).port,
    sockets,
    close() {
      server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}
