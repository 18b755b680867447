/** Adds a new cluster's environment to plenum.yaml. */
import { join, relative, sep } from 'node:path'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { silent } from '../../core/runtime/observer.ts'
import { findHub, nearestHub } from '../../core/runtime/find-hub.ts'
import { openHub, readHubFile } from '../../core/runtime/open-hub.ts'
import { setValue, writtenAt } from '../../hub/index.ts'
import type { ClusterFiles, ConfigOptions } from './configure.ts'

/** Returns undefined without a hub, or if it has the environment already. @throws {CommandError | ProblemsError} */
export function draftEnvironment({ path, cluster }: ClusterFiles, options: ConfigOptions): FileEdits | undefined {
  const found = options.hub === undefined ? nearestHub() : findHub(options.hub)
  const keys = ['environments', options.environment]
  if (found === undefined || writtenAt(readHubFile(found.file), keys) !== undefined) return undefined
  const declared = writtenAt(readHubFile(found.file), ['environments'])
  const open = openHub({ hub: found.file, environment: Object.keys(declared ?? {})[0] ?? 'dev' }, silent, 'unchecked')
  const [address = '', ...others] = cluster.nodes.map((one) => one.address)
  const vault = {
    address,
    ...(others.length > 0 && { other_addresses: others }),
    ...(cluster.balancer && { airflow_address: cluster.balancer }),
    ca_cert: relative(found.folder, join(path, cluster.caFile)).replaceAll(sep, '/'),
  }
  const edits = new FileEdits(open)
  // Without the key, a hub has an embedded `dev`.
  if (declared === undefined && options.environment !== 'dev')
    edits.edit(found.file, (text) => setValue(text, ['environments', 'dev'], { vault: 'embedded' }))
  edits.edit(found.file, (text) => setValue(text, [...keys, 'vault'], vault))
  return edits
}
