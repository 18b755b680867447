/**
 * Reloads certificates, keys and the log level on SIGHUP. The same signal also reopens the audit logs, which
 * `server.ts` handles.
 *
 * Invariant: if a file is unreadable or invalid, the error is logged and the server keeps its previous settings.
 */
import type { EmbeddedServer, Listener } from '../../../server/index.ts'
import { describeFailure } from '../../../base/findings/failure.ts'
import type { ServerLog } from './log.ts'
import type { ServerSettings } from './settings.ts'

export interface ReloadContext {
  readonly server: Pick<EmbeddedServer, 'renewTls'>
  readonly log: ServerLog
  /** The settings that the server was started with. */
  readonly serving: ServerSettings
  /** Rereads the settings from the flags, the configuration files, and any files referenced by the configuration. */
  readonly settle: () => ServerSettings
}

export function reload({ server, log, serving, settle }: ReloadContext): void {
  let fresh: ServerSettings
  try {
    fresh = settle()
  } catch (error) {
    for (const { message } of describeFailure(error).problems) log.tell({ kind: 'configuration-kept', reason: message })
    return
  }
  log.setLevel(fresh.logLevel)
  for (const what of changesNeedingRestart(serving, fresh)) log.tell({ kind: 'restart-needed', what })
  for (const renewal of server.renewTls(fresh.listeners)) {
    const { address } = renewal
    if (renewal.kind === 'kept') log.tell({ kind: 'tls-kept', address, reason: renewal.error.message })
    else log.tell({ kind: 'tls-renewed', address })
  }
}

/** Returns the names of the changed settings that only take effect after a restart. */
function changesNeedingRestart(before: ServerSettings, now: ServerSettings): string[] {
  const parts: readonly (readonly [string, (serving: ServerSettings) => unknown])[] = [
    ['the storage', ({ storage }) => storage],
    ['the listen addresses', ({ listeners }) => listeners.map(listenAddressOf)],
    ['the lease TTLs', ({ leaseTtl }) => leaseTtl],
    ['user lockout', ({ userLockout }) => userLockout],
    ['the PID file', ({ pidFile }) => pidFile],
    ['the audit log folders', ({ auditFolders }) => auditFolders],
    ['the disk reserve for audit logs', ({ auditReserve }) => auditReserve],
    ['the log format', ({ logFormat }) => logFormat],
  ]
  return parts.filter(([, of]) => JSON.stringify(of(before)) !== JSON.stringify(of(now))).map(([what]) => what)
}

function listenAddressOf(listener: Listener): unknown {
  return listener.kind === 'unix' ? listener.path : [listener.host, listener.port, listener.tls !== undefined]
}
