/**
 * The folder that `plenum cluster config` writes, `cluster/<env>/` of the hub unless `--dir` names another (0700).
 *
 *   cluster.json                 the description, see cluster/description.ts
 *   ca.pem, ca.key, seal.key     the authority and the static seal's key
 *   haproxy.cfg, compose.yaml
 *   <node>/                      all that one node needs, and its working directory: server.hcl, node.pem, node.key, …
 *     data/, logs/, server.pid   of a node that runs on this machine
 */
import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { environmentYaml } from './deployment.ts'
import { type ClusterDescription, descriptionSchema, whyUnworkable } from './description.ts'
import { MAX_RECORD_SIZE, readStoredFile, readWithinLimit, textWithGaps } from '../../base/text/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { findHub, type HubOptions, nearestHub, shown } from '../runtime/open-hub.ts'

export interface ClusterOptions extends HubOptions {
  readonly dir?: string | undefined
}

/** `path`, `caFile` and each `keyFile` are absolute. */
export type ClusterFolder = ClusterDescription & { readonly path: string }

/** plenum.yaml need not have the environment yet. */
export function clusterPath({ dir, hub, environment }: ClusterOptions): string {
  if (dir !== undefined) return resolve(dir)
  if (!/^\w[\w.-]*$/.test(environment))
    throw new CommandError('environment-unknown', `${JSON.stringify(environment)} is no name of an environment`, {
      hint: 'use letters, digits, - and _',
      status: 2,
    })
  return join(findHub(hub).folder, 'cluster', environment)
}

/** Undefined if Plenum has configured no cluster there. @throws {CommandError} */
export function readClusterFolder(options: ClusterOptions): ClusterFolder | undefined {
  const path = clusterPath(options)
  const cluster = readDescription(path)
  if (cluster === undefined) return undefined
  const { seal, caFile } = cluster
  const located = <Key extends { keyFile: string }>(key: Key): Key => ({ ...key, keyFile: resolve(path, key.keyFile) })
  return {
    ...cluster,
    path,
    caFile: resolve(path, caFile),
    seal:
      seal.kind === 'static' ? { ...located(seal), ...(seal.previous && { previous: located(seal.previous) }) } : seal,
  }
}

export function requireClusterFolder(options: ClusterOptions): ClusterFolder {
  const folder = readClusterFolder(options)
  if (folder !== undefined) return folder
  throw new CommandError('cluster-not-configured', `there is no cluster.json in ${shown(clusterPath(options))}`, {
    hint: 'choose the environment with -e or the folder with --dir; `plenum cluster config` writes one',
  })
}

/** What plenum.yaml needs to reach this cluster. */
export function environmentText(folder: ClusterFolder, { hub, environment }: HubOptions): string {
  const found = hub === undefined ? nearestHub() : findHub(hub)
  const caFile = found === undefined ? folder.caFile : relative(found.folder, folder.caFile)
  return environmentYaml({ ...folder, caFile }, environment)
}

export function readDescription(folder: string): ClusterDescription | undefined {
  const file = join(folder, 'cluster.json')
  if (!existsSync(file)) return undefined
  const refuse = (why: string) =>
    new CommandError('cluster-description-unreadable', `${shown(file)}: ${why}`, {
      hint: 'take it from version control again; a version above 1 needs a newer Plenum',
    })
  try {
    return workable(JSON.parse(readStoredText(file)), refuse)
  } catch (error) {
    throw error instanceof SyntaxError ? refuse('it is no JSON') : error
  }
}

/** Returns `value` if it describes a cluster that works. */
export function workable(value: unknown, refuse: (why: string) => Error): ClusterDescription {
  const parsed = descriptionSchema.safeParse(value)
  if (!parsed.success) throw refuse(`${parsed.error.issues[0]?.path.join('.')}: ${parsed.error.issues[0]?.message}`)
  const why = whyUnworkable(parsed.data)
  if (why !== undefined) throw refuse(why)
  return parsed.data
}

export function readText(file: string): string {
  return textWithGaps({ bytes: readWithinLimit(file) })
}

function readStoredText(file: string): string {
  return textWithGaps({ bytes: readStoredFile(file, MAX_RECORD_SIZE) })
}

export function readIfThere(file: string): string | undefined {
  return existsSync(file) ? readStoredText(file) : undefined
}

/** What the seal of the node in `home` takes from the environment. */
export function sealVariables(home: string): Record<string, string> {
  const token = /^VAULT_TOKEN=(.+)/.exec(readIfThere(join(home, 'seal.env')) ?? '')?.[1]
  return token === undefined ? {} : { VAULT_TOKEN: token }
}

/** Whether one of these addresses is that of a node in the folder, or of its balancer. */
export function describesCluster({ nodes, balancer }: ClusterFolder, addresses: readonly string[]): boolean {
  return addresses.some((address) => address === balancer || nodes.some((node) => node.address === address))
}
