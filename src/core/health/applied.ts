/** Compares a checkout with the declarations that were last applied, which a pipeline may have changed. */
import { CommandError } from '../../base/findings/failure.ts'
import type { Hub } from '../../hub/index.ts'
import { readAppliedHub } from '../apply/applied-hub.ts'
import type { Session } from '../entries/find.ts'
import type { Address } from '../plan/index.ts'
import { readAppliedCommits } from '../reconcile/applied-commits.ts'
import { checkoutsOf, relationTo } from '../reconcile/checkout.ts'
import { ifDenied } from './denied.ts'
import { addressOfEntry } from './entry-states.ts'

/** Without the catalogs, the checks go by the checkout alone. */
function readIfPossible(session: Session): Promise<Hub | undefined> {
  return readAppliedHub(session).catch((error: unknown) =>
    error instanceof CommandError ? undefined : ifDenied(error),
  )
}

/** Returns what was applied from a later commit than the checkout's, which is what the maintenance service watches. */
export async function findNewerHub(session: Session): Promise<Hub | undefined> {
  if (session.target.maintenance === undefined) return undefined
  const commits = await readAppliedCommits(session, undefined)
  if (commits === 'hidden') return undefined
  const isBehind = checkoutsOf(session, undefined).some((checkout) =>
    commits.some((one) => one.repository === checkout.head.repository && relationTo(checkout, one) === 'earlier'),
  )
  return isBehind ? readIfPossible(session) : undefined
}

/** Returns the entries whose literal fields differ from the applied ones. Reads no entry. */
export async function findRedeclared(session: Session): Promise<Address[]> {
  const applied = fieldsByAddress((await readIfPossible(session)) ?? session.hub)
  return [...fieldsByAddress(session.hub)].flatMap(([address, fields]) =>
    fields === (applied.get(address) ?? fields) ? [] : address,
  )
}

function fieldsByAddress({ entries }: Hub): Map<Address, string> {
  return new Map(
    entries.map((entry) => {
      const literals = [...entry.fields].flatMap(([name, one]) =>
        one.kind === 'literal' ? JSON.stringify([name, one.value]) : [],
      )
      return [addressOfEntry(entry), literals.sort().join()]
    }),
  )
}
