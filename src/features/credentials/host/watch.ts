/** Starts the host's renewal early if there is a new order, or if the last report is about containers that have restarted. */
import { statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { layoutOf } from '../../../core/hosts/layout.ts'
import { readHostLogin } from '../../../core/hosts/login-file.ts'
import { runSystem } from '../../../core/systemd/host.ts'
import { readDelivery } from './delivery.ts'
import { findNewOrder } from './follow.ts'
import { findHostWorkloads } from './workloads.ts'

const markFile = (loginFile: string): string => join(dirname(loginFile), 'last-run')

/** Call it when a renewal starts. */
export function markRun(loginFile: string): void {
  writeFileSync(markFile(loginFile), new Date().toISOString())
}

/** A systemd service of Airflow starts the renewal itself. @throws {CommandError | VaultError} */
export async function watchHost(loginFile: string, signal: AbortSignal): Promise<void> {
  const [login, delivery] = [readHostLogin(loginFile), readDelivery(loginFile)]
  const ranAt = statSync(markFile(loginFile), { throwIfNoEntry: false })?.mtimeMs ?? 0
  const { containers = [] } = delivery.compose === undefined ? {} : await findHostWorkloads(login, delivery, signal)
  const hasRestarted = containers.some(({ isRunning, startedAt }) => isRunning && startedAt > ranAt)
  if (hasRestarted || (await findNewOrder(loginFile, signal)) !== undefined)
    await runSystem('systemctl', 'start', '--no-block', `${layoutOf(login).unit}.service`)
}
