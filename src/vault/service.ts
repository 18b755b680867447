/**
 * Caches a service's secrets in memory and refreshes them periodically.
 *
 * Invariant: all secrets are replaced atomically. If a refresh fails, the previous values stay in use.
 */
import { setMaxListeners } from 'node:events'
import { setTimeout as wait } from 'node:timers/promises'
import { mapBounded } from '../base/concurrency/index.ts'
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import type { VaultClient } from './client.ts'
import { VaultError, VaultUsageError } from './errors.ts'
import { inMount, readSecret } from './kv2.ts'
import { readServiceFile, serviceClient, type ServiceFile } from './service-folder.ts'
import { revokeSelf } from './token.ts'
import { type ListedVariable, textAtKeys } from './listed-variables.ts'
import { plenum } from '../base/findings/command-line.ts'

export interface ServiceOptions {
  /** The project's credential folder. Default: PLENUM_CREDENTIALS. */
  readonly credentials?: string | undefined
  /** The secrets to read. Default: all secrets listed in the credential folder. */
  readonly secrets?: readonly string[] | undefined
  /** The delay between refreshes in ms. 0 disables refreshing. Default 30,000. */
  readonly refreshMs?: number | undefined
  /**
   * Called with the names of the secrets that changed. By then, `get` already returns the new values. If the callback
   * fails, it is called again after the next refresh.
   */
  readonly onChange?: ((secrets: readonly string[]) => void | Promise<void>) | undefined
  /** Called when a refresh, `onChange` or the logout fails. Default: emits a process warning. */
  readonly onError?: ((error: Error) => void) | undefined
  /** Called when a refresh succeeds after one or more failures. */
  readonly onRecovery?: (() => void) | undefined
  /** The environment variables to use. Default: `process.env`. */
  readonly env?: NodeJS.ProcessEnv | undefined
}

export interface ServiceField {
  readonly secret: string
  readonly field: string
  /** The field's value. Non-string values are serialized as JSON. */
  readonly value: Sensitive<string>
  /** Whether the value is base64-encoded binary data. */
  readonly isBinary: boolean
  /** Set if the project lists the field under `env_vars`. For a connection or variable, `secret` is its path. */
  readonly listed?: Pick<ListedVariable, 'name' | 'isFile'>
}

export interface ServiceSecrets {
  /** Returns a field's cached value. Throws 'vault-path' if the field does not exist. */
  get(secret: string, field: string): string
  fields(): readonly ServiceField[]
  /** Stops refreshing and revokes the token. The cached values remain available. */
  close(): Promise<void>
}

const LOGOUT_MS = 2000
/** The longest delay that Node's timers support. With a longer delay, a timer fires immediately. */
const MAX_PAUSE_MS = 2 ** 31 - 1

/**
 * Logs in and reads all secrets, and throws if any cannot be read. The secrets are then refreshed on a timer, which
 * does not keep the process alive.
 * @throws {VaultError | VaultUsageError}
 */
export async function openSecrets(options: ServiceOptions = {}): Promise<ServiceSecrets> {
  const { env = process.env } = options
  const folder = options.credentials ?? env['PLENUM_CREDENTIALS']
  if (!folder)
    throw new VaultUsageError(
      'vault-setting',
      'credentials',
      "no credential folder specified: set the credentials option or PLENUM_CREDENTIALS to the project's credential folder",
    )
  return followFolder(folder, () => readServiceFile(folder), options)
}

/**
 * Like `openSecrets`, but the `describe` callback decides which secrets to read. `openSecrets` takes that list from
 * `service.json`.
 */
export async function followFolder(
  folder: string,
  describe: SecretSource['describe'],
  options: ServiceOptions,
): Promise<ServiceSecrets> {
  const client = await serviceClient(folder, options.env ?? process.env)
  return followSecrets({ client, describe, ownsToken: true }, options)
}

export type FollowOptions = Omit<ServiceOptions, 'credentials' | 'env'> & {
  /** Decides whether to go on without a listed variable that has no value. Default: the read fails. */
  readonly mayLack?: ((variable: ListedVariable) => boolean) | undefined
}

interface SecretSource {
  /** The client to read with. It is closed when `ServiceSecrets.close` is called. */
  readonly client: VaultClient
  /** Returns which secrets to read. Called before each refresh. */
  readonly describe: () => Pick<ServiceFile, 'mount' | 'path' | 'secrets' | 'binary' | 'envVars'>
  /** Whether to revoke the client's token on close. */
  readonly ownsToken: boolean
}

