/** The `entries` and `drift` sections of `plenum status`. */
import { groupBy } from '../../base/collections/groups.ts'
import { ProblemsError } from '../../base/findings/failure.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { needsAdministrator } from '../../core/admin/state.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { pendingProblem, readPending } from '../../core/credentials/pending-revocations.ts'
import type { Entry } from '../../core/entries/entry.ts'
import { entryMissingError as missingError, type Session } from '../../core/entries/find.ts'
import { type Address, addressOf, idOf, type Plan } from '../../core/plan/index.ts'
import { compareWithVault } from '../../core/reconcile/compare.ts'
import { expiryDate } from '../../core/reconcile/expiry.ts'
import { resolveIncluded } from '../../core/reconcile/left-out.ts'
import { wantedOf } from '../../core/reconcile/plan-and-apply.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import { type OpenHub, reopenHub } from '../../core/runtime/open-hub.ts'
import { otherEnvironment } from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { awaitingDeclaration } from '../../core/entries/undeclared.ts'
import { DECLARE_HINT, NOT_DECLARED } from '../../hub/external.ts'
import { wasApplied } from '../../hub/marks.ts'
import { type EntryStates, planSettings } from './drift.ts'
import { note, notChecked, problem, section, type StatusFinding, type StatusSection } from './model/status.ts'
import { inOwnProjects, NOT_COVERED_HINT } from '../../core/entries/refusals.ts'

const OVERWRITE = 'run `plenum plan` to see the change, or `plenum apply --overwrite` to undo it'

const NONE_DECLARED = note('none declared')

/**
 * Returns the `entries` status section for an embedded server that has no data on this machine. Every declared entry is
 * reported as missing. `plenum up` cannot recreate `external` entries, so the hint suggests other ways to get their
 * values.
 */
export function entriesWithoutStore({ hub, environment }: OpenHub): StatusSection {
  if (hub.entries.length === 0) return section('entries', null, [NONE_DECLARED])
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
  const addresses = hub.entries.map(({ kind, id }) => addressOf(kind, id))
  return section('entries', null, listed(addresses, 'missing', hint.join('\n')))
}

export async function entriesSection(
  session: Session,
  { missing, expiring, hidden }: EntryStates,
): Promise<StatusSection> {
  const own = await inOwnProjects(session, hidden)
  const foreign = hidden.filter((one) => !own.includes(one))
  const { length: all } = session.hub.entries
  const awaiting = (await awaitingDeclaration(session)).map(({ id }) => visible(id))
  const undeclared =
    awaiting.length === 0 ? [] : [note(`${awaiting.length} ${NOT_DECLARED}: ${abridged(awaiting, 3)}`, DECLARE_HINT)]
  if (all === 0) return section('entries', null, [NONE_DECLARED, ...undeclared])
  const unwritten = missing.filter(({ declared, stored }) => declared?.external === false && stored === undefined)
  const others = missing.filter((one) => !unwritten.includes(one))
  return section('entries', `${all - missing.length - hidden.length} of ${all} in Vault`, [
    ...listed(unwritten.map(addressOfEntry), 'missing', 'run `plenum apply`'),
    ...others.map((entry) => {
      const { message, hint } = missingError(session, entry)
      return problem(message, hint)
    }),
    ...expiring.map(({ kind, id, expiresAt }) =>
      problem(
        `Vault will delete ${kind} ${id} on ${expiryDate(expiresAt)} (delete_version_after)`,
        'run `plenum plan` to see the commands that prevent this',
      ),
    ),
    ...listed(own.map(addressOfEntry), 'not covered by your role', NOT_COVERED_HINT),
    ...(foreign.length === 0 ? [] : [notChecked(`${entryCount(foreign)} that your token cannot see`)]),
    ...undeclared,
  ])
}

/**
 * Returns the `drift` section for a user who is not allowed to run `plenum apply`. Compares version numbers only.
 * Comparing values could report false drift, because this user's `.env` may differ from the one that was applied.
 */
export function driftOfVersions({ changed }: EntryStates): StatusSection {
  return section('drift', null, [
    ...versionFindings(changed, "ask the hub's operator to review this with `plenum plan`"),
    notChecked('values, policies and roles (requires the `operator` role)'),
  ])
}

/**
 * Lists the entries whose latest version was not written by Plenum. Their values were not compared with plenum.yaml and
 * may in fact match it. `hint` must therefore not advise overwriting these entries.
 */
