/**
 * What a cluster is made of, as `cluster.json` stores it. Every other file of the cluster's folder, keys aside, follows
 * from this, so whatever is refused here cannot be written. Files are named relative to that folder.
 */
import { z } from 'zod'
import { isLoopbackHost } from '../../base/text/index.ts'

/** The release that the files are written for, and that is fetched where none is installed. */
export const OPENBAO_VERSION = '2.7.2'

export interface ClusterNode {
  readonly name: string
  /** For clients. Nodes talk to each other on the next port. */
  readonly address: string
}

/** A key of the static seal. A node re-encrypts with the current one what the `previous` one has encrypted. */
interface SealKey {
  readonly keyId: string
  readonly keyFile: string
}

export interface ClusterDescription {
  readonly version: 1
  readonly server: 'openbao' | 'vault'
  readonly platform: 'systemd' | 'compose'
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
  /** Whether Plenum's own authority signs the nodes' certificates. */
  readonly tls: 'own' | 'given'
  readonly caFile: string
  readonly audit: readonly {
    readonly name: string
    readonly type: string
    readonly options: Readonly<Record<string, string>>
  }[]
}

/** Narrow on purpose: these texts go into HCL, units and HAProxy's file as they are. */
const address = z
  .string()
  .regex(/^https:\/\/(?:[a-z\d](?:[a-z\d.-]*[a-z\d])?|\[[a-f\d:]+\]):[1-9]\d{0,4}$/, 'must be https://HOST:PORT')
  .refine((text) => URL.canParse(text) && portOf(text) < 65_535, 'must name a host, and a port below 65535')
const word = z.string().regex(/^\w[\w-]*$/, 'may have letters, digits, - and _')

const SEAL_KEY = { keyId: word, keyFile: z.string() }

export const descriptionSchema: z.ZodType<ClusterDescription> = z.strictObject({
  version: z.literal(1),
  server: z.enum(['openbao', 'vault']),
  platform: z.enum(['systemd', 'compose']),
  nodes: z.array(z.strictObject({ name: word, address })),
  balancer: address.optional(),
  seal: z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('shamir') }),
    z.strictObject({ kind: z.literal('static'), ...SEAL_KEY, previous: z.strictObject(SEAL_KEY).optional() }),
    z.strictObject({ kind: z.literal('transit'), address, mount: word, key: word, hasCa: z.boolean() }),
  ]),
  tls: z.enum(['own', 'given']),
  caFile: z.string(),
  audit: z.array(z.strictObject({ name: word, type: word, options: z.record(word, z.string()) })),
})

export function sealKeyFile(keyId: string): string {
  return keyId === '1' ? 'seal.key' : `seal-${keyId}.key`
}

/** Without the brackets of an IPv6 address. */
export function hostOf(url: string): string {
  return new URL(url).hostname.replaceAll(/^\[|\]$/g, '')
}

export function portOf(url: string): number {
  return Number(new URL(url).port || 443)
}

export function isOnLoopback(node: Pick<ClusterNode, 'address'>): boolean {
  return isLoopbackHost(hostOf(node.address))
}

/** The names under which clients reach a node. TLS passes through the balancer, so its name is among them. */
export function namesOf({ balancer, platform }: ClusterDescription, node: ClusterNode): string[] {
  const hosts = [node.address, ...(balancer === undefined ? [] : [balancer])].map(hostOf)
  return [...new Set(platform === 'compose' ? [...hosts, node.name] : hosts)]
}

/** Why these parts do not work together, or `undefined` if they do. */
export function whyUnworkable({ server, platform, nodes, seal, balancer }: ClusterDescription): string | undefined {
  if (nodes.length !== 1 && nodes.length !== 3) return `a cluster has one node or three, not ${nodes.length}`
  if (new Set(nodes.map(({ name }) => name)).size < nodes.length) return 'two nodes have the same name'
  const places = nodes.flatMap((node) => [0, 1].map((up) => `${hostOf(node.address)}:${portOf(node.address) + up}`))
  if (balancer !== undefined) places.push(`${hostOf(balancer)}:${portOf(balancer)}`)
  const twice = places.find((place, index) => places.indexOf(place) < index)
  if (twice !== undefined) return `${twice} is needed twice: each node takes its port and the next one`
  if (nodes.some(isOnLoopback) && !nodes.every(isOnLoopback)) return 'other machines cannot reach a node on loopback'
  if (server === 'vault' && seal.kind === 'static') return 'HashiCorp Vault has no static seal'
  if (seal.kind === 'transit' && places.includes(`${hostOf(seal.address)}:${portOf(seal.address)}`))
    return 'a cluster cannot be its own transit seal'
  if (platform === 'compose' && (nodes.length > 1 || seal.kind !== 'static'))
    return 'the compose service is one OpenBao node with the static seal'
  return undefined
}
