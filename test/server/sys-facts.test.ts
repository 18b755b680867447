/** Tests what the server reports about itself over HTTP: metrics, versions, plugins, counters and similar endpoints. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { embeddedOnly, openTarget, type RawAnswer, type Target } from '../support/target.helper.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum-facts-'))
let vault: Target
/** A token with only the `default` policy. */
let poor: string
/** A token that can read everything under `sys/`, without sudo. */
let reader: string
let policy: string
beforeAll(async () => {
  vault = await openTarget({ auditFolder: folder })
  policy = vault.unique('facts')
  await vault.request('PUT', `sys/policies/acl/${policy}`, {
    body: { policy: 'path "sys/*" { capabilities = ["read", "list", "update", "delete"] }' },
  })
  const make = async (policies: string[]): Promise<string> => {
    const made = await vault.request('POST', 'auth/token/create', { body: { policies } })
    return (made.json as unknown as { auth: { client_token: string } }).auth.client_token
  }
  poor = await make(['default'])
  reader = await make([policy])
})
afterAll(async () => {
  await vault.request('DELETE', `sys/policies/acl/${policy}`)
  await vault.close()
  rmSync(folder, { recursive: true, force: true })
})

const get = (path: string, token?: string): Promise<RawAnswer> =>
  vault.request('GET', path, token === undefined ? {} : { token })
const dataOf = (answer: RawAnswer): Record<string, unknown> =>
  (answer.json as unknown as { data: Record<string, unknown> }).data
const embedded = process.env['PLENUM_TEST_VAULT_ADDR'] === undefined

describe('access', () => {
  it('every endpoint except replication status needs a token and a policy', async () => {
    const paths = ['version-history?list=true', 'host-info', 'plugins/catalog']
    // HashiCorp Vault 2 does not count tokens.
    if (vault.server !== 'vault') paths.push('internal/counters/tokens')
    // OpenBao in -dev mode serves sys/metrics without a token.
    if (embedded) paths.push('metrics')
    for (const path of [...paths, 'config/state/sanitized', 'config/ui/headers?list=true'])
      for (const token of ['', poor]) {
        const { status } = await get(`sys/${path}`, token)
        expect([path, token === '', status]).toEqual([path, token === '', 403])
      }
    for (const path of paths) expect([path, (await get(`sys/${path}`, reader)).status]).toEqual([path, 200])
  })

  it('endpoints that show data of other callers or can make changes need sudo', async () => {
    const alike = ['config/ui/headers/x', 'plugins/catalog/auth/approle']
    // OpenBao 2.5.5 does not require sudo for the last two paths.
    for (const path of [...alike, ...(embedded ? ['config/state/sanitized', 'in-flight-req'] : [])])
      expect([path, (await get(`sys/${path}`, reader)).status]).toEqual([path, 403])
  })
})

describe('sys', () => {
  it('version-history lists the running version', async () => {
    const { version } = (await get('sys/seal-status')).json as unknown as { version: string }
    const { keys, key_info: info } = dataOf(await get('sys/version-history?list=true'))
    if (embedded) expect(keys).toEqual([version])
    expect(Object.values(info as object)[0]).toMatchObject({
      // OpenBao 2.7 omits `build_date`.
      ...(embedded ? { build_date: expect.any(String) } : {}),
      previous_version: null,
      timestamp_installed: expect.stringMatching(/^20\d\d-/),
    })
  })

  it('plugins/catalog lists what can be enabled, and accepts no changes', async () => {
    expect(dataOf(await get('sys/plugins/catalog'))).toMatchObject({
      auth: expect.arrayContaining(['approle', 'userpass']),
      secret: expect.arrayContaining(['kv']),
      detailed: expect.arrayContaining([expect.objectContaining({ name: 'approle', type: 'auth', builtin: true })]),
    })
    expect(dataOf(await vault.request('GET', 'sys/plugins/catalog/auth?list=true'))['keys']).toContain('userpass')
    if (embedded) {
      expect(dataOf(await get('sys/plugins/catalog/auth'))['keys']).toContain('userpass')
      expect((await vault.request('DELETE', 'sys/plugins/catalog/auth/approle')).status).toBe(400)
    }
    expect(dataOf(await get('sys/plugins/catalog/auth/approle'))).toMatchObject({
      name: 'approle',
      builtin: true,
      sha256: '',
    })
    expect((await get('sys/plugins/catalog/auth/none')).status).toBe(404)
    const body = { sha256: '00', command: 'x' }
    const { status } = await vault.request('PUT', 'sys/plugins/catalog/auth/mine', { body })
    // OpenBao 2.5.5 returns 500 because it has no plugin folder.
    expect(embedded ? [400] : [400, 500]).toContain(status)
  })

  it('in-flight-req shows the current request', async () => {
    const [found] = Object.values((await get('sys/in-flight-req')).json)
    expect(found).toMatchObject({ request_path: '/v1/sys/in-flight-req', request_method: 'GET' })
  })

  it('host-info, counters and replication', async () => {
    expect(dataOf(await get('sys/host-info'))).toMatchObject({
      memory: { total: expect.any(Number) },
      cpu: expect.any(Array),
    })
    if (vault.server !== 'vault') {
      const { counters } = dataOf(await get('sys/internal/counters/tokens'))
      expect((counters as { service_tokens: { total: number } }).service_tokens.total).toBeGreaterThanOrEqual(3)
    }
    expect(dataOf(await get('sys/internal/counters/entities'))).toMatchObject({ counters: { entities: {} } })
    expect((await get('sys/internal/counters/requests')).status).toBe(404)
    if (embedded) expect(dataOf(await get('sys/replication/status', ''))).toEqual({ mode: 'disabled' })
    if (embedded) expect(dataOf(await get('sys/experiments'))).toEqual({ available: [], enabled: [] })
    expect((await get('sys/license/status')).status).toBe(404)
    expect((await get('sys/config/state/sanitized')).status).toBe(200)
  })

  embeddedOnly(() => {
    it('UI headers are not stored', async () => {
      expect((await vault.request('PUT', 'sys/config/ui/headers/X-A', { body: { values: 'b' } })).status).toBe(400)
      expect((await get('sys/config/ui/headers/X-A')).status).toBe(404)
      expect((await vault.request('DELETE', 'sys/config/ui/headers/X-A')).status).toBe(204)
      expect((await get('sys/config/ui/headers?list=true')).status).toBe(404)
    })
  })
})

