/** Decides what an installation keeps of the files that a host already has. Nothing newer is replaced by something older. */
import { isRenewalDue, isSelfRenewed, lifetimeOf, validityOf } from '../../../core/cluster/certificate-lifetime.ts'
import { namesOf } from '../../../core/cluster/description.ts'
import { hostPathsOf } from '../../../core/cluster/host-paths.ts'
import { unfit } from '../../../core/systemd/host.ts'
import { requireUsable } from '../key-files.ts'
import { certificateFault, isNewer, issueForNode, type NodeTls } from '../node-certificates.ts'
import { type Bundle, sealFileNamesOf } from './bundle.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** The files that the server uses now. */
export interface PresentFiles {
  readonly config?: string | undefined
  /** The configuration that the last installation brought, before any edits on the host. */
  readonly installedConfig?: string | undefined
  readonly nodeId?: string | undefined
  readonly ca?: string | undefined
  readonly certificate?: string | undefined
  readonly key?: string | undefined
  readonly sealKey?: string | undefined
}

/** A certificate is valid from a minute before it was issued. */
const BACKDATING_MS = 61_000

/** @throws {CommandError} if the bundle would make the node's data unusable, or bring back a replaced CA */
export function requireSameNode({ cluster, node, file }: Bundle, present: PresentFiles): void {
  const { home } = hostPathsOf(cluster.server)
  const { nodeId = '', sealKey, ca } = present
  const afresh = `to start again with an empty node, stop ${cluster.server}.service and move ${home} away`
  if (nodeId !== '' && nodeId !== node.name)
    throw unfit(`this host runs node ${nodeId}, but the bundle is for ${node.name}`, `export ${nodeId}; ${afresh}`)
  if (sealKey !== undefined && !sealFileNamesOf(cluster).some((name) => file(name) === sealKey.trim()))
    throw unfit(
      "the bundle lacks the seal key that decrypts this node's data",
      `export the node from the cluster's current folder; ${afresh}`,
    )
  if (cluster.tls === 'own' && ca !== undefined && isNewer(ca, file('ca.pem')))
    throw unfit(
      "the bundle's CA is older than this node's CA",
      `export the node from the cluster's current folder; ${afresh}`,
    )
}

/** Returns the configuration to install. @throws {CommandError} if it was changed both on the host and in the bundle */
export function configToInstall({ cluster, file }: Bundle, { config, installedConfig }: PresentFiles): string {
  const wanted = file('server.hcl')
  if (config === undefined || installedConfig === undefined || [installedConfig, wanted].includes(config)) return wanted
  if (wanted === installedConfig) return config
  throw unfit(
    `${hostPathsOf(cluster.server).config} was edited on this host, and the new settings would overwrite it`,
    'move the file away, run this again, and then repeat your edits',
  )
}

/** Returns the host's certificate if it is still right. Otherwise, returns the bundle's or issues one. @throws {CommandError} */
export async function tlsToInstall(bundle: Bundle, present: PresentFiles): Promise<NodeTls> {
  const { cluster, node, file } = bundle
  const [ca, key] = [file('ca.pem'), file('node.key')]
  const { certificate = '' } = present
  const kept = { ca, certificate, key: cluster.tls === 'own' ? key : (present.key ?? '') }
  if (certificateFault(kept, namesOf(cluster, node)) === undefined && isCurrent(bundle, certificate)) return kept
  const fresh = cluster.tls === 'own' ? await issue(bundle) : file('node.pem')
  const tls = { ca, key, certificate: fresh }
  requireUsable(cluster, node, tls)
  return tls
}

function isCurrent({ cluster, file }: Bundle, certificate: string): boolean {
  if (cluster.tls === 'given') return isNewer(certificate, file('node.pem'))
  const validity = validityOf(certificate)
  const isAsLong = Math.abs(validity.expiresAt - validity.createdAt - lifetimeOf(cluster)) <= BACKDATING_MS
  return isSelfRenewed(certificate) && isAsLong && !isRenewalDue(cluster, validity, Date.now())
}

async function issue({ cluster, node, file }: Bundle): Promise<string> {
  const authority = { certificate: file('ca.pem'), key: file('ca.key') }
  const fault = certificateFault({ ...authority, ca: authority.certificate }, [])
  const fix = `export the node again; if the CA's key is lost, run ${plenum('cluster config --new-ca')}`
  if (fault !== undefined) throw unfit(`the CA's certificate ${fault}`, fix)
  try {
    return await issueForNode(cluster, node, authority, file('node.key'), true)
  } catch (error) {
    if (!(error instanceof Error && 'code' in error)) throw error
    throw unfit(`cannot issue a certificate with these keys (${String(error.code)})`, fix)
  }
}
