/** The state of one request as it passes through the pipeline. Only pipeline steps modify it. */
import type { JsonObject } from '../../base/json/index.ts'
import type { Operation, TokenEntry } from '../logical/index.ts'
import type { Mounted } from './mounts.ts'
import type { CoreRequest } from './request.ts'

export interface Exchange {
  readonly request: CoreRequest
  readonly id: string
  /** Arrival time, in Unix milliseconds. */
  readonly time: number
  /** The request path. Ends in a slash for list and scan operations. */
  readonly path: string
  operation: Operation
  data: JsonObject | undefined
  /** The response-wrapping TTL in seconds. 0 means that the response is not wrapped. */
  readonly wrapTtl: number
  mounted: Mounted | undefined
  /** The path relative to the mount. */
  rest: string
  /** True if the path is unauthenticated, so no token or policy is checked. */
  open: boolean
  caller: TokenEntry | undefined
  sudo: boolean
  grantedBy: readonly string[] | undefined
}
