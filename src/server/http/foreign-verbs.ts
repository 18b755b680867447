/**
 * Support for LIST and SCAN: "foreign verbs" that Vault and OpenBao clients send but Node's HTTP parser rejects
 * (nodejs/node#33699).
 *
 * Only connections that send one of these verbs are affected. Node reports where its parser stopped. This file then
 * detaches the socket and passes it to the server again as a new stream. In that stream, the foreign verb is replaced
 * by a verb that Node supports but no Vault client sends. After parsing, the original verb is restored, but only for
 * the first request on that stream.
 *
 * Invariants:
 * - Node decides message boundaries. A verb counts as foreign only if it starts where the parser says a message began.
 * - Responses are sent in request order. While a response is pending, later requests wait, and at most one stream
 *   buffer of them is read.
 * - The old parser is released, so its timers can no longer affect the connection.
 *
 * Not supported: a verb that is split across two packets (the response is 400 and the connection closes). No client
 * does that.
 */
import type { IncomingMessage, Server } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'

export type ForeignVerb = 'LIST' | 'SCAN'

interface VerbSubstitution {
  readonly verb: ForeignVerb
  /** The verb and its trailing space, as sent on the wire. */
  readonly start: Buffer
  readonly standIn: Buffer
  /**
   * How many letters of the verb Node's parser accepts before it fails. For example, it accepts the "LI" of LIST
   * because it knows LINK. Likewise, SCAN starts like SEARCH.
   */
  readonly taken: number
}

const verbSubstitution = (verb: ForeignVerb, standIn: string, taken: number): VerbSubstitution => ({
  verb,
  start: Buffer.from(`${verb} `),
  standIn: Buffer.from(`${standIn} `),
  taken,
})
const VERB_SUBSTITUTIONS: readonly VerbSubstitution[] = [
  verbSubstitution('LIST', 'SEARCH', 2),
  verbSubstitution('SCAN', 'SOURCE', 1),
]

interface ParseError extends Error {
  readonly code?: string
  readonly bytesParsed?: number
  readonly rawPacket?: Buffer
}

/** Wraps a socket so that it can be passed to the server a second time. */
class TakenConnection extends Duplex {
  readonly wire: Socket
  readonly remoteAddress: string | undefined
  readonly remotePort: number | undefined
  #verb: ForeignVerb | undefined
  #ownsWire = true

