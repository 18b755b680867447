/** What a local `plenum ui` does for the web UI because a browser cannot. `local.ts` decides who may ask, and as whom. */
import { z } from 'zod'
import { silent } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { LocalActions } from '../../hub/ui-format.ts'
import { testConnections } from '../test/index.ts'

type Work<Response> = (hub: OpenHub, signal: AbortSignal) => Promise<Response>

/** Returns undefined for a request that is not valid. */
type Action<Response> = (request: unknown) => Work<Response> | undefined

function action<Request, Response>(
  schema: z.ZodType<Request>,
  work: (request: Request) => Work<Response>,
): Action<Response> {
  return (request) => {
    const { success, data } = schema.safeParse(request)
    return success ? work(data) : undefined
  }
}

const CONNECT_TIMEOUT_MS = 10_000

const TABLE: { readonly [Name in keyof LocalActions]: Action<LocalActions[Name]['response']> } = {
  test: action(z.strictObject({ path: z.string() }), ({ path }) => async (hub, signal) => {
    // Airflow's hooks would run this machine's Python, and log in with Airflow's own role.
    const options = { path, python: false, timeoutMs: CONNECT_TIMEOUT_MS, observer: silent, signal } as const
    const [result] = (await testConnections(hub, options)).results
    if (result === undefined) throw new RangeError('a test by path has one result')
    return result
  }),
}

export const ACTIONS: ReadonlyMap<string, Action<unknown>> = new Map(Object.entries(TABLE))
