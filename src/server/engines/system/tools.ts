/** `sys/tools`: generates random bytes and hashes for clients that cannot do so themselves. */
import {
  invalidRequest,
  type JsonObject,
  type LogicalRequest,
  type LogicalResponse,
  type PathParameters,
  type Route,
} from '../../logical/index.ts'
import { intField, stringField } from '../../logical/fields.ts'
import type { ToolsPort } from './host.ts'

const DEFAULT_BYTES = 32
const MAX_BYTES = 128 * 1024

/** Maps Vault's algorithm names to Node's. */
const DIGESTS: ReadonlyMap<string, string> = new Map([
  ['sha2-224', 'sha224'],
  ['sha2-256', 'sha256'],
  ['sha2-384', 'sha384'],
  ['sha2-512', 'sha512'],
  ['sha3-224', 'sha3-224'],
  ['sha3-256', 'sha3-256'],
  ['sha3-384', 'sha3-384'],
  ['sha3-512', 'sha3-512'],
])

const BASE64 = /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/]{2}==|[A-Za-z\d+/]{3}=)?$/

export function toolRoutes(tools: ToolsPort): Route[] {
  return [
    {
      // A numeric path segment is the byte count. Any other segment is the entropy source.
      pattern: /tools\/random(?:\/(?<source>[A-Za-z]\w*))?(?:\/(?<urlbytes>\d+))?/,
      about: 'Generates random bytes.',
      fields: {
        source: {
          type: 'string',
          about: 'The entropy source: `platform`, `seal` or `all`. This server treats all three as `platform`.',
        },
        urlbytes: {
          type: 'string',
          in: 'path',
          about: 'Number of bytes to generate. Takes precedence over the bytes parameter.',
        },
        bytes: { type: 'int', about: 'Number of bytes to generate. Defaults to 32.' },
        format: { type: 'string', about: 'The output encoding: `base64` or `hex`.' },
      },
      operations: { update: (request, parameters) => random(tools, request, parameters) },
    },
    {
      pattern: /tools\/hash(?:\/(?<urlalgorithm>[^/]+))?/,
      about: 'Hashes the input.',
      fields: {
        urlalgorithm: {
          type: 'string',
          in: 'path',
          about: 'The hash algorithm. Takes precedence over the algorithm parameter.',
        },
        algorithm: {
          type: 'string',
          about: 'The hash algorithm: `sha2-` or `sha3-` followed by 224, 256, 384 or 512. Defaults to `sha2-256`.',
        },
        input: { type: 'string', about: 'The data to hash, base64-encoded.' },
        format: { type: 'string', about: 'The output encoding: `hex` or `base64`.' },
      },
      operations: { update: (request, parameters) => hash(tools, request, parameters) },
    },
  ]
}

/**
 * Generates random bytes with the platform's generator. As in Vault, `source` may also be `seal` or `all`, but this
 * server has no other source of entropy.
 */
function random(tools: ToolsPort, { data }: LogicalRequest, parameters: PathParameters): LogicalResponse {
  const bytes =
    (parameters['urlbytes'] === undefined ? intField(data, 'bytes') : Number(parameters['urlbytes'])) ?? DEFAULT_BYTES
  if (bytes < 1) throw invalidRequest("'bytes' cannot be less than 1")
  if (bytes > MAX_BYTES) throw invalidRequest(`'bytes' should be less than ${MAX_BYTES}`)
  const encoding = encodingOf(data, 'base64')
  const source = parameters['source'] ?? (stringField(data, 'source') || 'platform')
  if (source !== 'platform' && source !== 'seal' && source !== 'all')
    throw invalidRequest('unsupported entropy source; must be "platform", "seal" or "all"')
  return {
    kind: 'data',
    data: { random_bytes: tools.random(bytes).toString(encoding) },
    ...(source === 'seal'
      ? { warnings: ['no seal/entropy augmentation available, using platform entropy source'] }
      : {}),
  }
}

function hash(tools: ToolsPort, { data }: LogicalRequest, { urlalgorithm: inPath }: PathParameters): LogicalResponse {
  const input = stringField(data, 'input') ?? ''
  if (!BASE64.test(input)) throw invalidRequest('unable to decode input as base64: illegal base64 data')
  const encoding = encodingOf(data, 'hex')
  const name = inPath ?? (stringField(data, 'algorithm') || 'sha2-256')
  const algorithm = DIGESTS.get(name)
  if (algorithm === undefined) throw invalidRequest(`unsupported algorithm ${name}`)
  return { kind: 'data', data: { sum: tools.digest(algorithm, Buffer.from(input, 'base64')).toString(encoding) } }
}

function encodingOf(data: JsonObject, defaultFormat: 'hex' | 'base64'): 'hex' | 'base64' {
  const format = stringField(data, 'format') ?? defaultFormat
  if (format === 'hex' || format === 'base64') return format
  throw invalidRequest(`unsupported encoding format ${JSON.stringify(format)}; must be "hex" or "base64"`)
}
