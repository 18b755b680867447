/** `plenum up` for a user who has a role in the hub, but may not issue Airflow's credentials. */
import { needsAdministrator } from '../../core/admin/state.ts'
import { capabilitiesOn, unreadablePaths } from '../../core/apply/unreadable.ts'
import type { ApplyResult } from '../../core/apply/result.ts'
import type { Session } from '../../core/entries/find.ts'
import { readGrants, requireCurrentCheckout } from '../../core/entries/refusals.ts'
import { measure, resultsOf } from '../../core/health/checks.ts'
import { applyInTurn } from '../../core/reconcile/apply-in-turn.ts'
import { compareWithVault } from '../../core/reconcile/compare.ts'
import { type Approve, resolvedOf, wantedOf } from '../../core/reconcile/plan-and-apply.ts'
import { type LeftAlone, leftAloneOf } from '../../core/reconcile/up-report.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import type { CheckResult } from '../../hub/formats/check-result.ts'
import { AUTH_MOUNT, type Grant, namePrefix } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface MemberReport {
  readonly grants: readonly Grant[]
  /** One result for each `edit` role. */
  readonly applied: readonly ApplyResult[]
  readonly leftAlone: readonly LeftAlone[]
  readonly checks: readonly CheckResult[]
}

export async function isMember(session: Session): Promise<boolean> {
  if (session.endpoint.kind !== 'remote' || (await readGrants(session)).length === 0) return false
  const path = `auth/${AUTH_MOUNT}/role/${namePrefix(session.hub)}ci/secret-id`
  return (await capabilitiesOn(session.client, [path], session.signal))(path, 'update') !== true
}

/** Writes the entries that the user may edit, and deletes none. Returns undefined if a plan was not approved. */
export async function bringUpAsMember(
  session: Session,
  { overwrite, approve }: { readonly overwrite: boolean; readonly approve: Approve },
): Promise<MemberReport | undefined> {
  const { client, endpoint, signal } = session
  await requireCurrentCheckout(session)
  const grants = await readGrants(session)
  const edited = grants.filter(({ role }) => role === 'edit').map(({ project }) => project)
  // The report says once what this login cannot check.
  const observer: Observer = {
    person: session.observer.person,
    tell(event) {
      if (event.kind !== 'warning' || event.code !== 'apply-left-to-operator') session.observer.tell(event)
    },
  }
  const hint = `ask the hub's operator to run ${plenum('apply', session.environment)}`
  const applied: ApplyResult[] = []
  const leftAlone: LeftAlone[] = []
  for (const project of edited.includes(undefined) ? [undefined] : edited) {
    const declared = resolvedOf(session, project)
    // The check below reports the entries that the role does not cover.
    const uncovered = await unreadablePaths(
      client,
      session.hub,
      declared.map(({ entry }) => entry.path),
      signal,
    )
    const resolved = declared.filter(({ entry }) => !uncovered.has(entry.path))
    const result = await applyInTurn(session, {
      project,
      async plan() {
        const wanted = await wantedOf(session, { resolved, project, client, observer, signal })
        const whole = await compareWithVault(wanted.hub, { ...wanted, overwrite })
        const needed = whole.changes.filter(({ action }) => action !== 'delete')
        const changes = needed.filter((one) => !needsAdministrator(one))
        return { ...wanted, plan: { ...whole, changes }, denied: needed.filter(needsAdministrator) }
      },
      approve: (plan) => approve(plan, endpoint),
      publish: async () => undefined,
    })
    if (result.applied === undefined) return undefined
    applied.push(result.applied)
    leftAlone.push(
      ...leftAloneOf({ ...result.plan, missing: [] }),
      ...result.denied.map(({ address }) => ({ address, message: 'is not applied', hint })),
    )
  }
  const checks = resultsOf(await measure(session, { checks: ['entries', 'values'], isTeammate: true }))
  return {
    grants,
    applied,
    leftAlone,
    checks: checks.filter(({ code, state, omitted }) => !omitted && (code === 'entries' || state === 'problem')),
  }
}
