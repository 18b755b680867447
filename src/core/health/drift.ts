/** Compares Vault with plenum.yaml. */
import { groupBy } from '../../base/collections/groups.ts'
import { ProblemsError } from '../../base/findings/failure.ts'
import { abridged, plural } from '../../base/text/plural.ts'
import { accessOf, type Hub } from '../../hub/index.ts'
import { wasApplied } from '../../hub/formats/marks.ts'
import { needsAdministrator } from '../admin/state.ts'
import type { Entry } from '../entries/entry.ts'
import type { Session } from '../entries/find.ts'
import type { Address, Plan } from '../plan/index.ts'
import { compareWithVault } from '../reconcile/compare.ts'
import { expiryDate } from '../reconcile/expiry.ts'
import { resolveIncluded } from '../reconcile/left-out.ts'
import { wantedOf } from '../reconcile/plan-and-apply.ts'
import type { Observer } from '../runtime/observer.ts'
import { type OpenHub, reopenHub } from '../runtime/open-hub.ts'
import { findRedeclared } from './applied.ts'
import type { CheckContext } from './context.ts'
import { addressOfEntry, type EntryStates } from './entry-states.ts'
import { accessDeniedGap, byProject, type Checked } from './metrics.ts'
import { denied, type Finding, listed, note, notChecked, type Outcome, problem, checkoutNeeded } from './outcome.ts'
import { pendingFindings } from './pending.ts'
import { watchedRoles } from '../credentials/watched-roles.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { pendingEnvVarHint } from '../plan/rows.ts'
import { visible } from '../../base/sensitive/index.ts'
import { listEnvVars } from '../../hub/env-var-name.ts'
import { hasCheckout } from '../runtime/visitor.ts'

const overwriteHint = (): string =>
  `run ${plenum('apply --overwrite')}, which shows the change and asks before undoing it`

/**
 * Checks drift for a user who is not allowed to run `plenum apply`. Compares version numbers only.
 * Comparing values could report false drift, because this user's `.env` may differ from the one that was applied.
 */
function driftOfVersions({ changed }: EntryStates, unchecked: (part: string) => Finding): Outcome {
  return {
    findings: [
      ...versionFindings(changed, `ask the hub's operator to review this with ${plenum('plan')}`),
      unchecked('values, policies and roles'),
    ],
  }
}

/**
 * Lists the entries whose latest version was not written by Plenum. Their values were not compared with plenum.yaml and
 * may in fact match it. `hint` must therefore not advise overwriting these entries.
 */
function versionFindings(changed: readonly Entry[], hint: string): Finding[] {
  const addresses = (isApplied: boolean) =>
    changed.filter(({ stored }) => wasApplied(stored?.customMetadata ?? {}) === isApplied).map(addressOfEntry)
  return [...listed(addresses(true), 'changed in Vault', hint), ...listed(addresses(false), 'not applied', hint)]
}

/**
 * Checks drift, using the same plan as `plenum plan`. If the values that plenum.yaml refers to are
 * unavailable, only the entry versions are compared, as in the monitor.
 */
