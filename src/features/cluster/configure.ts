/**
 * `plenum cluster config`: generates the cluster's files from the options and from the existing `cluster.json`, if
 * there is one. The files are planned in memory first. `cluster.json` is written last, so that the next run can finish
 * an interrupted run.
 */
import { randomBytes } from 'node:crypto'
import { chmodSync, existsSync, mkdirSync, readdirSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { deploymentFiles } from '../../core/cluster/deployment.ts'
import { type ClusterDescription, type RaftServer, sealKeyFile } from '../../core/cluster/description.ts'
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
  readIfExists,
  readText,
  requireClusterFolder,
  validateDescription,
} from '../../core/cluster/folder.ts'
import { type GivenFiles, keyFiles, tlsSettings } from './key-files.ts'

/** Omitted options keep the values already stored in the cluster's folder. */
export interface ConfigOptions extends ClusterOptions, GivenFiles {
  /** The nodes' addresses, each as `HOST`, `HOST:PORT` or `https://HOST:PORT`. `balancer` has the same format. */
  readonly node?: readonly string[] | undefined
  readonly balancer?: string | undefined
  readonly server?: RaftServer | undefined
  readonly compose?: boolean | undefined
  readonly seal?: ClusterDescription['seal']['kind'] | undefined
  /** The transit seal's key, as `https://HOST:PORT/MOUNT/KEY`. */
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

/**
 * Matches seal key files: `seal.key` for the first key, then `seal-2.key` and so on. The number is the key ID that
 * snapshots refer to.
 */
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

/** Computes the cluster's files without writing anything. @throws {CommandError} */
export async function planClusterFiles(options: ConfigOptions): Promise<ClusterFiles> {
  const path = clusterPath(options)
  const before = readDescription(path)
  const ignored = readIfExists(join(path, '.gitignore'))
  // The folder may already contain seal keys. Users copy them from a lost cluster, so that the new cluster can decrypt
  // the old backups.
  const present = existsSync(path) ? readdirSync(path) : []
  const isUsed = present.some((name) => !SEAL_KEY_FILE.test(name))
  if (before === undefined && ignored !== IGNORED && isUsed)
    throw invalidConfigError(`${shown(path)} contains other files, but a cluster needs its own folder`)
  const cluster = describe(options, before, present)
  const texts: (readonly [string, string])[] = [
    ['.gitignore', ignored?.includes(IGNORED) === true ? ignored : IGNORED],
    ...(await keyFiles(path, cluster, options)),
    ...deploymentFiles(cluster),
    ['cluster.json', `${JSON.stringify(cluster, undefined, 2)}\n`],
  ]
  const files = texts.map(([name, text]): ClusterFile => {
    const there = readIfExists(resolve(path, name))
    return { name, text: sensitive(text), change: there === undefined ? 'new' : there === text ? 'none' : 'replaced' }
  })
  return { path, cluster, files }
}

/** Writes the planned files. Each replaced file is saved next to the new one as `NAME.before`. */
export function writeClusterFiles({ path, cluster, files }: ClusterFiles): void {
  const { seal } = cluster
  makePrivateFolder(path)
  for (const { name, text, change } of files) {
    const file = resolve(path, name)
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
    if (change === 'replaced') writePrivateFile(`${file}.before`, readText(file))
    if (change !== 'none') writePrivateFile(file, text.reveal())
    // The container's user does not own the mounted files, so the files must be world-readable. On the host, the
    // private parent folder protects them.
    const isMounted = cluster.platform === 'compose' && dirname(name) === cluster.nodes[0]?.name
    if (isMounted) chmodSync(dirname(file), 0o755)
    const isKey = SECRET.test(name) || (seal.kind === 'static' && [seal.keyFile, seal.previous?.keyFile].includes(name))
    chmodSync(file, isKey && !isMounted ? 0o600 : 0o644)
  }
  if (cluster.platform === 'compose') return
  for (const { name } of cluster.nodes) for (const inner of ['data', 'logs']) makePrivateFolder(join(path, name, inner))
}

/**
 * After the CA is replaced, adds the new CA to each role's credential folder on this machine. Returns the names of the
 * updated roles.
 */
export function trustNewCa(options: ConfigOptions): string[] {
  const { caFile } = requireClusterFolder(options)
  return addCaToRoles(options, readText(`${caFile}.before`), readText(caFile), false)
}

/** Returns the changes that `writeClusterFiles` and `trustNewCa` would make. */
export function previewClusterFiles({ path, cluster, files }: ClusterFiles, options: ConfigOptions): string[] {
  const ca = files.find(({ name, change }) => name === cluster.caFile && change === 'replaced')
  const roles = ca === undefined ? [] : addCaToRoles(options, readText(resolve(path, ca.name)), ca.text.reveal(), true)
  return [
    ...files.flatMap(({ name, change }) => {
      const file = shown(resolve(path, name))
      return { new: [`write ${file}`], replaced: [`replace ${file}, saving it as ${file}.before`], none: [] }[change]
    }),
    ...roles.map((role) => `add the new CA to the credential folder of role ${role}`),
  ]
}

function addCaToRoles(options: ConfigOptions, previous: string, next: string, isDryRun: boolean): string[] {
  const hub = options.hub === undefined ? nearestHub() : findHub(options.hub)
  return hub === undefined ? [] : addCaToCopies(hub.folder, options.environment, previous, next, isDryRun)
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
  if (nodes.length === 0)
    throw invalidConfigError('no nodes specified: pass --node once or three times, or pass --compose')
  const asked = {
    version: 1,
    server,
    platform,
    project: before === undefined && platform === 'compose' ? firstProjectName(options) : before?.project,
    nodes,
    balancer: options.balancer === undefined ? before?.balancer : addressOf(options.balancer),
    seal: sealOf(options, before?.seal, server, present),
    ...tlsSettings(options, before),
    caFile: before?.caFile ?? 'ca.pem',
    audit: before?.audit ?? auditDevices(platform, server),
  }
  const cluster = validateDescription(asked, invalidConfigError)
  if (before !== undefined) requireSameCluster(before, cluster)
  if (options.newCa === true && (before === undefined || cluster.tls !== 'own'))
    throw invalidConfigError(
      '--new-ca works only on an existing cluster with a CA generated by Plenum; if you supply the certificates yourself, replace them with --tls-from',
    )
  return options.newSealKey === true ? { ...cluster, seal: nextSeal(before?.seal) } : cluster
}

/**
 * Names the Compose project of a folder that has no cluster.json. Compose's default is the folder's name, which many
 * hubs share. An existing compose.yaml keeps its name, because a renamed project would start with empty volumes.
 */
function firstProjectName(options: ConfigOptions): string | undefined {
  const written = readIfExists(join(clusterPath(options), 'compose.yaml'))
  if (written !== undefined) return /^name: ["']?([\w-]+)/m.exec(written)?.[1]
  return `plenum-${options.environment.toLowerCase().replaceAll(/\W/g, '-')}-${randomBytes(4).toString('hex')}`
}

/**
 * Returns the seal with a new key. Fails if the seal already has two keys, the most that a node can hold. Dropping the
 * older key would be unsafe, because the data may need it until every node has restarted.
 */
function nextSeal(seal: ClusterDescription['seal'] | undefined): ClusterDescription['seal'] {
  if (seal?.kind !== 'static') throw invalidConfigError('--new-seal-key needs an existing cluster with the static seal')
  const { kind, keyId, keyFile, previous } = seal
  if (previous !== undefined)
    throw new CommandError(
      'cluster-unworkable',
      `cannot add a seal key while the previous key (${previous.keyId}) is still configured`,
      {
        hint: `nothing was written; once every node has restarted with key ${keyId}, remove "previous" from cluster.json and run this again`,
        status: 2,
      },
    )
  const next = /^\d{1,9}$/.test(keyId) ? String(Number(keyId) + 1) : `${keyId}-2`
  return { kind, keyId: next, keyFile: sealKeyFile(next), previous: { keyId, keyFile } }
}

/** Rejects any change that would break nodes with existing data. */
function requireSameCluster(before: ClusterDescription, after: ClusterDescription): void {
  const kindOf = ({ server, platform, seal }: ClusterDescription) =>
    `${server} on ${platform} with the ${seal.kind} seal${seal.kind === 'transit' ? ` (key ${seal.key})` : ''}`
  if (kindOf(before) !== kindOf(after))
    throw invalidConfigError(`the existing cluster is ${kindOf(before)}, and cannot be changed to ${kindOf(after)}`)
  const isMoved = before.nodes.some((old) =>
    after.nodes.some(({ name, address }) => address === old.address && name !== old.name),
  )
  if (isMoved || after.nodes.length < before.nodes.length)
    throw invalidConfigError('list all nodes in the same order as in cluster.json, so that each node keeps its name')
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
      throw invalidConfigError('the --transit-* options need --seal transit')
    if (kind === before?.kind) return before
    return kind === 'static' ? { kind, ...firstSealKeys(present) } : { kind }
  }
  const known = before?.kind === kind ? before : undefined
  const hasCa = transitCa !== undefined || known?.hasCa === true
  if (known !== undefined && transitKey === undefined) return { ...known, hasCa }
  const [, host, mount, key] = /^(https:\/\/[^/]+)\/([^/]+)\/([^/]+)$/.exec(transitKey ?? '') ?? []
  if (host === undefined || (known ?? transitTokenFile) === undefined)
    throw invalidConfigError(
      'the transit seal needs --transit-key https://HOST:PORT/MOUNT/KEY and --transit-token-file',
    )
  return { kind, address: addressOf(host), mount, key, hasCa }
}

/**
 * Returns the two newest seal keys in the folder. If there are none, returns the settings for a first key. The key file
 * is created later.
 */
function firstSealKeys(present: readonly string[]): object {
  const [current = { keyId: '1', keyFile: 'seal.key' }, previous] = present
    .filter((name) => SEAL_KEY_FILE.test(name))
    .map((keyFile) => ({ keyId: SEAL_KEY_FILE.exec(keyFile)?.[1] ?? '1', keyFile }))
    .sort((a, b) => Number(b.keyId) - Number(a.keyId))
  return { ...current, ...(previous && { previous }) }
}

/** Normalizes an address. The default port is 8200 for a bare host, and 443 for a URL. */
function addressOf(given: string): string {
  const text = given.toLowerCase().replace(/\/$/, '')
  const [url, port] = text.includes('://') ? [text, 443] : [`https://${text}`, 8200]
  return /:\d+$/.test(url) ? url : `${url}:${port}`
}

function invalidConfigError(why: string): CommandError {
  return new CommandError('cluster-unworkable', why, {
    hint: 'nothing was written; see `plenum cluster config --help`. To create a separate cluster, pass a different --dir',
    status: 2,
  })
}
