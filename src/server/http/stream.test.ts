import { createServer, get, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { afterEach, describe, expect, it } from 'vitest'
import { sendStream } from './stream.ts'

const PIECE = Buffer.alloc(64 * 1024, 'x')

interface Source {
  given: number
  ended: boolean
}

/** Yields `count` chunks, endlessly by default, then throws `failure` if it is set. */
async function* pieces(source: Source, count = Number.POSITIVE_INFINITY, failure?: Error): AsyncGenerator<Buffer> {
  try {
    while (source.given < count) {
      source.given += 1
      yield PIECE
    }
    if (failure !== undefined) throw failure
  } finally {
    source.ended = true
  }
}

const closing: (() => void)[] = []
afterEach(() => {
  for (const close of closing.splice(0)) close()
})

/**
 * Starts a server that streams `chunks` and sends it one request. Returns the response and the outcome of sending the
 * stream.
 */
async function ask(chunks: AsyncIterable<Uint8Array>, stallMs = 60_000) {
  let settle: (sent: Promise<unknown>) => void
  const sent = new Promise<unknown>((resolve) => {
    settle = resolve
  })
  const server = createServer((_, response) => {
    const begin = (): unknown => response.writeHead(200, { 'Content-Type': 'application/gzip', 'X-A': 'b' })
    const done = sendStream(response, { contentType: 'application/gzip', chunks }, { begin, stallMs })
    settle(
      done.catch((error: unknown) => {
        if (!response.headersSent) response.writeHead(500).end()
        return error
      }),
    )
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  closing.push(() => {
    server.closeAllConnections()
    server.close()
  })
  const { port } = server.address() as AddressInfo
  const message = await new Promise<IncomingMessage>((resolve, reject) => {
    get({ port, host: '127.0.0.1' }, resolve).on('error', reject)
  })
  return { message, sent }
}

const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 5))
}

describe('a streamed response', () => {
  it('arrives complete, with its own content type', async () => {
    const source = { given: 0, ended: false }
    const { message, sent } = await ask(pieces(source, 20))
    let bytes = 0
    for await (const chunk of message) bytes += (chunk as Buffer).length
    expect(bytes).toBe(20 * PIECE.length)
    expect(message.headers).toMatchObject({ 'content-type': 'application/gzip', 'x-a': 'b' })
    expect(await sent).toBeUndefined()
    expect(source.ended).toBe(true)
  })

  it('waits for a client that is not reading, and disconnects it after the stall timeout', async () => {
    const source = { given: 0, ended: false }
    const { message, sent } = await ask(pieces(source), 300)
    message.on('error', () => undefined)
    message.pause()
    expect(await sent).toBeUndefined()
    expect(source.ended).toBe(true)
    // The source is endless, so this shows that it stopped once the socket buffers were full.
    expect(source.given).toBeLessThan(1000)
  })

  it('stops when the client disconnects', async () => {
    const source = { given: 0, ended: false }
    const { message, sent } = await ask(pieces(source))
    message.on('error', () => undefined)
    await until(() => source.given > 2)
    message.destroy()
    expect(await sent).toBeUndefined()
    expect(source.ended).toBe(true)
  })

  it('is aborted, not silently truncated, when its source fails', async () => {
    const source = { given: 0, ended: false }
    const { message, sent } = await ask(pieces(source, 3, new Error('no more')))
    const read = async (): Promise<void> => {
      for await (const chunk of message) void chunk
    }
    await expect(read()).rejects.toThrow(/aborted/)
    expect(await sent).toEqual(new Error('no more'))
  })

  it('can be replaced by an error response when its source fails before the first chunk', async () => {
    const { message, sent } = await ask(pieces({ given: 0, ended: false }, 0, new Error('nothing')))
    message.resume()
    expect(message.statusCode).toBe(500)
    expect(await sent).toEqual(new Error('nothing'))
  })
})
