/**
 * Tests audit devices over HTTP, on any server. An external server must allow creating devices through the API
 * (OpenBao: `unsafe_allow_api_audit_creation = true`) and must have access to this machine's files.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest'
import { openTarget, type Target } from '../support/target.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-audit-wire-'))
let target: Target
let mount = ''
const devices = new Set<string>()

beforeAll(async () => {
  target = await openTarget({ auditFolder: folder })
  mount = target.unique('audited')
  await target.request('POST', `sys/mounts/${mount}`, { body: { type: 'kv', options: { version: '2' } } })
})
afterEach(async () => {
  for (const name of devices) await target.request('DELETE', `sys/audit/${name}`)
  devices.clear()
})
afterAll(async () => {
  await target.request('DELETE', `sys/mounts/${mount}`)
  await target.close()
  rmSync(folder, { recursive: true, force: true })
})

async function enable(name: string, body: object) {
  devices.add(name)
  return target.request('PUT', `sys/audit/${name}`, { body })
}
const file = (options: object = {}) => {
  const path = join(folder, `${target.unique('log')}-${devices.size}.log`)
  return { path, body: { type: 'file', options: { file_path: path, ...options } } }
}
const write = (name: string, value: string) =>
  target.request('POST', `${mount}/data/${name}`, { body: { data: { password: value } } })

interface Entry {
  readonly type: string
  readonly request: {
    readonly path: string
    readonly operation: string
    readonly data?: { data: { password: string } }
  }
  readonly response?: { readonly data?: Record<string, unknown> }
}
const entriesOf = (text: string): Entry[] =>
  text
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as Entry)
const kinds = (text: string, path: string) =>
  entriesOf(text)
    .filter(({ request }) => request.path === path)
    .map(({ type }) => type)

describe('sys/audit', () => {
  it('enables, lists and disables a device, and returns the same hash as in its log', async () => {
    const name = target.unique('file')
    const { path, body } = file()
    expect((await enable(name, { ...body, description: 'first' })).status).toBe(204)
    const { json } = await target.request('GET', 'sys/audit')
    const shown = { type: 'file', description: 'first', options: { file_path: path }, path: `${name}/`, local: false }
    expect(json['data']).toHaveProperty([`${name}/`], shown)
    expect(json).toHaveProperty([`${name}/`], shown)

    await write('a', 'planted-1')
    const log = readFileSync(path, 'utf8')
    expect(log).not.toContain('planted-1')
    const { json: hashed } = await target.request('PUT', `sys/audit-hash/${name}`, { body: { input: 'planted-1' } })
    const [entry] = entriesOf(log).filter(({ request }) => request.path === `${mount}/data/a`)
    expect(entry?.request.data?.data.password).toBe(hashed['hash'])

    expect((await target.request('DELETE', `sys/audit/${name}`)).status).toBe(204)
    expect((await target.request('DELETE', `sys/audit/${name}`)).status).toBe(204)
    const { length } = readFileSync(path)
    await write('a', 'planted-2')
    expect(readFileSync(path)).toHaveLength(length)
  })

  it.each<[object, RegExp]>([
    [{ type: 'kafka' }, /^unknown backend type: "kafka"/],
    [{ type: 'file' }, /file_path"? is required/],
    [{ type: 'file', options: { file_path: join(folder, 'x.log'), format: 'yaml' } }, /format|json/],
    [{ type: 'file', options: { file_path: join(folder, 'x.log'), hmac_accessor: 'maybe' } }, /./],
    [{ type: 'file', options: { file_path: join(folder, 'no/such/folder\0/x.log') } }, /./],
  ])('rejects %j', async (body, text) => {
    const name = target.unique('refused')
    const { status, json } = await enable(name, body)
    expect([status, String(json['errors'])]).toEqual([400, expect.stringMatching(text)])
    expect((await target.request('GET', 'sys/audit')).text).not.toContain(`${name}/`)
  })

  it('rejects a path that is in use, and a hash request for an unknown device or empty input', async () => {
    const name = target.unique('twice')
    await enable(name, file().body)
    const again = await enable(name, file().body)
    expect([again.status, again.json]).toEqual([400, { errors: [expect.stringMatching(/^path already in use/)] }])
    const missing = await target.request('PUT', `sys/audit-hash/none`, { body: { input: 'x' } })
    expect([missing.status, missing.json]).toEqual([400, { errors: ['unknown audit backend "none/"'] }])
    const empty = await target.request('PUT', `sys/audit-hash/${name}`, { body: { input: '' } })
    expect([empty.status, empty.json]).toEqual([400, { errors: ['the "input" parameter is empty'] }])
  })

  it('requires sudo, except for audit-hash', async () => {
    const name = target.unique('sudo')
    await enable(name, file().body)
    const policy = target.unique('audit-plain')
    const rules = 'path "sys/audit*" { capabilities = ["create", "read", "update", "delete"] }'
    await target.request('PUT', `sys/policies/acl/${policy}`, { body: { policy: rules } })
    const created = await target.request('POST', 'auth/token/create', { body: { policies: [policy] } })
    const { client_token: token } = created.json['auth'] as unknown as { client_token: string }
    const status = async (method: string, path: string, body?: object) =>
      (await target.request(method, path, { token, ...(body === undefined ? {} : { body }) })).status
    expect(await status('GET', 'sys/audit')).toBe(403)
    expect(await status('PUT', `sys/audit/${name}x`, file().body)).toBe(403)
    expect(await status('DELETE', `sys/audit/${name}`)).toBe(403)
    expect(await status('PUT', `sys/audit-hash/${name}`, { input: 'x' })).toBe(200)
    await target.request('DELETE', `sys/policies/acl/${policy}`)
  })

  it('logs only the length of lists, and accessors in plaintext, if configured to', async () => {
    const { path, body } = file({ elide_list_responses: true, hmac_accessor: false })
    await enable(target.unique('elided'), body)
    await write('listed', 'x')
    await target.request('LIST', `${mount}/metadata`)
    const entries = entriesOf(readFileSync(path, 'utf8'))
    const list = entries.find(({ type, request }) => type === 'response' && request.operation === 'list')
    expect(list?.response?.data?.['keys']).toEqual(expect.any(Number))
    const self = await target.request('GET', 'auth/token/lookup-self')
    const { accessor } = self.json['data'] as unknown as { accessor: string }
    const log = readFileSync(path, 'utf8')
    expect([log.includes(accessor), log.includes(target.token)]).toEqual([true, false])
  })
})

describe('several devices', () => {
  it('each receive every entry, hashed with their own salt', async () => {
    const { path, body } = file()
    await enable(target.unique('one'), body)
    const second = file()
    await enable(target.unique('two'), second.body)
    await write('both', 'planted')
    const at = `${mount}/data/both`
    const other = readFileSync(second.path, 'utf8')
    expect(kinds(other, at)).toEqual(['request', 'response'])
    expect(kinds(readFileSync(path, 'utf8'), at)).toEqual(['request', 'response'])
    const password = (text: string) =>
      entriesOf(text).find(({ request }) => request.path === at)?.request.data?.data.password
    expect(password(other)).toMatch(/^hmac-sha256:/)
    expect(password(other)).not.toBe(password(readFileSync(path, 'utf8')))
  })
})
