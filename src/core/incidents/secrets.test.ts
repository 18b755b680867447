import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { digestOf, secretsIn } from './secrets.ts'

it('finds an exposed Fernet key that stays in the list of keys', () => {
  const entry = { kind: 'secret', id: 'keys/fernet', declared: { isFernetKey: true, fields: new Map() } }
  const [old, fresh] = [1, 2].map((byte) => `${Buffer.alloc(32, byte).toString('base64url')}=`)
  const digests = (value: string) => secretsIn(entry, sensitive({ value })).map((one) => digestOf(one, 'a2V5'))
  const [exposed] = digests(old)
  expect(digests(`${fresh},${old}`)).toContain(exposed)
  expect(digests(fresh)).not.toContain(exposed)
})
