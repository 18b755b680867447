/** Creates a host's login in Vault, and the single-use invitation that delivers it. */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { type Json, type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { HOST_NAME, type HostName, type HostPurpose, hostRoleName, purposeOfRole } from '../../hub/access/host-roles.ts'
import { AUTH_MOUNT, isConfined } from '../../hub/index.ts'
import { readClusterId } from '../../vault/cluster-id.ts'
import {
  destroySecretId,
  generateSecretId,
  type JsonRecord,
  listSecretIds,
  type VaultClient,
  wrapData,
  writeRole,
} from '../../vault/index.ts'
import { changePolicies } from '../apply/write-policy.ts'
import { withoutKeys } from '../credentials/ca-copies.ts'
import { SERIAL } from '../credentials/credentials.ts'
import { issuerMetadata } from '../credentials/issuer.ts'
import { listHubSecretIds } from '../credentials/secret-ids.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { requireOwnServer } from '../runtime/own-server.ts'
import { invitationText } from './invitation.ts'
import { type HostRole, hostLoginText, type HostLookups, type HostVault, type InheritedSecretId } from './login-file.ts'
import { hostMetadata, hostPolicy, hostRoleSettings, INVITED } from './policy.ts'
import { readIssuable } from './session.ts'
import { plenum } from '../../base/findings/command-line.ts'

const MINUTE_MS = 60_000
export const DEFAULT_LIFETIME_MS: number = 90 * 24 * 60 * MINUTE_MS
const MIN_LIFETIME_MS = 3 * MINUTE_MS
const INVITATION_MS = 15 * MINUTE_MS

export interface InvitingSession extends OpenHub {
  readonly endpoint: Endpoint
  readonly client: VaultClient
  readonly signal: AbortSignal
}

export interface InvitationOrder extends HostName {
  /** They must exist in Vault. */
  readonly roles: readonly HostRole[]
  /** How long the login lasts without renewal, and the age at which the roles' secret IDs are replaced. */
  readonly lifetimeMs: number
  readonly lookups?: HostLookups | undefined
  /** Only the host that redeems the invitation sees these. */
  readonly details: Sensitive<JsonRecord>
}

export interface CreatedInvitation {
  readonly token: Sensitive<string>
  /** In Unix ms. */
  readonly expiresAt: number
}

/** Checks what needs no request, so that a caller can do so before it writes anything. @throws {CommandError} */
export function requireInvitable(
  { target, environment }: Pick<OpenHub, 'target' | 'environment'>,
  { host, lifetimeMs }: Pick<InvitationOrder, 'host' | 'lifetimeMs'>,
): void {
  if (!HOST_NAME.test(host))
    throw usageError(
      'invalid --host: expected a host name of at most 100 lower-case letters, digits, dots and hyphens',
      'for example, --host airflow.example.com',
    )
  if (!(lifetimeMs >= MIN_LIFETIME_MS)) throw usageError('--lifetime must be at least 3m', 'the default is 90d')
  if (target.kind !== 'remote')
    throw usageError(
      `environment ${environment} has a local Vault, which other hosts cannot use`,
      'pass -e with an environment that has `vault.address`',
    )
  if (isConfined(target))
    throw new CommandError(
      'administrator-needed',
      "a host's login is a new role and policy, which only Vault's administrator may write with `confined: true`",
      {
        hint: `issue credentials with ${plenum('credentials renew ROLE')} and copy their folder to the host, or use platform authentication`,
      },
    )
}

async function checkOrder(session: InvitingSession, order: Omit<InvitationOrder, 'details'>): Promise<HostVault> {
  requireInvitable(session, order)
  const vault = vaultOf(session, order.purpose)
  await requireOwnServer(session, session.endpoint)
  for (const role of order.roles) {
    if (purposeOfRole(role.short) !== order.purpose) throw new RangeError(`a host cannot obtain role ${role.short}`)
    const found = await readIssuable(session, role)
    if (found instanceof CommandError) throw found
  }
  return vault
}

/** Returns the changes that `createInvitation` would make. @throws {CommandError | VaultError} */
export async function previewInvitation(
  session: InvitingSession,
  order: Omit<InvitationOrder, 'details'>,
): Promise<string[]> {
  await checkOrder(session, order)
  return describeInvitation(session.hub, order)
}

export function describeInvitation(hub: OpenHub['hub'], order: Omit<InvitationOrder, 'details'>): string[] {
  return [
    `write policy and role ${hostRoleName(hub, order)}, which obtains ${order.roles.map(({ short }) => short).join(', ')}`,
    `print an invitation for ${order.host}, and cancel any earlier one`,
  ]
}

/** An earlier login of the host keeps working until the host has joined again. @throws {CommandError | VaultError} */
export async function createInvitation(session: InvitingSession, order: InvitationOrder): Promise<CreatedInvitation> {
  const { hub, environment, endpoint, client, signal } = session
  const { purpose, host, lifetimeMs, lookups } = order
  const roles = order.roles.map(({ name, short }) => ({ name, short }))
  const vault = await checkOrder(session, order)
  const identity = { hub: hub.name, environment, purpose, host }
  const metadata = hostMetadata(identity)
  const name = hostRoleName(hub, order)
  const { mount } = hub.vault
  const inherited = await writeHostPolicy(session, { purpose, host, roles, lookups }, 'create')
  await writeRole(client, AUTH_MOUNT, name, { ...hostRoleSettings(name, lifetimeMs) }, signal)
  const roleId = await readIssuable(session, { name, short: host })
  if (roleId instanceof CommandError) throw roleId
  for (const earlier of await listSecretIds(client, AUTH_MOUNT, name, signal))
    if (INVITED in earlier.metadata) await destroySecretId(client, AUTH_MOUNT, name, earlier.accessor, signal)
  const { secretId } = await generateSecretId(client, AUTH_MOUNT, name, {
    metadata: { ...metadata, ...(await issuerMetadata(hub, client, signal)), [INVITED]: 'true' },
    ttl: `${Math.floor(Math.min(lifetimeMs, 4 * INVITATION_MS) / 1000)}s`,
    signal,
  })
  const clusterId = await readClusterId(endpoint.connection)
  const login = { ...identity, vault, clusterId, mount, roles, lifetimeMs, roleId, secretId, tracked: [], inherited }
  // As text, because Vault would change large numbers.
  const content = {
    login: hostLoginText({ ...login, lookups }).reveal(),
    details: JSON.stringify(order.details.reveal()),
  }
  const seconds = Math.floor(Math.min(lifetimeMs / 2, INVITATION_MS) / 1000)
  const { token, expiresAt } = await wrapData(client, sensitive<Json>(content), seconds, signal)
  return { token: invitationText({ ...identity, vault, roles, expiresAt, token }), expiresAt }
}

/** Returns the secret IDs that the host has issued so far. `keep` leaves a revoked host without a policy. @throws {VaultError} */
export async function writeHostPolicy(
  session: Omit<InvitingSession, 'endpoint'>,
  login: HostName & Pick<InvitationOrder, 'roles' | 'lookups'>,
  ifMissing: 'create' | 'keep',
): Promise<InheritedSecretId[]> {
  const { hub } = session
  const metadata = hostMetadata({ ...login, hub: hub.name })
  const inherited = (await listHubSecretIds(session)).secretIds
    .filter((one) => one.issuer === metadata['issuer'] && one.metadata[SERIAL] === metadata[SERIAL])
    .map(({ name: role, accessor }) => ({ role, accessor }))
  const text = hostPolicy({ ...login, hub: hub.name, mount: hub.vault.mount, inherited })
  await changePolicies(session, (edit) =>
    edit(hostRoleName(hub, login), (stored) => (stored === undefined && ifMissing === 'keep' ? undefined : text)),
  )
  return inherited
}

/** Uses the declared addresses, because VAULT_ADDR may be a tunnel that only this machine has. */
export function vaultOf({ target, endpoint }: InvitingSession, purpose: HostPurpose): HostVault {
  const { caCert, clientCert, tlsServerName } = endpoint.connection
  if (target.kind !== 'remote' || clientCert !== undefined)
    throw usageError(
      'this Vault is used with a client certificate, which an invitation cannot deliver',
      `issue credentials with ${plenum('credentials renew ROLE')} and copy their folder to the host`,
    )
  const first = (purpose === 'airflow' ? target.airflowAddress : undefined) ?? target.address
  return {
    addresses: [first, ...[target.address, ...target.otherAddresses].filter((one) => one !== first)],
    namespace: endpoint.namespace,
    caCert: caCert && withoutKeys(caCert),
    tlsServerName,
  }
}
