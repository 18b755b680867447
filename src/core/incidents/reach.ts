/** Finds what roles can read, according to their policies in Vault. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { readPolicy } from '../../vault/index.ts'
import { permissionsIn } from '../access/unrevoked.ts'
import type { Entry } from '../entries/entry.ts'
import type { Session } from '../entries/find.ts'

export function dataPaths({ mount }: Session, { path, copies = [] }: Entry): string[] {
  return [path, ...copies].map((one) => `${mount}/data/${one}`)
}

/** Returns a test for whether any one of the policies can read an entry or a copy of it. */
export async function readReach(session: Session, policies: readonly string[]): Promise<(entry: Entry) => boolean> {
  const { client, signal } = session
  const all = await mapBounded([...new Set(policies)], client.pace, async (name) =>
    permissionsIn([(await readPolicy(client, name, signal)) ?? '']),
  )
  return (entry) => dataPaths(session, entry).some((path) => all.some((one) => one.may('read', path)))
}
