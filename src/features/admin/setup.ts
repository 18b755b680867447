/**
 * `plenum admin`: determines what Vault's administrator must set up for an environment with `confined: true`, where
 * Plenum does not write policies or roles. Changes nothing.
 */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { rolePath } from '../../core/admin/shell.ts'
import { askAdministrator, needsAdministrator, type OptionalPart, settingsOfPart } from '../../core/admin/state.ts'
import {
  type ActualSettings,
  type Address,
  type Change,
  type DesiredSettings,
  desiredState,
  idOf,
  isSettings,
  type Plan,
} from '../../core/plan/index.ts'
import { planHub, type PlanHubOptions } from '../../core/reconcile/plan-and-apply.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { accessOf, hasDenial, isConfined, namePrefix, parseRoleLocation, withLeftovers } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface AdminOptions extends Omit<PlanHubOptions, 'project'> {
  /** Skips contacting Vault, and assumes that nothing is set up for the hub yet. Default: false. */
  readonly offline?: boolean | undefined
}

export interface AdminSetup {
  /** The desired settings in Vault. */
  readonly wanted: readonly DesiredSettings[]
  /** The current settings in Vault, as far as the token can read them. */
  readonly stored: readonly ActualSettings[]
  /** The changes that turn `stored` into `wanted`. */
  readonly changes: readonly Pick<Change, 'action' | 'kind' | 'address'>[]
  /**
   * Policies and roles that are no longer declared but cannot be deleted yet. `plenum apply` must first move or delete
   * their teams' entries.
   */
  readonly postponed: readonly Address[]
}

/** @throws {HubReferenceError | CommandError | VaultError} */
export async function planAdminSetup(open: OpenHub, options: AdminOptions): Promise<AdminSetup> {
  if (!isConfined(open.target))
    throw usageError(
      `environment ${open.environment} does not need ${plenum('admin')}, because it does not set \`confined: true\`. ${plenum('apply')} writes the policies and roles itself`,
      open.target.kind !== 'remote'
        ? 'use -e to select an environment that uses your own Vault'
        : `set environments.${open.environment}.vault.confined to true in plenum.yaml`,
    )
  if (options.offline === true) return firstSetup(open, options.adding ?? [])
  const plan = await planHub(open, { ...options, adding: options.adding ?? [] }).catch((cause: unknown) => {
    if (!(cause instanceof CommandError) || cause.code !== 'token-missing') throw cause
    const hint = `run ${plenum('admin --offline')} to print the initial setup; to print later changes, use a token with the \`operator\` role`
    throw new CommandError('token-missing', cause.message, { hint, cause })
  })
  const drifted = plan.drifted.find(needsAdministrator)
  if (drifted?.held !== undefined)
    throw new CommandError('plan-drifted', `${drifted.address} is ${drifted.held.text}`, {
      hint: 'pull or merge that commit, or pass --overwrite',
    })
  if (drifted !== undefined)
    throw new CommandError(
      'plan-drifted',
      `${drifted.address} already exists in Vault with different settings. Plenum did not create it for this hub`,
      {
        hint: 'ask its owner to rename it, or pass --overwrite if it belongs to this hub',
      },
    )
  const blocked = plan.blocked.find((one) => needsAdministrator(one) && one.hint !== askAdministrator())
  if (blocked !== undefined) throw new CommandError('plan-blocked', blocked.text, { hint: blocked.hint })
  return setupOf(open, plan)
}

function firstSetup(open: OpenHub, parts: readonly OptionalPart[]): AdminSetup {
  const { hub, target } = open
  const wanted = [
    ...desiredState(hub, accessOf(hub, target), [], fingerprintKey()).filter(isSettings),
    ...[...new Set(parts)].flatMap((part) => settingsOfPart(open, part)),
  ]
  const changes = wanted.map(({ kind, address }) => ({ action: 'create' as const, kind, address }))
  return { wanted, stored: [], changes, postponed: [] }
}

/**
 * Builds the administrator's setup from a plan. A removed team keeps its policy and role until its entries have moved.
 * Until then, `plenum plan` needs the policy to find the team's folders, and tasks may still need the role to read the
 * entries.
 */
function setupOf({ hub }: OpenHub, plan: Plan): AdminSetup {
  const { changes: all = [], desired = [], stored = [] } = plan.administrator ?? {}
  const isMoving = plan.changes.some(({ place }) => place !== undefined) || plan.drifted.some(({ path }) => path)
  const postponed = all.flatMap(({ action, address }) => (action === 'delete' && isMoving ? address : []))
  const due = all.filter(({ address }) => !postponed.includes(address))
  const known = new Set([...desired, ...due].map(({ address }) => address))
  const kept = stored.filter(({ managed, address }) => managed && !known.has(address))
  const paths = kept.map(({ kind, address }) =>
    kind === 'role' ? rolePath(parseRoleLocation(idOf(address))) : `sys/policies/acl/${idOf(address)}`,
  )
  const comparing = ['ci', 'operator'].map((role) => `policy:${namePrefix(hub)}${role}`)
  const wanted = desired.map((one): DesiredSettings => {
    const there = stored.find(({ address }) => address === one.address)
    if (there !== undefined && hasDenial(rulesOf(there))) return there
    return comparing.includes(one.address) ? { ...one, settings: { rules: withLeftovers(rulesOf(one), paths) } } : one
  })
  const rewritten = wanted.filter(({ address, ...one }) => {
    const there = stored.find((other) => other.address === address)
    const isStale = there !== undefined && rulesOf(there).trimEnd() !== rulesOf(one).trimEnd()
    return comparing.includes(address) && isStale && due.length > 0 && due.every((other) => other.address !== address)
  })
  const changes = [...due, ...rewritten.map(({ kind, address }) => ({ action: 'update' as const, kind, address }))]
  return { wanted: [...wanted, ...kept], stored, changes, postponed }
}

/** Returns a policy's rules, or an empty string if the settings are not a policy. */
export function rulesOf({ settings: { rules } }: Pick<DesiredSettings, 'settings'>): string {
  return typeof rules === 'string' ? rules : ''
}
