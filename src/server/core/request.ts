/** Request and response types between the HTTP layer and the core. */
import type { JsonObject } from '../../base/json/index.ts'
import type { ByteStream } from '../logical/index.ts'

export type CoreMethod = 'GET' | 'HEAD' | 'LIST' | 'SCAN' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

export interface CoreRequest {
  readonly method: CoreMethod
  /** The canonical path: URL-decoded, without the `/v1/` prefix, `//` or dot segments. */
  readonly path: string
  readonly query: JsonObject | undefined
  readonly body: JsonObject | undefined
  /** Replaces `body` on paths where `takesUpload` is true. Not read until the pipeline has authorized the request. */
  readonly upload?: AsyncIterable<Uint8Array>
  readonly contentType: string
  /** The client's token, or empty if it sent none. */
  readonly token: string
  /** `namespace` and `wrapTtl` are the raw header values, or empty if the header is absent. */
  readonly namespace: string
  readonly wrapTtl: string
  readonly remoteAddress: string
  readonly remotePort: number
}

export interface CoreReply {
  readonly status: number
  /** JSON ending in a newline, or `undefined` for no body. */
  readonly body: string | undefined
  /** A streamed response, sent instead of `body`. */
  readonly stream?: ByteStream
  /** Extra response headers, as a flat list: name, value, name, value. */
  readonly headers?: readonly string[]
}

const UPLOADS = /^sys\/storage\/raft\/snapshot(?:-force)?$/

/** Checks whether writes to this path take a binary body of unlimited size instead of JSON. */
export function takesUpload(path: string): boolean {
  return UPLOADS.test(path)
}
