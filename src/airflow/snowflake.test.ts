import { generateKeyPairSync } from 'node:crypto'
import { expect, it } from 'vitest'
import { keyProblems } from './key-problems.ts'
import { encodeSnowflakeKey } from './snowflake.ts'

const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
const PEM = privateKey.export({ type: 'pkcs8', format: 'pem' })
const KEYS = { pem: PEM, base64: btoa(PEM), none: '' }
const LOGIN = { field: 'extra.private_key_content', reader: 'snowflake', passphrase: 'password' } as const

it.each([
  ['2.9', undefined, 'base64', 'none', 'pem', 'error'],
  ['2.10', undefined, 'pem', 'none', 'pem', undefined],
  ['2.10', undefined, 'base64', 'none', 'base64', 'warning'],
  ['2.10', undefined, 'pem', 'base64', 'base64', undefined],
  ['2.11', undefined, 'pem', 'none', 'base64', 'warning'],
  ['2.11', '6.2.2', 'base64', 'base64', 'pem', 'error'],
  ['3.3', '6.10', 'pem', 'pem', 'base64', 'error'],
  ['3.3', '6.11', 'pem', 'pem', 'pem', undefined],
] as const)(
  'Airflow %s, provider %s: %s that replaces %s is stored as %s',
  (version, snowflakeProvider, given, old, stored, unconverted) => {
    const airflow = { version, snowflakeProvider }
    expect(encodeSnowflakeKey(KEYS[given], airflow, KEYS[old])).toBe(KEYS[stored])
    expect(keyProblems(LOGIN, KEYS[given], '', airflow)[0]?.severity).toBe(unconverted)
  },
)

it('does not try a key that takes too long to decrypt', () => {
  // A sequence that holds only an iteration count of two billion.
  const body = Buffer.from('300602047fffffff', 'hex').toString('base64')
  const key = PEM.replace(/\n[^-]+/, `\n${body}\n`).replaceAll('PRIVATE', 'ENCRYPTED PRIVATE')
  expect(keyProblems(LOGIN, key, 'tide')).toMatchObject([{ severity: 'warning' }])
})
