/**
 * Detects plans that would unexpectedly take secrets away from running tasks. This can happen to tasks of other teams,
 * and to tasks that still use old settings. Pure.
 */
import {
  folderOfPolicy,
  type Hub,
  layoutPolicies,
  objectPath,
  SHARED,
  teamCiName,
  vaultNameOf,
} from '../../hub/index.ts'
import { idOf } from './address.ts'
import type { Change, Plan } from './plan.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface Interruption {
  readonly text: string
  readonly hint: string
}

export function interruptionOf(hub: Hub, { changes }: Plan): Interruption | undefined {
  const policies = (wanted: Change['action']): string[] =>
    changes.flatMap(({ kind, action, address }) => (kind === 'policy' && action === wanted ? idOf(address) : []))
  const [made, deleted] = [policies('create'), policies('delete')]
  const ended = layoutPolicies(hub).find((name) => deleted.includes(name))
  if (ended !== undefined && layoutPolicies(hub).some((name) => made.includes(name))) {
    return {
      text: `this change would delete role ${ended} before Airflow has its new settings`,
      hint: `first set \`teams: moving\`, run ${plenum('up')} and give Airflow the new settings. Then set \`teams: ${hub.teams ?? 'together'}\``,
    }
  }
  if (hub.teams === undefined) return undefined
  const teams = (names: readonly string[]): string[] => names.flatMap((name) => folderOfPolicy(hub, name) ?? [])
  const placed = changes.filter(({ place }) => place !== undefined)
  return (
    teams(deleted)
      .map((team) => renamed(hub, placed, team, teams(made)) ?? ownerRemoved(hub, placed, team))
      .find((one) => one !== undefined) ?? listNeeded(hub, placed, teams(deleted), policies('update'))
  )
}

function renamed(
  hub: Hub,
  changes: readonly Change[],
  gone: string,
  fresh: readonly string[],
): Interruption | undefined {
  const left = new Set(changes.filter((one) => isIn(hub, one, gone)).map(({ address }) => idOf(address)))
  const heir = hub.entries.find(({ id, project }) => fresh.includes(project) && left.has(id))?.project
  if (heir === undefined) return undefined
  return {
    text: `project ${gone} appears to have been renamed to ${heir}. This plan would delete the project's roles and credentials, and create its secrets from scratch`,
    hint: `to keep the project's roles, credentials and secrets, set \`vault_name: ${gone}\` for project ${heir} in plenum.yaml`,
  }
}

function ownerRemoved(hub: Hub, changes: readonly Change[], gone: string): Interruption | undefined {
  const declared = new Set(hub.entries.map(({ kind, id }) => `${kind}:${id}`))
  const lost = changes.filter(
    (one) => one.place?.kind === 'surplus' && !declared.has(one.address) && !isIn(hub, one, gone),
  )
  if (lost.length === 0) return undefined
  return {
    text: `removing project ${gone} would delete entries that it shares with other teams: ${idsOf(lost)}`,
    hint: 'declare each entry in another project (the entry keeps its value and history), or stop sharing the entry first',
  }
}

/**
 * Detects a plan that would cut off workers that still have old settings.
 *
 * With a HashiCorp provider older than 4.8, each team reads its own copy of a shared entry. After a provider upgrade,
 * the plan replaces those copies with one copy in the `shared` folder. Workers with old settings do not look in that
 * folder.
 */
function listNeeded(
  hub: Hub,
  changes: readonly Change[],
  gone: readonly string[],
  updatedPolicies: readonly string[],
): Interruption | undefined {
  // Any team can forge the metadata that labels an entry as a copy, so rely on the owning team's policy instead. That
  // policy lists the real copies, so a plan that removes a real copy also updates the policy.
  const hadCopies = (project: string): boolean =>
    hub.teams !== 'apart' || updatedPolicies.includes(teamCiName(hub, vaultNameOf(hub, project)))
  const forAll = new Set(
    hub.entries.flatMap(({ kind, id, project, sharedWith }) =>
      sharedWith === 'all' && hadCopies(project) ? `${kind}:${id}` : [],
    ),
  )
  const isMoving = ({ place }: Change): boolean =>
    place?.kind === 'move' || (place?.kind === 'surplus' && place.endsMove === true)
  for (const one of changes)
    if (isMoving(one) || (one.action === 'create' && isIn(hub, one, SHARED))) forAll.delete(one.address)
  const lost = changes.filter(
    (one) =>
      one.action === 'delete' && forAll.has(one.address) && ![undefined, ...gone].some((team) => isIn(hub, one, team)),
  )
  if (lost.length === 0) return undefined
  return {
    text: `workers that are still configured for a provider older than 4.8 would lose access to entries shared with all teams: ${idsOf(lost)}`,
    hint: `apply this change when you can restart the workers with the new settings from ${plenum('up')}`,
  }
}

function isIn({ vault }: Hub, { kind, address, place }: Change, team: string | undefined): boolean {
  return (kind === 'connection' || kind === 'variable') && place?.path === objectPath(vault, kind, idOf(address), team)
}

function idsOf(changes: readonly Change[]): string {
  return [...new Set(changes.map(({ address }) => idOf(address)))].sort().join(', ')
}