embeddedOnly(() => {
  describe('sys/metrics', () => {
    it('counts requests, logins, tokens and audit entries, in both formats', async () => {
      const device = vault.unique('metered')
      const options = { file_path: join(folder, 'metered.log') }
      await vault.request('PUT', `sys/audit/${device}`, { body: { type: 'file', options } })
      await get('sys/mounts')
      const text = (await get('sys/metrics?format=prometheus')).text
      const value = (line: RegExp): number => Number(line.exec(text)?.[1])
      expect(value(/^vault_core_unsealed (\d+)$/m)).toBe(1)
      expect(value(/^vault_core_answers\{operation="read",status="4xx"\} (\d+)$/m)).toBeGreaterThan(5)
      expect(value(/^vault_token_count (\d+)$/m)).toBeGreaterThanOrEqual(3)
      expect(value(new RegExp(`^vault_audit_log_entries\\{device="${device}/"\\} (\\d+)$`, 'm'))).toBeGreaterThan(0)
      expect(value(new RegExp(`^vault_audit_log_failures\\{device="${device}/"\\} (\\d+)$`, 'm'))).toBe(0)
      const answer = await get('sys/metrics')
      expect(answer.headers.get('content-type')).toBe('application/json')
      expect(answer.json).toMatchObject({
        Timestamp: expect.any(String),
        Samples: expect.any(Array),
        Counters: expect.any(Array),
      })
      expect((await get('sys/metrics?format=xml')).status).toBe(400)
      await vault.request('DELETE', `sys/audit/${device}`)
      expect(readFileSync(options.file_path, 'utf8')).toContain('sys/metrics')
    })

    it('uses the Prometheus text format on request', async () => {
      const { headers, text } = await get('sys/metrics?format=prometheus')
      expect(headers.get('content-type')).toBe('text/plain; version=0.0.4')
      for (const line of text.trimEnd().split('\n'))
        expect(line).toMatch(/^(?:# (?:HELP|TYPE) .+|[a-z_]+(?:\{[^{}]*\})? (?:\d+(?:\.\d+)?(?:e-?\d+)?|NaN))$/)
    })

    it('measures how long requests, logins and audit entries take', async () => {
      const device = vault.unique('timed')
      await vault.request('PUT', `sys/audit/${device}`, {
        body: { type: 'file', options: { file_path: join(folder, 'timed.log') } },
      })
      const logins = vault.unique('timed-logins')
      await vault.request('POST', `sys/auth/${logins}`, { body: { type: 'approle' } })
      const times = async (): Promise<Map<string, number>> => {
        const { text } = await get('sys/metrics?format=prometheus')
        return new Map(
          [...text.matchAll(/^([a-z_]+(?:\{quantile="[\d.]+"\})?) (\S+)$/gm)].map(([, name, found]) => [
            name ?? '',
            Number(found),
          ]),
        )
      }
      const before = await times()
      for (let n = 0; n < 20; n += 1) await get('sys/mounts')
      for (let n = 0; n < 3; n += 1)
        await vault.request('POST', `auth/${logins}/login`, { body: { role_id: 'none', secret_id: 'none' } })
      const after = await times()
      const grown = (name: string): number => (after.get(name) ?? Number.NaN) - (before.get(name) ?? Number.NaN)
      // The metrics request itself is counted once its response is sent.
      expect(grown('vault_core_handle_request_count')).toBeGreaterThanOrEqual(21)
      expect(grown('vault_core_handle_login_request_count')).toBeGreaterThanOrEqual(3)
      for (const name of [
        'core_handle_request',
        'core_handle_login_request',
        'audit_log_request',
        'audit_log_response',
      ]) {
        expect(grown(`vault_${name}_sum`), name).toBeGreaterThan(0)
        const quantiles = ['0.5', '0.9', '0.99'].map(
          (share) => after.get(`vault_${name}{quantile="${share}"}`) ?? Number.NaN,
        )
        expect(quantiles[0], name).toBeGreaterThan(0)
        expect(quantiles, name).toEqual([...quantiles].sort((a, b) => a - b))
      }
      const { json } = await get('sys/metrics')
      const samples = json['Samples'] as unknown as readonly {
        Name: string
        Count: number
        Mean: number
        Max: number
      }[]
      const sample = samples.find(({ Name }) => Name === 'vault.core.handle_request')
      expect(sample?.Count).toBeGreaterThanOrEqual(20)
      expect(sample?.Max).toBeGreaterThanOrEqual(sample?.Mean ?? Number.NaN)
      await vault.request('DELETE', `sys/audit/${device}`)
      await vault.request('DELETE', `sys/auth/${logins}`)
    })
  })
})
