/**
 * Injects request failures, so that a test can check how a program handles an outage.
 *
 * A failure applies to the next `times` matching requests. If several failures match, the oldest applies. A failed
 * request never reaches the server's core or its audit log. The test server's own requests (credentials, setup for
 * `verify`) never fail.
 */
import type { Fault, FaultSource } from '../server/index.ts'
import { TestServerError } from './errors.ts'
import { matchesPath } from './path-pattern.ts'

export interface FailureScope {
  /**
   * The request path without `/v1/`, such as `secret/data/airflow/connections/x`. A trailing `*` matches any suffix.
   * Default: all paths.
   */
  readonly path?: string | undefined
  /** The HTTP method to match: `GET`, `LIST` (also matches `?list=true`), `POST`, … Default: all methods. */
  readonly method?: string | undefined
  /** The number of requests to fail. Default 1. With `Infinity`, requests fail until `end()` is called. */
  readonly times?: number | undefined
}

/** How a request fails: with an error response, a dropped connection, or a delay before the normal response. */
export type FailureKind =
  | {
      /** The HTTP status, from 400 to 599. */
      readonly status: number
      /**
       * The messages for the response body `{"errors": […]}`. Default: none, which imitates a load balancer or a sealed
       * standby node.
       */
      readonly errors?: readonly string[] | undefined
      /** The delay before the response, in real-time milliseconds. Default 0. */
      readonly delayMs?: number | undefined
      readonly breaks?: undefined
    }
  | {
      readonly breaks: true
      /** The delay before the connection is dropped, in milliseconds. Default 0. */
      readonly delayMs?: number | undefined
      readonly status?: undefined
      readonly errors?: undefined
    }
  | {
      /** Delay before the server gets the request, in ms. */
      readonly delayMs: number
      readonly status?: undefined
      readonly errors?: undefined
      readonly breaks?: undefined
    }

export type FailureOptions = FailureScope & FailureKind

/** A handle to an injected failure. */
export interface Failure {
  /** The number of requests that this failure has affected. */
  readonly hits: number
  /** Cancels this injected failure, so that it affects no further requests. */
  end(): void
}

interface Planned extends Failure {
  readonly fits: (method: string, path: string) => boolean
  take(): void
  readonly over: boolean
  readonly delayMs: number
  readonly fault: Fault | undefined
}

export interface Failures {
  readonly source: FaultSource
  /**
   * Injects a failure.
   * @throws {TestServerError} 'testing-failure'
   */
  add(options: FailureOptions): Failure
  /** Ends all failures and cancels any delays in progress. */
  close(): void
}

export function createFailures(): Failures {
  let planned: Planned[] = []
  const waiting = new Set<() => void>()
  const wait = (ms: number): Promise<void> =>
    new Promise((resolve) => {
      const go = (): void => {
        clearTimeout(timer)
        waiting.delete(go)
        resolve()
      }
      const timer = setTimeout(go, ms)
      waiting.add(go)
    })
  return {
    source({ method, path }) {
      planned = planned.filter(({ over }) => !over)
      const first = planned.find(({ fits }) => fits(method, path))
      if (first === undefined) return undefined
      first.take()
      const { delayMs, fault } = first
      return delayMs === 0 ? Promise.resolve(fault) : wait(delayMs).then(() => fault)
    },
    add(options) {
      const failure = plan(options)
      planned.push(failure)
      return failure
    },
    close() {
      planned = []
      for (const go of waiting) go()
    },
  }
}

function plan(options: FailureOptions): Planned {
  const { path = '*', method, times = 1, delayMs = 0 } = options
  if (!(times === Number.POSITIVE_INFINITY || (Number.isInteger(times) && times >= 1)))
    throw invalidFailureOptions(`\`times\` must be a positive integer or Infinity, got ${times}`)
  if (!(Number.isFinite(delayMs) && delayMs >= 0))
    throw invalidFailureOptions(`delayMs must be a non-negative number, got ${delayMs}`)
  const fault = faultOf(options)
  if (fault === undefined && delayMs === 0) throw invalidFailureOptions('specify `status`, `breaks` or `delayMs`')
  const verb = method?.toUpperCase()
  let hits = 0
  let ended = false
  return {
    fault,
    delayMs,
    fits: (asked, at) => (verb === undefined || verb === asked) && matchesPath(path, at),
    take() {
      hits += 1
    },
    get hits() {
      return hits
    },
    get over() {
      return ended || hits >= times
    },
    end() {
      ended = true
    },
  }
}

function faultOf({ status, errors = [], breaks }: FailureOptions): Fault | undefined {
  if (breaks === true && status !== undefined)
    throw invalidFailureOptions(
      '`status` and `breaks` cannot be combined, because a dropped connection has no HTTP status',
    )
  if (breaks === true) return { kind: 'break' }
  if (status === undefined) return undefined
  if (!Number.isInteger(status) || status < 400 || status > 599)
    throw invalidFailureOptions(`status must be from 400 to 599, got ${status}`)
  return { kind: 'answer', reply: { status, body: `${JSON.stringify({ errors })}\n` } }
}

function invalidFailureOptions(what: string): TestServerError {
  return new TestServerError('testing-failure', `invalid failNext options: ${what}`)
}
