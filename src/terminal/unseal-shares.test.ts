import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { split } from 'shamir-secret-sharing'
import { afterAll, expect, it } from 'vitest'
import { keyFromFiles } from './unseal-shares.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-shares-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
const file = join(folder, 'shares.txt')

const key = randomBytes(32)
const shares = (await split(Uint8Array.from(key), 3, 2)).map((share) => Buffer.from(share).toString('base64'))
const PLAIN = shares.join('\n')
/** The output of `vault operator init`, with its closing advice shortened. */
const PRINTED = `${shares.map((share, index) => `Unseal Key ${index + 1}: ${share}`).join('\n')}

Initial Root Token: hvs.planted

Vault initialized with 3 key shares and a key threshold of 2. Please securely
distribute the key shares printed above.
`

it.each([
  ['one on each line', Buffer.from(PLAIN)],
  ['with CR line endings', Buffer.from(PLAIN.replaceAll('\n', '\r'))],
  ['with a byte order mark', Buffer.from(`\uFEFF${PLAIN}`)],
  ['in UTF-16, with Windows line endings', Buffer.from(`\uFEFF${PLAIN.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['as the Vault command line prints them', Buffer.from(PRINTED)],
])('shares are read: %s', async (_, bytes) => {
  writeFileSync(file, bytes)
  expect((await keyFromFiles([file], 2, process)).equals(key)).toBe(true)
})

it.each([
  ['none', Buffer.from('planted-text\n'), `${file}, line 1: not a valid unseal share`],
  [
    'another file',
    Buffer.alloc(1024 * 1024 + 1, 'a'),
    `${file} is larger than 1 MB, which is too large for a file of unseal shares`,
  ],
])('an invalid share is reported by location, without its content: %s', async (_, bytes, message) => {
  writeFileSync(file, bytes)
  await expect(keyFromFiles([file], 2, process)).rejects.toMatchObject({ code: 'unseal-shares', message })
})
