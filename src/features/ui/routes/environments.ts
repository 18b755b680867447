/** The routes that use two or more environments, each with the visitor's token for it: `promote` and `compare`. */
import * as z from 'zod'
import { type Action, type Confirmation, ENTRY_NAME, type EntryName, NAME, action, digestOf } from './action.ts'
import type { EnvironmentComparison } from '../../../hub/comparison.ts'
import { type PromotionStep, compareEnvironments, promote } from '../../promote/index.ts'
import type { Reviewed } from './reviewed.ts'
import type { Visit } from '../visit.ts'
import { declarationIn } from '../../../core/entries/sources.ts'
import { hasCheckout } from '../../../core/runtime/visitor.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { shellQuote } from '../../../base/text/shell-quote.ts'
export interface CopyRequest {
  readonly entries: readonly EntryName[]
  /** The source environment, and the token for it. */
  readonly from: string
  readonly token: string
  readonly shareSecrets: boolean
}

const WRITES: readonly PromotionStep['action'][] = ['create', 'update', 'mark']

export function copyEntries(
  visit: Visit,
  request: CopyRequest,
  confirm: Confirmation | undefined,
): Promise<Reviewed[]> {
  const { environment } = visit.open
  const nameOfStep = ({ kind, id }: Pick<EntryName, 'kind' | 'id'>): string => `${kind}:${id}`
  const digestOfStep = (step: PromotionStep): string => digestOf([request.from, environment, step])
  const refused = (entry: EntryName, text: string, hint?: string): Reviewed => ({
    ...entry,
    environment,
    status: 'refused',
    refusal: { status: 422, text, hint },
  })
  // Its value would come from this machine's files, or a team's catalog would say where its copies go.
  const needsCommand = (entry: EntryName): boolean => {
    const declared = declarationIn(visit.open, entry)
    return declared?.external === false || (!hasCheckout(visit.open) && (declared?.copies?.length ?? 0) > 0)
  }
  return visit.inOther(request.from, request.token, async (source) => {
    const ids = request.entries.filter((one) => !needsCommand(one)).map(nameOfStep)
    const result =
      ids.length === 0
        ? undefined
        : await promote(source.open, visit.open, {
            ...visit,
            ids,
            newest: true,
            overwrite: true,
            shareSecrets: request.shareSecrets,
            approve: async ({ steps }) =>
              steps.every((step) => !WRITES.includes(step.action) || confirm?.digests.includes(digestOfStep(step))),
          })
    return request.entries.map((entry): Reviewed => {
      const name = nameOfStep(entry)
      const step = result?.plan.steps.find((one) => nameOfStep(one) === name)
      if (result === undefined || step === undefined)
        return refused(
          entry,
          'plenum.yaml defines or shares this entry',
          `run ${plenum(`promote ${shellQuote(name)} --from ${request.from} --to ${environment}`)}`,
        )
      if (step.action === 'unchanged') return { ...entry, environment, status: 'unchanged' }
      if (!WRITES.includes(step.action))
        return { ...refused(entry, step.reason ?? step.action), isHeld: step.action === 'held' }
      const isSaved = result.verified.includes(name)
      const failure = result.failed.find(({ address }) => address === name)
      if (!isSaved && result.status !== 'declined')
        return refused(entry, failure?.message ?? 'not copied', failure?.hint)
      return {
        ...entry,
        environment,
        status: isSaved ? 'saved' : 'ready',
        action: step.action === 'create' ? 'add' : 'change',
        digest: digestOfStep(step),
        follows: step.follows,
        version: step.follows + step.versions.length,
        fields: step.fields.map((field) => ({ name: field, change: 'changed' })),
        notes: step.returns?.length ? [`this brings back a value that ${environment} has replaced`] : [],
      }
    })
  })
}

export interface CompareRequest {
  /** The other environments, with the token for each. */
  readonly tokens: Readonly<Record<string, string>>
  /** Default: every entry of the projects that the visitor sees in all of the environments. */
  readonly entry?: EntryName | undefined
}

export type Comparison = EnvironmentComparison

export const COMPARE: Action<Comparison> = action(
  z.strictObject({ tokens: z.record(NAME, NAME), entry: ENTRY_NAME.optional() }),
  (first, { tokens, entry }) => {
    const compare = (visits: readonly Visit[], [next, ...rest]: readonly [string, string][]): Promise<Comparison> => {
      if (next !== undefined) return first.inOther(...next, (other) => compare([...visits, other], rest))
      // A project that the visitor cannot see in one environment would seem to be missing there.
      const isSeen = (project: string): boolean =>
        visits.every(({ hub, hidesProjects }) => !hidesProjects || hub.projects.some(({ name }) => name === project))
      const hubs = visits.map(({ open }) => open)
      return compareEnvironments(hubs, {
        ...first,
        includes: (one) =>
          entry === undefined
            ? one.project === undefined || isSeen(one.project)
            : one.kind === entry.kind && one.id === entry.id && (entry.project ?? one.project) === one.project,
      })
    }
    return compare([first], Object.entries(tokens))
  },
  { isList: true },
)
