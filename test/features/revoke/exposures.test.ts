/** Tests that `status` fails for as long as a revoked host or person may have something that works. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { hostMetadata } from '../../../src/core/hosts/policy.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { field } from '../../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../../support/teams.helper.ts'

useTeamsTarget()

const HOST = 'host:worker.test'
const SERVICE = `#!/bin/sh
value=$(cat)
case $1 in
  set) echo "$value" >>valid ;;
  test) grep -qxF -- "$value" valid ;;
  retire) grep -vxF -- "$value" valid >rest; mv rest valid ;;
esac`
const PLAIN = `
trading:
  connections:
    broker: { conn_type: http, host: broker, password: { generate: {} } }
    open: { conn_type: http, host: open }
  variables: { day: monday, settings: { external: true } }
  secrets: { exchange: { key: { generate: {} } } }`
const RULED = `
trading:
  connections:
    gate: { conn_type: http, password: { generate: {} }, rotate: { grace: 1s, by: command, command: [./service.sh] } }`

const EDITED = 'could read values that were edited, and may still have an old secret inside:'

const stored = (content: object) => ({ version: 1, json: JSON.stringify(content) })
const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms))

async function incident(projects: string) {
  const hub = new TeamsHub().declare({ teams: 'together', projects })
  writeFileSync(join(hub.folder, 'service.sh'), SERVICE, { mode: 0o755 })
  await hub.apply()
  const env = { ...process.env, HOME: hub.folder }
  const attempt = (words: string, input?: string) =>
    runPlenum([...words.split(' '), '--trust'], { cwd: hub.folder, env, input })
  const run = async (words: string, input?: string) => {
    const { status, stdout, stderr } = await attempt(words, input)
    expect(status, stdout + stderr).toBe(0)
    return stdout + stderr
  }
  const post = (path: string, body: object) => hub.target.request('POST', path, { body })
  const recordAt = (path: string) => `${hub.name}/data/plenum/${hub.name}/${path}`
  const read = async (path: string) =>
    JSON.parse(field(await hub.target.request('GET', recordAt(path)), 'data', 'data', 'json'))
  /** Returns a test for whether the new secret ID still logs in. */
  const issue = async (short: string, metadata: object) => {
    const role = `auth/approle/role/plenum-${hub.name}-${short}`
    const secret_id = field(
      await post(`${role}/secret-id`, { metadata: JSON.stringify(metadata) }),
      'data',
      'secret_id',
    )
    const role_id = field(await hub.target.request('GET', `${role}/role-id`), 'data', 'role_id')
    return async () => (await post('auth/approle/login', { role_id, secret_id })).status === 200
  }
  await run('credentials invite --host worker.test')
  await issue('airflow', hostMetadata({ hub: hub.name, purpose: 'airflow', host: 'worker.test' }))
  const gate = async () => (await hub.read('connections/gate')).password
  if (projects === RULED) writeFileSync(join(hub.folder, 'valid'), `${await gate()}\n`)
  return {
    hub,
    attempt,
    run,
    read,
    issue,
    gate,
    write: (path: string, data: object) => post(recordAt(path), { data }),
    put: (path: string, data: object) => post(`${hub.name}/data/airflow/${path}`, { data }),
    opens: (password: string) => readFileSync(join(hub.folder, 'valid'), 'utf8').split('\n').includes(password),
    async problems() {
      const { sections } = JSON.parse((await attempt('status --json')).stdout)
      return sections
        .flatMap(({ findings }) => findings)
        .filter(({ state, message }) => state === 'problem' && /^(?:host|person):/.test(message))
        .map(({ message }) => message.replace(/^\S+ /, ''))
        .join('\n')
    },
    /** Stands in for an hour's wait. */
    async expireTokens() {
      const [record, { exposed }, until] = [await read(`exposures/${HOST}`), await read('rotation/exposed'), Date.now()]
      const tokens = record.tokens.map((one) => ({ ...one, expiresAt: until }))
      await this.write(`exposures/${HOST}`, stored({ ...record, tokens }))
      await this.write('rotation/exposed', stored({ exposed: exposed.map((one) => ({ ...one, until })) }))
      await pause(2100)
    },
  }
}

