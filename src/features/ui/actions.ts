/**
 * Actions that a browser cannot perform. A local `plenum ui` runs them on behalf of the web UI. `local.ts` decides who
 * may request an action and which token the action runs with.
 */
import * as z from 'zod'
import { silent } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type LocalActions, MAX_DECLARATIONS } from '../../hub/formats/ui-format.ts'
import { followUi } from '../entries/index.ts'
import { findUnwiredServices } from '../adopt/index.ts'
import { readStatus } from '../monitor/index.ts'
import { testConnections } from '../test/index.ts'
import { declaredProjects } from './declared.ts'

type Work<Response> = (hub: OpenHub, signal: AbortSignal) => Promise<Response>

/** Validates a request and returns the work to run, or undefined if the request is invalid. */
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
    .array(
      z.strictObject({
        kind: z.enum(['connection', 'variable', 'secret']),
        id: z.string(),
        project: z.string(),
        isSetting: z.boolean().optional(),
      }),
    )
    .min(1)
    .max(MAX_DECLARATIONS),
  isDryRun: z.boolean(),
})

const TABLE: { readonly [Name in keyof LocalActions]: Action<LocalActions[Name]['response']> } = {
  test: action(z.strictObject({ path: z.string() }), ({ path }) => async (hub, signal) => {
    // Use only the built-in tests. Airflow's hooks would run Python on this machine, and would log in to Vault as
    // Airflow rather than as the user.
    const options = { path, python: false, timeoutMs: CONNECT_TIMEOUT_MS, observer: silent, signal } as const
    const [result] = (await testConnections(hub, options)).results
    if (result === undefined) throw new RangeError('expected one result when testing a connection by path')
    return result
  }),
  status: action(
    z.strictObject({ readsValues: z.boolean() }),
    ({ readsValues }) =>
      async (hub, signal) =>
        (await readStatus(hub, { signal, skipsValues: !readsValues, findUnwiredServices })).sections,
  ),
  declared: action(z.strictObject({}), () => declaredProjects),
  declarations: action(
    DECLARATIONS,
    (request) => (hub, signal) => followUi(hub, request, { observer: silent, signal }),
  ),
}

export const ACTIONS: ReadonlyMap<string, Action<unknown>> = new Map(Object.entries(TABLE))
