/**
 * Parses and validates the `sys/audit` options of an audit device. Pure. The caller must check that the log's path is
 * allowed, because that depends on how the server was started.
 */
import { boolField } from '../logical/fields.ts'
import { invalidRequest } from '../logical/index.ts'
import type { EntryOptions } from './entry.ts'

export type DeviceTarget =
  { readonly kind: 'file'; readonly path: string; readonly mode: number | undefined } | { readonly kind: 'stdout' }

export interface DeviceSettings {
  readonly target: DeviceTarget
  readonly entries: EntryOptions
  /** Whether to enable the device without writing a test entry. */
  readonly skipTest: boolean
}

type Options = Readonly<Record<string, string>>

/**
 * Parses a device's options. As in Vault, unknown options are ignored. `log_raw` is one of them.
 * @throws {LogicalError} `invalid-request`. The message includes the option's name, never its value.
 */
export function readDeviceSettings(type: string, options: Options): DeviceSettings {
  if (type !== 'file') throw invalidRequest(`unknown backend type: ${JSON.stringify(type)}`)
  const target = readFile(options)
  if ((options['format'] ?? 'json') !== 'json') throw invalidRequest('only the json format is supported')
  return {
    target,
    entries: {
      hmacAccessor: boolField(options, 'hmac_accessor') ?? true,
      elideListResponses: boolField(options, 'elide_list_responses') ?? false,
    },
    skipTest: boolField(options, 'skip_test') ?? false,
  }
}

function readFile(options: Options): DeviceTarget {
  const path = options['file_path'] ?? options['path'] ?? ''
  if (path === '') throw invalidRequest('file_path is required')
  if (path.toLowerCase() === 'stdout') return { kind: 'stdout' }
  const { mode } = options
  if (mode !== undefined && mode !== '' && !/^0*[0-7]{1,3}$/.test(mode))
    throw invalidRequest('mode must be octal permission bits, for example 0600')
  return { kind: 'file', path, mode: mode === undefined || mode === '' ? undefined : Number.parseInt(mode, 8) }
}