it('fails until each secret is replaced after the last token has expired', async () => {
  const c = await incident(PLAIN)
  const settings = (api_key: string, size: number) =>
    c.put('variables/settings', { value: JSON.stringify({ api_key, size }) })
  await settings('canary-Qx7vTz91LmPw', 1)
  expect(await c.run(`revoke ${HOST} --drill`)).toContain('connection:broker')
  expect(await c.problems()).toBe('')
  const said = await c.run(`revoke ${HOST} --yes`)
  expect(said + JSON.stringify(await c.read(`exposures/${HOST}`))).not.toContain('canary')
  const both = 'could read the secrets of broker (password), settings (value)'
  expect(said).toContain(both)
  expect(await c.problems()).toMatch(/^may have a token of role airflow/)

  await c.run('set broker password --yes', 'canary-too-early')
  await c.expireTokens()
  await c.put('connections/broker', { conn_type: 'http', host: 'moved', password: 'canary-too-early ' })
  await settings('canary-Qx7vTz91LmPw', 2)
  expect(await c.problems()).toBe(both)

  await c.put('connections/broker', { conn_type: 'http', password: 'canary-in-time' })
  await settings('canary-Hn4kRb62JdYs', 2)
  expect(await c.problems()).toBe(`${EDITED} variable settings (value)`)
  await c.put('connections/open', { conn_type: 'http', password: 'canary-too-early' })
  expect(await c.problems()).toContain('could read the secrets of open (password)')
})

it('counts a token in the path of a URI, but no setting', async () => {
  const c = await incident('trading: {}')
  await c.put('connections/hook', { conn_uri: 'https://chat.test/services/T01/B02/Qx7vTz91LmPwHn4kRb62JdYs' })
  await c.put('variables/alert_url', { value: 'https://hooks.chat.test/services/plainlowercasetoken' })
  await c.put('connections/db', { conn_uri: 'postgres://loader@db.test:5432/sales?sslmode=require' })
  await c.run(`revoke ${HOST} --yes`)
  await c.expireTokens()
  expect(await c.problems()).toBe('could read the secrets of hook (schema), alert_url (value)')
})

it('follows a password through edits of the URL or document around it', async () => {
  const c = await incident('trading: {}')
  const dsn = (password: string, rest = '') => `postgresql://etl:${password}@db.test/sales${rest}`
  await c.put('variables/settings', { value: JSON.stringify({ uri: dsn('canary%40first') }) })
  await c.put('variables/api_key', { value: JSON.stringify({ key: 'canary-Qx7vTz91LmPw', size: 1 }) })
  await c.run(`revoke ${HOST} --yes`)
  await c.expireTokens()
  await c.put('variables/settings', { value: JSON.stringify({ uri: dsn('canary%40first', '?connect_timeout=5') }) })
  await c.put('variables/api_key', { value: JSON.stringify({ key: 'canary-Qx7vTz91LmPw', size: 2 }) })
  await c.put('connections/db', { conn_type: 'postgres', password: 'canary@first' })
  expect(await c.problems()).toBe('could read the secrets of db (password), api_key (value), settings (value)')
  await c.put('variables/settings', { value: JSON.stringify({ uri: dsn('canary-next') }) })
  await c.put('variables/api_key', { value: JSON.stringify({ key: 'canary-Hn4kRb62JdYs', size: 2 }) })
  await c.put('connections/db', { conn_type: 'postgres', password: 'canary-next' })
  expect(await c.problems()).toBe(`${EDITED} variable api_key (value), variable settings (value)`)
  await c.run(`revoke ${HOST} --accept --yes`)
  expect(await c.problems()).toBe('')
})

it.each([
  ['a connection string', 'Server=db.test;Uid=etl;Phrase=canary-first;Timeout='],
  ['a file of settings', 'user etl\nphrase canary-first\ntimeout '],
  ['a URL', 'https://api.test/quotes?who=canary-first&page='],
])('does not take an edit of %s for a new secret, although it finds none inside', async (_, text) => {
  const c = await incident('trading: {}')
  await c.put('variables/api_secret', { value: `${text}5` })
  await c.run(`revoke ${HOST} --yes`)
  await c.expireTokens()
  await c.put('variables/api_secret', { value: `${text}9` })
  expect(await c.problems()).toBe(`${EDITED} variable api_secret (value)`)
})

