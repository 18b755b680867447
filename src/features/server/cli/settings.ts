/**
 * Makes the settings of `plenum server` from its options and its configuration files. Reads files, but starts nothing
 * and writes nothing.
 */
import { readdirSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import {
  type ConfiguredListener,
  type Listener,
  type LogFormat,
  type LogLevel,
  mergeUserLockouts,
  parseAddress,
  readServerConfig,
  type ServerConfig,
  type ServerOptions,
} from '../../../server/index.ts'
import { decodeText, readBytes, readWithinLimit } from '../../../base/text/index.ts'
import { CommandError, ProblemsError } from '../../../base/findings/failure.ts'
import type { DevTls } from './dev-tls.ts'
import type { ServerFlags } from './options.ts'

export type DevTlsFiles = Pick<DevTls, 'certificateFile' | 'keyFile'>

export interface Serving extends Pick<ServerConfig, 'leaseTtl' | 'userLockout' | 'apiAddress'> {
  readonly storage: ServerOptions['storage']
  /** Vault's name for this kind of storage. */
  readonly storageType: string
  readonly listeners: readonly Listener[]
  /** Absolute. */
  readonly auditFolders: readonly string[]
  /** Absolute. */
  readonly pidFile: string | undefined
  /** Bytes of disk that are to stay free for audit logs. */
  readonly auditReserve: number
  readonly logLevel: LogLevel
  /** Undefined if nobody has chosen a format: then a terminal gets text, and everything else JSON. */
  readonly logFormat: LogFormat | undefined
}

const DEFAULT_PORT = 8200
const DEFAULT_RESERVE_MIB = 64

/**
 * `devTls` has the certificate files for the listener of `--dev`.
 * @throws {CommandError | ProblemsError} for a wrong call, or with everything that is wrong in a configuration.
 */
export function settleServing(options: ServerFlags, devTls?: DevTlsFiles): Serving {
  const { auditFolder } = options
  const config = mergeConfigs((options.config ?? []).flatMap(filesOf).map(readConfigFile))
  const { storage, storageType } = settleStorage(options, config)
  return {
    storage,
    storageType,
    listeners: settleListeners(options, config, devTls),
    auditFolders: [...config.auditFolders, ...(auditFolder === undefined ? [] : [auditFolder])].map((one) =>
      resolve(one),
    ),
    leaseTtl: config.leaseTtl,
    userLockout: config.userLockout,
    apiAddress: config.apiAddress,
    pidFile: config.pidFile === undefined ? undefined : resolve(config.pidFile),
    auditReserve: (options.auditReserve ?? config.auditReserve ?? DEFAULT_RESERVE_MIB) * 1024 ** 2,
    logLevel: options.logLevel ?? config.logLevel ?? 'info',
    logFormat: options.logFormat ?? config.logFormat,
  }
}

/** A folder stands for its `.hcl` and `.json` files, in the order of their names. */
function filesOf(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path]
  const files = readdirSync(path).filter((name) => /\.(?:hcl|json)$/.test(name))
  if (files.length > 0) return files.sort().map((name) => join(path, name))
  throw new CommandError('server-config', `${path} holds no .hcl or .json file`, {
    hint: 'name a configuration file, or a folder of them',
  })
}

/** In bytes. A larger file is no configuration, but given by mistake. */
const MAX_CONFIG_SIZE = 1024 * 1024

function readConfigFile(path: string): ServerConfig {
  const bytes = readBytes(path, MAX_CONFIG_SIZE)
  if (bytes.length > MAX_CONFIG_SIZE)
    throw new CommandError('server-config', `${path} is larger than 1 MB`, { hint: 'is this the configuration?' })
  const { text, badLines } = decodeText({ bytes })
  const [badLine] = badLines
  if (badLine !== undefined)
    throw new CommandError('server-config', `${path}:${badLine}: this line is not UTF-8`, {
      hint: 'save the file as UTF-8; otherwise a path in it would name another folder',
    })
  const read = readServerConfig(text)
  if (read.kind === 'config') return read.config
  throw new ProblemsError(
    read.problems.map(({ line, column, message }) => ({
      code: 'server-config',
      message: `${path}:${line}:${column}: ${message}`,
      hint: undefined,
    })),
  )
}

/**
 * Combines several files: the listeners and audit folders of all of them count, and of every other setting the last
 * one.
 */
