/** A rotation by hand of fields that belong together. */
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { sensitive } from '../../../src/api/index.ts'
import { listRotations } from '../../../src/core/rotation/list.ts'
import { checkRotations } from '../../../src/features/rotate/check.ts'
import { CANARY } from '../../support/entries.helper.ts'
import { FIRST, refused, RotatingHub } from '../../support/rotation.helper.ts'
import { newKeyPair } from '../../support/snowflake.helper.ts'
import { useTeamsTarget } from '../../support/teams.helper.ts'
import { listen } from '../../support/tested-hub.helper.ts'

useTeamsTarget()

const [KEY, SECRET] = [`${CANARY}-key`, `${CANARY}-secret`]
const ASKED = { prompt: 'value' }
const EXCHANGE = { conn_type: 'http', password: ASKED, extra: { api_secret: ASKED } }
const PAIR = { password: KEY, extra: { api_secret: SECRET } }
const invalid = (words: string) => ({ code: 'entry-value', message: expect.stringContaining(words) })
const piped = (input) => ({ value: async () => sensitive(typeof input === 'string' ? input : JSON.stringify(input)) })
const typed = (...answers: string[]) => ({ asksEachField: true, value: async () => sensitive(answers.shift()) })
const having = (one: object, answers = {}) =>
  new RotatingHub().having({ connections: { one: { rotate: { by: 'hand' }, ...one } } }, undefined, answers)
const versionIn = async (hub: RotatingHub) => (await hub.show('one')).version

it.each([
  ['dotted names', piped({ password: KEY, 'extra.api_secret': SECRET })],
  ['nested names', piped(PAIR)],
  ['prompts', typed(KEY, SECRET)],
])('writes a key and its secret in one version, from %s', async (_, input) => {
  const hub = await having(EXCHANGE)
  expect((await hub.rotate('one', input)).notes.join()).toContain('was not tested')
  expect([await hub.login('one'), await versionIn(hub), await hub.pending()]).toMatchObject([PAIR, 2, []])
  await hub.set('one', 'extra.api_secret', FIRST)
  expect(await hub.run(listRotations)).toMatchObject([{ login: 'untested' }])
  await expect(hub.rotate('one', { retired: true })).rejects.toMatchObject({ code: 'rotation-changed' })
})

it('refuses half a pair or another field, unless the rule lists one field', async () => {
  const hub = await having(EXCHANGE)
  for (const input of [KEY, { password: KEY }, { ...PAIR, host: 'other' }, `{"password": "${KEY}",}`])
    await expect(hub.rotate('one', piped(input))).rejects.toMatchObject(invalid('change together'))
  expect(await versionIn(hub)).toBe(1)
  await hub.edit('"hand"', '"hand","field":["password"]').apply()
  await expect(hub.rotate('one', piped(PAIR))).rejects.toMatchObject(invalid('rotates only password'))
  await hub.rotate('one', piped(KEY))
  expect(await hub.login('one')).toMatchObject({ password: KEY, extra: { api_secret: FIRST } })
})

it('refuses before it asks if an apply would restore half of the pair', async () => {
  const hub = await having({ conn_type: 'aws', login: 'loader', password: ASKED })
  await expect(hub.rotate('one')).rejects.toMatchObject(invalid('also changes login'))
})

it('replaces a key, and its passphrase only together with it', async () => {
  const [old, same, other] = [FIRST, FIRST, SECRET].map((passphrase) => newKeyPair(passphrase).pem)
  const extra = {
    account: 'a',
    host: 'localhost',
    authenticator: 'SNOWFLAKE_JWT',
    private_key_content: { prompt: 'PEM' },
  }
  const hub = await having({ conn_type: 'snowflake', login: 'u', password: ASKED, extra }, { PEM: btoa(old) })
  for (const input of [SECRET, other])
    await expect(hub.rotate('one', piped(input))).rejects.toMatchObject({ code: 'entry-value' })
  for (const [input, key, password] of [
    [piped(same), same, FIRST],
    [typed(other, SECRET), other, SECRET],
  ]) {
    await hub.rotate('one', input)
    expect(await hub.login('one')).toMatchObject({ password, extra: { private_key_content: btoa(key) } })
    await hub.rotate('one', { retired: true })
  }
  await expect(hub.edit('"hand"', '"generate"').rotate('one')).rejects.toMatchObject({ code: 'entry-value' })
})

it('does not take a key as a password', async () => {
  const hub = await having({ conn_type: 'ssh', host: 'localhost', password: ASKED })
  await expect(hub.rotate('one', piped(newKeyPair().pem))).rejects.toMatchObject(invalid('is a private key'))
})

it('keeps a key file that is stored as an object in that form', async () => {
  const file = (private_key, private_key_id) => ({
    type: 'service_account',
    client_email: 'a@example.com',
    token_uri: 'https://localhost',
    private_key,
    private_key_id,
  })
  const rotate = { by: 'hand', field: 'extra.keyfile_dict.private_key' }
  const old = Object.entries(file(newKeyPair().pem, 'first'))
  const extra = { keyfile_dict: Object.fromEntries(old.map(([key]) => [key, { prompt: `its ${key}.` }])) }
  const answers = Object.fromEntries(old.map(([key, value]) => [`its ${key}.`, value]))
  const hub = await having({ conn_type: 'google_cloud_platform', extra, rotate }, answers)
  const keyfile_dict = file(newKeyPair().pem, 'second')
  await hub.rotate('one', piped(keyfile_dict))
  expect([await hub.login('one'), await hub.pending()]).toMatchObject([{ extra: { keyfile_dict } }, []])
})

it('writes a value only if it passes the declared test, which --check runs too', async () => {
  let valid = KEY
  const server = await listen(
    createServer(({ url, headers }, response) => {
      response.writeHead(url === '/open' || headers.authorization === `Basic ${btoa(`u:${valid}`)}` ? 200 : 401).end()
    }),
  )
  onTestFinished(() => server.close())
  const host = `http://127.0.0.1:${server.port}`
  const hub = await having({ conn_type: 'http', host, login: 'u', password: ASKED, test: { path: '/open' } })
  await expect(hub.rotate('one', piped(KEY))).rejects.toMatchObject(refused('could not confirm'))
  await expect(hub.edit('/open', '/me').rotate('one', piped(SECRET))).rejects.toMatchObject(refused('test failed'))
  expect([await versionIn(hub), await hub.run(listRotations)]).toMatchObject([1, [{ stage: null }]])
  expect((await hub.rotate('one', piped(KEY))).notes.join()).toContain('passed the connection test')
  expect(await hub.run(checkRotations)).toMatchObject([{ status: 'works' }])
  valid = FIRST
  await expect(hub.rotate('one', { retired: true })).rejects.toMatchObject(refused('STILL WORKS'))
  valid = KEY
  expect(await hub.rotate('one', { retired: true })).toMatchObject({ status: 'rotated', notes: [] })
  valid = SECRET
  expect(await hub.run(checkRotations)).toMatchObject([{ status: 'stale' }])
})

it('finishes a rotation whose values are stored in format 2', async () => {
  const hub = await having(EXCHANGE)
  const stored = JSON.parse(readFileSync(join(import.meta.dirname, '../../vectors/rotation-values-2.json'), 'utf8'))
  for (const [part, data] of Object.entries(stored))
    await hub.target.request('POST', `${hub.name}/data/plenum/${hub.name}/rotation/${part}/connection/one`, {
      body: { data },
    })
  await hub.rotate('one')
  expect(await hub.login('one')).toMatchObject(PAIR)
})