export async function checkDrift(context: CheckContext): Promise<Outcome> {
  const { session, isStopped, isTeammate, comparesValues, values } = context
  const states = await context.states()
  if (isTeammate || !hasCheckout(session)) return driftOfVersions(states, isTeammate ? denied : checkoutNeeded)
  const warnings: Finding[] = []
  if (context.isCheckoutBehind)
    warnings.push(
      note(
        'this checkout lacks the applied commit, so the applied entries were checked instead of its own',
        'run `git pull`',
      ),
    )
  const observer: Observer = {
    tell(event) {
      if (event.kind !== 'warning') return
      if (event.code === 'apply-left-to-operator') warnings.push(note(event.text, event.hint))
      if (['revocation-in-force', 'record-damaged'].includes(event.code ?? ''))
        warnings.push(problem(event.text, event.hint))
    },
  }
  const open = comparesValues ? withValues(session) : 'values'
  const hasValues = typeof open !== 'string'
  const plan = await (hasValues
    ? planAll(open, { ...session, observer }, values)
    : planSettings({ ...session, observer }))
  const missing = new Set(states.missing.map(addressOfEntry))
  const present = (all: readonly { readonly address: Address }[]) =>
    all.map(({ address }) => address).filter((address) => !missing.has(address))
  const atStart = isStopped && session.endpoint.kind === 'embedded' ? plan.changes.filter(needsAdministrator) : []
  const redeclared =
    comparesValues && !hasValues && session.target.kind === 'remote' ? await findRedeclared(session) : []
  // The command that gives a variable its first value also publishes its name.
  const unset = new Set(listEnvVars(states.missing.flatMap(({ declared }) => declared ?? [])).map(({ name }) => name))
  const pending = [
    ...present(plan.changes.filter((one) => !atStart.includes(one))),
    ...(plan.envVars ?? []).flatMap(({ name }) => (unset.has(name) ? [] : (`env:${name}` as const))),
    ...(plan.hosts ?? []).map(({ host }) => `host:${host}` as const),
  ]
  const { pendingEnvVars = [] } = plan
  const blocked = groupBy(plan.blocked, ({ hint }) => hint)
  const findings = [
    ...warnings,
    ...listed(present(plan.drifted), 'changed in Vault', overwriteHint()),
    ...(hasValues ? [] : versionFindings(states.changed, `run ${plenum('plan')} to see whether the values differ`)),
    ...(atStart.length === 0 ? [] : [note('policies and roles are updated when the server starts')]),
    ...(plan.outdated === undefined
      ? await pendingFindings(context, pending, 'not applied')
      : listed(pending, 'newer than this checkout', plan.outdated.hint)),
    ...(pendingEnvVars.length === 0
      ? []
      : [note(visible(`served, but not under env_vars: ${abridged(pendingEnvVars, 6)}`), pendingEnvVarHint())]),
    ...listed(redeclared, 'not applied', `run the pipeline or ${plenum('apply')}, unless this checkout is outdated`),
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
  const summary = isEqual ? 'none: Vault matches plenum.yaml' : findings.length === 0 ? 'none' : undefined
  return { summary, findings, ...(!hasValues && measureDrift(session.hub, plan, states)) }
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
    return `values (${plural(error.problems.length, 'reference')} cannot be resolved on this machine; see ${plenum('plan')})`
  }
}

async function planAll(
  open: OpenHub,
  { endpoint, client, observer, signal }: Session,
  values: CheckContext['values'],
): Promise<Plan> {
  const { hub, ...wanted } = await wantedOf(open, { resolved: resolveIncluded(open), client, observer, signal })
  return compareWithVault(hub, {
    ...wanted,
    overwrite: false,
    endpoint,
    atOnce: true,
    isCheck: true,
    onValue: (path, data) => values.set(path, data),
  })
}

/** Plans the changes to mounts, policies and roles only. No entry values are needed for this plan. */
export async function planSettings(session: Session): Promise<Plan> {
  const access = {
    ...accessOf(session.hub, session.target),
    roles: await watchedRoles(session, session.client, session.signal),
  }
  return compareWithVault(session, { ...session, access, resolved: [], overwrite: false, partial: true, isCheck: true })
}

function measureDrift(hub: Hub, plan: Plan, { missing, changed, expiring, hidden }: EntryStates): Checked {
  const settings = [...plan.changes, ...plan.drifted, ...plan.blocked].map(({ address }) => ({ note: address }))
  const noted = ({ kind, id, project }: Entry, more = '') => ({ project, note: `${kind}:${id}${more}` })
  const dated = expiring.map((one) => noted(one, ` on ${expiryDate(one.expiresAt)}`))
  return {
    samples: [
      ...byProject('plenum_drift', hub, [...settings, ...[...missing, ...changed].map((one) => noted(one))]),
      ...byProject('plenum_entries_expiring', hub, dated),
    ],
    gaps: [...plan.hidden, ...hidden.map(addressOfEntry)].map(accessDeniedGap),
  }
}
