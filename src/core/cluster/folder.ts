/**
 * Reads the folder that `plenum cluster config` writes (mode 0700). It is `cluster/<env>/` in the hub unless `--dir` is
 * passed.
 *
 * - `cluster.json`: the description, see cluster/description.ts
 * - `ca.pem`, `ca.key`, `seal.key`: the CA and the static seal's key
 * - `haproxy.cfg`, `compose.yaml`
 * - `<node>/`: a node's working directory, with all of its files (server.hcl, node.pem, node.key, …)
 * - `<node>/data/`, `<node>/logs/`, `<node>/server.pid`: used by a node that runs on this machine
 */
import { existsSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { environmentYaml } from './deployment.ts'
import { type ClusterDescription, descriptionSchema, descriptionProblem } from './description.ts'
import { MAX_RECORD_SIZE, readStoredFile, readWithinLimit, decodeText } from '../../base/text/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { findHub, type HubOptions, nearestHub, shown } from '../runtime/open-hub.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { NO_CHECKOUT } from '../runtime/find-hub.ts'

export interface ClusterOptions extends HubOptions {
  readonly dir?: string | undefined
}

/** `path`, `caFile` and each `keyFile` are absolute. */
export type ClusterFolder = ClusterDescription & { readonly path: string }

/** Returns the path of the cluster's folder. The environment does not have to be declared in plenum.yaml yet. */
export function clusterPath({ dir, hub, environment }: ClusterOptions): string {
  if (dir !== undefined) return resolve(dir)
  if (!/^\w[\w.-]*$/.test(environment))
    throw new CommandError('environment-unknown', `invalid environment name ${JSON.stringify(environment)}`, {
      hint: 'use letters, digits, - and _',
      status: 2,
    })
  return join(hub === NO_CHECKOUT.file ? NO_CHECKOUT.folder : findHub(hub).folder, 'cluster', environment)
}

/** Reads the cluster's folder. Returns undefined if it contains no cluster.json. @throws {CommandError} */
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
  throw new CommandError('cluster-not-configured', `cluster.json not found in ${shown(clusterPath(options))}`, {
    hint: `select the environment with -e or the folder with --dir, or run ${plenum('cluster config')} to create the file`,
  })
}

/** Returns the plenum.yaml snippet for connecting to this cluster. */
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
      hint: 'restore the file from version control; if the "version" field in the file is greater than 1, upgrade Plenum instead',
    })
  try {
    return validateDescription(JSON.parse(readStoredText(file)), refuse)
  } catch (error) {
    throw error instanceof SyntaxError ? refuse('invalid JSON') : error
  }
}

/** Validates `value` as a cluster description and returns it. Throws the error from `refuse` if it is invalid. */
export function validateDescription(value: unknown, refuse: (why: string) => Error): ClusterDescription {
  const parsed = descriptionSchema.safeParse(value)
  if (!parsed.success) throw refuse(`${parsed.error.issues[0]?.path.join('.')}: ${parsed.error.issues[0]?.message}`)
  const why = descriptionProblem(parsed.data)
  if (why !== undefined) throw refuse(why)
  return parsed.data
}

export function readText(file: string): string {
  return decodeText({ bytes: readWithinLimit(file), shown: file })
}

function readStoredText(file: string): string {
  return decodeText({ bytes: readStoredFile(file, MAX_RECORD_SIZE), shown: file })
}

export function readIfExists(file: string): string | undefined {
  return existsSync(file) ? readStoredText(file) : undefined
}

/** Returns the environment variables that a node's seal needs, read from `seal.env` in the node's folder `home`. */
export function sealVariables(home: string): Record<string, string> {
  const token = /^VAULT_TOKEN=(.+)/.exec(readIfExists(join(home, 'seal.env')) ?? '')?.[1]
  return token === undefined ? {} : { VAULT_TOKEN: token }
}

/** Checks whether any of the addresses belongs to one of the cluster's nodes or to its load balancer. */
export function describesCluster({ nodes, balancer }: ClusterFolder, addresses: readonly string[]): boolean {
  return addresses.some((address) => address === balancer || nodes.some((node) => node.address === address))
}