function mergeConfigs(configs: readonly ServerConfig[]): ServerConfig {
  const last = <T>(pick: (config: ServerConfig) => T | undefined): T | undefined =>
    configs.map(pick).findLast((value) => value !== undefined)
  const leaseTtl = { default: last((one) => one.leaseTtl.default), max: last((one) => one.leaseTtl.max) }
  return {
    storage: last(({ storage }) => storage),
    listeners: configs.flatMap(({ listeners }) => listeners),
    apiAddress: last(({ apiAddress }) => apiAddress),
    pidFile: last(({ pidFile }) => pidFile),
    logLevel: last(({ logLevel }) => logLevel),
    logFormat: last(({ logFormat }) => logFormat),
    leaseTtl,
    userLockout: mergeUserLockouts(configs.map(({ userLockout }) => userLockout)),
    auditFolders: configs.flatMap(({ auditFolders }) => auditFolders),
    auditReserve: last(({ auditReserve }) => auditReserve),
  }
}

function settleStorage(
  { data, dev = false }: ServerFlags,
  { storage }: ServerConfig,
): Pick<Serving, 'storage' | 'storageType'> {
  const memory = { storage: { kind: 'memory' }, storageType: 'inmem' } as const
  const refuse = (message: string): CommandError =>
    new CommandError('server-storage', message, {
      hint: 'plenum server --data FOLDER, plenum server --config FILE, or plenum server --dev to try something out',
      status: 2,
    })
  if (dev) {
    if (data !== undefined) throw refuse('--dev keeps nothing and accepts no --data')
    if (storage?.kind === 'folder')
      throw refuse(`--dev keeps nothing, and the configuration says storage "${storage.type}"`)
    return memory
  }
  if (data !== undefined && storage !== undefined)
    throw refuse('the store has two places: --data and the configuration')
  if (data !== undefined) return { storage: { kind: 'lmdb', folder: resolve(data) }, storageType: 'file' }
  if (storage === undefined) throw refuse('the server has no place for its store')
  if (storage.kind === 'memory') return memory
  return { storage: { kind: 'lmdb', folder: resolve(storage.path) }, storageType: storage.type }
}

function settleListeners(
  { port, dev = false, devListenAddress }: ServerFlags,
  { listeners }: ServerConfig,
  devTls: DevTlsFiles | undefined,
): readonly Listener[] {
  const refuse = (message: string, hint: string): CommandError =>
    new CommandError('server-listeners', message, { hint, status: 2 })
  // Without --dev, `--dev-listen-address` is ignored, as in Vault: its environment variable may be set for servers of
  // both kinds.
  const wanted = dev && devListenAddress !== '' ? devListenAddress : undefined
  const place = wanted === undefined ? undefined : parseAddress(wanted)
  if (wanted !== undefined && place === undefined)
    throw refuse('--dev-listen-address must be HOST:PORT', 'for example 127.0.0.1:8200')
  if (port !== undefined && (place !== undefined || (!dev && listeners.length > 0))) {
    throw refuse(
      `the listen address is given twice: --port and ${place === undefined ? 'the configuration' : '--dev-listen-address'}`,
      'leave --port out',
    )
  }
  const own = dev || listeners.length === 0
  const tls =
    devTls === undefined
      ? undefined
      : { certificateFile: devTls.certificateFile, keyFile: devTls.keyFile, clientAuthorityFile: undefined }
  const first = { kind: 'tcp', host: '127.0.0.1', port: port ?? DEFAULT_PORT, ...place, tls } as const
  return [...(own ? [first] : []), ...listeners].map(withFiles)
}

/** Reads the listener's certificate and key into memory. If that fails, the system's own error names the file. */
function withFiles(listener: ConfiguredListener): Listener {
  if (listener.kind === 'unix') return { ...listener, path: resolve(listener.path) }
  const { tls, ...rest } = listener
  if (tls === undefined) return rest
  const { certificateFile, keyFile, clientAuthorityFile, ...how } = tls
  return {
    ...rest,
    tls: {
      ...how,
      certificate: readWithinLimit(certificateFile),
      key: readWithinLimit(keyFile),
      clientAuthority: clientAuthorityFile === undefined ? undefined : readWithinLimit(clientAuthorityFile),
    },
  }
}
