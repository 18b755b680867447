/**
 * The paths of the records that coordinate a hub's writers, and the policy rules for them. Pure.
 *
 * Invariant: these rules let no login read or write more entries. A login without them gets a warning.
 */
import { catalogFolder } from '../formats/catalog-format.ts'
import { heartbeatPath } from '../formats/heartbeat-format.ts'
import type { Hub } from '../hub.ts'
import { OPTIONAL_RULE } from './index-rules.ts'
import { ROLES } from './access-policies.ts'
import { ownFolder, projectFolder, vaultNameOf } from '../layout.ts'
import type { PolicyRule } from './policy-text.ts'
import { envVarListsFolder, listPlaces } from './env-var-rules.ts'

export function environmentPath(hub: Pick<Hub, 'name'>): string {
  return `${ownFolder(hub)}/environment`
}

export function projectLeasesFolder(hub: Pick<Hub, 'name'>): string {
  return `${ownFolder(hub)}/leases`
}

/** Returns the path of a project's lease, or of the whole hub's. `team` is the project's name in Vault. */
export function leasePath(hub: Pick<Hub, 'name'>, team?: string): string {
  return team === undefined ? `${ownFolder(hub)}/lease` : `${projectLeasesFolder(hub)}/${team}`
}

/** Returns the path of the newest commits that were applied for one project alone, or for the whole hub. */
export function appliedCommitsPath(hub: Pick<Hub, 'name'>, team?: string): string {
  return `${ownFolder(hub)}/commits/${team ?? '_hub'}`
}

export function rotationPath(hub: Pick<Hub, 'name'>, part: 'records' | 'values', kind: string, id: string): string {
  return `${ownFolder(hub)}/rotation/${part}/${kind}/${id}`
}

/** Returns the path of the copy of the hub that the operator has confirmed for the maintenance service. */
export function sentCopyPath(hub: Pick<Hub, 'name'>): string {
  return `${ownFolder(hub)}/pinned-files`
}

export function activeRevocationsPath(hub: Pick<Hub, 'name'>): string {
  return `${ownFolder(hub)}/active-revocations`
}

export function revocationLogPath(hub: Pick<Hub, 'name'>): string {
  return `${ownFolder(hub)}/revocation-log`
}

const WRITE = ['create', 'read', 'update'] as const

function optional(path: PolicyRule['path'], capabilities: PolicyRule['capabilities'], why: string): PolicyRule {
  return { path, capabilities, why: `${OPTIONAL_RULE}\n# and Plenum's other records: ${why}` }
}

const dataAt = ({ vault }: Hub, path: string): string => `${vault.mount}/data/${path}`

/** Only for logins that cover the whole hub, because the record names every team's revoked entries. */
export function activeRevocationsRule(hub: Hub): PolicyRule {
  return optional({ exact: dataAt(hub, activeRevocationsPath(hub)) }, ['read'], 'which revocations are active')
}

export function monitorRecordRules(hub: Hub): PolicyRule[] {
  const why = 'whether a command is running'
  return [
    activeRevocationsRule(hub),
    optional({ below: dataAt(hub, catalogFolder(hub.name)) }, ['read'], 'what is applied, and the last probe'),
    optional({ below: `${hub.vault.mount}/metadata/${catalogFolder(hub.name)}` }, ['list'], 'the applied projects'),
    optional({ exact: dataAt(hub, heartbeatPath(hub.name)) }, WRITE, "the maintenance service's heartbeat"),
    optional(
      { exact: `${hub.vault.mount}/metadata/${revocationLogPath(hub)}` },
      ['read'],
      'when to copy the revocation log',
    ),
    optional({ exact: dataAt(hub, sentCopyPath(hub)) }, ['read'], 'the settings that the operator has confirmed'),
    optional({ exact: dataAt(hub, leasePath(hub)) }, ['read'], why),
    optional({ below: dataAt(hub, projectLeasesFolder(hub)) }, ['read'], why),
    optional({ below: `${hub.vault.mount}/metadata/${projectLeasesFolder(hub)}` }, ['list'], why),
  ]
}

