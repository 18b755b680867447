/**
 * The simulated network between commands and their Vaults. It replaces undici's dispatcher, delivers requests one at a
 * time in the order they were sent, and can hold a request or cut a command off. Requests to an embedded server use no
 * socket, so a run is repeatable.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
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

/** What happens to one command's requests. While a hook is pending, none of them is delivered. */
export interface Interference {
  readonly cut?: Cut | undefined
  /** Called with the number of each write, starting at 1. */
  readonly beforeWrite?: (write: number) => Promise<void>
  /** Called when the command polls a lease that it has found taken. */
  readonly onWait?: () => Promise<void>
}

const CHANGES_NOTHING = /\/(?:login|lookup|lookup-accessor|capabilities-self|revoke-self|renew-self)$/
/** Leases are renewed in real time, so their requests neither count as writes nor move the clock. */
const LEASE = /\/plenum\/[^/]+\/leases?\b/

type Send = (vault: Vault, request: RawRequest, handler: Dispatcher.DispatchHandler) => void

export class Network {
  readonly #sender = new AsyncLocalStorage<Send>()
  readonly #spy: { mockRestore(): void }

  constructor(vaults: readonly Vault[]) {
    const sender = this.#sender
    // oxlint-disable-next-line typescript/unbound-method -- called with its object below
    const { dispatch } = Agent.prototype
    this.#spy = vi.spyOn(Agent.prototype, 'dispatch').mockImplementation(function (this: Agent, options, handler) {
      const vault = vaults.find(({ spellings }) => spellings.includes(String(options.origin)))
      const send = sender.getStore()
      // Pass through requests to the servers that `run` and a backup of a real Vault start.
      if (vault === undefined || send === undefined) return dispatch.call(this, options, handler)
      send(vault, options as RawRequest, handler)
      return true
    })
  }

  /** Runs one command. `onCut` is called at the moment of the cut; no later request is delivered. */
  async carry(
    {
      cut,
      beforeWrite,
      onWait,
      onCut,
      onRequest,
    }: Interference & { onCut(): void; onRequest(isCutOff: boolean): void },
    command: () => Promise<void>,
  ): Promise<Traffic> {
    const traffic: Traffic = { writes: [], written: new Set() }
    const taken = new Set<string>()

    async function deliverToLease(vault: Vault, request: RawRequest): Promise<RawResponse> {
      if (taken.has(request.path)) await onWait?.()
      const response = await vault.send(request)
      if (response.bytes.includes('"holder":{')) taken.add(request.path)
      return response
    }

    async function deliver(vault: Vault, request: RawRequest): Promise<RawResponse> {
      const { method, path } = request
      if (traffic.cutAt === undefined && LEASE.test(path)) return deliverToLease(vault, request)
      onRequest(traffic.cutAt !== undefined)
      if (traffic.cutAt !== undefined) throw lost()
      if (['GET', 'LIST'].includes(method) || CHANGES_NOTHING.test(path)) return vault.send(request)
      await beforeWrite?.(traffic.writes.length + 1)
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
    await this.#sender.run((vault, request, handler) => {
      queue = queue.then(() => respond(handler, () => deliver(vault, request)))
    }, command)
    await queue
    return traffic
  }

  close(): void {
    this.#spy.mockRestore()
    this.#sender.disable()
  }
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
