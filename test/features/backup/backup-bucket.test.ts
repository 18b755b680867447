/**
 * Tests `plenum backup` against a mock bucket with rules that Amazon documents: Object Lock, an encryption policy and a
 * region.
 */
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterEach, expect, it, onTestFinished, vi } from 'vitest'
import { readKnownDestinations } from '../../../src/core/backups/known-destinations.ts'
import { openDestination } from '../../../src/core/backups/open-destination.ts'
import { findBackup, listBackups } from '../../../src/features/backup/find.ts'
import { restoreBackup } from '../../../src/features/backup/restore.ts'
import { takeBackup } from '../../../src/features/backup/take.ts'
import { backupsOf } from '../../support/backup.helper.ts'
import { goodPlace, plenum, useGoodPlace } from '../../support/hub-place.helper.ts'

const KEYS = {
  AWS_ACCESS_KEY_ID: 'backups',
  AWS_SECRET_ACCESS_KEY: 'made-up',
  AWS_SESSION_TOKEN: '',
  AWS_REGION: 'us-east-1',
}
const KMS_KEY = 'arn:aws:kms:eu-west-1:111122223333:alias/backups'

type Response = readonly [status: number, body?: string | Buffer, headers?: Record<string, string>]
const refusal = (status: number, code: string, more = ''): Response => [
  status,
  `<Error><Code>${code}</Code>${more}</Error>`,
]
const DENIED = refusal(403, 'AccessDenied')

useGoodPlace()
afterEach(() => void vi.unstubAllEnvs())

/**
 * Starts a mock bucket that requires a checksum on every upload, as Object Lock does. `rule` can override the response
 * to a request.
 */
async function setUp(rule: (request: IncomingMessage) => Response | undefined) {
  const objects = new Map<string, Buffer>()
  const respond = ({ method, url = '', headers }: IncomingMessage, body: Buffer): Response => {
    const { pathname, searchParams } = new URL(url, 'http://bucket')
    const [key, prefix] = [pathname.slice('/safe/'.length), searchParams.get('prefix')]
    if (prefix !== null) {
      const found = [...objects].filter(([name]) => name.startsWith(prefix))
      const items = found.map(([name, { length }]) => `<Contents><Key>${name}</Key><Size>${length}</Size></Contents>`)
      return [200, `<ListBucketResult>${items.join('')}</ListBucketResult>`]
    }
    if (method === 'GET') {
      if ('x-amz-server-side-encryption' in headers) return refusal(400, 'InvalidArgument')
      const found = objects.get(key)
      return found === undefined ? refusal(404, 'NoSuchKey') : [200, found]
    }
    if (method === 'DELETE') {
      objects.delete(key)
      return [204, '', { 'x-amz-delete-marker': 'true' }]
    }
    if (headers['content-md5'] !== createHash('md5').update(body).digest('base64'))
      return refusal(400, 'InvalidRequest')
    objects.set(key, body)
    return [200]
  }
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      const [status, text, headers] = rule(request) ?? respond(request, body)
      return response.writeHead(status, { ...headers, connection: 'close' }).end(text)
    })
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const s3Endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  for (const [name, value] of Object.entries(KEYS)) vi.stubEnv(name, value)
  const place = goodPlace()
  const { how, open, recipient, warnings } = await backupsOf(place)
  const run = (words: string) => plenum(place, `backup ${words} --s3-endpoint ${s3Endpoint}`.split(' '), { env: KEYS })
  return {
    objects,
    warnings,
    run,
    folder: place.hub,
    hub: open(),
    how: { ...how, place: 's3://safe', s3Endpoint, proveEvery: 0 },
    backup: (words: string) => run(`--to s3://safe --recipient ${recipient} --prove-every 0 ${words}`),
  }
}

it('requests encryption on every upload: manual, scheduled, and for a later revocation', async () => {
  const { hub, how, folder, objects, backup } = await setUp(({ method, headers }) => {
    const asked = [headers['x-amz-server-side-encryption'], headers['x-amz-server-side-encryption-aws-kms-key-id']]
    return method === 'PUT' && asked.join() !== `aws:kms,${KMS_KEY}` ? DENIED : undefined
  })
  await expect(takeBackup(hub, { ...how, s3Sse: 'AES256' })).rejects.toThrow(/403 AccessDenied.*--s3-sse/)
  expect(await backup(`--s3-sse AES256 --s3-sse-kms-key-id ${KMS_KEY} --schedule cron`)).toMatchObject({ status: 2 })
  await backup(`--s3-sse-kms-key-id ${KMS_KEY} --schedule cron`)
  const timer = readFileSync(join(folder, 'schedule', readdirSync(join(folder, 'schedule'))[0] ?? ''), 'utf8')
  expect(timer).toMatch(/AWS_REGION=us-east-1 .* --s3-sse-kms-key-id \S*alias\/backups/)
  expect(await backup(`--s3-sse-kms-key-id ${KMS_KEY}`)).toMatchObject({ status: 0 })
  expect(objects.size).toBe(3)
  for (const known of readKnownDestinations(hub))
    await openDestination(known, KEYS, how.signal).write('log', Buffer.of(1))
  expect(objects.has('log')).toBe(true)
  await expect(takeBackup(hub, { ...how, s3Sse: 'kms' })).rejects.toThrow('invalid value for --s3-sse')
  await expect(takeBackup(hub, { ...how, s3SseKmsKeyId: 'a\r\nb' })).rejects.toThrow('invalid value for --s3-sse-kms')
})

