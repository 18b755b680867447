/** Implements `plenum up` for the OpenBao service. */
import { resolveIncluded } from '../../core/reconcile/left-out.ts'
import type { UpReport } from '../../core/reconcile/up-report.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { startService } from '../../core/runtime/service/start.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { restartStaleContainers } from '../../core/workloads/stale-mounts.ts'
import { prepareOwnHub } from './prepare-hub.ts'
import type { UpOptions } from './up.ts'

/**
 * Starts the service and prepares the hub without confirmation. Then restarts the containers whose credential folder
 * was deleted. Like the embedded server, the service is used even if VAULT_ADDR is set.
 * @throws {CommandError | VaultError}
 */
export async function bringUpService(
  hub: OpenHub,
  { port, overwrite = false, atOnce, observer, signal }: UpOptions & { readonly port?: number | undefined },
): Promise<UpReport> {
  const resolved = resolveIncluded(hub)
  const started = await startService(hub, { port, observer, signal })
  const report = await withVault({
    hub,
    endpoint: started,
    env: {},
    observer,
    signal,
    work: (endpoint, client) => prepareOwnHub(hub, { resolved, endpoint, client, overwrite, atOnce, observer, signal }),
  })
  const { restarted, leftAlone } = await restartStaleContainers(hub, { observer, signal })
  return {
    ...report,
    leftAlone: [...report.leftAlone, ...leftAlone],
    service: { running: started !== undefined, restarted },
  }
}
