/**
 * The role and policy of a host's login. Pure.
 *
 * Invariants: the login reads no secret, and obtains only the roles that it was invited for. Every secret ID that it
 * issues names the host. Of a shared role, it can destroy only the secret IDs that it knows or that it inherited.
 *
 * The policy omits the comment that labels a hub's policies, so that no release of `plenum apply` deletes it.
 */
import { createHash } from 'node:crypto'
import { entryRules, mayRead, POLICIES, ROLES } from '../../hub/access/access-policies.ts'
import { type HostName, hostRecordPath, hostReportPath, hostRoleName } from '../../hub/access/host-roles.ts'
import { type PolicyRule, policyText } from '../../hub/index.ts'
import { type RoleSettings, roleSettings } from '../../hub/access/role-settings.ts'
import { SERIAL } from '../credentials/credentials.ts'
import { ISSUED_BY } from '../runtime/credential-files.ts'
import type { HostLogin } from './login-file.ts'
import { orderPath } from './order.ts'

/** The metadata key of a login's first secret ID, which the invitation contains. */
export const INVITED = 'invited'

const TOKEN_SECONDS = 300

/**
 * Returns the metadata of every secret ID that a host issues. The policy requires this exact text, so the serial
 * identifies the host and not the single secret ID.
 */
export function hostMetadata({ hub, purpose, host }: HostName & { readonly hub: string }): Record<string, string> {
  const serial = createHash('sha256').update(`${purpose} ${host}`).digest('hex').slice(0, 8)
  return { hub, [ISSUED_BY]: 'plenum', [SERIAL]: serial, issuer: `host:${host}`, machine: host }
}

export function hostRoleSettings(name: string, lifetimeMs: number): RoleSettings {
  // Service tokens, so that `plenum revoke` can end them.
  const tokens = { token_ttl: TOKEN_SECONDS, token_max_ttl: TOKEN_SECONDS }
  return { ...roleSettings('ci', [name]), ...tokens, secret_id_ttl: Math.ceil(lifetimeMs / 1000) }
}

export function hostPolicy(
  login: Pick<HostLogin, 'hub' | 'purpose' | 'host' | 'mount' | 'roles' | 'lookups' | 'inherited'>,
): string {
  const metadata = JSON.stringify(hostMetadata(login))
  const own = hostRoleName({ name: login.hub }, login)
  const update = (role: string, below: string, why: string): PolicyRule => ({
    path: { exact: `${ROLES}/${role}/${below}` },
    capabilities: ['update'],
    why,
  })
  const issuing = (role: string): PolicyRule[] => [
    {
      ...update(role, 'custom-secret-id', 'issue a secret ID that names this host'),
      parameters: { secret_id: 'any', metadata },
      required: ['secret_id', 'metadata'],
    },
    update(role, 'secret-id/lookup', 'check a secret ID that this host knows'),
    update(role, 'secret-id/destroy', 'destroy a secret ID that this host knows'),
  ]
  const inherited = [...new Set(login.inherited.map(({ role }) => role))].flatMap((role) =>
    ['lookup', 'destroy'].map(
      (action): PolicyRule => ({
        ...update(role, `secret-id-accessor/${action}`, "the secret IDs of this host's earlier login"),
        parameters: { secret_id_accessor: login.inherited.flatMap((one) => (one.role === role ? one.accessor : [])) },
        required: ['secret_id_accessor'],
      }),
    ),
  )
  return policyText(
    [`Renews the credentials of the hub ${login.hub} on ${login.host}.`],
    [
      ...issuing(own),
      { path: { exact: `${ROLES}/${own}/secret-id` }, capabilities: ['list'], why: "find this host's earlier logins" },
      update(own, 'secret-id-accessor/lookup', 'see how old they are'),
      update(own, 'secret-id-accessor/destroy', 'end them'),
      {
        path: { exact: `${login.mount}/data/${hostRecordPath({ name: login.hub }, login)}` },
        capabilities: ['create', 'read', 'update'],
        why: 'record when this login expires',
      },
      ...login.roles.flatMap(({ name }) => [
        mayRead(`${POLICIES}/${name}`, 'see whether the role is revoked'),
        mayRead(`${ROLES}/${name}/role-id`, 'read the role ID'),
        ...issuing(name),
      ]),
      ...inherited,
      ...reportRules(login),
    ],
  )
}

function reportRules({
  hub,
  host,
  mount,
  lookups,
}: Pick<HostLogin, 'hub' | 'host' | 'mount' | 'lookups'>): PolicyRule[] {
  if (lookups === undefined) return []
  const folders = lookups.folders.map(({ folder }) => folder)
  return [
    ...entryRules(mount, folders, [{ api: 'metadata', capabilities: ['read', 'list'], why: 'the IDs to look up' }]),
    ...(lookups.lists ?? []).map((path) => mayRead(`${mount}/data/${path}`, 'the environment variables to look up')),
    ...(['order', 'files'] as const).map((part) =>
      mayRead(`${mount}/data/${orderPath({ name: hub }, host, part)}`, 'what the operator has ordered for this host'),
    ),
    {
      path: { exact: `${mount}/data/${hostReportPath({ name: hub }, host)}` },
      capabilities: ['create', 'read', 'update'],
      why: "report Airflow's lookups",
    },
  ]
}