/** Lets the monitor see whether the pipelines with these roles can log in. Vault lists lockouts by role ID. */
export function pipelineWatchRules(hub: Hub, roles: readonly { readonly name: string }[]): PolicyRule[] {
  return [
    { startingWith: dataAt(hub, appliedCommitsPath(hub, '')) },
    { exact: 'sys/locked-users' },
    ...roles.map(({ name }) => ({ exact: `${ROLES}/${name}/role-id` })),
  ].map((path) => optional(path, ['read'], 'whether a pipeline is locked out'))
}

export function readerRecordRules(hub: Hub): PolicyRule[] {
  return [optional({ exact: dataAt(hub, environmentPath(hub)) }, ['read'], 'which environment this is')]
}

/** Returns the rules for a login that changes the entries of one project, or of all. */
export function writerRecordRules(hub: Hub, project?: string): PolicyRule[] {
  const why = 'one writer at a time'
  const whole = { exact: dataAt(hub, leasePath(hub)) }
  const leases =
    project === undefined
      ? [
          optional(whole, WRITE, why),
          optional({ below: dataAt(hub, projectLeasesFolder(hub)) }, WRITE, why),
          optional({ below: `${hub.vault.mount}/metadata/${projectLeasesFolder(hub)}` }, ['list'], why),
        ]
      : [
          optional(whole, ['read'], why),
          optional({ exact: dataAt(hub, leasePath(hub, vaultNameOf(hub, project))) }, WRITE, why),
        ]
  return [...readerRecordRules(hub), ...leases]
}

/** Returns the rules for any login that can run `plenum apply`, which includes the `edit` role. */
export function applierRecordRules(
  hub: Hub,
  project?: string,
  listing: PolicyRule['capabilities'] = ['read'],
): PolicyRule[] {
  const why = 'the newest applied commit'
  const whole = { exact: dataAt(hub, appliedCommitsPath(hub)) }
  // The exact path is repeated, because a user's project role would otherwise override the wildcard.
  const more =
    project === undefined
      ? [
          optional(whole, WRITE, why),
          optional({ startingWith: dataAt(hub, appliedCommitsPath(hub, '')) }, WRITE, why),
          activeRevocationsRule(hub),
        ]
      : [
          optional(whole, ['read'], why),
          optional({ exact: dataAt(hub, appliedCommitsPath(hub, vaultNameOf(hub, project))) }, WRITE, why),
        ]
  return [...writerRecordRules(hub, project), ...more, ...listRules(hub, project, listing)]
}

function listRules(hub: Hub, project: string | undefined, capabilities: PolicyRule['capabilities']): PolicyRule[] {
  const { own, others } = listPlaces(hub, project)
  const why = 'the names under env_vars'
  const folder = { below: `${hub.vault.mount}/metadata/${envVarListsFolder(hub)}` }
  return [
    ...own.map((path) => optional(path, capabilities, why)),
    ...others.map((path) => optional(path, ['read'], why)),
    ...(project === undefined ? [optional(folder, ['list'], why)] : []),
  ]
}

/** Returns the rules for the pipeline that applies one project, or the whole hub. */
export function pipelineRecordRules(hub: Hub, project?: string): PolicyRule[] {
  const { mount, connections, variables, projects } = hub.vault
  // A team's other folders contain the deleted copies of entries that are no longer shared with the team.
  const undeletes = (project === undefined ? [connections, variables, projects] : [projectFolder(hub, project)]).map(
    (folder) => optional({ below: `${mount}/undelete/${folder}` }, ['create', 'update'], 'recover generated values'),
  )
  const once = optional({ exact: dataAt(hub, environmentPath(hub)) }, ['create'], 'record it once')
  // An exact path takes precedence over the rule that lets the pipeline write the catalogs.
  const heartbeat = optional({ exact: dataAt(hub, heartbeatPath(hub.name)) }, ['read'], 'only the service writes this')
  return [...undeletes, ...applierRecordRules(hub, project, WRITE), ...(project === undefined ? [once, heartbeat] : [])]
}
