/** Reads a request body up to the size limit and decodes it into a JSON object. */
import { isUtf8 } from 'node:buffer'
import type { Readable } from 'node:stream'
import { JsonLimitError, type JsonObject, JsonSyntaxError, parseJson } from '../../base/json/index.ts'

export type Body =
  | { readonly kind: 'object'; readonly data: JsonObject }
  | { readonly kind: 'none' }
  | { readonly kind: 'refused'; readonly status: 400 | 413; readonly text: string }

const TOO_LARGE: Body = { kind: 'refused', status: 413, text: 'http: request body too large' }

/**
 * Reads a request body and resolves with its bytes. `declared` is the Content-Length header.
 *
 * Resolves early with `too-large` if the body exceeds `maxBytes`. Rejects if the client disconnects.
 */
export function readBody(
  body: Readable,
  declared: string | undefined,
  maxBytes: number,
): Promise<Buffer | 'too-large'> {
  if (Number(declared ?? '0') > maxBytes) return Promise.resolve('too-large')
  return new Promise((resolve, reject) => {
    let chunks: Buffer[] = []
    let size = 0
    const stop = (): void => {
      size = 0
      chunks = []
      body.off('data', onData)
    }
    const onData = (chunk: Buffer): void => {
      size += chunk.length
      if (size <= maxBytes) {
        chunks.push(chunk)
        return
      }
      body.pause()
      stop()
      resolve('too-large')
    }
    const gone = (): void => {
      stop()
      reject(new ClientGone())
    }
    body.on('data', onData)
    body.on('end', () => {
      resolve(chunks.length === 1 ? (chunks[0] ?? Buffer.alloc(0)) : Buffer.concat(chunks))
      stop()
      // A complete body also emits `close`, and creating an error for it is expensive.
      body.off('close', gone)
    })
    body.on('error', gone)
    body.on('close', gone)
  })
}

/** The client disconnected, so no response can be sent. */
export class ClientGone extends Error {
  constructor() {
    super('the client closed the connection')
  }
}

/**
 * Decodes a request body. The body is decoded as a form if it has a form Content-Type and does not look like JSON.
 * Every other body is decoded as JSON, regardless of its Content-Type. An empty body yields no data.
 */
export function decodeBody(bytes: Buffer | 'too-large', contentType: string): Body {
  if (bytes === 'too-large') return TOO_LARGE
  if (bytes.length === 0) return { kind: 'none' }
  if (!isUtf8(bytes)) return { kind: 'refused', status: 400, text: 'error parsing JSON' }
  const text = bytes.toString('utf8')
  if (isForm(contentType) && !/^\s*[{[]/.test(text)) return decodeForm(text)
  try {
    const value = parseJson(text)
    if (value === null) return { kind: 'none' }
    if (typeof value !== 'object' || Array.isArray(value) || Object.getPrototypeOf(value) !== null) {
      return { kind: 'refused', status: 400, text: 'error parsing JSON' }
    }
    return { kind: 'object', data: value as JsonObject }
  } catch (error) {
    if (error instanceof JsonSyntaxError) return { kind: 'refused', status: 400, text: 'error parsing JSON' }
    if (error instanceof JsonLimitError) {
      return { kind: 'refused', status: 400, text: `refused JSON input due to high complexity: ${error.message}` }
    }
    throw error
  }
}

function isForm(contentType: string): boolean {
  return contentType.split(';')[0]?.trim().toLowerCase() === 'application/x-www-form-urlencoded'
}

function decodeForm(text: string): Body {
  const data = Object.create(null) as JsonObject
  for (const [name, value] of new URLSearchParams(text)) {
    const before = data[name]
    data[name] = typeof before === 'string' ? `${before},${value}` : value
  }
  return { kind: 'object', data }
}
