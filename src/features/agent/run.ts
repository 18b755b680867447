/**
 * Runs an agent from a role's credential folder until it is told to stop. It never reads plenum.yaml.
 *
 * In `model/`, a request passes `requests.ts` (what is allowed), `cache.ts` (what is known, and when to ask) and
 * `upstream.ts` (Vault). `store.ts` encrypts what is known for the next start.
 */
import { existsSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { readIn } from '../../vault/service-folder.ts'
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import { findHub } from '../../core/runtime/find-hub.ts'
import { type Observer, type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { HubOptions } from '../../core/runtime/open-hub.ts'
import { runFolder } from '../../core/runtime/run-folder.ts'
import { type AgentPlace, listen } from './listen.ts'
import { sinceBootMs as now, StoreFile } from './store-file.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { AGENT_FILE, type AgentFile, parseAgentFile } from '../../core/credentials/agent-file.ts'
import { Keeper, type KeeperEvent } from './model/cache.ts'
import { answer } from './model/requests.ts'
import { openUpstream } from './model/upstream.ts'

export interface AgentChoice extends HubOptions, AgentPlace {
  /** The name of a credential folder of the hub. Default: `airflow`. */
  readonly role?: string | undefined
  /** A credential folder, in place of hub, environment and role. */
  readonly credentials?: string | undefined
  /** The text of an `agent.json`, in place of the folder's. A sidecar's folder has only its token and certificates. */
  readonly config?: string | undefined
  /** The folder of the store. Default: the credential folder. */
  readonly store?: string | undefined
}

export interface AgentRun extends OperationOptions {
  readonly onListening: (agent: { readonly address: string; readonly role: string }) => void
  /** Called when Vault answers again. */
  readonly onBack: () => void
}

const TICK_MS = 250

/** @throws {CommandError} if the folder is no agent's, or the agent has no address */
export function findAgent(choice: AgentChoice): { folder: string; file: AgentFile; port: number | undefined } {
  const folder = choice.credentials || folderInHub(choice)
  const file = choice.config === undefined ? readAgentFile(folder) : parseAgentFile(choice.config)
  if (file === undefined)
    throw wrongCall(
      '--config is not a valid agent.json, or has a format that this version does not know',
      'generate it again with the version of Plenum that runs here',
    )
  const { port = file.port, socket } = choice
  if (socket === undefined && choice.socketMode !== undefined)
    throw wrongCall('a port has no file mode', 'add --socket')
  if (socket === undefined && port === undefined)
    throw wrongCall(
      `${file.role} has no port below agent.ports in plenum.yaml`,
      'add it there, or use --socket or --port',
    )
  return { folder, file, port }
}

export async function runAgent(choice: AgentChoice, run: AgentRun): Promise<void> {
  const { observer, signal } = run
  const { folder, file, port } = findAgent(choice)
  const { socket } = choice
  const env = processEnvOf(choice)
  const upstream = await openUpstream(folder, file, env, now)
  const server = createServer()
  try {
    const address = await listen(server, { ...choice, port })
    const store = new StoreFile(choice.store ?? folder, address, file, observer, env)
    const keeper = new Keeper({
      ...file,
      upstream,
      now,
      random: Math.random,
      kept: store.load(),
      save: (kept) => store.save(kept),
      tell: (event) => report(event, run),
    })
    server.on('request', listener({ ...file, keeper, isSocket: socket !== undefined }, observer))
    if (socket === undefined)
      warn(
        observer,
        `every user and program that reaches 127.0.0.1 here can read what ${file.role} reads`,
        'keep other teams off this machine or pod, or use --socket',
        'agent-loopback',
      )
    await keeper.probe()
    run.onListening({ address, role: file.role })
    while (!signal.aborted) {
      await keeper.tick()
      await wait(TICK_MS)
    }
    keeper.save()
  } finally {
    server.close()
    server.closeAllConnections()
    await upstream.close()
  }
}

function listener(serving: Parameters<typeof answer>[1], observer: Observer): RequestListener {
  return (request, response) => {
    answer(request, serving).then(
      ({ status, text, ageSeconds }) =>
        response
          .writeHead(status, {
            'content-type': 'application/json',
            'content-length': Buffer.byteLength(text),
            'cache-control': 'no-store',
            ...(ageSeconds === undefined ? {} : { age: String(ageSeconds) }),
          })
          .end(text),
      (error: unknown) => {
        // The message of an unforeseen error might quote a value.
        warn(observer, `a request failed with ${(error as Error).name}`, undefined, 'internal')
        response.writeHead(500).end('{"errors":["internal error"]}')
      },
    )
  }
}

function folderInHub({ hub, environment, role = 'airflow' }: AgentChoice): string {
  return runFolder(findHub(hub).folder, environment, environment).credentials(environment, role).folder
}

function readAgentFile(folder: string): AgentFile {
  const path = join(folder, AGENT_FILE)
  if (!existsSync(path))
    throw new CommandError('agent-folder', `${path} is missing, or this user may not read it`, {
      hint: 'check --role or --credentials; `plenum up` writes the file if the environment has  agent: { outage: 24h }',
    })
  const file = parseAgentFile(readIn(folder, AGENT_FILE))
  if (file !== undefined) return file
  throw new CommandError('agent-folder', `${path} is damaged, or has a format that this version does not know`, {
    hint: '`plenum up` writes it again',
  })
}

function report(event: KeeperEvent, { observer, onBack }: AgentRun): void {
  switch (event.kind) {
    case 'back':
      return onBack()
    case 'away':
      return warn(observer, `Vault is away: ${event.why}`, 'the agent serves what it has', 'agent-outage')
    case 'stale':
      return warn(
        observer,
        `served ${event.key} as it was ${Math.floor(event.ageMs / 1000)} s ago`,
        undefined,
        'agent-outage',
      )
    case 'lacking':
      return warn(observer, `refused ${event.key}: no kept answer is young enough`, undefined, 'agent-outage')
    case 'shut-out':
      return warn(
        observer,
        `the login is refused, so the agent has dropped all it had: ${event.why}`,
        'put valid credentials into its folder; it needs no restart',
        'agent-shut-out',
      )
  }
}
