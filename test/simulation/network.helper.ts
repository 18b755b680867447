/**
 * The simulated network between commands and their Vaults. It replaces undici's dispatcher, delivers requests one at a
 * time in the order they were sent, and can cut a command off. Requests to an embedded server use no socket, so a run
 * is repeatable.
 */
import type { Dispatcher } from 'undici'
import Agent from 'undici/lib/dispatcher/agent.js'
import { vi } from 'vitest'
import type { RawRequest, RawResponse, Vault } from './vault.helper.ts'

/**
 * The point at which a command is cut off. Only writes are counted, because a cut at a read leaves Vault in the same
 * state as a cut at an adjacent write.
 */
export interface Cut {
  /** The number of the write at which to cut, starting at 1. */
  readonly write: number
  /** Whether Vault still executes the write at which the command is cut off. */
  readonly arrives: boolean
}

export interface Traffic {
  /** The writes that Vault executed, as `POST /v1/…`. */
  readonly writes: string[]
  readonly written: Set<Vault>
  /** The request at which the command was cut off. */
  cutAt?: string
}

const CHANGES_NOTHING = /\/(?:login|lookup|lookup-accessor|capabilities-self|revoke-self|renew-self)$/

/** Runs one command. `onCut` is called at the moment of the cut; no later request is delivered. */
export async function overNetwork(
  vaults: readonly Vault[],
  { cut, onCut, onRequest }: { cut: Cut | undefined; onCut(): void; onRequest(isCutOff: boolean): void },
  command: () => Promise<void>,
): Promise<Traffic> {
  const traffic: Traffic = { writes: [], written: new Set() }

  async function deliver(vault: Vault, request: RawRequest): Promise<RawResponse> {
    onRequest(traffic.cutAt !== undefined)
    if (traffic.cutAt !== undefined) throw lost()
    const { method, path } = request
    if (['GET', 'LIST'].includes(method) || CHANGES_NOTHING.test(path)) return vault.send(request)
    const isLast = traffic.writes.length + 1 === cut?.write
    if (isLast) {
      traffic.cutAt = `${cut.arrives ? 'after' : 'before'} ${method} ${path}`
      onCut()
      if (!cut.arrives) throw lost()
    }
    traffic.written.add(vault)
    traffic.writes.push(`${method} ${path}`)
    const response = await vault.send(request)
    if (isLast) throw lost()
    return response
  }

  let queue = Promise.resolve()
  // oxlint-disable-next-line typescript/unbound-method -- called with its object below
  const { dispatch } = Agent.prototype
  const spy = vi.spyOn(Agent.prototype, 'dispatch').mockImplementation(function (this: Agent, options, handler) {
    const vault = vaults.find(({ address }) => address === options.origin)
    // Pass through requests to the scratch server that a backup of a real Vault starts.
    if (vault === undefined) return dispatch.call(this, options, handler)
    queue = queue.then(() => respond(handler, () => deliver(vault, options as RawRequest)))
    return true
  })
  try {
    await command()
    await queue
  } finally {
    spy.mockRestore()
  }
  return traffic
}

async function respond(handler: Dispatcher.DispatchHandler, deliver: () => Promise<RawResponse>): Promise<void> {
  const controller = { abort: () => undefined } as unknown as Dispatcher.DispatchController
  handler.onRequestStart?.(controller, {})
  try {
    const { status, bytes } = await deliver()
    handler.onResponseStart?.(controller, status, {})
    handler.onResponseData?.(controller, bytes)
    handler.onResponseEnd?.(controller, {})
  } catch (error) {
    handler.onResponseError?.(controller, error as Error)
  }
}

function lost(): Error {
  return Object.assign(new Error('cut off'), { code: 'ECONNRESET' })
}
