/**
 * Resolves the settings of `plenum server` from its options and configuration files. Only reads files and has no other
 * side effects.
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

export interface ServerSettings extends Pick<ServerConfig, 'leaseTtl' | 'userLockout' | 'apiAddress'> {
  readonly storage: ServerOptions['storage']
  /** Vault's name for this kind of storage. */
  readonly storageType: string
  readonly listeners: readonly Listener[]
  /** Absolute paths of the folders that audit devices may write to. */
  readonly auditFolders: readonly string[]
  /** The absolute path of the PID file. */
  readonly pidFile: string | undefined
  /** Disk space to reserve for audit logs, in bytes. */
  readonly auditReserve: number
  readonly logLevel: LogLevel
  /** If undefined, the log is text in a terminal and JSON otherwise. */
  readonly logFormat: LogFormat | undefined
}

const DEFAULT_PORT = 8200
const DEFAULT_RESERVE_MIB = 64

/**
 * Resolves the server's settings. `devTls` provides the certificate files for the `--dev` listener.
 * @throws {CommandError | ProblemsError} for invalid options, or with all the problems found in a configuration file.
 */
export function resolveServerSettings(options: ServerFlags, devTls?: DevTlsFiles): ServerSettings {
  const { auditFolder } = options
  const config = mergeConfigs((options.config ?? []).flatMap(filesOf).map(readConfigFile))
  const { storage, storageType } = resolveStorage(options, config)
  return {
    storage,
    storageType,
    listeners: resolveListeners(options, config, devTls),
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

/** Expands a folder to its `.hcl` and `.json` files, sorted by name. A file path is returned as is. */
function filesOf(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path]
  const files = readdirSync(path).filter((name) => /\.(?:hcl|json)$/.test(name))
  if (files.length > 0) return files.sort().map((name) => join(path, name))
  throw new CommandError('server-config', `no .hcl or .json files found in ${path}`, {
    hint: 'point --config to a configuration file, or to a folder that contains one',
  })
}

/** The size limit of a configuration file, in bytes. A larger file was almost certainly passed by mistake. */
const MAX_CONFIG_SIZE = 1024 * 1024

function readConfigFile(path: string): ServerConfig {
  const bytes = readBytes(path, MAX_CONFIG_SIZE)
  if (bytes.length > MAX_CONFIG_SIZE)
    throw new CommandError('server-config', `${path} is larger than 1 MB`, {
      hint: 'check that --config points to a server configuration file',
    })
  const text = decodeText({ bytes, shown: path })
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
 * Merges several configuration files. Listeners and audit folders are concatenated. For every other setting, the last
 * file wins.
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

function resolveStorage(
  { data, dev = false }: ServerFlags,
  { storage }: ServerConfig,
): Pick<ServerSettings, 'storage' | 'storageType'> {
  const memory = { storage: { kind: 'memory' }, storageType: 'inmem' } as const
  const refuse = (message: string): CommandError =>
    new CommandError('server-storage', message, {
      hint: 'pass either --data FOLDER, --config FILE, or --dev for a temporary in-memory server',
      status: 2,
    })
  if (dev) {
    if (data !== undefined) throw refuse('--data cannot be used with --dev, which runs in memory')
    if (storage?.kind === 'folder')
      throw refuse(`--dev runs in memory, but the configuration specifies storage "${storage.type}"`)
    return memory
  }
  if (data !== undefined && storage !== undefined)
    throw refuse('storage is specified twice: by --data and in the configuration')
  if (data !== undefined) return { storage: { kind: 'lmdb', folder: resolve(data) }, storageType: 'file' }
  if (storage === undefined) throw refuse('no storage is specified for the server')
  if (storage.kind === 'memory') return memory
  return { storage: { kind: 'lmdb', folder: resolve(storage.path) }, storageType: storage.type }
}

function resolveListeners(
  { port, dev = false, devListenAddress }: ServerFlags,
  { listeners }: ServerConfig,
  devTls: DevTlsFiles | undefined,
): readonly Listener[] {
  const refuse = (message: string, hint: string): CommandError =>
    new CommandError('server-listeners', message, { hint, status: 2 })
  // As in Vault, `--dev-listen-address` is ignored without --dev. Rejecting it would stop a regular server from
  // starting whenever the option's environment variable happens to be set.
  const wanted = dev && devListenAddress !== '' ? devListenAddress : undefined
  const place = wanted === undefined ? undefined : parseAddress(wanted)
  if (wanted !== undefined && place === undefined)
    throw refuse('--dev-listen-address must be HOST:PORT', 'for example 127.0.0.1:8200')
  if (port !== undefined && (place !== undefined || (!dev && listeners.length > 0))) {
    throw refuse(
      `the listen address is specified by both --port and ${place === undefined ? 'the configuration' : '--dev-listen-address'}`,
      'remove --port',
    )
  }
  const own = dev || listeners.length === 0
  const tls =
    devTls === undefined
      ? undefined
      : { certificateFile: devTls.certificateFile, keyFile: devTls.keyFile, clientCaFile: undefined }
  const first = { kind: 'tcp', host: '127.0.0.1', port: port ?? DEFAULT_PORT, ...place, tls } as const
  return [...(own ? [first] : []), ...listeners].map(withFiles)
}

/**
 * Reads the listener's certificate and key into memory. Read errors are not wrapped, since they already include the
 * file name.
 */
function withFiles(listener: ConfiguredListener): Listener {
  if (listener.kind === 'unix') return { ...listener, path: resolve(listener.path) }
  const { tls, ...rest } = listener
  if (tls === undefined) return rest
  const { certificateFile, keyFile, clientCaFile, ...how } = tls
  return {
    ...rest,
    tls: {
      ...how,
      certificate: readWithinLimit(certificateFile),
      key: readWithinLimit(keyFile),
      clientCa: clientCaFile === undefined ? undefined : readWithinLimit(clientCaFile),
    },
  }
}
