/**
 * The format of `cluster.json`, which describes a cluster. The cluster's configuration files are generated from
 * `cluster.json`, so they need no validation of their own. Key files are created separately. File paths are relative to
 * the cluster's folder.
 */
import * as z from 'zod'
import { isLoopbackHost } from '../../base/text/index.ts'
import { CERTIFICATE_SECONDS } from './certificate-lifetime.ts'

export interface ClusterNode {
  readonly name: string
  /**
   * The address for clients. Nodes talk to each other on the next higher port, for example 8201 if clients use 8200.
   */
  readonly address: string
}

/**
 * A key of the static seal. Nodes use the current key to re-encrypt data that was encrypted with the `previous` key.
 */
interface SealKey {
  readonly keyId: string
  readonly keyFile: string
}

export type RaftServer = 'openbao' | 'vault'

export interface ClusterDescription {
  readonly version: 1
  readonly server: RaftServer
  readonly platform: 'systemd' | 'compose'
  /**
   * The Compose project's name, which is also the prefix of its volumes. Absent in folders from older releases, where
   * Compose uses the folder's name.
   */
  readonly project?: string | undefined
  readonly nodes: readonly ClusterNode[]
  readonly balancer?: string | undefined
  readonly seal:
    | { readonly kind: 'shamir' }
    | (SealKey & { readonly kind: 'static'; readonly previous?: SealKey | undefined })
    | {
        readonly kind: 'transit'
        readonly address: string
        readonly mount: string
        readonly key: string
        readonly hasCa: boolean
      }
  /** `own` if Plenum's CA signs the nodes' certificates, `given` if the user supplies them. */
  readonly tls: 'own' | 'given'
  /** The lifetime of the certificates that Plenum issues. Default: 365 days. */
  readonly certificateSeconds?: number | undefined
  readonly caFile: string
  readonly audit: readonly {
    readonly name: string
    readonly type: string
    readonly options: Readonly<Record<string, string>>
  }[]
}

/**
 * These patterns are deliberately strict, because the values are written unescaped into HCL, systemd units and
 * haproxy.cfg.
 */
const address = z
  .string()
  .regex(/^https:\/\/(?:[a-z\d](?:[a-z\d.-]*[a-z\d])?|\[[a-f\d:]+\]):[1-9]\d{0,4}$/, 'must be https://HOST:PORT')
  .refine((text) => URL.canParse(text) && portOf(text) < 65_535, 'must have a valid host and a port below 65535')
const word = z.string().regex(/^\w[\w-]*$/, 'must contain only letters, digits, - and _')

const SEAL_KEY = { keyId: word, keyFile: z.string() }

export const descriptionSchema: z.ZodType<ClusterDescription> = z.strictObject({
  version: z.literal(1),
  server: z.enum(['openbao', 'vault']),
  platform: z.enum(['systemd', 'compose']),
  project: z
    .string()
    .regex(/^[a-z\d][a-z\d_-]*$/, 'must contain only lowercase letters, digits, - and _')
    .optional(),
  nodes: z.array(z.strictObject({ name: word, address })),
  balancer: address.optional(),
  seal: z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('shamir') }),
    z.strictObject({ kind: z.literal('static'), ...SEAL_KEY, previous: z.strictObject(SEAL_KEY).optional() }),
    z.strictObject({ kind: z.literal('transit'), address, mount: word, key: word, hasCa: z.boolean() }),
  ]),
  tls: z.enum(['own', 'given']),
  certificateSeconds: z.int().min(CERTIFICATE_SECONDS.min).max(CERTIFICATE_SECONDS.max).optional(),
  caFile: z.string(),
  audit: z.array(z.strictObject({ name: word, type: word, options: z.record(word, z.string()) })),
})

export function sealKeyFile(keyId: string): string {
  return keyId === '1' ? 'seal.key' : `seal-${keyId}.key`
}

/** Returns the URL's host name, without the brackets of an IPv6 address. */
export function hostOf(url: string): string {
  return new URL(url).hostname.replaceAll(/^\[|\]$/g, '')
}

export function portOf(url: string): number {
  return Number(new URL(url).port || 443)
}

export function isOnLoopback(node: Pick<ClusterNode, 'address'>): boolean {
  return isLoopbackHost(hostOf(node.address))
}

/**
 * Returns the host names that clients use to reach a node. They include the load balancer's name, because the load
 * balancer passes TLS connections through to the nodes.
 */
export function namesOf({ balancer, platform }: ClusterDescription, node: ClusterNode): string[] {
  const hosts = [node.address, ...(balancer === undefined ? [] : [balancer])].map(hostOf)
  return [...new Set(platform === 'compose' ? [...hosts, node.name] : hosts)]
}

/** Returns the reason why the description is invalid, or `undefined` if it is valid. */
export function descriptionProblem({
  server,
  platform,
  nodes,
  seal,
  balancer,
}: ClusterDescription): string | undefined {
  if (nodes.length !== 1 && nodes.length !== 3) return `a cluster must have 1 or 3 nodes, not ${nodes.length}`
  if (new Set(nodes.map(({ name }) => name)).size < nodes.length) return 'two nodes have the same name'
  const places = nodes.flatMap((node) => [0, 1].map((up) => `${hostOf(node.address)}:${portOf(node.address) + up}`))
  if (balancer !== undefined) places.push(`${hostOf(balancer)}:${portOf(balancer)}`)
  const twice = places.find((place, index) => places.indexOf(place) < index)
  if (twice !== undefined)
    return `port conflict at ${twice}: each node needs two consecutive ports, such as 8200 and 8201`
  if (nodes.some(isOnLoopback) && !nodes.every(isOnLoopback))
    return 'cannot mix loopback and non-loopback node addresses: other machines cannot reach a node on loopback'
  if (server === 'vault' && seal.kind === 'static') return 'HashiCorp Vault does not support the static seal'
  if (seal.kind === 'transit' && places.includes(`${hostOf(seal.address)}:${portOf(seal.address)}`))
    return 'the transit seal must use a server outside this cluster'
  if (platform === 'compose' && (nodes.length > 1 || seal.kind !== 'static'))
    return 'a compose cluster must be a single OpenBao node with the static seal'
  return undefined
}
