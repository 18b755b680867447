/**
 * A backup destination in a bucket on S3 or an S3-compatible server.
 *
 * Invariant: credentials come from environment variables or the files that they point to, never from a metadata
 * service. Requests never follow redirects, except to retry in the region that the response specifies. Only the code of
 * an error response is shown, because its text may echo the session token.
 */
import { HttpError, type HttpRequest, type HttpResponse, sendRequest } from '../../base/system/http.ts'
import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { AwsV4Signer } from 'aws4fetch'
import { MAX_FILE_SIZE, readWithinLimit, decodeText } from '../../base/text/index.ts'
import { sha256 } from './archive.ts'
import { BackupError } from './errors.ts'
import type { Destination } from './destination.ts'
import { encryptionHeaders, type S3Encryption } from './s3-encryption.ts'

export interface S3Options extends S3Encryption {
  readonly endpoint: string | undefined
  readonly env: NodeJS.ProcessEnv
  readonly signal: AbortSignal
}

const ATTEMPTS = 3
const REGION = /^[\w-]{1,63}$/

/** Creates the destination without connecting. `address` has the form `s3://BUCKET/FOLDER`. */
export function s3Destination(address: string, options: S3Options): Destination {
  const [, bucket, path = ''] = /^s3:\/\/([a-z\d][a-z\d.-]+)((?:\/[\w=-][\w.=-]*)*)\/?$/.exec(address) ?? []
  if (bucket === undefined)
    throw refusal('invalid S3 address: expected s3://BUCKET/FOLDER, using only letters, digits and . _ - =')
  const folder = `${path}/`.slice(1)
  const { env, s3Sse, s3SseKmsKeyId } = options
  const s3Endpoint = options.endpoint || env['AWS_ENDPOINT_URL_S3'] || env['AWS_ENDPOINT_URL'] || undefined
  const send = senderTo(bucket, { ...options, endpoint: s3Endpoint })
  return {
    address,
    s3Endpoint,
    s3Sse,
    s3SseKmsKeyId,
    async list(prefix) {
      const sizes = new Map<string, number>()
      const query = new URLSearchParams({ 'list-type': '2', prefix: `${folder}${prefix}` })
      for (;;) {
        const xml = String((await send('GET', `?${query.toString()}`)).bytes)
        if (!xml.includes('<ListBucketResult'))
          throw refusal(`the server for ${address} did not return a valid S3 response`)
        for (const item of xml.split('<Contents>').slice(1))
          for (const key of textsOf(item, 'Key')) sizes.set(key.slice(folder.length), Number(textsOf(item, 'Size')[0]))
        const [next] = textsOf(xml, 'NextContinuationToken')
        if (next === undefined || textsOf(xml, 'IsTruncated')[0] !== 'true') return sizes
        query.set('continuation-token', next)
      }
    },
    read: async (name, maxBytes) => (await send('GET', `${folder}${name}`, undefined, maxBytes)).bytes,
    async write(name, bytes) {
      await send('PUT', `${folder}${name}`, bytes)
    },
    async remove(name) {
      const { headers } = await send('DELETE', `${folder}${name}`)
      return headers?.['x-amz-delete-marker'] === 'true' ? 'hidden' : 'deleted'
    },
  }
}

function senderTo(bucket: string, options: S3Options) {
  const { endpoint, env, signal } = options
  const siteIn = (region: string) => ({ region, base: bucketUrl(bucket, region, endpoint) })
  let site = siteIn(env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || 'us-east-1')
  const encryption = encryptionHeaders(options)
  const signing = { ...credentialsOf(env), service: 's3' }
  return async (method: string, rest: string, body?: Buffer, maxBytes = MAX_FILE_SIZE): Promise<Reply> => {
    const headers = {
      'x-amz-content-sha256': sha256(body ?? Buffer.alloc(0)),
      // Object Lock requires a checksum on uploads, and Content-MD5 is the checksum that every S3 server supports.
      ...(body && { 'content-md5': createHash('md5').update(body).digest('base64'), ...encryption }),
    }
    let isMoved = false
    for (let attempt = 1; ; attempt += 1) {
      const { region, base } = site
      const signed = await new AwsV4Signer({ ...signing, region, method, url: `${base}/${rest}`, headers }).sign()
      const reply = await exchange(signed.url, maxBytes, {
        method,
        headers: Object.fromEntries(signed.headers),
        body,
        signal,
      })
      const { status, why } = reply
      if (why === undefined) return reply
      if (why === '404 NoSuchKey' && method !== 'PUT') return {}
      const isElsewhere = reply.region !== undefined && reply.region !== region
      if (isElsewhere && isMoved)
        throw refusal(
          `${method} ${base}: ${why}; the bucket is in region ${region}, which this endpoint does not serve`,
        )
      if (isElsewhere) {
        site = siteIn(reply.region)
        isMoved = true
        continue
      }
      const mayPass = status === undefined || status === 429 || status >= 500
      const mayNeedEncryption = method === 'PUT' && why === '403 AccessDenied'
      const advice = mayNeedEncryption
        ? '; if the bucket policy requires encryption, check --s3-sse and --s3-sse-kms-key-id'
        : ''
      if (!mayPass || attempt >= ATTEMPTS) throw refusal(`${method} ${base}: ${why}${advice}`)
      await sleep(attempt * 500)
    }
  }
}

