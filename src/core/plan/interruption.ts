/**
 * Finds out whether a plan takes secrets from tasks that still need them, where the author of the change may not expect
 * it: the tasks belong to other teams, or their settings have not been changed yet. Pure.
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
      text: `this ends role ${ended} before Airflow has its new settings`,
      hint: `write  teams: moving , run \`plenum up\`, give Airflow the new settings, and only then write  teams: ${hub.teams ?? 'together'}`,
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
    text: `project ${gone} seems to be ${heir} now: its roles and credentials would end, and its secrets start anew`,
    hint: `give project ${heir}  vault_name: ${gone}  in plenum.yaml, and it keeps them`,
  }
}

function ownerRemoved(hub: Hub, changes: readonly Change[], gone: string): Interruption | undefined {
  const declared = new Set(hub.entries.map(({ kind, id }) => `${kind}:${id}`))
  const lost = changes.filter(
    (one) => one.place?.kind === 'surplus' && !declared.has(one.address) && !isIn(hub, one, gone),
  )
  if (lost.length === 0) return undefined
  return {
    text: `project ${gone} is removed, and other teams would lose what is shared with them: ${idsOf(lost)}`,
    hint: 'declare each in another project, which takes its value and history over; or first stop sharing it',
  }
}

/** After an upgrade of the provider, the copies in each team's folder give way to the one in `shared`. */
function listNeeded(
  hub: Hub,
  changes: readonly Change[],
  gone: readonly string[],
  updatedPolicies: readonly string[],
): Interruption | undefined {
  // The owner's policy names its copies. If that stays as it is, a team has only marked something of its own as a copy.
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
    text: `workers with the settings for a provider before 4.8 would lose what is shared with all: ${idsOf(lost)}`,
    hint: 'choose a time at which you can restart the workers with the settings that `plenum up` then writes',
  }
}

function isIn({ vault }: Hub, { kind, address, place }: Change, team: string | undefined): boolean {
  return (kind === 'connection' || kind === 'variable') && place?.path === objectPath(vault, kind, idOf(address), team)
}

function idsOf(changes: readonly Change[]): string {
  return [...new Set(changes.map(({ address }) => idOf(address)))].sort().join(', ')
}