function versionFindings(changed: readonly Entry[], hint: string): StatusFinding[] {
  const addresses = (isApplied: boolean) =>
    changed.filter(({ stored }) => wasApplied(stored?.customMetadata ?? {}) === isApplied).map(addressOfEntry)
  return [...listed(addresses(true), 'changed in Vault', hint), ...listed(addresses(false), 'not applied', hint)]
}

/**
 * Returns the `drift` section, using the same plan as `plenum plan`. If the values that plenum.yaml refers to are
 * unavailable, only the entry versions are compared, as in the monitor.
 */
export async function driftSection(
  session: Session,
  states: EntryStates,
  { isStopped, skipsValues }: { readonly isStopped: boolean; readonly skipsValues: boolean },
): Promise<StatusSection> {
  const warnings: StatusFinding[] = []
  const observer: Observer = {
    tell(event) {
      if (event.kind !== 'warning') return
      if (event.code === 'apply-left-to-operator') warnings.push(note(event.text, event.hint))
      if (['revocation-in-force', 'revocation-not-enforced', 'record-damaged'].includes(event.code ?? ''))
        warnings.push(problem(event.text, event.hint))
    },
  }
  const open = skipsValues ? 'values' : withValues(session)
  const hasValues = typeof open !== 'string'
  const plan = await (hasValues ? planAll(open, { ...session, observer }) : planSettings({ ...session, observer }))
  const missing = new Set(states.missing.map(addressOfEntry))
  const present = (all: readonly { readonly address: Address }[]) =>
    all.map(({ address }) => address).filter((address) => !missing.has(address))
  const atStart = isStopped ? plan.changes.filter(needsAdministrator) : []
  const blocked = groupBy(plan.blocked, ({ hint }) => hint)
  const pending = await unlessDenied(() => readPending(session))
  const findings = [
    ...(pending === 'hidden'
      ? [notChecked('pending revocations (your token cannot see them)')]
      : pending.map(pendingProblem).map(({ message, hint }) => problem(message, hint))),
    ...warnings,
    ...listed(present(plan.drifted.filter(({ held }) => !held)), 'changed in Vault', OVERWRITE),
    ...listed(present(plan.drifted.filter(({ held }) => held)), 'newer than this checkout', 'run `plenum plan`'),
    ...(hasValues ? [] : versionFindings(states.changed, 'run `plenum plan` to see whether the values differ')),
    ...(atStart.length === 0 ? [] : [note('policies and roles are updated when the server starts')]),
    ...listed(present(plan.changes.filter((one) => !atStart.includes(one))), 'not applied', 'run `plenum apply`'),
    ...[...blocked].flatMap(([hint, all]) =>
      listed(
        all.map(({ address }) => address),
        'blocked',
        hint,
      ),
    ),
    ...(hasValues ? [] : [notChecked(open)]),
    ...(plan.hidden.length === 0 ? [] : [notChecked(`${abridged(plan.hidden, 2)} (not visible to your token)`)]),
  ]
  const isEqual = findings.length === 0 && missing.size === 0
  return section('drift', isEqual ? 'none: Vault matches plenum.yaml' : findings.length === 0 ? 'none' : null, findings)
}

/**
 * Reopens the hub with its values resolved. If a value is unavailable on this machine, returns a message that explains
 * why values are not checked.
 */
function withValues(hub: OpenHub): OpenHub | string {
  try {
    return reopenHub(hub, 'required')
  } catch (error) {
    if (!(error instanceof ProblemsError)) throw error
    return `values (${plural(error.problems.length, 'reference')} cannot be resolved on this machine; see \`plenum plan\`)`
  }
}

async function planAll(open: OpenHub, { client, observer, signal }: Session): Promise<Plan> {
  const { hub, ...wanted } = await wantedOf(open, { resolved: resolveIncluded(open), client, observer, signal })
  return compareWithVault(hub, { ...wanted, overwrite: false, atOnce: true })
}

const addressOfEntry = ({ kind, id }: Entry): Address => addressOf(kind, id)

const entryCount = ({ length }: readonly Entry[]): string => plural(length, 'entry', 'entries')

function listed(addresses: readonly Address[], what: string, hint: string): StatusFinding[] {
  const names = [...new Set(addresses)].map((one) => (/^(?:connection|variable|secret):/.test(one) ? idOf(one) : one))
  return names.length === 0 ? [] : [problem(`${names.length} ${what}: ${abridged(names, 3)}`, hint)]
}