const MAX_ERROR_BYTES = 65_536

type Body = Buffer | 'too-large'

interface Reply {
  readonly status?: number
  readonly headers?: HttpResponse['headers']
  readonly bytes?: Body
  /** Why the request failed. */
  readonly why?: string
  /** The bucket's region, if the error response includes it. */
  readonly region?: string | undefined
}

async function exchange(url: URL, maxBytes: number, request: HttpRequest): Promise<Reply> {
  try {
    const limit = Math.max(maxBytes, MAX_ERROR_BYTES)
    const { ok, status, headers, body } = await sendRequest(url, { ...request, maxBytes: limit })
    if (ok) return { headers, bytes: body === undefined || body.length > maxBytes ? 'too-large' : body }
    const xml = String(body)
    const code = /<Code>([\w.:]{1,60})</.exec(xml)?.[1] ?? '(no S3 error code)'
    const named = [String(headers['x-amz-bucket-region'] ?? ''), ...textsOf(xml, 'Region')]
    const region = [301, 307, 400].includes(status) ? named.find((one) => REGION.test(one)) : undefined
    return { status, why: `${status} ${code}`, region }
  } catch (error) {
    request.signal.throwIfAborted()
    if (!(error instanceof HttpError)) throw error
    return { why: error.message }
  }
}

/**
 * Returns the bucket's base URL. Amazon S3 takes the bucket name in the hostname, and other servers take it in the
 * path. A name with a dot always goes in the path, because the hostname would not match Amazon's TLS certificate.
 */
export function bucketUrl(bucket: string, region: string, endpoint: string | undefined): string {
  if (!REGION.test(region)) throw refusal('AWS_REGION is not a valid region name')
  const amazon = `s3.${region}.amazonaws.com`
  if (!endpoint) return bucket.includes('.') ? `https://${amazon}/${bucket}` : `https://${bucket}.${amazon}`
  if (!/^https?:\/\/[^@?#\s]+$/.test(endpoint) || !URL.canParse(endpoint))
    throw refusal('the S3 endpoint must be an http or https URL without credentials')
  return `${endpoint.replace(/\/+$/, '')}/${bucket}`
}

function credentialsOf(env: NodeJS.ProcessEnv) {
  const read = (name: string): string => {
    const file = env[`${name}_FILE`]
    const value = (env[name] || (file ? decodeText({ bytes: readWithinLimit(file), shown: file }) : '')).trim()
    if (/[^ -~]/.test(value)) throw refusal(`${name} must be a single line of ASCII`)
    return value
  }
  const [accessKeyId, secretAccessKey] = [read('AWS_ACCESS_KEY_ID'), read('AWS_SECRET_ACCESS_KEY')]
  if (accessKeyId === '' || secretAccessKey === '')
    throw refusal('missing S3 credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or their _FILE variants')
  return { accessKeyId, secretAccessKey, sessionToken: read('AWS_SESSION_TOKEN') }
}

/**
 * Returns the text of each `tag` element. No unescaping is needed, because backup names contain no characters that XML
 * escapes.
 */
function textsOf(xml: string, tag: string): string[] {
  return [...xml.matchAll(new RegExp(`<${tag}>([^<]+)</${tag}>`, 'g'))].map(([, text = '']) => text)
}

function refusal(message: string): BackupError {
  return new BackupError('backup-place', message)
}
