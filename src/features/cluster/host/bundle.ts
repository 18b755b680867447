/**
 * A bundle holds everything that one host needs to run its node: the output of `plenum cluster export`.
 *
 * Invariant: a bundle names no path. Its files have fixed names, and the paths in its description are replaced.
 */
import { join, resolve } from 'node:path'
import * as z from 'zod'
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import { parseRecord } from '../../../base/json/record.ts'
import { type Sensitive, sensitive, visible } from '../../../base/sensitive/index.ts'
import { type ClusterDescription, type ClusterNode, sealKeyFile } from '../../../core/cluster/description.ts'
import { type ClusterFolder, validateDescription } from '../../../core/cluster/folder.ts'
import { readExistingKeyFile } from '../key-files.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export type BundleFile =
  | 'server.hcl'
  | 'ca.pem'
  | 'ca.key'
  | 'node.pem'
  | 'node.key'
  | 'seal.key'
  | 'previous-seal.key'
  | 'seal.env'
  | 'transit-ca.pem'

export interface Bundle {
  readonly cluster: ClusterDescription
  readonly node: ClusterNode
  /** Returns one of the files that `fileNamesOf` lists. */
  readonly file: (name: BundleFile) => string
}

const FORMAT = 'plenum-node'

interface BundleDocument {
  readonly format: typeof FORMAT
  readonly version: 1
  readonly cluster: unknown
  readonly node: string
  readonly files: Readonly<Record<string, string>>
}

const SCHEMA: z.ZodType<BundleDocument> = z.object({
  format: z.literal(FORMAT),
  version: z.literal(1),
  cluster: z.unknown(),
  node: z.string(),
  files: z.record(z.string(), z.string()),
})

export function sealFileNamesOf({ seal }: ClusterDescription): BundleFile[] {
  if (seal.kind === 'static') return seal.previous ? ['seal.key', 'previous-seal.key'] : ['seal.key']
  if (seal.kind === 'transit') return seal.hasCa ? ['seal.env', 'transit-ca.pem'] : ['seal.env']
  return []
}

/** With Plenum's CA, the host issues its own certificate, so a stale copy never reaches it. */
export function fileNamesOf(cluster: ClusterDescription): BundleFile[] {
  const tls = cluster.tls === 'own' ? 'ca.key' : 'node.pem'
  return ['server.hcl', 'ca.pem', tls, 'node.key', ...sealFileNamesOf(cluster)]
}

/** Returns the place of a file in a cluster's folder, or its absolute path if the description has one. */
export function placeOf({ seal, caFile }: ClusterDescription, node: ClusterNode, name: BundleFile): string {
  if (name === 'ca.key') return name
  if (name === 'ca.pem') return caFile
  if (seal.kind === 'static' && name === 'seal.key') return seal.keyFile
  if (seal.kind === 'static' && name === 'previous-seal.key' && seal.previous) return seal.previous.keyFile
  return join(node.name, name)
}

/** Reads all the files at once, so that a missing file is reported before anything is done. */
export function bundleOf(cluster: ClusterDescription, node: ClusterNode, read: (name: BundleFile) => string): Bundle {
  const files = new Map(fileNamesOf(cluster).map((name) => [name, read(name)]))
  const { seal } = cluster
  const key = ({ keyId }: { keyId: string }) => ({ keyId, keyFile: sealKeyFile(keyId) })
  const file = (name: BundleFile): string => {
    const text = files.get(name)
    if (text === undefined) throw new Error(`expected the bundle to have ${name}`)
    // The server rejects a seal key that ends with a line break.
    return name.endsWith('seal.key') ? text.trim() : text
  }
  const placed =
    seal.kind === 'static' ? { ...seal, ...key(seal), ...(seal.previous && { previous: key(seal.previous) }) } : seal
  return { cluster: { ...cluster, caFile: 'ca.pem', seal: placed }, node, file }
}

/** @throws {CommandError} */
export function readBundle({ path, ...cluster }: ClusterFolder, name: string): Bundle {
  const node = cluster.nodes.find((one) => one.name === name)
  if (cluster.platform === 'compose')
    throw usageError('a Compose cluster has no node to install', 'start it with `docker compose up -d --wait`')
  if (node === undefined)
    throw usageError(
      `the cluster has no node ${JSON.stringify(name)}`,
      `available nodes: ${cluster.nodes.map((one) => one.name).join(', ')}`,
    )
  return bundleOf(cluster, node, (file) => readExistingKeyFile(resolve(path, placeOf(cluster, node, file))))
}

export function bundleDocument({ cluster, node, file }: Bundle): Sensitive<BundleDocument> {
  const files = Object.fromEntries(fileNamesOf(cluster).map((name) => [name, file(name)]))
  return sensitive({ format: FORMAT, version: 1, cluster, node: node.name, files })
}

/** @throws {CommandError} */
export function parseBundle(text: Sensitive<string>): Bundle {
  const refuse = (why: string): CommandError =>
    new CommandError('bundle-invalid', `invalid bundle: ${visible(why)}; nothing was changed`, {
      hint: `pass the unchanged output of ${plenum('cluster export NODE')}, from the same version of Plenum`,
    })
  if (text.reveal().trim() === '') throw refuse('the input is empty')
  const { data } = SCHEMA.safeParse(parseRecord(text.reveal()))
  if (data === undefined) throw refuse('the input is incomplete or has another format')
  const cluster = validateDescription(data.cluster, refuse)
  const node = cluster.nodes.find(({ name }) => name === data.node)
  if (node === undefined || cluster.platform !== 'systemd') throw refuse('it describes no node for systemd')
  const names: readonly string[] = fileNamesOf(cluster)
  if (Object.keys(data.files).some((name) => !names.includes(name))) throw refuse('it has an unexpected file')
  return bundleOf(cluster, node, (name) => {
    const file = data.files[name]
    if (file === undefined) throw refuse(`${name} is missing`)
    // systemd passes every line of this file to the server as a variable.
    if (name === 'seal.env' && !/^VAULT_TOKEN=[\w.-]+\n?$/.test(file))
      throw refuse('seal.env must set only VAULT_TOKEN')
    return file
  })
}
