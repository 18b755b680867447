/** Stops a pipeline whose plan has the policy changes of a new release, which only the operator may write. */
import { POLICIES } from '../../hub/access/access-policies.ts'
import { upgradeNeeded } from '../../base/findings/upgrade-needed.ts'
import { capabilitiesOn } from '../apply/index.ts'
import { idOf, type Plan } from '../plan/index.ts'
import { needsUpgrade } from '../runtime/environment-record.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { ExecuteOptions } from './execute-plan.ts'

/** @throws {CommandError | VaultError} */
export async function requireWritablePolicies(
  open: OpenHub,
  plan: Plan,
  { client, signal }: ExecuteOptions,
): Promise<void> {
  const names = plan.changes.flatMap(({ kind, action, address }) =>
    kind === 'policy' && action !== 'create' ? idOf(address) : [],
  )
  if (names.length === 0 || (await needsUpgrade({ ...open, client, signal })) === false) return
  const pathOf = (name: string): string => `${POLICIES}/${name}`
  const may = await capabilitiesOn(client, names.map(pathOf), signal)
  const denied = names.find((name) => may(pathOf(name), 'update') === false)
  if (denied !== undefined) throw upgradeNeeded(`policy ${denied}`)
}
