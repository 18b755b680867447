/** `plenum cluster check`: lints the specified files, or by default the files in the cluster's folder. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { deploymentFiles } from '../../core/cluster/deployment.ts'
import type { RaftServer } from '../../core/cluster/description.ts'
import { lintCluster, STARTER } from './model/lint.ts'
import type { Problem } from '../../base/findings/failure.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { type ClusterFolder, type ClusterOptions, readText, requireClusterFolder } from '../../core/cluster/folder.ts'

export interface CheckOptions extends ClusterOptions {
  readonly server?: RaftServer | undefined
}

export interface CheckedFiles {
  readonly files: readonly string[]
  readonly problems: readonly Problem[]
}

export function checkClusterFiles(options: CheckOptions, named: readonly string[] = []): CheckedFiles {
  const folder = named.length === 0 ? requireClusterFolder(options) : undefined
  const files = (folder === undefined ? named : filesOf(folder)).map((file) => shown(resolve(file)))
  const texts = new Map(files.map((file) => [file, readText(file)]))
  const findings = lintCluster(texts, options.server ?? folder?.server ?? 'openbao')
  const problems = findings.map(({ code, where, text, hint, at }) => ({ code, message: `${where}: ${text}`, hint, at }))
  return { files, problems }
}

function filesOf(folder: ClusterFolder): string[] {
  return [...deploymentFiles(folder).keys()]
    .map((name) => join(folder.path, name))
    .filter((file) => file.endsWith('.hcl') || (STARTER.test(file) && existsSync(file)))
}
