/**
 * A JSON protocol that lets programs in other languages control test servers. The package in `python/` uses it, and
 * docs/reference/library.md lists the calls. After an incompatible change, increment `PROTOCOL` both here and in the
 * Python package.
 */
import * as z from 'zod'
import { describeFailure } from '../base/findings/failure.ts'
import { TestServerError } from './errors.ts'
import type { Failure } from './failures.ts'
import { startTestServer, type TestServer } from './test-server.ts'

export const PROTOCOL = 1

const TEXTS = z.record(z.string(), z.string())
const FIELDS = z.record(z.string(), z.json())
const CALL = z.discriminatedUnion('call', [
  z.object({
    call: z.literal('start'),
    argument: z.strictObject({ hub: z.string().optional(), env: TEXTS.optional(), files: TEXTS.optional() }).nullish(),
  }),
  z.object({ call: z.literal('stop') }),
  z.object({ call: z.literal('env'), argument: z.string().nullish() }),
  z.object({ call: z.literal('envVars'), argument: z.string() }),
  z.object({
    call: z.literal('put'),
    argument: z.strictObject({
      connections: z.record(z.string(), z.union([z.string(), FIELDS])).optional(),
      variables: FIELDS.optional(),
      env_vars: TEXTS.optional(),
      kv: z.record(z.string(), FIELDS).optional(),
    }),
  }),
  z.object({ call: z.literal('advance'), argument: z.string() }),
  z.object({
    call: z.literal('startOutage'),
    argument: z.strictObject({ status: z.number(), path: z.string().optional() }),
  }),
  z.object({ call: z.literal('endOutage'), argument: z.number() }),
  z.object({
    call: z.literal('auditEntries'),
    argument: z
      .strictObject({ path: z.string().optional(), type: z.enum(['request', 'response']).optional() })
      .nullish(),
  }),
])

export type Response = { readonly result: unknown } | { readonly error: string }

export class Calls {
  readonly #defaultHub: () => string
  #server: TestServer | undefined
  #outages: Failure[] = []

  constructor(defaultHub: () => string) {
    this.#defaultHub = defaultHub
  }

  /** Handles one JSON call. Must not be called concurrently. */
  async respond(line: string): Promise<Response> {
    try {
      return { result: (await this.#execute(parseCall(line))) ?? null }
    } catch (error) {
      const { problems } = describeFailure(error)
      return { error: problems.map(({ message }) => message).join('\n') }
    }
  }

  async stop(): Promise<void> {
    const server = this.#server
    this.#server = undefined
    this.#outages = []
    await server?.close()
  }

  async #execute(request: z.infer<typeof CALL>): Promise<unknown> {
    if (request.call === 'stop') return this.stop()
    if (request.call === 'start') {
      await this.stop()
      this.#server = await startTestServer({ ...request.argument, hub: request.argument?.hub ?? this.#defaultHub() })
      return this.#server.address
    }
    const server = this.#server
    if (server === undefined) throw invalid('no server is running: call `start` first')
    switch (request.call) {
      case 'env':
        return server.env(request.argument ?? undefined)
      case 'envVars':
        return server.envVars(request.argument)
      case 'put':
        return server.put(request.argument)
      case 'advance':
        return server.clock.advance(request.argument)
      case 'startOutage':
        return this.#outages.push(server.failNext({ ...request.argument, times: Number.POSITIVE_INFINITY })) - 1
      case 'endOutage': {
        const outage = this.#outages[request.argument]
        if (outage === undefined) throw invalid('unknown outage')
        return outage.end()
      }
      case 'auditEntries':
        return server.auditEntries(request.argument ?? {})
    }
  }
}

function parseCall(line: string): z.infer<typeof CALL> {
  let json: unknown
  try {
    json = JSON.parse(line)
  } catch {
    // Discard the parser's error message. It quotes the input, and the input may contain a secret.
    throw invalid('the call is not valid JSON')
  }
  const parsed = CALL.safeParse(json)
  if (parsed.success) return parsed.data
  throw invalid(parsed.error.issues.map(({ path, message }) => `${path.join('.') || 'call'}: ${message}`).join('\n'))
}

function invalid(message: string): TestServerError {
  return new TestServerError('testing-call', message)
}
