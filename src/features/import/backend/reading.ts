/**
 * Combines the lookups of all workloads into the entries to import. Pure.
 *
 * Invariant: an id counts as missing only if no lookup of it failed.
 */
import { groupBy } from '../../../base/collections/groups.ts'
import { plural } from '../../../base/text/plural.ts'
import { subjectOf } from '../../../core/probe/answer.ts'
import type { BackendRead } from '../../../core/probe/backend.ts'
import { type Finding, type FoundEntry, type Reading, readLookedUp } from '../../../sources/read/index.ts'
import { matches } from '../../../sources/read/patterns.ts'
import { NAME_IDS, type WantedIds } from './ids.ts'
import { plenum } from '../../../base/findings/command-line.ts'

type Result = FoundEntry | Finding
type Reads = readonly [BackendRead, ...BackendRead[]]

/** `secrets` is `airflow.options` of plenum.yaml. */
export function backendReading(
  reads: readonly BackendRead[],
  wanted: WantedIds,
  secrets: ReadonlyMap<string, string>,
): Reading {
  const groups = [...groupBy(reads, subjectOf).values()]
  const answered = reads.filter(({ fields, error }) => (fields ?? error) !== undefined)
  const results = groups.flatMap((group): Result[] => {
    const failed = group.filter(({ error }) => error !== undefined)
    const [first, ...others] = group.filter(({ fields }) => fields !== undefined).sort((a, b) => rank(a) - rank(b))
    if (first === undefined)
      return failed[0] === undefined ? missing(group[0], wanted, answered) : [failure('error', failed[0])]
    // The workers' backend may have another value, which tasks would prefer.
    const hidden = failed.find(({ section }) => section === 'workers' && first.section === 'secrets')
    if (hidden !== undefined) return [failure('error', hidden)]
    return [...failed.slice(0, 1).map((read) => failure('warning', read)), ...choose([first, ...others], secrets)]
  })
  const label = [...new Set(reads.map(({ backend }) => backend))].join(', ')
  const text = `looked up ${plural(groups.length, 'id')}. Other ids were not seen, because Airflow cannot list a secrets backend`
  const hint = `compare with the backend's own list, and ${NAME_IDS}`
  return {
    source: 'backend',
    label,
    facts: [...new Set(reads.map(({ workload }) => workload))],
    found: results.filter((one) => 'data' in one),
    findings: [
      { severity: 'warning', code: 'import-backend-unseen', where: label, id: undefined, text, hint },
      ...wanted.gaps,
      ...results.filter((one) => 'code' in one),
    ],
  }
}

/** The order in which a task gets to the lookups. */
function rank({ section, isForTask }: BackendRead): number {
  return section === 'workers' ? 0 : isForTask ? 1 : 2
}

function placeOf({ section, workload }: BackendRead): string {
  return `the [${section}] backend in ${workload}`
}

function about({ kind, id, backend }: BackendRead): Pick<Finding, 'where' | 'id'> {
  return { where: `${backend} ${kind}`, id }
}

function failure(severity: Finding['severity'], read: BackendRead): Finding {
  const outcome = severity === 'error' ? 'so it may exist but is not imported' : 'but another lookup found it'
  return {
    ...about(read),
    severity,
    code: 'import-backend-failed',
    text: `${placeOf(read)} failed to read it (${read.error}), ${outcome}`,
    hint: "check Airflow's access to the secret, and the secret's format. Or skip it with --except",
  }
}

function missing(read: BackendRead, { ids, named }: WantedIds, answered: readonly BackendRead[]): Finding[] {
  const isMeant = (argument: string, { kind, id }: BackendRead): boolean =>
    kind !== 'option' && matches(argument, id, kind)
  const own = named.filter((argument) => isMeant(argument, read))
  // An argument without a kind needs only one of the two.
  const isNamed = own.some((argument) => !answered.some((other) => isMeant(argument, other)))
  const isUsed = ids.filter(({ kind, id }) => kind === read.kind && id === read.id).length > own.length
  if (!isNamed && !isUsed && read.kind !== 'option') return []
  const text = read.excludedBy === undefined ? 'not in the backend' : `excluded by the backend's ${read.excludedBy}`
  const hint = isNamed
    ? "check the id, and omit the backend's prefix"
    : `if Airflow gets it from its environment or database, ${plenum('adopt')} imports it`
  return [{ ...about(read), severity: isNamed ? 'error' : 'warning', code: 'import-backend-missing', text, hint }]
}

function choose([first, ...others]: Reads, secrets: ReadonlyMap<string, string>): Result[] {
  const entry = entryOf(first, secrets)
  const content = (one: Result): string => ('data' in one ? JSON.stringify(one.data.reveal()) : one.code)
  const rival = others.find((read) => content(entryOf(read, secrets)) !== content(entry))
  if (rival === undefined) return [entry]
  const text = `${placeOf(first)} and ${placeOf(rival)} have different values`
  const finding = { ...about(first), code: 'import-collision', text } as const
  return rank(rival) === rank(first)
    ? [{ ...finding, severity: 'error', hint: `make the values equal, or store the right one with ${plenum('add')}` }]
    : [entry, { ...finding, severity: 'warning', hint: 'the first is imported, because tasks get that one' }]
}

function entryOf(read: BackendRead, secrets: ReadonlyMap<string, string>): Result {
  const { kind, id, fields, retyped } = read
  const row = readLookedUp(kind === 'connection' ? kind : 'variable', id, fields?.reveal() ?? {})
  if (row.kind === 'blanked') return failure('error', { ...read, error: `emptied by ${plenum('import finish')}` })
  if (row.kind === 'finding') return { ...row.finding, ...about(read), hint: 'correct the secret in the backend' }
  const option = kind === 'option' ? id : undefined
  const notes = retyped.map((field) => ({ kind: 'normalised' as const, text: `the ${field} is imported as a string` }))
  return {
    ...row.found,
    ...(option !== undefined && { kind: 'secret', id: secrets.get(option) ?? option }),
    origin: { source: 'backend', where: read.backend, place: { kind: 'backend', option } },
    notes: [...row.found.notes, ...notes],
  }
}
