/**
 * Runs an agent from a role's credential folder until it is stopped. It never reads plenum.yaml.
 *
 * In `model/`, a request passes through `requests.ts` (validation), `cache.ts` (caching and refresh) and `upstream.ts`
 * (Vault). `store.ts` encrypts the cache for the next start.
 */
import { existsSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { readIn } from '../../vault/service-folder.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { findHub } from '../../core/runtime/find-hub.ts'
import { type Observer, type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { HubOptions } from '../../core/runtime/open-hub.ts'
import { runFolder } from '../../core/runtime/run-folder.ts'
import { type AgentListenOptions, listen } from './listen.ts'
import { agentLogin } from './model/login.ts'
import { sinceBootMs as now, StoreFile } from './store-file.ts'
import { processEnvOf } from '../../core/runtime/process-env.ts'
import { AGENT_FILE, type AgentFile, parseAgentFile } from '../../core/credentials/agent-file.ts'
import { addTokenHint } from '../../core/credentials/agent-token.ts'
import { currentToken } from './token.ts'
import { ResponseCache, type ResponseCacheEvent } from './model/cache.ts'
import { type AgentContext, handleAgentRequest } from './model/requests.ts'
import { openUpstream } from './model/upstream.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface AgentStartOptions extends HubOptions, AgentListenOptions {
  /** The name of one of the hub's credential folders. Default: `airflow`. */
  readonly role?: string | undefined
  /** The path of a credential folder. If it is set, the hub, environment and role options are not needed. */
  readonly credentials?: string | undefined
  /**
   * JSON to use instead of `agent.json` in the credential folder. A sidecar needs this option, because its credential
   * folder contains only a token and certificates.
   */
  readonly config?: string | undefined
  /** The folder for the encrypted cache. Default: the credential folder. */
  readonly store?: string | undefined
}

export interface AgentRun extends OperationOptions {
  readonly onListening: (agent: { readonly address: string; readonly role: string }) => void
  /** Called when Vault becomes available again. */
  readonly onBack: () => void
}

const TICK_MS = 250

/**
 * Resolves the agent's folder, configuration and port.
 * @throws {CommandError} if there is no valid agent.json, or no port or socket.
 */
export function findAgent(choice: AgentStartOptions): { folder: string; file: AgentFile; port: number | undefined } {
  const folder = choice.credentials || folderInHub(choice)
  const file = choice.config === undefined ? readAgentFile(folder) : parseAgentFile(choice.config)
  if (file === undefined)
    throw usageError(
      '--config is not a valid agent.json, or has a format that this version of Plenum does not support',
      'regenerate the --config value with the same version of Plenum as the agent',
    )
  const { port = file.port, socket } = choice
  if (socket === undefined && choice.socketMode !== undefined)
    throw usageError('--socket-mode requires --socket', 'add --socket')
  if (socket === undefined && port === undefined)
    throw usageError(
      `role ${file.role} has no port under agent.ports in plenum.yaml`,
      'add a port to agent.ports, or pass --socket or --port',
    )
  return { folder, file, port }
}

export async function runAgent(choice: AgentStartOptions, run: AgentRun): Promise<void> {
  const { observer, signal } = run
  const { folder, file, port } = findAgent(choice)
  const { socket } = choice
  let token = socket === undefined ? currentToken(folder, file) : undefined
  const env = processEnvOf(choice)
  // Other programs read the time of a rejected login, so the login needs the wall clock.
  const login = agentLogin(folder, file, env, Date.now)
  const upstream = await openUpstream(folder, file, login, env, now)
  const server = createServer()
  try {
    const address = await listen(server, { ...choice, port })
    const store = new StoreFile(choice.store ?? folder, address, file, observer, env)
    const keeper = new ResponseCache({
      ...file,
      upstream,
      now,
      random: Math.random,
      kept: store.load(),
      save: (kept) => store.save(kept),
      tell: (event) => report(event, run),
    })
    server.on(
      'request',
      listener(() => ({ ...file, keeper, token, isSocket: socket !== undefined }), observer),
    )
    const isSidecar = choice.config !== undefined && file.platform !== undefined
    if (socket === undefined && token === undefined && !isSidecar)
      warn(
        observer,
        `every user and program that can reach 127.0.0.1 on this machine can read the secrets of role ${file.role}`,
        addTokenHint(),
        'agent-loopback',
      )
    await keeper.probe()
    run.onListening({ address, role: file.role })
    while (!signal.aborted) {
      if (socket === undefined) token = currentToken(folder, file, token)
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

function listener(serving: () => AgentContext, observer: Observer): RequestListener {
  return (request, response) => {
    handleAgentRequest(request, serving()).then(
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
        // Log only the error's name, because the message of an unexpected error might contain a secret.
        warn(observer, `a request failed with ${(error as Error).name}`, undefined, 'internal')
        response.writeHead(500).end('{"errors":["internal error"]}')
      },
    )
  }
}

function folderInHub({ hub, environment, role = 'airflow' }: AgentStartOptions): string {
  return runFolder(findHub(hub).folder, environment, environment).credentials(environment, role).folder
}

function readAgentFile(folder: string): AgentFile {
  const path = join(folder, AGENT_FILE)
  if (!existsSync(path))
    throw new CommandError('agent-folder', `${path} does not exist or is not readable by this user`, {
      hint: `check --role or --credentials; ${plenum('up')} writes this file if the environment sets \`agent: { outage: 24h }\``,
    })
  const file = parseAgentFile(readIn(folder, AGENT_FILE))
  if (file !== undefined) return file
  throw new CommandError(
    'agent-folder',
    `${path} is damaged, or has a format that this version of Plenum does not support`,
    {
      hint: `run ${plenum('up')} to regenerate it`,
    },
  )
}

function report(event: ResponseCacheEvent, { observer, onBack }: AgentRun): void {
  switch (event.kind) {
    case 'back':
      return onBack()
    case 'away':
      return warn(
        observer,
        `Vault is unavailable: ${event.why}`,
        'the agent is serving cached responses',
        'agent-outage',
      )
    case 'stale':
      return warn(
        observer,
        `served ${event.key} from the cache (${Math.floor(event.ageMs / 1000)} s old)`,
        undefined,
        'agent-outage',
      )
    case 'lacking':
      return warn(
        observer,
        `cannot serve ${event.key}: no sufficiently recent response is cached`,
        undefined,
        'agent-outage',
      )
    case 'shut-out':
      return warn(
        observer,
        `the agent cannot log in to Vault and has cleared its cache: ${event.why}`,
        "put valid credentials in the agent's credential folder; no restart is needed",
        'agent-shut-out',
      )
  }
}
