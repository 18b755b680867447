import { expect, it } from 'vitest'
import { createMemoryStorage } from '../storage/index.ts'
import { createCore } from './core.ts'

it('S51: a token that is bound to a network works only from there', async () => {
  const core = createCore({ storage: createMemoryStorage(), storageType: 'inmem' })
  const { keys, rootToken } = await core.initialize({ shares: 1, threshold: 1 })
  for (const key of keys) await core.unsealWithKey(key)
  const post = async (path: string, body: object, token: string, remoteAddress = '127.0.0.1') => {
    const rest = { query: undefined, contentType: '', namespace: '', wrapTtl: '', remotePort: 1 }
    return core.handle({ method: 'POST', path, body: { ...body }, token, remoteAddress, ...rest })
  }
  await post('sys/auth/userpass', { type: 'userpass' }, rootToken)
  await post('auth/userpass/users/ann', { password: 'right', token_bound_cidrs: ['127.0.0.1/32'] }, rootToken)
  const { auth } = JSON.parse((await post('auth/userpass/login/ann', { password: 'right' }, '')).body ?? '')
  const from = async (address: string) => (await post('auth/token/renew-self', {}, auth.client_token, address)).status
  expect([await from('127.0.0.1'), await from('127.0.0.2')]).toEqual([200, 403])
  await core.close()
})