it('keeps an incident of 0.3.0 open after its document was edited', async () => {
  const c = await incident(PLAIN)
  const samples = JSON.parse(readFileSync(join(import.meta.dirname, 'exposure-1-document.json'), 'utf8'))
  for (const [path, data] of Object.entries(samples)) await c.write(path, data)
  await c.put('variables/settings', { value: JSON.stringify({ password: 'canary-next', phrase: 'canary-first' }) })
  expect(await c.problems()).toBe(`${EDITED} variable settings (value)`)
})

it('counts neither quotes, an earlier version, nor an edit and a removal as a replacement', async () => {
  const c = await incident('trading: { variables: { api_key: { external: true } } }')
  await c.put('variables/api_key', { value: 'canary-Qx7vTz91LmPw' })
  await c.put('variables/api_key', { value: 'canary-Hn4kRb62JdYs' })
  await pause(1100)
  await c.run(`revoke ${HOST} --yes`)
  await c.expireTokens()
  for (const value of ['"canary-Hn4kRb62JdYs"', 'canary-Qx7vTz91LmPw']) {
    await c.put('variables/api_key', { value })
    expect(await c.problems()).toBe('could read the secrets of api_key (value)')
  }
  await c.run('remove api_key --yes')
  expect(await c.problems()).toBe('could read secrets that were deleted, and may still work: variable api_key')
})

it('does not count the removal of a field, or of a key in a document, as a replacement', async () => {
  const c = await incident(PLAIN)
  const settings = (content: object) => c.put('variables/settings', { value: JSON.stringify(content) })
  await settings({ user: 'report', password: 'canary-first', token: 'canary-second' })
  await c.run(`revoke ${HOST} --yes`)
  await c.expireTokens()
  await c.run('rename broker dealer --yes')
  await c.put('connections/dealer', { conn_type: 'http', host: 'broker' })
  await settings({ user: 'report', token: 'canary-third' })
  expect(await c.problems()).toBe(
    'could read secrets that were deleted, and may still work: connection dealer (password), variable settings (value)',
  )
  await c.put('connections/dealer', { conn_type: 'http', password: 'canary-fourth' })
  await settings({ user: 'report', password: 'canary-fifth', token: 'canary-third' })
  expect(await c.problems()).toBe(`${EDITED} variable settings (value)`)
  await c.hub.target.request('DELETE', `${c.hub.name}/metadata/airflow/variables/settings`)
  expect(await c.problems()).toContain('may still work: variable settings')
})

it('tracks what a removed user could read, if that is any secret', async () => {
  const c = await incident(RULED)
  const seen = await c.gate()
  await c.run('people add auditor --role review --project trading --yes')
  await c.run('people remove auditor --yes')
  expect(await c.problems()).toBe('')
  await c.run('people add analyst --role read --project trading --yes')
  await c.run('people remove analyst --yes')
  expect(await c.problems()).toBe('could read the current values of gate (password)')
  await pause(1100)
  await c.run('revoke analyst --rotate --yes')
  expect([c.opens(seen), await c.problems()]).toEqual([false, ''])
})

it('follows a rename and a deletion, until somebody accepts the risk', async () => {
  const c = await incident(PLAIN)
  expect((await c.attempt(`revoke ${HOST} --accept --yes`)).stderr).toContain('revocation-unknown')
  await c.run(`revoke ${HOST} --yes`)
  await c.expireTokens()
  await c.run('rename broker dealer --yes')
  expect(await c.problems()).toBe('could read the secrets of dealer (password)')
  await c.run('remove dealer --yes')
  expect((await c.attempt(`revoke ${HOST} --accept`)).status).toBe(2)
  expect(await c.run(`revoke ${HOST} --accept --dry-run`)).toContain('ACCEPT THE RISK')
  expect(await c.problems()).toContain('deleted, and may still work')
  await c.run('revoke worker.test --accept --yes')
  expect(await c.problems()).toBe('')
})

