/**
 * Keeps what each joined host is ordered to have in line with plenum.yaml.
 *
 * Invariant: an apply changes only orders of its own release. A new package reaches a host through `plenum upgrade`.
 */
import { isDeepStrictEqual } from 'node:util'
import { mapBounded } from '../../base/concurrency/index.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { readVersion } from '../../base/system/version.ts'
import { abridged } from '../../base/text/plural.ts'
import { hostOfShortRole, hostRecordsFolder, hostRoleName } from '../../hub/access/host-roles.ts'
import { isConfined, shortRoleName } from '../../hub/index.ts'
import { listSecrets, readPolicy, serverTime, type VaultClient } from '../../vault/index.ts'
import { capabilitiesOn, unlessDenied } from '../apply/index.ts'
import { envVarSource } from '../credentials/env-vars-files.ts'
import { filesOnHost, type RolesOnHost, rolesOnHost } from '../hosts/files.ts'
import { writeHostPolicy } from '../hosts/invite.ts'
import type { HostVault } from '../hosts/login-file.ts'
import {
  type Assignment,
  digestOfFiles,
  type HostFiles,
  type HostOrder,
  hostOrder,
  orderedFiles,
  orderPath,
} from '../hosts/order.ts'
import type { Plan } from '../plan/index.ts'
import { changeRecord, readRecord } from '../records/vault-record.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { lookupFolders } from '../switch-over/vault-values.ts'
import { lookupsOf } from '../verify/lookup.ts'

export interface OrderSession extends OpenHub {
  readonly client: VaultClient
  readonly signal: AbortSignal
}

export interface NewOrder {
  readonly host: string
  readonly order: Omit<HostOrder, 'at'>
  readonly files: HostFiles
  readonly warnings: readonly string[]
}

export interface DueOrder extends NewOrder {
  readonly stored: HostOrder
}

/** Pure. */
export function newOrder(
  open: OpenHub,
  host: string,
  assignment: Assignment,
  on: RolesOnHost,
  vault: HostVault,
): NewOrder {
  const { reader, page, writer, projects } = on
  const roles = [reader, page ?? [], writer ?? [], projects]
    .flat()
    .map((one) => ({ name: one.name, short: shortRoleName(one) }))
  const lookups = {
    folders: lookupFolders(open.hub, reader.purpose),
    listed: lookupsOf(open.hub, reader).flatMap(({ kind, id }) => (kind === 'option' ? { kind, id } : [])),
    lists: envVarSource(open.hub, reader.purpose).lists ?? [],
  }
  const { files, warnings } = filesOnHost(open, on, vault)
  const order = { release: readVersion(), assignment, vault, roles, lookups, digest: digestOfFiles(files) }
  return { host, order, files, warnings }
}

/** Returns undefined if the host needs a new invitation, because its role of Airflow is another now. Pure. */
export function renewedOrder(
  open: OpenHub,
  host: string,
  stored: HostOrder,
  assignment: Assignment = stored.assignment,
): DueOrder | undefined {
  const roles = rolesOnHost(open, assignment)
  if (roles === undefined || roles.reader.name !== stored.roles[0]?.name || roles.reader.login !== undefined)
    return undefined
  return { ...newOrder(open, host, assignment, roles, stored.vault), stored }
}

/** Returns the orders that differ from plenum.yaml, for the hosts that have joined and are not revoked. @throws {VaultError} */
export async function findDueOrders(session: OrderSession): Promise<DueOrder[]> {
  const { hub, target, client, signal } = session
  if (target.kind !== 'remote' || isConfined(target)) return []
  const names = await unlessDenied(() => listSecrets(client, hub.vault.mount, hostRecordsFolder(hub), signal))
  const logins = (names === 'hidden' ? [] : names).flatMap((name) => hostOfShortRole(`host.${name}`) ?? [])
  const due = await mapBounded(
    logins.filter(({ purpose }) => purpose === 'airflow'),
    client.pace,
    async (login) => {
      const { content: stored } = await readRecord(hostOrder(login.host), session)
      const next = stored && renewedOrder(session, login.host, stored)
      if (next === undefined || (next.order.release === stored?.release && !differs(next))) return []
      return (await readPolicy(client, hostRoleName(hub, login), signal)) === undefined ? [] : next
    },
  )
  return due.flat()
}

function differs({ order, stored }: DueOrder): boolean {
  return order.digest !== stored.digest || needsPolicy(order, stored)
}

function needsPolicy(order: NewOrder['order'], stored: HostOrder): boolean {
  return !isDeepStrictEqual([order.roles, order.lookups], [stored.roles, stored.lookups])
}

export const isOwnRelease = ({ order, stored }: DueOrder): boolean => order.release === stored.release

/** Returns the order's time. The files come first, so a host that sees the order finds them. @throws {VaultError} */
export async function writeOrder(session: OrderSession, next: NewOrder | DueOrder): Promise<number> {
  const { host, order, files } = next
  if ('stored' in next && needsPolicy(order, next.stored))
    await writeHostPolicy(session, { purpose: 'airflow', host, ...order }, 'keep')
  const at = await serverTime(session.client, session.signal)
  await changeRecord(orderedFiles(host), session, (stored) =>
    stored && digestOfFiles(stored) === order.digest ? undefined : files,
  )
  // Vault's clock has whole seconds.
  let written = at
  await changeRecord(hostOrder(host), session, (stored) => ({
    ...order,
    at: (written = Math.max(at, (stored?.at ?? 0) + 1)),
  }))
  return written
}

/** Adds the hosts to a plan of the whole hub. A token that may not write orders leaves them to the operator. @throws {VaultError} */
export async function withHostChanges(
  plan: Plan,
  session: OrderSession,
  { observer, isCheck }: { readonly observer: Observer; readonly isCheck?: boolean | undefined },
): Promise<Plan> {
  const { hub, client, signal } = session
  const all = await findDueOrders(session)
  const due = all.filter(isOwnRelease)
  const hosts = (orders: readonly DueOrder[]): string =>
    abridged(
      orders.map(({ host }) => host),
      3,
    )
  const others = all.filter((one) => !isOwnRelease(one))
  if (others.length > 0)
    warn(
      observer,
      `no change reaches ${hosts(others)}, whose files are from Plenum ${others[0]?.stored.release}`,
      `run ${plenum('upgrade')} with the newer release`,
      'apply-left-to-operator',
    )
  const paths = isCheck ? [] : due.map(({ host }) => `${hub.vault.mount}/data/${orderPath(hub, host, 'order')}`)
  const may = await capabilitiesOn(client, paths, signal)
  if (paths.some((path) => may(path, 'update') === false)) {
    const hint = `ask the hub's operator to run ${plenum('apply')}`
    warn(observer, `waiting for the operator: Airflow's files on ${hosts(due)}`, hint, 'apply-left-to-operator')
    return plan
  }
  const changes = due.map(({ host, order, stored }) => ({
    host,
    roles: order.roles.flatMap(({ name, short }) => (stored.roles.some((one) => one.name === name) ? [] : short)),
  }))
  return changes.length === 0 ? plan : { ...plan, hosts: changes }
}

/** Writes the orders that the plan has shown. Call it after the policies, roles and lists. @throws {VaultError} */
export async function publishOrders(session: OrderSession, { hosts = [] }: Plan): Promise<void> {
  if (hosts.length === 0) return
  for (const due of await findDueOrders(session))
    if (isOwnRelease(due) && hosts.some(({ host }) => host === due.host)) await writeOrder(session, due)
}