it.each([
  ['in the body', refusal(400, 'AuthorizationHeaderMalformed', '<Region>eu-west-1</Region>')],
  ['in a header', [301, '', { 'x-amz-bucket-region': 'eu-west-1' }] as const],
])("follows the bucket's region %s, or reports it", async (_, moved) => {
  const inRegion: Response[] = []
  const { hub, how } = await setUp(({ headers }) =>
    headers.authorization?.includes('/eu-west-1/s3/') ? inRegion[0] : moved,
  )
  expect((await listBackups(hub, how)).described).toEqual([])
  inRegion.push(refusal(400, 'AuthorizationHeaderMalformed', '<Region>us-east-1</Region>'))
  await expect(listBackups(hub, how)).rejects.toThrow('the bucket is in region eu-west-1')
})

it('backs up even if files cannot be fetched, reports them, and neither counts nor removes them', async () => {
  const denied: string[] = []
  const { hub, how, run, warnings } = await setUp(({ url = '' }) =>
    denied.some((end) => url.endsWith(end)) ? DENIED : undefined,
  )
  const take = async (keep = 0) => takeBackup(hub, { ...how, keep })
  const names: string[] = []
  for (let count = 0; count < 4; count += 1) names.push((await take()).backup.name)
  denied.push(`${names[0]}.snap.age`, `${names[3]}.json`)
  const { removed, backup } = await take(2)
  expect(removed).toEqual([names[1]])
  expect(warnings).toMatchObject(denied.toReversed().map((file) => ({ text: expect.stringContaining(file) })))
  expect(await run('list --from s3://safe')).toMatchObject({ status: 1, stderr: expect.stringContaining('2 of 4') })
  await expect(findBackup(hub, how)).rejects.toThrow('cannot determine the newest backup')
  denied.length = 0
  expect((await listBackups(hub, how)).described.map(({ name }) => name)).toEqual([
    backup.name,
    names[3],
    names[2],
    names[0],
  ])
})

it('reports when pruning only added a delete marker, or did nothing', async () => {
  let mayDelete = false
  const { hub, how, backup } = await setUp(({ method }) => (method === 'DELETE' && !mayDelete ? DENIED : undefined))
  const { name } = (await takeBackup(hub, how)).backup
  await expect(takeBackup(hub, { ...how, keep: 1 })).rejects.toThrow(`is stored and 0 of 1 old backups were removed`)
  mayDelete = true
  const { stdout, stderr } = await backup('--keep 1 --json')
  expect(JSON.parse(stdout).retained).toContain(name)
  expect(stderr).toMatch(new RegExp(`marked ${name} as deleted.*still stores the deleted backups`, 's'))
  expect(stderr).not.toContain('removed')
})

it('warns when the recorded backup is missing, but not when retention removed it', async () => {
  const { hub, how, objects, run, backup } = await setUp(() => undefined)
  await takeBackup(hub, how)
  await takeBackup(hub, { ...how, keep: 1 })
  await restoreBackup(hub, { ...how, replace: true })
  expect((await run('list --from s3://safe')).stderr).not.toContain('gone')
  const { name } = (await takeBackup(hub, how)).backup
  objects.clear()
  const gone = {
    status: 0,
    stderr: expect.stringMatching(new RegExp(`${name}.* is missing from.*delete markers`, 's')),
  }
  expect(await run('list --from s3://safe/')).toMatchObject(gone)
  expect((await run('list --from s3://safe/other')).stderr).not.toContain('gone')
  expect(await backup('--keep 1')).toMatchObject(gone)
})

it('writes a systemd unit that requires the file with the AWS keys', async () => {
  const { folder, backup } = await setUp(() => undefined)
  expect((await backup('--schedule systemd')).stderr).toContain('will fail without AWS_ACCESS_KEY_ID')
  expect(readFileSync(join(folder, 'schedule/plenum-backup-demo-dev.service'), 'utf8')).toContain(
    'EnvironmentFile=/etc',
  )
})
