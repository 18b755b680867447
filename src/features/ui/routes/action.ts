/** What the routes share: their shape, the names of entries, confirmations and refusals. */
import * as z from 'zod'
import { type EntryOptions, type Session, inSession } from '../../../core/entries/find.ts'
import { KINDS, type Kind } from '../../../core/entries/entry.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import type { Visit } from '../visit.ts'
import { createHash } from 'node:crypto'
import { describeFailure } from '../../../base/findings/failure.ts'
import { plenum } from '../../../base/findings/command-line.ts'
export interface Action<Result> extends ActionSettings {
  /** Validates a request. Returns the work to run, or undefined if the request is invalid. */
  prepare(request: unknown): ((visit: Visit) => Promise<Result>) | undefined
}

interface ActionSettings {
  /** The result can be large, and has no values. */
  readonly isList?: true
  readonly isLocalOnly?: true
  /** What else to say if Vault is unavailable. */
  readonly ifUnavailable?: (hub: OpenHub) => string
}

export function action<Request, Result>(
  schema: z.ZodType<Request>,
  work: (visit: Visit, request: Request) => Promise<Result>,
  settings: ActionSettings = {},
): Action<Result> {
  return {
    ...settings,
    prepare(request) {
      const { success, data } = schema.safeParse(request)
      return success ? (visit) => work(visit, data) : undefined
    },
  }
}

export const inVisit = <T>(visit: Visit, work: (session: Session) => Promise<T>, team?: string): Promise<T> =>
  inSession(visit.open, { ...visit, team }, 'look', work)

export interface Warning {
  readonly text: string
  readonly hint?: string | undefined
}

export interface EntryName {
  readonly kind: Kind
  readonly id: string
  /** With `teams: apart`, several teams may use an ID. */
  readonly project?: string | undefined
}

export const NAME: z.ZodType<string> = z.string().min(1).max(1024)

export const ENTRY_NAME: z.ZodType<EntryName> = z.object({ kind: z.enum(KINDS), id: NAME, project: NAME.optional() })

/** Returns the name and the options with which an operation finds the entry. */
export function named(visit: Visit, { kind, id, project }: EntryName): [name: string, options: EntryOptions] {
  return [`${kind}:${id}`, { observer: visit.observer, signal: visit.signal, team: project }]
}

/** Turns the request for a review into the order to carry it out. */
export interface Confirmation {
  /** The digests of the reviews that the user saw. A change whose review is different by now is not made. */
  readonly digests: readonly string[]
  /** Tells a new confirmation from a repeated request. */
  readonly attempt: string
}

export const CONFIRMATION: z.ZodType<Confirmation> = z.strictObject({ digests: z.array(NAME), attempt: NAME })

export const digestOf = (review: unknown): string => createHash('sha256').update(JSON.stringify(review)).digest('hex')

export interface Refusal extends Warning {
  /** The HTTP status that says what kind of refusal it is. */
  readonly status: number
}

const STATUSES: readonly (readonly [status: number, codes: RegExp])[] = [
  [403, /^(?:vault|entry)-denied$|administrator/],
  [404, /^(?:entry|project)-unknown$|^environment-not-applied$/],
  [409, /^entry-race$/],
  [503, /^vault-(?:timeout|unreachable|tls|sealed|uninitialized|rate-limited|server)$|-not-running$/],
]

/** Rethrows a bug, whose message is for the server's log alone. */
export function refusalOf(error: unknown): Refusal {
  const [problem] = describeFailure(error).problems
  if (problem === undefined || problem.code === 'internal' || problem.code === 'system') throw error
  if (problem.code === 'vault-not-found' && /\/metadata\/.*no handler for route/.test(problem.message))
    return { status: 404, text: 'the hub is not set up in this Vault yet', hint: `run ${plenum('up')}` }
  const [status = 422] = STATUSES.find(([, codes]) => codes.test(problem.code)) ?? []
  return { status, text: problem.message, hint: problem.hint }
}
