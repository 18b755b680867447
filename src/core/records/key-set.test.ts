import { expect, it } from 'vitest'
import { keyDigest } from '../cluster/key-folder.ts'
import { KEY_SET } from './key-set.ts'

const STORED =
  '{"version":1,"fingerprint":"0a@1b","replacedAt":0,"threshold":1,"shares":[{"holder":["age1x"],"share":"ba7816bf8f01cfea","file":"2c"}]}'

it('reads version 1, whose digests ignore line ends', () => {
  const { data } = KEY_SET.schema.safeParse(JSON.parse(STORED))
  expect({ version: 1, ...data }).toEqual(JSON.parse(STORED))
  expect(data?.shares[0]?.share).toBe(keyDigest('abc\r\n'))
})
