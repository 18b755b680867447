/** Finds what the maintenance service's jobs need on its host. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { readCredentials } from '../../core/runtime/credential-files.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { runPath } from '../../core/runtime/run-folder.ts'
import { hostLoginFile } from '../../core/runtime/service-copy.ts'
import { readInstalledServer } from '../../core/systemd/installed-server.ts'
import { TIMER } from '../../hub/index.ts'
import { UNSEAL_FOLDER_VARIABLE } from '../../hub/access/job-account.ts'
import type { JobInputs } from './model/jobs.ts'

/** The files that `plenum monitor join` adds to the service's copy of the hub. */
export function serviceFiles(
  hubFolder: string,
): Readonly<Record<'login' | 'ca' | 'seal' | 'shares' | 'sentAt', string>> {
  const at = (name: string): string => join(runPath(hubFolder), name)
  return {
    login: hostLoginFile(hubFolder),
    ca: at('ca.pem'),
    seal: at('seal'),
    shares: at('unseal.shares'),
    sentAt: at('sent-at'),
  }
}

/** Returns the keys for restore tests that a pod has. The kubelet adds them whenever their Secret is created. */
export function mountedKeys({ env }: OpenHub): Pick<JobInputs, 'shares' | 'sealFile'> {
  const folder = env.get(UNSEAL_FOLDER_VARIABLE)
  const find = (name: string) => (folder && existsSync(join(folder, name)) ? join(folder, name) : undefined)
  return { shares: find('shares'), sealFile: find('seal.hcl') }
}

export function findJobInputs(open: OpenHub): JobInputs {
  const { hub, target, run, environment } = open
  const { seal, shares } = serviceFiles(hub.folder)
  // One node's log would show only part of a cluster's requests.
  const isSingle = target.kind === 'remote' && target.otherAddresses.length === 0
  const server = isSingle ? readInstalledServer() : undefined
  const ownLog = target.kind === 'remote' && server?.address === target.address ? [server.auditFolder] : []
  return {
    auditLogs: target.maintenance?.audit_logs ?? ownLog,
    ...mountedKeys(open),
    ...(existsSync(shares) && { shares }),
    clusterFolder: existsSync(seal) ? seal : undefined,
    canRenew: readCredentials(run.credentials(environment, TIMER.renew)) !== undefined,
  }
}
