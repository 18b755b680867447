/** Compares a checkout with the declarations that were last applied, which a pipeline may have changed. */
import { CommandError } from '../../base/findings/failure.ts'
import { describeReference, type Hub } from '../../hub/index.ts'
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

/** Returns what was applied from a commit that the checkout lacks, which is what the maintenance service watches. */
export async function findNewerHub(session: Session): Promise<Hub | undefined> {
  if (session.target.maintenance === undefined) return undefined
  const commits = await readAppliedCommits(session, undefined)
  if (commits === 'hidden') return undefined
  const isBehind = checkoutsOf(session, undefined).some((checkout) => {
    const applied = commits.find(({ repository }) => repository === checkout.head.repository)
    const relation = applied && relationTo(checkout, applied)
    return relation === 'earlier' || (relation === 'later' && !checkout.isShallow)
  })
  return isBehind ? readIfPossible(session) : undefined
}

/** Returns the entries whose literals or references differ from the applied ones. Reads no entry. */
export async function findRedeclared(session: Session): Promise<Address[]> {
  const applied = fieldsByAddress((await readIfPossible(session)) ?? session.hub)
  return [...fieldsByAddress(session.hub)].flatMap(([address, fields]) =>
    fields === (applied.get(address) ?? fields) ? [] : address,
  )
}

function fieldsByAddress(hub: Hub): Map<Address, string> {
  return new Map(
    hub.entries.map((entry) => {
      const fields = [...entry.fields].map(([name, one]) =>
        JSON.stringify([name, one.kind === 'literal' ? one.value : describeReference(one, hub)]),
      )
      return [addressOfEntry(entry), fields.sort().join()]
    }),
  )
}