  constructor(wire: Socket, verb: ForeignVerb, first: Buffer) {
    super({ allowHalfOpen: true })
    this.wire = wire
    this.#verb = verb
    this.remoteAddress = wire.remoteAddress
    this.remotePort = wire.remotePort
    this.push(first)
    wire.on('data', this.#onData)
    wire.on('end', this.#onEnd)
    wire.on('timeout', this.#onTimeout)
    wire.on('error', this.#onGone)
    wire.on('close', this.#onGone)
  }

  readonly #onData = (chunk: Buffer): void => {
    if (!this.push(chunk)) this.wire.pause()
  }
  readonly #onEnd = (): void => {
    this.push(null)
  }
  readonly #onTimeout = (): void => {
    this.emit('timeout')
  }
  readonly #onGone = (): void => {
    this.destroy()
  }

  /**
   * Stops reading from the socket, so that a new `TakenConnection` can read from it. Pending responses are still
   * written through this object.
   */
  stopReading(): void {
    this.wire.off('data', this.#onData)
    this.wire.off('end', this.#onEnd)
    this.wire.off('timeout', this.#onTimeout)
  }

  /**
   * Closes this stream as if the peer had disconnected. The underlying socket stays open, so that the next
   * `TakenConnection` can use it.
   */
  retire(): void {
    this.#ownsWire = false
    this.destroy()
  }

  /**
   * Returns the method (LIST or SCAN) that the client sent in this connection's first request. Later calls return
   * `undefined`.
   */
  takeVerb(): ForeignVerb | undefined {
    const verb = this.#verb
    this.#verb = undefined
    return verb
  }

  override _read(): void {
    this.wire.resume()
  }
  override _write(chunk: Buffer, encoding: BufferEncoding, done: (error?: Error | null) => void): void {
    this.wire.write(chunk, encoding, (error) => done(error))
  }
  override _final(done: (error?: Error | null) => void): void {
    this.wire.end(() => done())
  }
  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.stopReading()
    this.wire.off('error', this.#onGone)
    this.wire.off('close', this.#onGone)
    if (this.#ownsWire) this.wire.destroy()
    done(error)
  }

  // The socket methods that node:http requires.
  setTimeout(milliseconds: number, onTimeout?: () => void): this {
    this.wire.setTimeout(milliseconds)
    if (onTimeout !== undefined) this.once('timeout', onTimeout)
    return this
  }
  setKeepAlive(enable?: boolean, delay?: number): this {
    this.wire.setKeepAlive(enable, delay)
    return this
  }
  setNoDelay(noDelay?: boolean): this {
    this.wire.setNoDelay(noDelay)
    return this
  }
  get encrypted(): boolean {
    return 'encrypted' in this.wire
  }
}

/**
 * Returns LIST or SCAN if that is the method that the client actually sent. Call this function once per request,
 * when the request arrives.
 */
export function takeForeignVerb(socket: object): ForeignVerb | undefined {
  return socket instanceof TakenConnection ? socket.takeVerb() : undefined
}

/**
 * Makes the server accept the methods LIST and SCAN. For any other input that Node cannot parse, `refuse` sends a
 * response and closes the connection.
 */
export function acceptForeignVerbs(server: Server, refuse: (error: Error, socket: Duplex) => void): void {
  const inProgress = new WeakMap<object, Set<IncomingMessage>>()
  /**
   * The connections that had a parse error, each with a callback. The callback runs whenever a response on that
   * connection finishes.
   */
  const waiting = new WeakMap<object, () => void>()
  /** Each socket's event listeners from before the HTTP server got the socket. */
  const own = new WeakMap<object, Listeners>()
  server.prependListener('connection', (socket: Duplex) => {
    if (!(socket instanceof TakenConnection)) own.set(socket, listenersOf(socket))
  })
  server.on('request', (request, response) => {
    const { socket } = request
    const others = inProgress.get(socket) ?? new Set()
    inProgress.set(socket, others.add(request))
    response.once('close', () => {
      others.delete(request)
      waiting.get(socket)?.()
    })
  })
  /**
   * Sends the response for a parse error, but only after all earlier requests have been answered. If parsing failed in
   * the middle of a request body, that request gets the error as its response.
   */
  const refuseInTurn = (error: Error, socket: Duplex): void => {
    if ([...(inProgress.get(socket) ?? [])].some(({ complete }) => complete)) return
    waiting.delete(socket)
    refuse(error, socket)
  }
  server.on('clientError', (error: ParseError, socket: Duplex) => {
    // This connection already had a parse error. Any further data is either garbage or will be read by the new parser
    // that takes over the socket.
    if (waiting.has(socket)) return
    const found = error.code === 'HPE_INVALID_METHOD' ? foreignRequest(error) : undefined
    if (found === undefined) {
      waiting.set(socket, () => refuseInTurn(error, socket))
      refuseInTurn(error, socket)
      return
    }
    const theirs = listenersExcept(own.get(socket) ?? [], listenersOf(socket))
    if (socket instanceof TakenConnection) socket.stopReading()
    else
      detachListeners(
        socket as Socket,
        theirs.filter(([name]) => READING.has(name)),
      )
    const wire = socket instanceof TakenConnection ? socket.wire : (socket as Socket)
    const connection = new TakenConnection(wire, found.verb, found.first)
    const resumeWhenIdle = (): void => {
      if ((inProgress.get(socket)?.size ?? 0) > 0) return
      waiting.set(socket, NOOP)
      // Deferred so that the handover never runs inside the parser's own callback.
      setImmediate(() => handOver(socket, theirs, connection, () => server.emit('connection', connection)))
    }
    waiting.set(socket, resumeWhenIdle)
    resumeWhenIdle()
  })
}

/**
 * The callback in the `waiting` map for a connection that has been replaced.
 *
 * An inline closure would leak memory, because it would capture the next connection. Each connection would then keep
 * the next one alive, and the whole chain would last as long as the socket.
 */
const NOOP = (): void => undefined

/**
 * Checks whether the rejected request line starts with LIST or SCAN. If so, returns that verb and all data
 * received from the start of the line onward. In the returned data, the verb is replaced with one that Node accepts.
 */
function foreignRequest({ rawPacket, bytesParsed }: ParseError): { verb: ForeignVerb; first: Buffer } | undefined {
  if (rawPacket === undefined || bytesParsed === undefined) return undefined
  for (const { verb, start, standIn, taken } of VERB_SUBSTITUTIONS) {
    const from = bytesParsed - taken
    const behind = from + start.length
    if (from >= 0 && rawPacket.subarray(from, behind).equals(start))
      return { verb, first: Buffer.concat([standIn, rawPacket.subarray(behind)]) }
  }
  return undefined
}

function handOver(before: Duplex, theirs: Listeners, connection: TakenConnection, serveAgain: () => void): void {
  const { wire } = connection
  // The previous response closed the connection, so any later requests are ignored.
  if (before.writableEnded || before.destroyed || wire.writableEnded || wire.destroyed) {
    connection.stopReading()
    return
  }
  if (before instanceof TakenConnection) before.retire()
  else detachListeners(wire, theirs)
  wire.setTimeout(0)
  serveAgain()
}

/**
 * Detaches Node's HTTP parser from the socket by removing the HTTP server's event listeners. Each `close` listener is
 * also called, which makes Node release the parser.
 */
function detachListeners(wire: Socket, theirs: Listeners): void {
  for (const [event, listeners] of theirs) {
    for (const listener of listeners) {
      wire.off(event, listener)
      if (event === 'close') listener.call(wire)
    }
  }
}

type Listeners = readonly (readonly [event: string, listeners: readonly (() => void)[]])[]

const READING: ReadonlySet<string> = new Set(['data', 'end', 'pause', 'resume', 'timeout'])
const EVENTS = ['data', 'end', 'pause', 'resume', 'timeout', 'drain', 'error', 'close']

function listenersOf(socket: Duplex): Listeners {
  return EVENTS.map((event) => [event, socket.listeners(event) as (() => void)[]] as const)
}

/**
 * Returns the listeners in `all` that are not in `own`. `own` holds the listeners that must stay on the socket.
 */
function listenersExcept(own: Listeners, all: Listeners): Listeners {
  return all.map(([event, listeners], index) => {
    const kept = own[index]?.[1] ?? []
    return [event, listeners.filter((listener) => !kept.includes(listener))] as const
  })
}
