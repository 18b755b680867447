/** Recognizes the copy of the hub that the maintenance service has on a host or in a pod. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DEPLOYMENT_VARIABLE } from '../../hub/access/job-account.ts'
import type { Hub } from '../../hub/index.ts'
import type { ProcessEnvSource } from './process-env.ts'
import { runPath } from './run-folder.ts'

export const hostLoginFile = (hubFolder: string): string => join(runPath(hubFolder), 'host.json')

export function isServiceCopy({ hub, env }: { readonly hub: Hub; readonly env: ProcessEnvSource }): boolean {
  return env.get(DEPLOYMENT_VARIABLE) !== undefined || existsSync(hostLoginFile(hub.folder))
}
