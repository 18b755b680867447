/** Reads what Airflow's hosts have reported. */
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  type HostName,
  hostOfShortRole,
  type HostPurpose,
  hostRecordsFolder,
  hostRoleName,
} from '../../hub/access/host-roles.ts'
import { listSecrets, readPolicy } from '../../vault/index.ts'
import { capabilitiesOn } from '../apply/index.ts'
import type { Session } from '../entries/find.ts'
import { hostReport } from '../records/host-report.ts'
import { readRecord } from '../records/vault-record.ts'
import type { KnownHost } from './host-findings.ts'
import { hostOrder } from '../hosts/order.ts'

/** Returns every host that has ever joined, or none if the login may not list them. @throws {VaultError} */
export async function listHosts(
  session: Session,
  purpose: HostPurpose,
): Promise<(HostName & { isRevoked: boolean; policy: string | undefined })[]> {
  const { hub, target, client, mount, signal } = session
  if (target.kind !== 'remote') return []
  const path = `${mount}/metadata/${hostRecordsFolder(hub)}/`
  if ((await capabilitiesOn(client, [path], signal))(path, 'list') !== true) return []
  const logins = (await listSecrets(client, mount, hostRecordsFolder(hub), signal))
    .flatMap((name) => hostOfShortRole(`host.${name}`) ?? [])
    .filter((login) => login.purpose === purpose)
  return mapBounded(logins, client.pace, async (login) => {
    const policy = await readPolicy(client, hostRoleName(hub, login), signal)
    return { ...login, policy, isRevoked: policy === undefined }
  })
}

export async function readAirflowHosts(session: Session): Promise<KnownHost[]> {
  return mapBounded(await listHosts(session, 'airflow'), session.client.pace, async ({ host, isRevoked }) => {
    const { content: report, cas } = await readRecord(hostReport(host), session)
    const { content: order } = await readRecord(hostOrder(host), session)
    return { host, report, order, hasReported: cas > 0, isRevoked }
  })
}
