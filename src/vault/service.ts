/**
 * Keeps a service's secrets in memory, and reads them again from time to time.
 *
 * Invariant: they are replaced all together or not at all. When a reading fails, the one before it stays.
 */
import { setMaxListeners } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import { mapBounded } from '../base/concurrency/index.ts'
import { exactJsonText, type Sensitive, sensitive } from '../base/sensitive/index.ts'
import type { VaultClient } from './client.ts'
import { VaultError, VaultUsageError } from './errors.ts'
import { inMount, readSecret } from './kv2.ts'
import { readServiceFile, serviceClient, type ServiceFile } from './service-folder.ts'
import { revokeSelf } from './token.ts'

export interface ServiceOptions {
  /** The project's credential folder. Default: PLENUM_CREDENTIALS. */
  readonly credentials?: string | undefined
  /** Default: all that the folder names. */
  readonly secrets?: readonly string[] | undefined
  /** The pause between two readings. 0: read once. Default 30,000. */
  readonly refreshMs?: number | undefined
  /** Gets the names of the secrets that have changed, once `get` returns their new values. If it fails, it gets them again. */
  readonly onChange?: ((secrets: readonly string[]) => void | Promise<void>) | undefined
  /** Is told when a later reading, `onChange` or the logout fails. Default: a warning of the process. */
  readonly onError?: ((error: Error) => void) | undefined
  /** Is called when a reading succeeds after one or more have failed. */
  readonly onRecovery?: (() => void) | undefined
  /** Default: the variables of the process. */
  readonly env?: NodeJS.ProcessEnv | undefined
}

export interface ServiceField {
  readonly secret: string
  readonly field: string
  /** What is no string in Vault is JSON here. */
  readonly value: Sensitive<string>
  /** The value is the base64 of a file's bytes. */
  readonly isBinary: boolean
}

export interface ServiceSecrets {
  /** Answers from memory. Throws 'vault-path' if there is no such field. */
  get(secret: string, field: string): string
  fields(): readonly ServiceField[]
  /** Stops reading and revokes the token. The values stay. */
  close(): Promise<void>
}

const LOGOUT_MS = 2000
/** Node's timers fire at once for anything longer. */
const MAX_PAUSE_MS = 2 ** 31 - 1

/** Logs in and reads every secret, or throws. It keeps no process alive. @throws {VaultError | VaultUsageError} */
export async function openSecrets(options: ServiceOptions = {}): Promise<ServiceSecrets> {
  const { env = process.env } = options
  const folder = options.credentials ?? env['PLENUM_CREDENTIALS']
  if (!folder)
    throw new VaultUsageError(
      'vault-setting',
      'credentials',
      "name the project's credential folder in credentials or PLENUM_CREDENTIALS",
    )
  const client = await serviceClient(folder, env)
  return followSecrets({ client, describe: () => readServiceFile(folder), ownsToken: true }, options)
}

export type FollowOptions = Omit<ServiceOptions, 'credentials' | 'env'>

interface SecretSource {
  /** Closed with the secrets. */
  readonly client: VaultClient
  /** Called before each reading. */
  readonly describe: () => Pick<ServiceFile, 'mount' | 'path' | 'secrets' | 'binary'>
  /** Whether to revoke the client's token at the end. */
  readonly ownsToken: boolean
}

/** `openSecrets` with any login. @throws {VaultError | VaultUsageError} */
export async function followSecrets(source: SecretSource, options: FollowOptions): Promise<ServiceSecrets> {
  const { client } = source
  const { refreshMs = 30_000, onChange, onRecovery, onError = (error) => process.emitWarning(error) } = options
  const report = (error: unknown) => onError(error instanceof Error ? error : new Error(String(error)))
  const reading = new AbortController()
  setMaxListeners(0, reading.signal)
  const read = () => readAll(source, options.secrets, reading.signal)
  let held = await read().catch(async (error: unknown) => {
    await client.close()
    throw error
  })
  let closing: Promise<void> | undefined
  const isOpen = () => closing === undefined
  const untold = new Set<string>()
  let isFailing = false
  const refresh = async () => {
    await wait(Math.min(refreshMs, MAX_PAUSE_MS), undefined, { ref: false })
    if (!isOpen()) return
    const fresh = await read()
    for (const name of [...notIn(held, fresh), ...notIn(fresh, held)]) untold.add(name)
    held = fresh
    if (untold.size > 0 && isOpen()) await onChange?.([...untold])
    untold.clear()
    if (isFailing && isOpen()) onRecovery?.()
    isFailing = false
  }
  const follow = async () => {
    while (isOpen())
      await refresh().catch((error: unknown) => {
        isFailing = true
        if (isOpen()) report(error)
      })
  }
  const leave = async () => {
    reading.abort()
    if (source.ownsToken) await revokeSelf(client, AbortSignal.timeout(LOGOUT_MS)).catch(report)
    await client.close()
  }
  if (refreshMs > 0) void follow()
  return {
    fields: () => held,
    get(secret, field) {
      const found = held.find((one) => one.secret === secret && one.field === field)
      if (found !== undefined) return found.value.reveal()
      throw new VaultUsageError('vault-path', secret, `this service has no secret ${secret} with a field ${field}`)
    },
    close: () => (closing ??= leave()),
  }
}

async function readAll(
  { client, describe }: SecretSource,
  only: ServiceOptions['secrets'],
  signal: AbortSignal,
): Promise<ServiceField[]> {
  const { mount, path, secrets, binary } = describe()
  const fields = await mapBounded([...new Set(only ?? secrets)], client.pace, async (secret) => {
    const place = `${path}/${secret}`
    const read = await readSecret(client, mount, place, { exactNumbers: true, signal })
    if (read.kind !== 'found') {
      const call = { method: 'GET', path: inMount(mount, 'data', place), address: client.address } as const
      throw new VaultError(
        'vault-no-field',
        `${mount}/${place} is ${read.kind}; \`plenum plan\` shows what Vault lacks`,
        call,
      )
    }
    return Object.entries(read.data.reveal()).map(([field, value]) => ({
      secret,
      field,
      value: sensitive(typeof value === 'string' ? value : exactJsonText(value)),
      isBinary: binary.includes(`${secret}.${field}`),
    }))
  })
  return fields.flat()
}

/** The secrets of those `fields` that `others` do not have with the same value. */
function notIn(others: readonly ServiceField[], fields: readonly ServiceField[]): string[] {
  const whole = (one: ServiceField) => JSON.stringify({ ...one, value: one.value.reveal() })
  const known = new Set(others.map(whole))
  return fields.filter((one) => !known.has(whole(one))).map(({ secret }) => secret)
}
