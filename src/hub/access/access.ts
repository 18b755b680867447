/**
 * Defines a hub's roles and their policies, which `plan` compares with Vault. Pure.
 *
 *   plenum-<hub>-airflow             Airflow itself: all connections and variables
 *   plenum-<hub>-airflow-page        Airflow's Connections and Variables pages: IDs and metadata, no values
 *   plenum-<hub>-airflow-writer      Airflow's API server (with `airflow_writes`): writes connections, or variables too
 *   plenum-<hub>-project-<project>   a project's services: the project's service secrets
 *   plenum-<hub>-ci                  a pipeline that runs plan and apply
 *   plenum-<hub>-operator            the hub's operator, who administers all of Vault unless `confined: true`
 *
 * With `teams: apart`, the following roles replace Airflow's role. With `teams: moving`, the first two exist alongside
 * it.
 *
 *   plenum-<hub>-team-<project>      a team's workers, DAG processor and triggerer: the team's and shared entries
 *   plenum-<hub>-airflow-shared      the API server and the scheduler: the entries shared with all teams
 *   plenum-<hub>-ci-<project>        a team's pipeline: plan, apply and verify with `--project`
 *
 * Each client has a role, and each role has a policy of the same name. Roles use AppRole unless the client logs in with
 * its platform identity. With `airflow_auth: external`, Airflow gets only the policy.
 */
import {
  AUTH_MOUNT,
  airflowRules,
  ciRules,
  mayRead,
  namePrefix,
  LOCKOUT_RULES,
  operatorRules,
  platformRoleRules,
  POLICIES,
  projectRules,
  REVOKING_RULES,
  WRITERS_RULE,
} from './access-policies.ts'
import { rotationDatesRule } from './index-rules.ts'
import { confine, isConfined, ownPaths, pendingRevocationsRule, secretIdRules } from './confinement.ts'
import type { Hub, PlatformLogin, VaultTarget } from '../hub.ts'
import { SHARED, vaultNameOf } from '../layout.ts'
import { hasPage, pageRules } from './page-policy.ts'
import { pipelineRecordRules } from './record-rules.ts'
import { revokedRules, revokedRulesOfProject } from './revoked-rules.ts'
import { teamCiRules } from './team-ci-policy.ts'
import {
  anyIdRules,
  catalogRules,
  ciCatalogRules,
  type Grant,
  grantPolicy,
  grantRules,
  grantsOf,
  operatorRulesForPeople,
} from './people-policies.ts'
import { branchHeading, branchRules, pipelineRole, pipelinesOf } from './pipeline-roles.ts'
import { admissionSettings, apiServerLogin } from './platform-login.ts'
import { policyText, type PolicyRule } from './policy-text.ts'
import { roleSettings, tokenSettings } from './role-settings.ts'
import type { RolePurpose, HubRole, VaultRole } from './role.ts'
import { MACHINE_LOGIN_RULES } from '../local-vault.ts'
import { writerRules } from './writer-policy.ts'
import { isVaultRole } from './external-login.ts'
import { envVarRules } from './env-var-rules.ts'
import { hostRecordRules } from './host-roles.ts'

export interface HubAccess {
  readonly authMount: 'approle'
  /** The HCL text of each policy, by name. */
  readonly policies: ReadonlyMap<string, string>
  readonly roles: readonly HubRole[]
  /**
   * Roles that are reserved for CI jobs. Plenum writes no credential files for these roles and does not verify them.
   * Default: none.
   */
  readonly pipelineRoles?: readonly VaultRole[]
  /**
   * The hub's policies may grant access only to the policies and roles at these API paths. Set only if plenum.yaml has
   * `confined: true`.
   */
  readonly confinedTo?: readonly string[] | undefined
}

export function vaultRoles({ roles, pipelineRoles = [] }: Pick<HubAccess, 'roles' | 'pipelineRoles'>): VaultRole[] {
  return [...roles.filter(isVaultRole), ...pipelineRoles]
}

/**
 * Returns the first line of every policy that Plenum writes for this hub. The hub name is quoted so that a prefix
 * search for hub `a` does not match hub `ab`.
 */
export function POLICY_MARK(hub: Pick<Hub, 'name'>): string {
  return `# managed by plenum: hub "${hub.name}"`
}

