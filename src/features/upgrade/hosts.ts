/** Sends this release's package to the joined hosts. An apply changes only the orders of its own release. */
import { abridged } from '../../base/text/plural.ts'
import { plenum } from '../../base/findings/command-line.ts'
import type { Session } from '../../core/entries/find.ts'
import { type DueOrder, findDueOrders, writeOrder } from '../../core/reconcile/host-orders.ts'
import { isWithoutMount } from '../../core/records/vault-record.ts'
import { silent } from '../../core/runtime/observer.ts'
import { openHub } from '../../core/runtime/open-hub.ts'
import type { UpgradeContext, UpgradeStep } from './migration.ts'
import { inVault } from './vault.ts'

async function olderOrders(session: Session): Promise<DueOrder[]> {
  const due = await findDueOrders(session).catch((error: unknown) => {
    if (isWithoutMount(error)) return []
    throw error
  })
  return due.filter(({ order, stored }) => stored.release.localeCompare(order.release, 'en', { numeric: true }) < 0)
}

export async function upgradeHosts(context: UpgradeContext): Promise<UpgradeStep | undefined> {
  const open = openHub(context.options, silent, 'unchecked')
  if (open.target.kind !== 'remote') return undefined
  const hosts = (await inVault(open, context, { readOnly: true }, olderOrders))?.map(({ host }) => host) ?? []
  if (hosts.length === 0) return undefined
  return {
    changes: [`send this release's files for Airflow to ${abridged(hosts, 4)}`],
    async run() {
      await inVault(open, context, { readOnly: false }, async (session) => {
        for (const due of await olderOrders(session)) await writeOrder(session, due)
      })
      return [`In a minute, ${plenum('status')} says how to restart Airflow.`]
    },
  }
}
