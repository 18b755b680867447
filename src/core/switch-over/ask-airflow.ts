/** Asks an Airflow that is not connected to the hub yet what it gets today. */
import * as z from 'zod'
import { type FingerprintKey, fingerprintKey } from '../../base/sensitive/index.ts'
import { readLookedUp } from '../../sources/read/index.ts'
import type { Answered, ProbeAnswer } from '../probe/answer.ts'
import { READ_MS } from '../probe/backend.ts'
import { explainFailure } from '../probe/causes.ts'
import { runProbe } from '../probe/run.ts'
import { newSeal, type Seal } from '../probe/seal.ts'
import { type OperationOptions, withStep } from '../runtime/observer.ts'
import type { Workload } from '../workloads/workload.ts'
import {
  type CurrentValue,
  type Gap,
  type Today,
  VALUE_SOURCES,
  type ValueName,
  withoutOtherReadings,
} from './compare.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface Question {
  readonly key: FingerprintKey
  /** Airflow adds the IDs in its environment and its database. */
  readonly names: readonly ValueName[]
  /** Also returns the values, for an import. Default false. */
  readonly withData?: boolean | undefined
}

const VALUE = z.object({
  of: z.enum(['connection', 'variable', 'option', 'env']),
  id: z.string(),
  source: z.enum(VALUE_SOURCES),
  digests: z.record(z.string(), z.string()),
  sealed: z.string().optional(),
  inTask: z.record(z.string(), z.string()).nullish(),
})
const END = z.object({ hasRows: z.boolean(), rowsError: z.string().optional(), error: z.string().optional() })
const ROWS_MS = 60_000

/** `isRunning` is false for an Airflow that may never have started. */
export async function askForValues(
  workloads: readonly Workload[],
  question: Question,
  { isRunning, observer, signal }: OperationOptions & { readonly isRunning: boolean },
): Promise<Today> {
  const seal = question.withData === true ? newSeal() : undefined
  const [values, gaps]: [CurrentValue[], Gap[]] = [[], []]
  const ends = []
  for (const workload of workloads) {
    const { name } = workload
    const answer = await withStep(observer, `ask ${name}`, () => ask(workload, question, seal, signal))
    if (answer.kind === 'unasked') gaps.push({ ...answer.obstacle, isBlocking: isRunning })
    else if (answer.kind === 'broken') {
      const { message, hint } = explainFailure(answer.failure, answer.kwargsFrom)
      gaps.push({ message: `${name}: ${message}`, hint, isBlocking: isRunning })
    } else {
      const end = END.parse(answer.records.find(({ kind }) => kind === 'today-end'))
      ends.push(end)
      values.push(...valuesIn(answer, name, seal))
      gaps.push(...backendGap(answer, end.error))
    }
  }
  if (ends.length > 0 && !ends.some(({ hasRows }) => hasRows))
    gaps.push({
      message: `Airflow's database: ${ends.find((one) => one.rowsError)?.rowsError ?? 'only workers run here'}`,
      hint: 'check that `airflow db check` works where the scheduler runs',
      isBlocking: isRunning && ends.some(({ rowsError }) => rowsError !== undefined),
    })
  return { values: withoutOtherReadings(values), gaps: [...new Map(gaps.map((one) => [one.message, one])).values()] }
}

function ask(
  workload: Workload,
  { key, names }: Question,
  seal: Seal | undefined,
  signal: AbortSignal,
): Promise<ProbeAnswer> {
  const own = names.filter(({ service }) => service === undefined)
  const order = {
    key: key.reveal().toString('hex'),
    ...(seal && { sealKey: seal.key.reveal() }),
    component: workload.component,
    entries: own.flatMap(({ kind, id }) => (kind === 'connection' || kind === 'variable' ? [[kind, id]] : [])),
    variables: own.flatMap(({ kind, id, isFile = false }) => (kind === 'env' ? [[id, isFile]] : [])),
    options: own.flatMap(({ kind, id }) => (kind === 'option' ? id : [])),
  }
  const extension = { module: 'today', order, timeoutMs: ROWS_MS + own.length * READ_MS }
  return runProbe(workload, { key: fingerprintKey(), lookups: [], trial: { unset: [] }, extension }, { signal })
}

function valuesIn({ records }: Answered, where: string, seal: Seal | undefined): CurrentValue[] {
  return records
    .filter(({ kind }) => kind === 'today')
    .map((record) => {
      const { of: kind, sealed, ...value } = VALUE.parse(record)
      const fields = sealed === undefined ? undefined : seal?.open(sealed).reveal()
      const read = fields && readLookedUp(kind === 'connection' ? kind : 'variable', value.id, fields)
      return { ...value, kind, where, data: read?.kind === 'found' ? read.found.data : undefined }
    })
}

/** Airflow skips a backend that fails, so the other sources are what it gets today. */
function backendGap({ backend }: Answered, error: string | undefined): Gap[] {
  if (backend.name === undefined) return []
  const name = backend.name.replace(/.*\./, '')
  const message =
    error === undefined
      ? `other IDs in Airflow's present ${name}, which cannot be listed`
      : `the values in Airflow's present ${name}, which failed with ${error}`
  const hint = `if it has values that Vault lacks, copy them with ${plenum(`import ${backend.isVault ? 'vault --from-address URL --prefix FOLDER' : 'backend'}`)}`
  return [{ message, hint, isBlocking: false }]
}