it('rotates again what a token could still read, and leaves a rebuilt host alone', async () => {
  const c = await incident(RULED)
  const stolen = await c.gate()
  await c.run(`revoke ${HOST} --yes`)
  await c.run(`revoke ${HOST} --rotate --dry-run`)
  expect(c.opens(stolen)).toBe(true)
  await c.run(`revoke ${HOST} --rotate --yes`)
  const early = await c.gate()
  await c.expireTokens()
  expect(await c.problems()).toBe('could read the current values of gate (password)')
  await c.run('credentials invite --host worker.test')
  const rebuilt = await c.issue('airflow', hostMetadata({ hub: c.hub.name, purpose: 'airflow', host: 'worker.test' }))
  expect((await c.attempt(`revoke ${HOST}`)).stderr).toMatch(/already revoked.*--rotate/s)
  expect(await c.run(`revoke ${HOST} --rotate --yes`)).toContain('is replaced')
  expect([c.opens(stolen), c.opens(early), await rebuilt(), await c.problems()]).toEqual([false, false, true, ''])
})

it('retires an exposed value after the grace period without an audit log, but not the next one', async () => {
  const c = await incident(RULED)
  await c.run(`revoke ${HOST} --yes`)
  await c.expireTokens()
  c.hub.edit('1s', '1h')
  const stolen = await c.gate()
  await c.run('rotate gate --yes')
  expect(await c.problems()).toContain('not retired yet')
  c.hub.edit('1h', '1s')
  await pause(1100)
  await c.run('rotate --due --yes')
  expect([c.opens(stolen), await c.problems()]).toEqual([false, ''])
  const safe = await c.gate()
  await c.run('rotate gate --yes')
  await pause(1100)
  await c.run('rotate --due --yes')
  expect(c.opens(safe)).toBe(true)
})

it('needs no wait while the whole role is revoked, unless that is lifted early', async () => {
  const c = await incident(RULED)
  await c.run(`revoke ${HOST} --yes`)
  await c.run('revoke role:airflow --yes')
  expect(await c.problems()).toBe('')
  await c.run('revoke role:airflow --lift --at-once --yes')
  expect(await c.problems()).toMatch(/may have a token.*current values of gate/s)
})

it('ends the secret IDs that were issued on a machine, whether it joined or not', async () => {
  const c = await incident(PLAIN)
  const on = (machine: string) => c.issue('ci', { issuer: 'token:root', machine })
  const logins = [await on('worker'), await on('Laptop'), await on('worker.other')]
  expect((await c.attempt('revoke host:worker --yes')).stderr).toContain('worker.test')
  await c.run(`revoke ${HOST} --yes`)
  await c.run('revoke host:laptop --yes')
  expect(await Promise.all(logins.map((works) => works()))).toEqual([false, false, true])
  expect(await c.problems()).toContain('trading/exchange (key)')
})

it('does not expose replaced values when a person is revoked a second time', async () => {
  const c = await incident(PLAIN)
  await c.run('people add analyst --role read --project trading --yes')
  await c.run('revoke analyst --yes')
  await c.run('set broker password --yes', 'canary-after')
  await c.run('revoke analyst --yes')
  await c.run('people remove analyst --yes')
  expect(await c.problems()).toBe('could read the secrets of trading/exchange (key)')
})

it('ends access although the record is damaged, and does not pass', async () => {
  const c = await incident(PLAIN)
  const works = await c.issue('ci', { machine: 'worker' })
  await c.write(`exposures/${HOST}`, { version: 2 })
  expect((await c.attempt(`revoke ${HOST} --yes`)).stderr).toMatch(/is revoked, but.*record-damaged/s)
  expect(await works()).toBe(false)
  expect((await c.attempt('status')).stdout).toContain('is damaged')
})

it('records more entries than OpenBao accepts strings in one request', async () => {
  const keys = Array.from({ length: 600 }, (_, at) => `key_${at}: { generate: {} }`)
  const c = await incident(`trading: { variables: { ${keys.join(', ')} } }`)
  expect(await c.run(`revoke ${HOST} --yes`)).toContain('and 592 more')
})

it('opens the stored formats', async () => {
  const c = await incident(RULED)
  const stolen = await c.gate()
  const samples = JSON.parse(readFileSync(join(import.meta.dirname, 'exposure-1.json'), 'utf8'))
  for (const [path, data] of Object.entries(samples)) await c.write(path, data)
  expect(await c.problems()).toBe('could read the current values of gate (password)')
  await c.run('rotate gate --yes --wait')
  expect(c.opens(stolen)).toBe(false)
})
