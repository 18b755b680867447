/**
 * Generates the contents of the key and certificate files in a cluster's folder. Reuses the files that already exist.
 *
 * Invariant: an existing cluster gets a new seal key or CA only if the user asks for one. Missing key files are not
 * regenerated: every fresh git clone lacks them, and new keys would lock everyone out. A new seal key goes into a new
 * file, so no seal key is ever lost.
 */
import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type ClusterDescription, type ClusterNode, hostOf, namesOf } from '../../core/cluster/description.ts'
import { CERTIFICATE_SECONDS } from '../../core/cluster/certificate-lifetime.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { CertificateAuthority } from '../../base/system/issue-certificate.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { readIfExists, readText } from '../../core/cluster/folder.ts'
import { certificateFault, issueForNode, type NodeTls } from './node-certificates.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface GivenFiles {
  /** A folder with `ca.pem`, and `HOST.pem` and `HOST.key` for each node. */
  readonly tlsFrom?: string | undefined
  /** The lifetime of the certificates that Plenum issues, in milliseconds. */
  readonly certificateLifetime?: number | undefined
  readonly transitCa?: string | undefined
  readonly transitTokenFile?: string | undefined
  /** Replaces the CA, and the key and certificate of every node. */
  readonly newCa?: boolean | undefined
  /** Adds a new key to the static seal. The current key becomes the previous key. */
  readonly newSealKey?: boolean | undefined
}

/** Returns the files' contents, keyed by their paths relative to `path`. Writes nothing. @throws {CommandError} */
export async function keyFiles(
  path: string,
  cluster: ClusterDescription,
  given: GivenFiles,
): Promise<Map<string, string>> {
  const files = new Map<string, string>()
  const isNew = !existsSync(join(path, 'cluster.json'))
  const put = (name: string, text: string): string => {
    files.set(name, text)
    return text
  }
  const keep = (name: string, fresh: string, mayCreate = isNew): string => {
    const file = resolve(path, name)
    return put(
      name,
      mayCreate ? (readIfExists(file) ?? fresh) : readExistingKeyFile(file, hintIfMissing(cluster, name, given)),
    )
  }
  const { newCa = false, newSealKey = false } = given
  let ca: CertificateAuthority | undefined
  if (cluster.tls === 'own') {
    const { issueCa, newKey } = await import('../../base/system/issue-certificate.ts')
    const take = newCa ? put : keep
    const key = take('ca.key', newKey())
    const order = { commonName: 'Plenum cluster CA', key, days: 3650, now: Date.now(), random: randomBytes }
    ca = { key, certificate: take(cluster.caFile, (await issueCa(order)).certificate) }
  }
  const { seal } = cluster
  const onAll = seal.kind === 'transit' ? transitFiles(path, cluster, given, seal.hasCa) : new Map<string, string>()
  if (seal.kind === 'static') {
    const read = (file: string, mayCreate: boolean): string =>
      sealKey(keep(file, randomBytes(32).toString('hex'), mayCreate), resolve(path, file))
    if (seal.previous) onAll.set('previous-seal.key', read(seal.previous.keyFile, false))
    onAll.set('seal.key', read(seal.keyFile, isNew || newSealKey))
  }
  for (const node of cluster.nodes) {
    const home = join(path, node.name)
    const tls = ca === undefined ? givenTls(home, node, given) : await ownTls(home, cluster, node, ca, newCa)
    requireUsable(cluster, node, tls)
    files.set(cluster.caFile, tls.ca)
    const own = Object.entries({ 'ca.pem': tls.ca, 'node.key': tls.key, 'node.pem': tls.certificate })
    for (const [name, text] of [...own, ...onAll]) files.set(`${node.name}/${name}`, text)
    if (cluster.platform === 'compose') keep(`${node.name}/admin.password`, randomBytes(24).toString('hex'))
  }
  return files
}

/** Returns the fields of `cluster.json` that say who issues the certificates. @throws {CommandError} */
export function tlsSettings(
  { tlsFrom, certificateLifetime }: GivenFiles,
  before: ClusterDescription | undefined,
): Pick<ClusterDescription, 'tls' | 'certificateSeconds'> {
  const tls = tlsFrom === undefined ? (before?.tls ?? 'own') : 'given'
  if (certificateLifetime === undefined) return { tls, certificateSeconds: before?.certificateSeconds }
  const certificateSeconds = Math.round(certificateLifetime / 1000)
  if (tls === 'given')
    throw usageError('--certificate-lifetime does not apply to your own certificates', 'omit the option')
  if (certificateSeconds < CERTIFICATE_SECONDS.min || certificateSeconds > CERTIFICATE_SECONDS.max)
    throw usageError('invalid --certificate-lifetime: expected a duration from 3m to 825d', 'the default is 365d')
  return { tls, certificateSeconds }
}

