/**
 * `plenum cluster config`: from what is asked, and what the folder describes already, to the cluster's files. They are
 * planned in memory first. `cluster.json` is written last, so a run that was cut off is finished by the next one.
 */
import { chmodSync, existsSync, mkdirSync, readdirSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { type ComposeParts, composeParts, deploymentFiles } from '../../core/cluster/deployment.ts'
import { type ClusterDescription, sealKeyFile } from '../../core/cluster/description.ts'
import { auditDevices } from '../../core/cluster/server-config.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { addCaToCopies } from '../../core/credentials/ca-copies.ts'
import { findHub, nearestHub, shown } from '../../core/runtime/open-hub.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import {
  type ClusterOptions,
  clusterPath,
  readDescription,
  readIfThere,
  readText,
  requireClusterFolder,
  workable,
} from '../../core/cluster/folder.ts'
import { type GivenFiles, keyFiles } from './key-files.ts'

/** What is left out stays as the folder has it. */
export interface ConfigOptions extends ClusterOptions, GivenFiles {
  /** `HOST`, `HOST:PORT` or `https://HOST:PORT`, as is `balancer`. */
  readonly node?: readonly string[] | undefined
  readonly balancer?: string | undefined
  readonly server?: ClusterDescription['server'] | undefined
  readonly compose?: boolean | undefined
  readonly seal?: ClusterDescription['seal']['kind'] | undefined
  /** `https://HOST:PORT/MOUNT/KEY` */
  readonly transitKey?: string | undefined
}

interface ClusterFile {
  /** Relative to the cluster's folder. */
  readonly name: string
  readonly text: Sensitive<string>
  readonly change: 'new' | 'replaced' | 'none'
}

export interface ClusterFiles {
  readonly path: string
  readonly cluster: ClusterDescription
  readonly files: readonly ClusterFile[]
}

/** The number is the key's ID, which a snapshot records. The first key has none in its name. */
const SEAL_KEY_FILE = /^seal(?:-(\d+))?\.key$/
const SECRET = /\.(?:key|env|password)$/
const IGNORED = `# Keys, and what running nodes leave
*.key
*.env
*.password
*.before
*.new
*.pid
data/
logs/
`

/** Writes nothing. @throws {CommandError} */
export async function planClusterFiles(options: ConfigOptions): Promise<ClusterFiles> {
  const path = clusterPath(options)
  const before = readDescription(path)
  const ignored = readIfThere(join(path, '.gitignore'))
  // Seal keys alone are those of a lost cluster, whose backups the new one is to open.
  const present = existsSync(path) ? readdirSync(path) : []
  const isUsed = present.some((name) => !SEAL_KEY_FILE.test(name))
  if (before === undefined && ignored !== IGNORED && isUsed)
    throw unworkable(`${shown(path)} holds other files, and a cluster needs a folder of its own`)
  const cluster = describe(options, before, present)
  const texts: (readonly [string, string])[] = [
    ['.gitignore', ignored?.includes(IGNORED) === true ? ignored : IGNORED],
    ...(await keyFiles(path, cluster, options)),
    ...deploymentFiles(cluster),
    ['cluster.json', `${JSON.stringify(cluster, undefined, 2)}\n`],
  ]
  const files = texts.map(([name, text]): ClusterFile => {
    const there = readIfThere(resolve(path, name))
    return { name, text: sensitive(text), change: there === undefined ? 'new' : there === text ? 'none' : 'replaced' }
  })
  return { path, cluster, files }
}

/** A file that is replaced stays beside the new one, as `NAME.before`. */
export function writeClusterFiles({ path, cluster, files }: ClusterFiles): void {
  const { seal } = cluster
  makePrivateFolder(path)
  for (const { name, text, change } of files) {
    const file = resolve(path, name)
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    if (change === 'replaced') writePrivateFile(`${file}.before`, readText(file))
    if (change !== 'none') writePrivateFile(file, text.reveal())
    // The image's user is not the owner of what is mounted. On the host, the folder above keeps everybody else out.
    const isMounted = cluster.platform === 'compose' && dirname(name) === cluster.nodes[0]?.name
    if (isMounted) chmodSync(dirname(file), 0o755)
    const isKey = SECRET.test(name) || (seal.kind === 'static' && [seal.keyFile, seal.previous?.keyFile].includes(name))
    chmodSync(file, isKey && !isMounted ? 0o600 : 0o644)
  }
  if (cluster.platform === 'compose') return
  for (const { name } of cluster.nodes) for (const inner of ['data', 'logs']) makePrivateFolder(join(path, name, inner))
}

/** After the CA was replaced: adds the new one to the roles' folders on this machine, and returns their names. */
export function trustNewCa(options: ConfigOptions): string[] {
  const hub = options.hub === undefined ? nearestHub() : findHub(options.hub)
  if (hub === undefined) return []
  const { caFile } = requireClusterFolder(options)
  return addCaToCopies(hub.folder, options.environment, readText(`${caFile}.before`), readText(caFile))
}

/**
 * One node that initialises and unseals itself, for a compose file in `composeFolder`: the `services` and `volumes` to
 * add to that file, and the files that they need. Writes nothing; `writeClusterFiles` takes the result.
 */
export async function planComposeService(
  options: ConfigOptions,
  composeFolder: string,
): Promise<ClusterFiles & ComposeParts> {
  const planned = await planClusterFiles({ ...options, compose: true })
  const [node] = planned.cluster.nodes
  if (node === undefined) throw new Error('a cluster has a node')
  return { ...planned, ...composeParts(node, `./${relative(composeFolder, planned.path)}`) }
}