/** Builds the text of a hub policy: the "managed by" line, a line that says who the policy is for, and the rules. */
export function markedPolicy(hub: Pick<Hub, 'name'>, holders: string, rules: readonly PolicyRule[]): string {
  return policyText([POLICY_MARK(hub).replace(/^# /, ''), holders], rules)
}

/**
 * Returns the hub's roles and policies. `target` is the environment's Vault and determines how Airflow logs in
 * (default: AppRole).
 */
export function accessOf(hub: Hub, target?: VaultTarget): HubAccess {
  // A laptop may stay closed for months, and nothing renews the service's secret IDs when Docker starts it again.
  const lifetime = target?.kind === 'service' && { secret_id_ttl: 0 }
  const roles = purposesOf(hub, target).map((purpose): HubRole => {
    const name = roleName(hub, purpose)
    const role = { name, purpose, policies: [name] }
    const login = loginOf(purpose, target)
    if (login === undefined) return { ...role, settings: { ...roleSettings(purpose.kind, [name]), ...lifetime } }
    if (login.kind === 'external') return { ...role, login, settings: {} }
    return { ...role, login, settings: { ...admissionSettings(login), ...tokenSettings(purpose.kind, [name]) } }
  })
  const mounts = platformMethods({ roles }).map(({ mount }) => mount)
  const pipelines = pipelinesOf(target)
  const pipelineRoles = pipelines.flatMap((one) => [pipelineRole(hub, one, 'plan'), pipelineRole(hub, one, 'apply')])
  const pipelineMounts = platformMethods({ roles, pipelineRoles }).flatMap(({ mount }) =>
    mounts.includes(mount) ? [] : mount,
  )
  const confinedTo = isConfined(target) ? ownPaths(hub, [...roles, ...pipelineRoles]) : undefined
  const texts = (): [string, string][] => [
    ...roles.map(({ name, purpose }): [string, string] => [
      name,
      textOf(hub, purpose, mounts, pipelineMounts, confinedTo, target),
    ]),
    ...pipelines.map((one): [string, string] => [
      pipelineRole(hub, one, 'plan').name,
      markedPolicy(hub, branchHeading(one), branchRules(hub, one.project)),
    ]),
  ]
  let policies: HubAccess['policies'] | undefined
  return {
    authMount: AUTH_MOUNT,
    // Most callers want only a role, and the policies depend on every entry.
    get policies() {
      return (policies ??= new Map(texts()))
    },
    roles,
    pipelineRoles,
    ...(confinedTo && { confinedTo }),
  }
}

export function withoutCopies(hub: Hub, paths: readonly string[]): Hub {
  if (paths.length === 0) return hub
  const left = new Set(paths)
  const entries = hub.entries.map((one) => ({ ...one, copies: (one.copies ?? []).filter((path) => !left.has(path)) }))
  return { ...hub, entries }
}

const NO_COPY = '# no copy, because another team has an entry there: '

/**
 * Returns a version of `access` in which teams' CI pipelines cannot access `paths`. These paths would normally hold
 * copies of shared entries. Each excluded path is named in a comment in the policy, because the pipeline can read its
 * policy but can no longer inspect the path.
 */
export function withoutCopiesAt(hub: Hub, access: HubAccess, paths: readonly string[] = []): HubAccess {
  if (paths.length === 0) return access
  const left = new Set(paths)
  const narrow = withoutCopies(hub, paths)
  const mounts = platformMethods({ roles: access.roles }).map(({ mount }) => mount)
  const narrowed = access.roles.flatMap(({ name, purpose }) => {
    if (purpose.kind !== 'team-ci') return []
    const copies = hub.entries.flatMap((one) => (one.project === purpose.project ? (one.copies ?? []) : []))
    const comments = copies.filter((path) => left.has(path)).map((path) => `\n${NO_COPY}${path}\n`)
    return [[name, textOf(narrow, purpose, mounts, [], access.confinedTo) + comments.sort().join('')] as const]
  })
  return { ...access, policies: new Map([...access.policies, ...narrowed]) }
}

/** Returns the paths that `withoutCopiesAt` excluded from a policy. */
export function excludedCopies(policy: string): string[] {
  return policy.split('\n').flatMap((line) => (line.startsWith(NO_COPY) ? line.slice(NO_COPY.length) : []))
}

/**
 * Returns the HCL text of the user policies for one project or all projects, keyed by policy name. If the environment
 * has `confined: true`, `plenum plan` compares these policies with Vault. In other environments it does not.
 */
export function grantPolicies(
  hub: Hub,
  project: string | undefined,
  confinedTo?: HubAccess['confinedTo'],
): Map<string, string> {
  return new Map(
    grantsOf(hub)
      .filter((grant) => project === undefined || grant.project === project)
      .map((grant) => [grantPolicy(hub, grant), grantPolicyText(hub, grant, confinedTo)]),
  )
}

export function grantPolicyText(hub: Hub, grant: Grant, confinedTo?: HubAccess['confinedTo'], anyId = false): string {
  const purpose = `people who may ${grant.role} ${grant.project ?? 'all projects'}`
  const rules = [...grantRules(hub, grant), ...(anyId ? anyIdRules(hub, grant) : [])]
  return markedPolicy(hub, purpose, confine(hub, confinedTo, rules))
}

export function purposesOf(hub: Hub, target?: VaultTarget): RolePurpose[] {
  const { teams, projects } = hub
  const each = (kind: 'project' | 'team' | 'team-ci'): RolePurpose[] =>
    projects.map(({ name, vaultName }) => ({ kind, project: name, ...(vaultName === undefined ? {} : { vaultName }) }))
  return [
    ...(teams === 'apart' ? [] : [{ kind: 'airflow' } as const]),
    ...(teams === undefined ? [] : [{ kind: 'shared' } as const, ...each('team')]),
    ...(hasPage(hub, target) ? [{ kind: 'page' } as const] : []),
    ...(target?.airflowWrites === true
      ? [{ kind: 'writer', ...(target.airflowWritesVariables && { hasVariables: true }) } as const]
      : []),
    ...each('project'),
    ...(teams === 'apart' ? each('team-ci') : []),
    { kind: 'ci' },
    { kind: 'operator' },
  ]
}

function loginOf(purpose: RolePurpose, target: VaultTarget | undefined): HubRole['login'] {
  if (target?.kind !== 'remote') return undefined
  if (purpose.kind === 'team') return target.teamAuth?.get(purpose.project)
  if (purpose.kind === 'writer') return target.airflowAuth && apiServerLogin(target.airflowAuth)
  return ['airflow', 'shared', 'page'].includes(purpose.kind) ? target.airflowAuth : undefined
}

/** Returns the auth methods other than AppRole in which this hub has roles. Plenum does not enable these methods. */
export function platformMethods(
  access: Pick<HubAccess, 'roles' | 'pipelineRoles'>,
): Pick<PlatformLogin, 'kind' | 'mount'>[] {
  const methods = vaultRoles(access).flatMap(({ login }) =>
    login === undefined ? [] : [[login.mount, login.kind] as const],
  )
  return [...new Map(methods)].map(([mount, kind]) => ({ mount, kind }))
}

/** @throws {RangeError} if the hub has no such project, which is a bug in the caller. */
export function roleOf(access: HubAccess, purpose: RolePurpose): HubRole {
  const role = access.roles.find((one) => isSame(one.purpose, purpose))
  if (role !== undefined) return role
  throw new RangeError(
    `the hub has no role for ${'project' in purpose ? `${purpose.kind} ${purpose.project}` : purpose.kind}`,
  )
}

/** Returns a role's name without the hub prefix: `airflow`, `project-trading`, `ci`, `operator`. */
export function shortRoleName({ purpose }: Pick<HubRole, 'purpose'>): string {
  if (['shared', 'page', 'writer'].includes(purpose.kind)) return `airflow-${purpose.kind}`
  if (!('project' in purpose)) return purpose.kind
  return `${purpose.kind === 'team-ci' ? 'ci' : purpose.kind}-${purpose.vaultName ?? purpose.project}`
}

/** Returns the project that a role belongs to, or undefined for a hub-wide role. */
export function projectOfRole({ purpose }: Pick<HubRole, 'purpose'>): string | undefined {
  return 'project' in purpose ? purpose.project : undefined
}

function isSame(a: RolePurpose, b: RolePurpose): boolean {
  return a.kind === b.kind && projectOfRole({ purpose: a }) === projectOfRole({ purpose: b })
}

export function roleName(hub: Hub, purpose: RolePurpose): string {
  return `${namePrefix(hub)}${shortRoleName({ purpose })}`
}

/** Returns the role and policy name of a team's pipeline. `team` is the team's name in Vault. */
export function teamCiName(hub: Hub, team: string): string {
  return roleName(hub, { kind: 'team-ci', project: team })
}

/**
 * Returns the team folder that the named policy grants access to. Works even if the team was removed from plenum.yaml.
 */
export function folderOfPolicy(hub: Hub, name: string): string | undefined {
  if (name === roleName(hub, { kind: 'shared' })) return SHARED
  const prefix = roleName(hub, { kind: 'team', project: '' })
  return name.startsWith(prefix) ? name.slice(prefix.length) : undefined
}

/**
 * Returns the names of two policies that show how far a Vault has progressed towards team isolation. The `common`
 * policy exists until `teams: apart` is applied. The `shared` policy exists once `teams: moving` or `teams: apart` is
 * applied.
 */
export function layoutPolicies(hub: Hub): readonly [common: string, shared: string] {
  return [roleName(hub, { kind: 'airflow' }), roleName(hub, { kind: 'shared' })]
}

/**
 * Builds the policy text of a role. `mounts` lists the auth mounts that the hub's clients use instead of AppRole.
 * `pipelineMounts` lists the auth mounts that only CI pipelines use.
 */
function textOf(
  hub: Hub,
  purpose: RolePurpose,
  mounts: readonly string[],
  pipelineMounts: readonly string[],
  confinedTo: HubAccess['confinedTo'],
  target?: VaultTarget,
): string {
  const [readers, rules] = contentOf(hub, purpose, mounts)
  rules.push(...envVarRules(hub, purpose))
  if (purpose.kind === 'ci') rules.push(...platformRoleRules(hub, pipelineMounts, 'read'))
  if (purpose.kind === 'operator')
    rules.push(...platformRoleRules(hub, pipelineMounts, 'write'), ...REVOKING_RULES, ...LOCKOUT_RULES, WRITERS_RULE)
  if (purpose.kind === 'operator' && confinedTo !== undefined) rules.push(...secretIdRules(hub, confinedTo))
  if (['ci', 'team-ci'].includes(purpose.kind) && confinedTo !== undefined) rules.push(pendingRevocationsRule(hub))
  if (purpose.kind === 'ci') rules.push(rotationDatesRule(hub), ...pipelineRecordRules(hub))
  if (purpose.kind === 'team-ci') rules.push(...pipelineRecordRules(hub, purpose.project))
  if (purpose.kind === 'operator' && target?.kind === 'service') rules.push(...MACHINE_LOGIN_RULES)
  return markedPolicy(hub, readers, confine(hub, confinedTo, rules))
}

function contentOf(hub: Hub, purpose: RolePurpose, mounts: readonly string[]): [readers: string, PolicyRule[]] {
  switch (purpose.kind) {
    case 'airflow':
      return ['Airflow: its connections and variables', airflowRules(hub, [undefined])]
    case 'shared':
      return ["Airflow's API server and scheduler: what is shared with all", airflowRules(hub, [SHARED])]
    case 'page':
      return ["Airflow's pages: the IDs and metadata of entries, but no values", pageRules(hub)]
    case 'writer':
      return ["Airflow's API server: the connections that people save", writerRules(hub, purpose.hasVariables === true)]
    case 'team': {
      const rules = airflowRules(hub, [vaultNameOf(hub, purpose.project), SHARED])
      return [`tasks of project ${purpose.project}: its own and the shared objects`, rules]
    }
    case 'project':
      return [`services of project ${purpose.project}: its own secrets`, projectRules(hub, purpose.project)]
    case 'team-ci': {
      const readers = [roleName(hub, { ...purpose, kind: 'team' }), roleName(hub, { ...purpose, kind: 'project' })]
      const rules = teamCiRules(hub, purpose.project, { own: roleName(hub, purpose), readers, mounts })
      return [
        `the pipeline of project ${purpose.project}`,
        [
          ...rules,
          ...layoutRules(hub),
          ...catalogRules(hub, purpose.project, ['create', 'read', 'update']),
          ...revokedRulesOfProject(hub, purpose.project),
        ],
      ]
    }
    case 'ci':
      return ['a pipeline that runs plenum plan and plenum apply', rulesOfCi(hub, mounts)]
    case 'operator':
      return [
        'a person who runs the hub',
        [
          ...operatorRules(hub),
          ...platformRoleRules(hub, mounts, 'write'),
          ...operatorRulesForPeople(hub),
          mayRead(`${POLICIES}/default`, 'plenum access: what every token may do'),
        ],
      ]
  }
}

function layoutRules(hub: Hub): PolicyRule[] {
  if (hub.teams === undefined) return []
  return layoutPolicies(hub).map((name) => mayRead(`${POLICIES}/${name}`, 'see whether teams are apart in this Vault'))
}

function rulesOfCi(hub: Hub, mounts: readonly string[]): PolicyRule[] {
  return [
    ...ciRules(hub),
    ...platformRoleRules(hub, mounts, 'read'),
    ...ciCatalogRules(hub),
    ...hostRecordRules(hub),
    ...revokedRules(hub),
  ]
}
