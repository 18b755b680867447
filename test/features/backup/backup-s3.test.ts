/**
 * Tests S3 as a backup destination, against rclone's S3 server, which checks signatures, and against mock responses.
 */
import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { makeServerFolder, startServer } from '../../support/database-process.helper.ts'
import { s3Destination } from '../../../src/core/backups/s3.ts'

const KEYS = { AWS_ACCESS_KEY_ID: 'backups', AWS_SECRET_ACCESS_KEY: 'planted/s3+key' }

function bucket(port: number, env: NodeJS.ProcessEnv = KEYS, address = 's3://safe/hub/env=prod/') {
  return s3Destination(address, { endpoint: `http://127.0.0.1:${port}`, env, signal: new AbortController().signal })
}

it('writes, lists, reads and removes with signatures that a real server accepts', async ({ skip }) => {
  skip(
    !String(spawnSync('rclone', ['serve', 's3', '--help']).stdout).includes('--auth-key'),
    'needs an rclone with `serve s3` on PATH',
  )
  const folder = makeServerFolder('s3', {})
  folder.folder('safe')
  const { port, stop } = await startServer(folder, {
    command: 'rclone',
    args: (free) => [
      'serve',
      's3',
      folder.path,
      `--addr=127.0.0.1:${free}`,
      `--auth-key=${Object.values(KEYS).join()}`,
    ],
    signal: 'KILL',
    probe: async (free) => void (await fetch(`http://127.0.0.1:${free}`)),
  })
  onTestFinished(stop)
  const file = folder.write('key', `${KEYS.AWS_SECRET_ACCESS_KEY}\r\n`)
  const place = bucket(port, { AWS_ACCESS_KEY_ID: 'backups', AWS_SECRET_ACCESS_KEY_FILE: file })
  const bytes = randomBytes(5000)
  expect(await place.list('a-')).toEqual(new Map())
  for (const name of ['a-1', 'a-2', 'b-1']) await place.write(name, bytes)
  await place.remove('a-1')
  expect(await place.list('a-')).toEqual(new Map([['a-2', 5000]]))
  expect([await place.read('a-1', 2 ** 24), await place.read('a-2', 2 ** 24)]).toEqual([undefined, bytes])
  expect([await place.read('a-2', 5000), await place.read('a-2', 4999)]).toEqual([bytes, 'too-large'])
  await expect(bucket(port, { ...KEYS, AWS_SECRET_ACCESS_KEY: 'other' }).list('')).rejects.toThrow(
    'SignatureDoesNotMatch',
  )
  await expect(bucket(port, KEYS, 's3://absent').list('')).rejects.toThrow('NoSuchBucket')
})

it('retries after a 503, reads every page, follows no redirect, and does not echo error bodies', async () => {
  const more = '<IsTruncated>true</IsTruncated><NextContinuationToken>a+b=</NextContinuationToken>'
  const answers: [number, string][] = [
    [503, ''],
    [200, `<ListBucketResult><Contents><Key>one</Key><Size>1</Size></Contents>${more}`],
    [200, '<ListBucketResult><Contents><Key>two</Key><Size>0</Size></Contents>'],
    [307, ''],
    [400, '<Code>InvalidToken</Code><Token-0>planted</Token-0>'],
    [200, '<html>'],
  ]
  const asked: string[] = []
  const server = createServer(({ url = '' }, response) => {
    const [status, text] = answers[asked.push(url) - 1] ?? [500]
    response.writeHead(status, { location: '/elsewhere', connection: 'close' }).end(text)
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const place = bucket(port, KEYS, 's3://safe')
  expect(Object.fromEntries(await place.list(''))).toEqual({ one: 1, two: 0 })
  expect(asked[2]).toContain('continuation-token=a%2Bb%3D')
  await expect(place.read('one', 2 ** 24)).rejects.toThrow(': 307')
  await expect(place.read('one', 2 ** 24)).rejects.toThrow(/safe: 400 InvalidToken$/)
  await expect(place.list('')).rejects.toThrow('did not return a valid S3 response')
  expect(() => bucket(port, {})).toThrow('missing S3 credentials: set AWS_ACCESS_KEY_ID')
  expect(() => bucket(port, KEYS, 's3://safe/../other')).toThrow('invalid S3 address')
})