function describe(
  options: ConfigOptions,
  before: ClusterDescription | undefined,
  present: readonly string[],
): ClusterDescription {
  const server = options.server ?? before?.server ?? 'openbao'
  const platform = options.compose === true ? 'compose' : (before?.platform ?? 'systemd')
  const nodeAt = (host: string, index: number) => ({
    name: platform === 'compose' && index === 0 ? 'openbao' : `${server === 'vault' ? 'vault' : 'bao'}-${index + 1}`,
    address: addressOf(host),
  })
  const nodes = options.node?.map(nodeAt) ?? before?.nodes ?? (platform === 'compose' ? [nodeAt('127.0.0.1', 0)] : [])
  if (nodes.length === 0) throw unworkable('name the nodes with --node, once or three times, or choose --compose')
  const asked = {
    version: 1,
    server,
    platform,
    nodes,
    balancer: options.balancer === undefined ? before?.balancer : addressOf(options.balancer),
    seal: sealOf(options, before?.seal, server, present),
    tls: options.tlsFrom === undefined ? (before?.tls ?? 'own') : 'given',
    caFile: before?.caFile ?? 'ca.pem',
    audit: before?.audit ?? auditDevices(platform),
  }
  const cluster = workable(asked, unworkable)
  if (before !== undefined) requireSameCluster(before, cluster)
  if (options.newCa === true && (before === undefined || cluster.tls !== 'own'))
    throw unworkable("--new-ca needs a cluster with Plenum's own CA; replace your own certificates with --tls-from")
  return options.newSealKey === true ? { ...cluster, seal: nextSeal(before?.seal) } : cluster
}

/** A node knows two keys. A third before every node has restarted would drop the one that opens the data. */
function nextSeal(seal: ClusterDescription['seal'] | undefined): ClusterDescription['seal'] {
  if (seal?.kind !== 'static') throw unworkable('--new-seal-key needs a cluster with the static seal')
  const { kind, keyId, keyFile, previous } = seal
  if (previous !== undefined)
    throw new CommandError('cluster-unworkable', `the seal still has its previous key, ${previous.keyId}`, {
      hint: `nothing was written; once every node has restarted with key ${keyId}, remove "previous" from cluster.json and run this again`,
      status: 2,
    })
  const next = /^\d{1,9}$/.test(keyId) ? String(Number(keyId) + 1) : `${keyId}-2`
  return { kind, keyId: next, keyFile: sealKeyFile(next), previous: { keyId, keyFile } }
}

/** Refuses a change with which nodes that have data would not work any more. */
function requireSameCluster(before: ClusterDescription, after: ClusterDescription): void {
  const kindOf = ({ server, platform, seal }: ClusterDescription) =>
    `${server} under ${platform} with the ${seal.kind} seal${seal.kind === 'transit' ? ` of key ${seal.key}` : ''}`
  if (kindOf(before) !== kindOf(after))
    throw unworkable(`the folder is for ${kindOf(before)}, and its nodes could not go on as ${kindOf(after)}`)
  const isMoved = before.nodes.some((old) =>
    after.nodes.some(({ name, address }) => address === old.address && name !== old.name),
  )
  if (isMoved || after.nodes.length < before.nodes.length)
    throw unworkable('name all nodes, in the order of cluster.json: each has to keep its name')
}

function sealOf(
  { seal, transitKey, transitCa, transitTokenFile }: ConfigOptions,
  before: ClusterDescription['seal'] | undefined,
  server: ClusterDescription['server'],
  present: readonly string[],
): object {
  const kind = seal ?? before?.kind ?? (server === 'vault' ? 'shamir' : 'static')
  if (kind !== 'transit') {
    if ((transitKey ?? transitCa ?? transitTokenFile) !== undefined)
      throw unworkable('--transit-… needs --seal transit')
    if (kind === before?.kind) return before
    return kind === 'static' ? { kind, ...firstSealKeys(present) } : { kind }
  }
  const known = before?.kind === kind ? before : undefined
  const hasCa = transitCa !== undefined || known?.hasCa === true
  if (known !== undefined && transitKey === undefined) return { ...known, hasCa }
  const [, host, mount, key] = /^(https:\/\/[^/]+)\/([^/]+)\/([^/]+)$/.exec(transitKey ?? '') ?? []
  if (host === undefined || (known ?? transitTokenFile) === undefined)
    throw unworkable('the transit seal needs --transit-key https://HOST:PORT/MOUNT/KEY and --transit-token-file')
  return { kind, address: addressOf(host), mount, key, hasCa }
}

/** The two newest keys among these files. Without any, the key that will be created. */
function firstSealKeys(present: readonly string[]): object {
  const [current = { keyId: '1', keyFile: 'seal.key' }, previous] = present
    .filter((name) => SEAL_KEY_FILE.test(name))
    .map((keyFile) => ({ keyId: SEAL_KEY_FILE.exec(keyFile)?.[1] ?? '1', keyFile }))
    .sort((a, b) => Number(b.keyId) - Number(a.keyId))
  return { ...current, ...(previous && { previous }) }
}

/** A bare host has Vault's port, and a URL that of https. */
function addressOf(given: string): string {
  const text = given.toLowerCase().replace(/\/$/, '')
  const [url, port] = text.includes('://') ? [text, 443] : [`https://${text}`, 8200]
  return /:\d+$/.test(url) ? url : `${url}:${port}`
}

function unworkable(why: string): CommandError {
  return new CommandError('cluster-unworkable', why, {
    hint: 'nothing was written; see `plenum cluster config --help`, and give another cluster another --dir',
    status: 2,
  })
}
