/**
 * Ends the login of the former `plenum sync`. Deleting its role ends every secret ID, and deleting its policy leaves
 * its tokens without access. In a confined hub, `vault.ts` leaves both to Vault's administrator.
 *
 * Invariant: the policy goes last, so an interrupted run is planned again.
 */
import { existsSync, rmSync } from 'node:fs'
import { isMarkedPolicy, unlessDenied } from '../../core/apply/index.ts'
import { changePolicies } from '../../core/apply/write-policy.ts'
import { silent } from '../../core/runtime/observer.ts'
import { requireCurrentWiring } from '../../core/runtime/old-wiring.ts'
import { openHub, shown } from '../../core/runtime/open-hub.ts'
import { AUTH_MOUNT, isConfined, namePrefix } from '../../hub/index.ts'
import { deleteRole, readPolicy } from '../../vault/index.ts'
import type { UpgradeContext, UpgradeStep } from './migration.ts'
import { inVault } from './vault.ts'

export async function deleteSyncRole(context: UpgradeContext): Promise<UpgradeStep | undefined> {
  const open = openHub(context.options, silent, 'unchecked')
  requireCurrentWiring(open)
  const name = `${namePrefix(open.hub)}sync`
  const { folder } = open.run.credentials(open.environment, 'sync')
  const policy = isConfined(open.target)
    ? undefined
    : await inVault(open, context, { readOnly: true }, ({ client, signal }) =>
        unlessDenied(() => readPolicy(client, name, signal)),
      )
  const isInVault = policy !== undefined && isMarkedPolicy(open.hub, policy)
  const changes = [
    ...(isInVault ? [`delete role and policy ${name}, which stops the former command sync`] : []),
    ...(existsSync(folder) ? [`delete ${shown(folder)}`] : []),
  ]
  if (changes.length === 0) return undefined
  return {
    changes,
    async run() {
      if (isInVault)
        await inVault(open, context, { readOnly: false }, async (session) => {
          await deleteRole(session.client, AUTH_MOUNT, name, session.signal)
          await changePolicies(session, (edit) => edit(name, () => undefined))
        })
      rmSync(folder, { recursive: true, force: true })
      return ['If you ran sync, remove its service and trigger (docs/operate/upgrade.md#if-you-ran-sync).']
    },
  }
}
