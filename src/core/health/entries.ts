/** Checks that the entries exist that plenum.yaml declares and that DAGs use. */
import { visible } from '../../base/sensitive/index.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { DECLARE_HINT, NOT_DECLARED } from '../../hub/external.ts'
import { otherEnvironment } from '../../hub/index.ts'
import { isFromUi } from '../../hub/marks.ts'
import { entryMissingError } from '../entries/find.ts'
import { inOwnProjects, NOT_COVERED_HINT } from '../entries/refusals.ts'
import { expiryDate } from '../reconcile/expiry.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { CheckContext } from './context.ts'
import { addressOfEntry } from './entry-states.ts'
import { listed, note, notChecked, type Outcome, problem } from './outcome.ts'

const NONE_DECLARED = note('none declared')

/** For an embedded server without data on this machine. `plenum up` cannot recreate `external` entries. */
export function entriesWithoutStore({ hub, environment }: OpenHub): Outcome {
  if (hub.entries.length === 0) return { findings: [NONE_DECLARED] }
  const from = otherEnvironment(hub, environment)
  const sources = [
    ...(from === undefined ? [] : [`to copy values: \`plenum promote --from ${from} --to ${environment}\``]),
    'to enter values: `plenum add`; to restore a backup: `plenum backup restore`',
  ]
  const hint = [
    ...(hub.entries.some(({ external }) => !external) ? ['run `plenum up`'] : []),
    ...(hub.entries.some(({ external }) => external) ? sources : []),
    "to use a teammate's server, set VAULT_ADDR",
  ]
  const addresses = hub.entries.map(addressOfEntry)
  return { findings: listed(addresses, 'missing', hint.join('\n')) }
}

export async function checkEntries({ session, states }: CheckContext): Promise<Outcome> {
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
    awaiting.length === 0 ? [] : [note(`${awaiting.length} ${NOT_DECLARED}: ${abridged(awaiting, 3)}`, DECLARE_HINT)]
  if (all === 0) return { findings: [NONE_DECLARED, ...undeclared] }
  const unwritten = missing.filter(({ declared, stored }) => declared?.external === false && stored === undefined)
  const others = missing.filter((one) => !unwritten.includes(one))
  const findings = [
    ...listed(unwritten.map(addressOfEntry), 'missing', 'run `plenum apply`'),
    ...others.map((entry) => {
      const { message, hint } = entryMissingError(session, entry)
      return problem(message, hint, { subject: addressOfEntry(entry) })
    }),
    ...expiring.map(({ kind, id, expiresAt }) =>
      problem(
        `Vault will delete ${kind} ${id} on ${expiryDate(expiresAt)} (delete_version_after)`,
        'run `plenum plan` to see the commands that prevent this',
      ),
    ),
    ...listed(own.map(addressOfEntry), 'not covered by your role', NOT_COVERED_HINT),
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
  if (used.length === 0) return { findings: [] }
  const defined = new Set([...session.hub.entries, ...(await states()).live].map(addressOfEntry))
  const ids = used.filter((one) => !defined.has(addressOfEntry(one))).map(({ id }) => visible(id))
  const text = `${ids.length} used by DAGs but not defined: ${abridged(ids, 3)}`
  return { findings: ids.length === 0 ? [] : [note(text, 'run `plenum uses` to see where')] }
}
