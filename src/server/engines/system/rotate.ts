/** `sys/rotate`, `sys/rotate/config` and `sys/key-status`, and their newer aliases under `sys/rotate/keyring`. */
import { invalidRequest, type LogicalRequest, type LogicalResponse, type Route } from '../../logical/index.ts'
import { formatInstant, goDuration } from '../../logical/duration.ts'
import { boolField, durationField, intField } from '../../logical/fields.ts'
import type { KeysPort } from './host.ts'

const MIN_OPERATIONS = 1_000_000
const MAX_OPERATIONS = 3_865_470_566
/** The minimum rotation interval, in seconds. */
const MIN_ROTATION_INTERVAL = 24 * 3600

export function rotateRoutes(keys: KeysPort): Route[] {
  return [
    {
      pattern: /key-status/,
      about: 'Returns information about the active encryption key.',
      fields: {},
      operations: {
        read: () => {
          const { term, installed, encryptions } = keys.active()
          return { kind: 'data', data: { term, install_time: formatInstant(installed), encryptions } }
        },
      },
    },
    {
      pattern: /rotate(?:\/keyring)?/,
      about: 'Rotates the encryption key. Data encrypted with older keys stays readable.',
      fields: {},
      operations: {
        update: async () => {
          await keys.rotate()
          return { kind: 'none' }
        },
      },
    },
    {
      pattern: /rotate\/(?:keyring\/)?config/,
      about: 'Configures automatic rotation of the encryption key.',
      fields: {
        enabled: { type: 'bool', about: 'Whether automatic rotation is enabled.' },
        max_operations: { type: 'int', about: 'Number of encryptions after which the key is rotated.' },
        interval: { type: 'duration', about: 'Time after which the key is rotated. 0 turns off time-based rotation.' },
      },
      operations: { read: () => readConfig(keys), update: (request) => writeConfig(keys, request) },
    },
  ]
}

function readConfig(keys: KeysPort): LogicalResponse {
  const { enabled, maxOperations, interval } = keys.rotation()
  return {
    kind: 'data',
    // As in Vault, `interval` is the number 0 if unset, and otherwise a Go duration string.
    data: { enabled, max_operations: maxOperations, interval: interval === 0 ? 0 : goDuration(interval / 1000) },
  }
}

async function writeConfig(keys: KeysPort, { data }: LogicalRequest): Promise<LogicalResponse> {
  const now = keys.rotation()
  const maxOperations = intField(data, 'max_operations') ?? now.maxOperations
  const interval = durationField(data, 'interval') ?? now.interval / 1000
  const enabled = boolField(data, 'enabled') ?? now.enabled
  if (interval !== 0 && interval < MIN_ROTATION_INTERVAL)
    throw invalidRequest(`interval must be greater or equal to ${goDuration(MIN_ROTATION_INTERVAL)}`)
  if (maxOperations < MIN_OPERATIONS || maxOperations > MAX_OPERATIONS)
    throw invalidRequest(`max_operations must be in the range [${MIN_OPERATIONS},${MAX_OPERATIONS}]`)
  await keys.setRotation({ enabled, maxOperations, interval: interval * 1000 })
  return { kind: 'none' }
}
