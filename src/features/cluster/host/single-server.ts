/** Describes Plenum's single server as a cluster of one node, from the options or from a manual installation. */
import { isIP } from 'node:net'
import { type CommandError, usageError } from '../../../base/findings/failure.ts'
import { type ClusterDescription, type ClusterNode, hostOf, portOf } from '../../../core/cluster/description.ts'
import { readIfExists, readText, validateDescription } from '../../../core/cluster/folder.ts'
import { HOST_CLUSTER_FOLDER, SINGLE_SERVER } from '../../../core/cluster/host-paths.ts'
import { serverConfig, SINGLE_SERVER_AUDIT } from '../../../core/cluster/server-config.ts'
import { unfit } from '../../../core/systemd/host.ts'
import { type GivenFiles, keyFiles, tlsSettings } from '../key-files.ts'
import { certificateFault } from '../node-certificates.ts'
import { type Bundle, bundleOf, placeOf, readBundle } from './bundle.ts'
import type { InstalledNode } from './local-node.ts'
import type { HostSettings } from './settings.ts'

/** Omitted options keep the values of the installed server. */
export interface SingleServerOptions extends Pick<GivenFiles, 'tlsFrom' | 'certificateLifetime'> {
  readonly host?: string | undefined
  readonly port?: number | undefined
}

const HOST_NAME = /^(?=.{1,253}$)(?:[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?\.)*[a-z\d](?:[a-z\d-]{0,61}[a-z\d])?$/

/** @throws {CommandError} */
export function nodeAt(given: string, port: number): ClusterNode {
  const host = given.toLowerCase()
  const url = `https://${isIP(host) === 6 ? `[${host}]` : host}`
  // A URL reads some names as addresses, such as `1.2.3`.
  const isValid = URL.canParse(url) && (isIP(host) !== 0 || (HOST_NAME.test(host) && hostOf(url) === host))
  if (!isValid || ['0.0.0.0', '::'].includes(hostOf(url)))
    throw usageError(
      `invalid --host ${JSON.stringify(given)}: expected the DNS name or IP address that clients use`,
      'pass the name without a scheme or port, for example --host vault.example.com --port 8200',
    )
  if (port < 1 || port > 65_534) throw usageError(`invalid --port ${port}: expected a number from 1 to 65534`)
  return { name: 'plenum', address: `https://${new URL(url).hostname}:${port}` }
}

function describe(node: ClusterNode, tls: ReturnType<typeof tlsSettings>): ClusterDescription {
  const fixed = { version: 1, server: 'plenum', platform: 'systemd', seal: { kind: 'shamir' } }
  const described = { ...fixed, nodes: [node], ...tls, caFile: 'ca.pem', audit: SINGLE_SERVER_AUDIT }
  return validateDescription(described, (why): CommandError => usageError(why))
}

/** @throws {CommandError} */
export async function singleServerBundle(
  options: SingleServerOptions,
  before: InstalledNode | undefined,
): Promise<Bundle> {
  const host = options.host ?? (before && hostOf(before.node.address))
  if (host === undefined)
    throw usageError(
      'missing --host <name>',
      'pass the name at which clients reach this server, or --from to install a cluster node',
    )
  const node = nodeAt(host, options.port ?? (before === undefined ? 8200 : portOf(before.node.address)))
  const cluster = describe(node, tlsSettings(options, before?.folder))
  const kept = before && readBundle(before.folder, before.node.name)
  const config = kept?.node.address === node.address ? kept.file('server.hcl') : serverConfig(cluster, node)
  if (kept !== undefined && options.tlsFrom === undefined)
    return bundleOf(cluster, node, (name) => (name === 'server.hcl' ? config : kept.file(name)))
  const keys = await keyFiles(HOST_CLUSTER_FOLDER, cluster, options)
  return bundleOf(cluster, node, (name) =>
    name === 'server.hcl' ? config : (keys.get(placeOf(cluster, node, name)) ?? ''),
  )
}

/** Describes a server that was installed by hand, as it is. @throws {CommandError} */
export function manualBundle(
  options: SingleServerOptions,
  { listener, apiAddress }: HostSettings,
  before: InstalledNode | undefined,
): Bundle {
  const { config, ca: caFile } = SINGLE_SERVER
  if (
    (options.tlsFrom ?? options.certificateLifetime) !== undefined ||
    (options.port ?? listener.port) !== listener.port
  )
    throw unfit(
      `this server was installed by hand, so its port and certificate are set in ${config}`,
      'omit --port, --tls-from and --certificate-lifetime',
    )
  const [certificate, key] = [readText(listener.certificate), readText(listener.key)]
  const isSelfSigned = certificateFault({ certificate, key, ca: publicPartOf(certificate) }, []) === undefined
  const ca = isSelfSigned ? publicPartOf(certificate) : (readIfExists(caFile) ?? '')
  const known = [before?.node.address, apiAddress].flatMap((one) => (one && URL.canParse(one) ? hostOf(one) : []))
  const faultAt = (host: string) => certificateFault({ certificate, key, ca }, [host])
  const host =
    options.host ?? [...known, '127.0.0.1', 'localhost'].find((one) => !faultAt(one)) ?? known[0] ?? 'localhost'
  const node = nodeAt(host, listener.port)
  const fault = faultAt(hostOf(node.address))
  if (fault !== undefined)
    throw unfit(
      `the certificate ${listener.certificate} ${fault}`,
      `pass a --host that the certificate is valid for. If a CA signed it, save the CA's certificate as ${caFile}`,
    )
  const files: Readonly<Record<string, string>> = { 'ca.pem': ca, 'node.pem': certificate, 'node.key': key }
  return bundleOf(describe(node, { tls: 'given' }), node, (name) => files[name] ?? readText(config))
}

/** The file may also hold the private key. */
function publicPartOf(pem: string): string {
  return `${/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/.exec(pem)?.[0] ?? ''}\n`
}
