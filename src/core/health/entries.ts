/** Checks that the entries exist that plenum.yaml declares and that DAGs use. */
import { isSecretName } from '../../airflow/detect/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { declareHint, NOT_DECLARED } from '../../hub/external.ts'
import type { DeclaredEntry } from '../../hub/index.ts'
import { isFromUi } from '../../hub/formats/marks.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'
import { unsplitHolders } from '../apply/unsplit.ts'
import type { Entry } from '../entries/entry.ts'
import { entryMissingError } from '../entries/find.ts'
import { inOwnProjects, notCoveredHint } from '../entries/refusals.ts'
import { expiryDate } from '../reconcile/expiry.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { entryForSpelling } from '../../hub/spellings.ts'
import type { CheckContext, DagId } from './context.ts'
import { addressOfEntry } from './entry-states.ts'
import { type Finding, listed, note, notChecked, type Outcome, problem } from './outcome.ts'
import { pendingFindings } from './pending.ts'
import { unsetVariable } from './values.ts'
import { fillHint } from '../verify/hints.ts'
import { shellQuote } from '../../airflow/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

const NONE_DECLARED = note('none declared')

/** For a local Vault without data on this machine. */
export function entriesWithoutStore({ hub }: OpenHub): Outcome {
  if (hub.entries.length === 0) return { findings: [NONE_DECLARED] }
  return { findings: unfilled(hub.entries) }
}

/** Lists the entries, or the environment variables that a secret holds. */
function unfilled(entries: readonly DeclaredEntry[]): Finding[] {
  const names = entries.flatMap(namesOf)
  const hint = entries.some(({ external }) => external) ? fillHint() : `run ${plenum('up')}`
  return [problem(`${names.length} missing: ${abridged(names, 3)}`, hint)]
}

const namesOf = ({ kind, id, envVars = [] }: DeclaredEntry): string[] =>
  kind === 'secret' && envVars.length > 0 ? envVars.map(({ name }) => name) : [id]

const isEnvVar = ({ declared }: Entry): boolean => declared !== undefined && isEnvVarEntry(declared)

export async function checkEntries(context: CheckContext): Promise<Outcome> {
  const { session, states } = context
  const { live, missing, expiring, hidden } = await states()
  const own = await inOwnProjects(session, hidden)
  const foreign = hidden.filter((one) => !own.includes(one))
  const { length: all } = session.hub.entries
  const awaiting = live
    .filter(
      ({ declared, stored }) => declared === undefined && isFromUi(stored?.customMetadata ?? {}, session.hub.name),
    )
    .map(({ id }) => visible(id))
  const undeclared =
    awaiting.length === 0 ? [] : [note(`${awaiting.length} ${NOT_DECLARED}: ${abridged(awaiting, 3)}`, declareHint())]
  if (all === 0) return { findings: [NONE_DECLARED, ...undeclared] }
  // Their values are still in the old secret, and another check says to run `upgrade`.
  const waitsForUpgrade = missing.some(isEnvVar) && (await unsplitHolders(session)).length > 0
  const unset = waitsForUpgrade ? missing.filter((one) => !isEnvVar(one)) : missing
  const absent = unset.flatMap(({ declared, stored }) => (stored === undefined ? (declared ?? []) : []))
  const isClone = session.endpoint.kind !== 'remote' && absent.filter((one) => one.external).flatMap(namesOf).length > 1
  const unwritten = absent.filter(({ external }) => !external)
  const others = unset.filter(({ declared, stored }) => stored !== undefined || (declared?.external && !isClone))
  const findings = [
    ...(isClone ? unfilled(absent) : await pendingFindings(context, unwritten.map(addressOfEntry), 'missing')),
    ...others.flatMap((entry) => {
      const { kind, stored, declared } = entry
      if (kind === 'secret' && stored === undefined && declared?.envVars?.length)
        return declared.envVars.map(({ name }) => unsetVariable(session.hub, declared, name))
      const { message, hint } = entryMissingError(session, entry)
      return problem(message, hint?.split('\n')[0], { subject: addressOfEntry(entry) })
    }),
    ...expiring.map(({ kind, id, expiresAt }) =>
      problem(
        `Vault will delete ${kind} ${id} on ${expiryDate(expiresAt)} (delete_version_after)`,
        `run ${plenum('plan')} to see the commands that prevent this`,
      ),
    ),
    ...listed(own.map(addressOfEntry), 'not covered by your role', notCoveredHint()),
    ...(foreign.length === 0
      ? []
      : [notChecked(`${plural(foreign.length, 'entry', 'entries')} that your token cannot see`)]),
    ...undeclared,
  ]
  return { summary: `${all - missing.length - hidden.length} of ${all} in Vault`, findings }
}

/** Only warns, because Airflow's database or environment may define an id. */
export async function checkDagIds({ session, states, findDagIds }: CheckContext): Promise<Outcome> {
  if (findDagIds === undefined) throw new RangeError('the check dag-ids needs findDagIds')
  const used = await findDagIds(session)
  return undefinedIds(used, session, used.length === 0 ? [] : (await states()).live)
}

export function undefinedIds(used: readonly DagId[], { hub, target }: OpenHub, live: readonly DagId[] = []): Outcome {
  const defined = new Set([...hub.entries, ...live].map(addressOfEntry))
  const inUpperCase = new Set(defined.values().map((one) => one.toUpperCase()))
  // Adopt leaves a setting in Airflow's database. One that differs from an entry only in case is rather a mistake.
  const mayBeRow = (one: DagId): boolean =>
    target.airflowLocation !== undefined &&
    one.kind === 'variable' &&
    !isSecretName(one.id) &&
    !inUpperCase.has(addressOfEntry(one).toUpperCase())
  const { rows = [], lacking = [] } = Object.groupBy(
    used.filter((one) => !defined.has(addressOfEntry(one)) && !entryForSpelling(hub, one)),
    (one) => (mayBeRow(one) ? 'rows' : 'lacking'),
  )
  const settings = rows.map(({ id }) => visible(id))
  const findings = rows.length === 0 ? [] : [notChecked(`whether Airflow's database has ${abridged(settings, 3)}`)]
  const [first] = lacking
  if (first === undefined) return { findings }
  const ids = lacking.map(({ id }) => visible(id))
  const text = `${ids.length} used by DAGs but not defined: ${abridged(ids, 3)}`
  const add = `run ${plenum(`add ${first.kind} ${visible(shellQuote(first.id))}`)}, unless Airflow's database has it`
  return { findings: [note(text, ids.length > 3 ? `${add}; ${plenum('uses')} lists all` : add), ...findings] }
}
