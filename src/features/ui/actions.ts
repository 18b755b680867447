/** What a local `plenum ui` does for the web UI because a browser cannot. `local.ts` decides who may ask, and as whom. */
import { z } from 'zod'
import { silent } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type LocalActions, MAX_DECLARATIONS } from '../../hub/ui-format.ts'
import { followUi } from '../entries/index.ts'
import { readStatus, withEnvironment } from '../monitor/index.ts'
import { testConnections } from '../test/index.ts'
import { declaredProjects } from './declared.ts'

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

const DECLARATIONS = z.strictObject({
  change: z.enum(['add', 'remove', 'restore']),
  entries: z
    .array(z.strictObject({ kind: z.enum(['connection', 'variable', 'secret']), id: z.string(), project: z.string() }))
    .min(1)
    .max(MAX_DECLARATIONS),
  isDryRun: z.boolean(),
})

const TABLE: { readonly [Name in keyof LocalActions]: Action<LocalActions[Name]['response']> } = {
  test: action(z.strictObject({ path: z.string() }), ({ path }) => async (hub, signal) => {
    // Airflow's hooks would run this machine's Python, and log in with Airflow's own role.
    const options = { path, python: false, timeoutMs: CONNECT_TIMEOUT_MS, observer: silent, signal } as const
    const [result] = (await testConnections(hub, options)).results
    if (result === undefined) throw new RangeError('a test by path has one result')
    return result
  }),
  status: action(
    z.strictObject({ readsValues: z.boolean() }),
    ({ readsValues }) =>
      async (hub, signal) =>
        withEnvironment(await readStatus(hub, { signal, skipsValues: !readsValues }), hub.environment),
  ),
  declared: action(z.strictObject({}), () => declaredProjects),
  declarations: action(
    DECLARATIONS,
    (request) => (hub, signal) => followUi(hub, request, { observer: silent, signal }),
  ),
}

export const ACTIONS: ReadonlyMap<string, Action<unknown>> = new Map(Object.entries(TABLE))