/** Returns the hint for a key file that is missing, as in a fresh clone of the hub. */
function hintIfMissing({ seal }: ClusterDescription, name: string, { newSealKey }: GivenFiles): string | undefined {
  if (name === 'ca.key')
    return 'keys are not stored in git: run this on the machine where the cluster was configured. If the key is lost, pass --new-ca; every node and client then needs the new certificates'
  if (seal.kind !== 'static' || ![seal.keyFile, seal.previous?.keyFile].includes(name)) return undefined
  const putBack = 'keys are not stored in git: restore the missing file from your copy of the key'
  // With --new-seal-key, the current key has just become "previous". The data still needs that key, so do not suggest
  // removing it.
  if (name === seal.keyFile || newSealKey === true) return putBack
  return `the missing file is the previous seal key: restore it from your copy. You need it to decrypt backups that are older than key ${seal.keyId}. To continue without it, remove "previous" from cluster.json. Do that only if every node has restarted with key ${seal.keyId}, or if all nodes are lost`
}

/**
 * Checks that a seal key is text, such as hex. Plenum copies the key to the nodes' folders as text, which would corrupt
 * a binary key. The server itself accepts both forms.
 */
function sealKey(text: string, file: string): string {
  const key = text.trim()
  if (/^(?:[\da-f]{64}|[\da-z+/]{43}=|[ -~]{32})$/i.test(key)) return key
  throw new CommandError('cluster-unworkable', `${shown(file)} does not contain a 32-byte key in hex or base64`, {
    hint: 'nothing was written; put the complete key in the file. To convert raw bytes, run `openssl base64 -in FILE`',
    status: 2,
  })
}

/** Validates a node's certificate. @throws {CommandError} if clients would reject it */
export function requireUsable(cluster: ClusterDescription, node: ClusterNode, tls: NodeTls): void {
  const names = namesOf(cluster, node)
  const fault = certificateFault(tls, names)
  if (fault !== undefined)
    throw new CommandError('cluster-certificate-unusable', `the certificate of ${node.name} ${fault}`, {
      hint: `pass a certificate for ${names.join(' and ')} with ${plenum('cluster config --tls-from FOLDER')}`,
    })
}

/** Reads a file that cannot be regenerated. @throws {CommandError} */
export function readExistingKeyFile(
  file: string,
  hint = 'keys are not stored in git: restore the file from your copy, or run this on the machine where the cluster was configured',
): string {
  if (existsSync(file)) return readText(file)
  throw new CommandError('cluster-key-file-missing', `${shown(file)} is missing`, { hint })
}

async function ownTls(
  home: string,
  cluster: ClusterDescription,
  node: ClusterNode,
  by: CertificateAuthority,
  replacesKey: boolean,
): Promise<NodeTls> {
  const { newKey } = await import('../../base/system/issue-certificate.ts')
  const key = (replacesKey ? undefined : readIfExists(join(home, 'node.key'))) ?? newKey()
  const there = { key, certificate: readIfExists(join(home, 'node.pem')) ?? '', ca: by.certificate }
  if (certificateFault(there, namesOf(cluster, node)) === undefined) return there
  return { ...there, certificate: await issueForNode(cluster, node, by, key) }
}

function givenTls(home: string, node: ClusterNode, { tlsFrom }: GivenFiles): NodeTls {
  const read = (name: string) =>
    tlsFrom === undefined
      ? readExistingKeyFile(join(home, name))
      : readExistingKeyFile(
          join(tlsFrom, name),
          'the --tls-from folder must contain ca.pem, and HOST.pem and HOST.key for each node',
        )
  const stem = tlsFrom === undefined ? 'node' : hostOf(node.address)
  const tls = { ca: read('ca.pem'), certificate: read(`${stem}.pem`), key: read(`${stem}.key`) }
  if (`${tls.ca}${tls.certificate}`.includes('PRIVATE KEY'))
    throw new CommandError('cluster-certificate-unusable', `ca.pem or ${stem}.pem contains a private key`, {
      hint: 'remove the private key from the file, because certificates are committed to git',
    })
  return tls
}

/** Returns the transit seal's token and CA files, from the options or else from the first node's folder. */
function transitFiles(path: string, { nodes }: ClusterDescription, given: GivenFiles, hasCa: boolean) {
  const { transitCa, transitTokenFile } = given
  const kept = (name: string) => readExistingKeyFile(join(path, nodes[0]?.name ?? '', name))
  const token = transitTokenFile === undefined ? undefined : readText(transitTokenFile).trim()
  if (token !== undefined && !/^[\w.-]+$/.test(token))
    throw new CommandError('cluster-unworkable', `${transitTokenFile} does not contain exactly one token`, {
      hint: 'put only the token in the file',
      status: 2,
    })
  const files = new Map([['seal.env', token === undefined ? kept('seal.env') : `VAULT_TOKEN=${token}\n`]])
  if (hasCa) files.set('transit-ca.pem', transitCa === undefined ? kept('transit-ca.pem') : readText(transitCa))
  return files
}
