/** The routes that check something: `plenum status`, `why` and `test`. */
import * as z from 'zod'
import { type Action, NAME, type Warning, action } from './action.ts'
import { ENV_PREFIX } from '../../../hub/env-var-name.ts'
import {
  type ExplainedLookUp,
  type Headline,
  explainLookUp,
  headlineOf,
  otherChecks,
  outageEffect,
} from '../../entries/index.ts'
import { OBJECT_KINDS, type ObjectKind } from '../../../hub/index.ts'
import type { StatusSection } from '../../../hub/formats/status-format.ts'
import { checkServing } from '../../../core/workloads/serving.ts'
import { describeCheck } from '../../../core/reconcile/report-findings.ts'
import { entriesOfProject } from '../../../hub/entry-groups.ts'
import { entriesWithId, envVarsNamed } from '../../../hub/pages.ts'
import { findUnwiredServices } from '../../adopt/index.ts'
import { hasCheckout } from '../../../core/runtime/visitor.ts'
import { readStatus } from '../../monitor/index.ts'
import { testConnections } from '../../test/index.ts'
export interface StatusRequest {
  /** Whether to compare values with plenum.yaml, which reads each of them. */
  readonly readsValues: boolean
}

export interface Status {
  readonly sections: readonly StatusSection[]
  /** Whether a check that reads values would say more. */
  readonly canCheckMore: boolean
}

export const STATUS: Action<Status> = action(
  z.strictObject({ readsValues: z.boolean() }),
  async ({ open, signal }, { readsValues }) => ({
    sections: (await readStatus(open, { signal, skipsValues: !readsValues, findUnwiredServices })).sections,
    canCheckMore: !readsValues && hasCheckout(open),
  }),
)

export interface Projects {
  readonly isApart: boolean
  /** Each with an example of either kind, if it has one. */
  readonly projects: readonly ({ readonly name: string } & Readonly<Record<ObjectKind, string | undefined>>)[]
}

export const PROJECTS: Action<Projects> = action(z.strictObject({}), async ({ hub }) => ({
  isApart: hub.teams === 'apart',
  projects: hub.projects.map(({ name }) => {
    const first = (kind: ObjectKind) => entriesOfProject(hub.entries, name).find((one) => one.kind === kind)?.id
    return { name, connection: first('connection'), variable: first('variable') }
  }),
}))

export interface WhyRequest {
  readonly kind: ObjectKind
  readonly id: string
  /** The project whose task looks the ID up. */
  readonly project?: string | undefined
  /** False until the user asks for the lookup, so that following a link reads no value. */
  readonly readsValues: boolean
}

export interface Lookup extends Pick<ExplainedLookUp, 'ok' | 'outcome' | 'reason' | 'hint' | 'steps' | 'entry'> {
  readonly headline: Headline
  /** The other checks that did not pass. */
  readonly others: readonly Warning[]
}

export const WHY: Action<Lookup> = action(
  z.strictObject({ kind: z.enum(OBJECT_KINDS), id: NAME, project: NAME.optional(), readsValues: z.boolean() }),
  async (visit, { kind, id, project, readsValues }) => {
    const { open, hub, stopped } = visit
    if (stopped !== undefined) await checkServing(stopped, visit)
    const isVariable = envVarsNamed(hub, id).length > 0 && entriesWithId(hub, id).length === 0
    const name = isVariable ? `${ENV_PREFIX}${project ? `${project}/` : ''}${id}` : `${kind}:${id}`
    const found = await explainLookUp(open, name, { ...visit, project, namesOnly: !readsValues })
    const { ok, outcome, reason, hint, steps, entry } = found
    const others = otherChecks(found, false).map((one) => ({ text: describeCheck(one), hint: one.hint ?? undefined }))
    const headline = headlineOf(isVariable ? { ...found, id } : found)
    return { ok, outcome, reason, hint, steps, entry, headline, others }
  },
  { ifUnavailable: ({ hub }) => `If Airflow cannot reach Vault either, ${outageEffect(hub)}` },
)

export interface TestRequest {
  readonly path: string
}

/** The fields of a `plenum test` result that the web UI shows. */
export interface TestResult {
  readonly status: 'ok' | 'failed' | 'unverified' | 'untested'
  readonly method: 'airflow' | 'builtin' | 'reachability' | 'none'
  readonly message: string
  readonly hint: string | null
  readonly note: string | null
  readonly address: string | null
  readonly differs: readonly string[]
}

const CONNECT_TIMEOUT_MS = 10_000

export const TEST: Action<TestResult> = action(
  z.strictObject({ path: NAME }),
  async ({ open, observer, signal }, { path }) => {
    // Airflow's hooks would run Python on this machine, and log in to Vault as Airflow.
    const options = { path, python: false, timeoutMs: CONNECT_TIMEOUT_MS, observer, signal } as const
    const [result] = (await testConnections(open, options)).results
    if (result === undefined) throw new RangeError('expected one result when testing a connection by path')
    return result
  },
  { isLocalOnly: true },
)