/**
 * Like `openSecrets`, but uses an existing client, so it works with any auth method.
 * @throws {VaultError | VaultUsageError}
 */
export async function followSecrets(source: SecretSource, options: FollowOptions): Promise<ServiceSecrets> {
  const { client } = source
  const { refreshMs = 30_000, onChange, onRecovery, onError = (error) => process.emitWarning(error) } = options
  const report = (error: unknown) => onError(error instanceof Error ? error : new Error(String(error)))
  const reading = new AbortController()
  setMaxListeners(0, reading.signal)
  const read = () => readServiceFields(source, options.secrets, reading.signal, options.mayLack)
  let held = await read().catch(async (error: unknown) => {
    await client.close()
    throw error
  })
  let closing: Promise<void> | undefined
  const isOpen = () => closing === undefined
  const unreported = new Set<string>()
  let isFailing = false
  const refresh = async () => {
    await wait(Math.min(refreshMs, MAX_PAUSE_MS), undefined, { ref: false })
    if (!isOpen()) return
    const fresh = await read()
    for (const name of [...changedSecretNames(held, fresh), ...changedSecretNames(fresh, held)]) unreported.add(name)
    held = fresh
    if (unreported.size > 0 && isOpen()) await onChange?.([...unreported])
    unreported.clear()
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
      throw new VaultUsageError(
        'vault-path',
        secret,
        `this service has no secret ${secret} with a field named ${field}`,
      )
    },
    close: () => (closing ??= leave()),
  }
}

/** @throws {VaultError} */
export async function readServiceFields(
  { client, describe }: Omit<SecretSource, 'ownsToken'>,
  only: ServiceOptions['secrets'],
  signal: AbortSignal,
  mayLack: FollowOptions['mayLack'] = () => false,
): Promise<ServiceField[]> {
  const { mount, path, secrets, binary, envVars = [] } = describe()
  const own = (only ?? secrets).map((secret) => `${path}/${secret}`)
  const paths = new Set([...own, ...(only === undefined ? envVars.map((one) => one.path) : [])])
  const byPath = Map.groupBy(envVars, (one) => one.path)
  const fields = await mapBounded([...paths], client.pace, async (secretPath) => {
    const lacks = (what: string): VaultError => {
      const call = { method: 'GET', path: inMount(mount, 'data', secretPath), address: client.address } as const
      return new VaultError('vault-no-field', `${mount}/${secretPath} ${what}`, call)
    }
    const read = await readSecret(client, mount, secretPath, { exactNumbers: true, signal })
    const wanted = byPath.get(secretPath) ?? []
    if (read.kind !== 'found' && wanted.length > 0 && wanted.every(mayLack)) return []
    const [first] = own.includes(secretPath) ? [] : wanted
    const advice = first
      ? `set it with ${plenum(`set ${first.name}`)}`
      : `run ${plenum('plan')} to see what is missing from Vault`
    if (read.kind !== 'found') throw lacks(`is ${read.kind}; ${advice}`)
    const isOwn = own.includes(secretPath)
    const secret = secretPath.startsWith(`${path}/`) ? secretPath.slice(path.length + 1) : secretPath
    const fieldOf = (field: string, value: Sensitive<string>): ServiceField => ({
      secret,
      field,
      value,
      isBinary: binary.includes(`${secret}.${field}`),
    })
    const listed = wanted.flatMap((one) => {
      const { name, keys, isFile } = one
      const value = textAtKeys(read.data, keys)
      if (value !== undefined) return { ...fieldOf(keys.join('.'), value), listed: { name, isFile } }
      if (mayLack(one)) return []
      throw lacks(`has no field ${keys.join('.')} for ${name}; set it with ${plenum(`set ${name}`)}`)
    })
    const others = Object.entries(isOwn ? read.data.reveal() : {})
      .filter(([field]) => !listed.some((one) => one.field === field))
      .map(([field, value]) => fieldOf(field, sensitive(typeof value === 'string' ? value : JSON.stringify(value))))
    return [...listed, ...others]
  })
  return fields.flat()
}

/** Returns the names of the secrets that have a new or changed field in `fields`, compared with `others`. */
function changedSecretNames(others: readonly ServiceField[], fields: readonly ServiceField[]): string[] {
  const whole = (one: ServiceField) => JSON.stringify({ ...one, value: one.value.reveal() })
  const known = new Set(others.map(whole))
  return fields.filter((one) => !known.has(whole(one))).map(({ secret }) => secret)
}
