/** Finds the rules that the maintenance service cannot carry out, because their database is a Compose service. */
import { resolve } from 'node:path'
import { mapBounded } from '../../base/concurrency/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { asConnection } from '../../hub/database-users.ts'
import { type DeclaredEntry, fieldsOf, NotEditable, textOf, writtenAt } from '../../hub/index.ts'
import { readSecret } from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'
import { nameOf, type Session } from '../entries/find.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface UnreachableRule {
  readonly entry: DeclaredEntry
  readonly message: string
  readonly hint: string
}

/** The service has no access to Docker, even on Airflow's host. Skips the entries that the token may not read. */
export async function unreachableRules(session: Session): Promise<UnreachableRule[]> {
  const ruled = session.hub.entries.filter(({ rotate }) => rotate?.by === 'postgres' || rotate?.by === 'mysql')
  const services = session.target.maintenance === undefined || ruled.length === 0 ? [] : serviceNames(session)
  if (services.length === 0) return []
  const found = await mapBounded(ruled, session.client.pace, async (entry) => {
    const [host, name] = [await hostOf(session, entry), nameOf(session, entry)]
    if (host === undefined || !services.includes(host)) return []
    return {
      entry,
      message: `the maintenance service cannot rotate ${name}, because its host ${visible(host)} is a Compose service`,
      hint: `run ${plenum(`rotate ${name}`, session.environment)} on Airflow's host, or give the connection an address that the service can reach too`,
    }
  })
  return found.flat()
}

async function hostOf({ client, mount, signal }: Session, entry: DeclaredEntry): Promise<string | undefined> {
  const read = await unlessDenied(() => readSecret(client, mount, entry.path, { signal }))
  if (read === 'hidden' || read.kind !== 'found') return undefined
  const host = asConnection(entry.kind, fieldsOf(entry, read.data)).get('host')
  return host && textOf(host).reveal()
}

/** One compose file serves every environment, although only `dev` may name it. */
function serviceNames({ hub, files }: OpenHub): string[] {
  const paths = [...hub.environments.values()].flatMap((one) => one.airflowLocation?.compose?.files ?? [])
  return [...new Set(paths)].flatMap((path) => {
    try {
      const services = writtenAt(Buffer.from(files.read(resolve(hub.folder, path)) ?? '').toString(), ['services'])
      return Object.entries(services ?? {}).flatMap(([name, service]) => [name, service?.container_name ?? []].flat())
    } catch (error) {
      // `plenum doctor` reports a compose file that cannot be read.
      if (error instanceof NotEditable) return []
      throw error
    }
  })
}
