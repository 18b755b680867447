/** Fault injection for tests. A fault intercepts a request after it arrives, so the core never sees the request. */
import type { CoreReply, CoreRequest } from '../core/index.ts'

export type Fault =
  | { readonly kind: 'answer'; readonly reply: CoreReply }
  /** Closes the connection without a response. */
  | { readonly kind: 'break' }

/** Chooses the fault for a request. Returning or resolving to `undefined` lets the request continue. Never rejects. */
export type FaultSource = (request: Pick<CoreRequest, 'method' | 'path'>) => Promise<Fault | undefined> | undefined
