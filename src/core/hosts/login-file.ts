/** The file with a host's login, and with everything else that renewal needs on a machine without plenum.yaml. */
import * as z from 'zod'
import { CommandError } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import { Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'
import { HOST_NAME, HOST_PURPOSES, type HostName } from '../../hub/access/host-roles.ts'

export interface HostVault {
  readonly addresses: readonly [string, ...string[]]
  readonly namespace?: string | undefined
  /** In PEM format. */
  readonly caCert?: string | undefined
  readonly tlsServerName?: string | undefined
}

export interface HostRole {
  /** The role's name in Vault. */
  readonly name: string
  readonly short: string
}

/** A secret ID of one of the host's roles. It is recorded before Vault learns it, so a crash cannot lose it. */
export interface TrackedSecretId {
  /** The role's name in Vault. */
  readonly role: string
  readonly secretId: Sensitive<string>
  /** `new`: not yet in the role's folder. `destroyed`: remembered, because a restore of Vault could revive it. */
  readonly state: 'new' | 'held' | 'replaced' | 'destroyed'
  /** When its replacement was delivered, in Unix ms by this machine's clock. */
  readonly replacedAt?: number | undefined
}

/** A secret ID that an earlier login of this host issued. */
export interface InheritedSecretId {
  readonly role: string
  readonly accessor: string
  readonly replacedAt?: number | undefined
}

/** What Airflow's role reads. The host lists the folders itself, so a new entry needs no invitation. */
export interface HostLookups {
  readonly folders: readonly { readonly kind: 'connection' | 'variable'; readonly folder: string }[]
  readonly listed: readonly { readonly kind: 'option' | 'env'; readonly id: string }[]
  /** The paths of the lists that name Airflow's environment variables. Default: none. */
  readonly lists?: readonly string[] | undefined
}

export interface HostLogin extends HostName {
  readonly hub: string
  readonly environment: string
  readonly vault: HostVault
  readonly clusterId?: string | undefined
  /** The hub's KV mount. */
  readonly mount: string
  readonly roles: readonly HostRole[]
  /** Absent if the host runs no Airflow, or was invited by an earlier release. */
  readonly lookups?: HostLookups | undefined
  readonly lifetimeMs: number
  readonly roleId: string
  readonly secretId: Sensitive<string>
  /** The login's previous secret ID, which is the valid one after a restore of Vault from an older backup. */
  readonly previousSecretId?: Sensitive<string> | undefined
  readonly tracked: readonly TrackedSecretId[]
  readonly inherited: readonly InheritedSecretId[]
}

const NAME = z.string().regex(/^\w[\w.-]*$/)
const SECRET = z.string().min(1).transform(sensitive)
const ADDRESS = z.url({ protocol: /^https?$/ })

export const HOST_VAULT: z.ZodType<HostVault> = z.object({
  addresses: z.tuple([ADDRESS], ADDRESS),
  namespace: z.string().optional(),
  caCert: z.string().optional(),
  tlsServerName: z.string().optional(),
})

/** The fields that also become parts of file and unit names. */
export const HOST_IDENTITY: z.ZodType<Pick<HostLogin, 'hub' | 'environment' | 'purpose' | 'host'>> = z.object({
  hub: NAME,
  environment: NAME,
  purpose: z.enum(HOST_PURPOSES),
  host: z.string().regex(HOST_NAME),
})

export const HOST_ROLES: z.ZodType<HostRole[]> = z.array(z.object({ name: NAME, short: NAME }))

export const HOST_LOOKUPS: z.ZodType<HostLookups> = z.object({
  folders: z.array(z.object({ kind: z.enum(['connection', 'variable']), folder: z.string() })),
  listed: z.array(z.object({ kind: z.enum(['option', 'env']), id: z.string() })),
  lists: z.array(z.string()).optional(),
})

const STORED = z.intersection(
  HOST_IDENTITY,
  z.object({
    version: z.literal(1),
    vault: HOST_VAULT,
    clusterId: z.string().optional(),
    mount: z.string(),
    roles: HOST_ROLES,
    lookups: HOST_LOOKUPS.optional(),
    lifetimeMs: z.number().positive(),
    roleId: z.string(),
    secretId: SECRET,
    previousSecretId: SECRET.optional(),
    tracked: z.array(
      z.object({
        role: NAME,
        secretId: SECRET,
        state: z.enum(['new', 'held', 'replaced', 'destroyed']),
        replacedAt: z.number().optional(),
      }),
    ),
    inherited: z.array(z.object({ role: NAME, accessor: z.string(), replacedAt: z.number().optional() })),
  }),
)

export function hostLoginText(login: HostLogin): Sensitive<string> {
  const revealed = function (this: Record<string, unknown>, key: string, value: unknown): unknown {
    // `value` has been through `toJSON`, which hides a secret.
    const original = this[key]
    return original instanceof Sensitive ? original.reveal() : value
  }
  return sensitive(`${JSON.stringify({ version: 1, ...login }, revealed, 2)}\n`)
}

export function parseHostLogin(text: string): HostLogin | undefined {
  return STORED.safeParse(parseRecord(text)).data
}

/** @throws {CommandError}, or a system error if the file cannot be read */
export function readHostLogin(file: string): HostLogin {
  const login = parseHostLogin(readStoredFile(file, MAX_RECORD_SIZE).toString())
  if (login !== undefined) return login
  throw new CommandError('host-login', `${file} is damaged or was written by a newer version of Plenum`, {
    hint: 'upgrade Plenum, or delete the file and invite this host again',
  })
}
