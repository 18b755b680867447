import { inspect } from 'node:util'
import { afterEach, describe, expect, it } from 'vitest'
import { sensitive } from '../base/sensitive/index.ts'
import { VaultClient } from './client.ts'
import { newPace } from './paces.ts'
import { Cluster } from './cluster.ts'
import { VaultUsageError } from './errors.ts'
import {
  ABSENT,
  type Answer,
  type Asked,
  type FakeVault,
  failure,
  refused,
  startFakeVault,
  TOKEN,
} from './fake-vault.helper.ts'
import { noToken } from './token-providers.ts'

let vault: FakeVault

afterEach(() => vault.close())

async function fake(respond: (asked: Asked, count: number) => Answer): Promise<FakeVault> {
  vault = await startFakeVault(respond)
  return vault
}

/** Creates a handler that returns the responses in order, then keeps repeating the last one. */
function inTurn(...responses: Answer[]): (asked: Asked, count: number) => Answer {
  return (_, count) => responses[Math.min(count, responses.length) - 1] ?? ABSENT
}

const OK: Answer = { status: 200, json: { data: { a: 1 } } }

describe('a request', () => {
  it.each([
    ['sys/audit', undefined],
    ['sys/audit/file', undefined],
    ['sys/storage/raft/configuration', undefined],
    ['sys/quotas/rate-limit/a', undefined],
    ['sys/auth', 'team'],
    ['sys/seal-status', 'team'],
    ['secret/data/sys/audit', 'team'],
  ])('to %s sends the namespace %s', async (path, namespace) => {
    const { asked, connect } = await fake(() => OK)
    await connect({ namespace: 'team' }).request('GET', path)
    expect(asked[0]?.headers['x-vault-namespace']).toBe(namespace)
  })

  it('includes the token, namespace, X-Vault-Request, query and body', async () => {
    const { asked, connect } = await fake(() => OK)
    const client = connect({ namespace: 'team/a' })
    const response = await client.request('POST', 'secret/data/a%20b', {
      body: { data: { x: 1 } },
      query: { version: '2 &' },
    })
    expect(response).toEqual({ status: 200, body: { data: { a: 1 } } })
    expect(asked[0]).toMatchObject({
      method: 'POST',
      url: '/v1/secret/data/a%20b?version=2+%26',
      body: '{"data":{"x":1}}',
    })
    expect(asked[0]?.headers).toMatchObject({
      'x-vault-token': TOKEN,
      'x-vault-namespace': 'team/a',
      'x-vault-request': 'true',
      'content-type': 'application/json',
    })
  })

  it('sends LIST as GET ?list=true, PATCH as a merge patch, and no token header without a token', async () => {
    const { asked, connect } = await fake(() => OK)
    const client = connect({ tokens: noToken })
    await client.request('LIST', 'secret/metadata')
    await client.request('PATCH', 'secret/data/a', { body: {} })
    expect(asked[0]).toMatchObject({ method: 'GET', url: '/v1/secret/metadata?list=true' })
    expect(asked[0]?.headers).not.toHaveProperty('x-vault-token')
    expect(asked[1]?.headers['content-type']).toBe('application/merge-patch+json')
  })

  it('keeps the path prefix of the address', async () => {
    const { address, asked, connect } = await fake(() => OK)
    await connect({ address: `${address}/vault/` }).request('GET', 'sys/mounts')
    expect(asked[0]?.url).toBe('/vault/v1/sys/mounts')
  })

  it('returns a null body for a 204, and returns the 404 for a missing path', async () => {
    const { connect } = await fake(inTurn({ status: 204 }, ABSENT, { status: 404, json: { data: { data: null } } }))
    const client = connect()
    expect(await client.request('DELETE', 'a')).toEqual({ status: 204, body: null })
    expect(await client.request('GET', 'a')).toEqual({ status: 404, body: { errors: [] } })
    expect(await client.request('GET', 'a')).toEqual({ status: 404, body: { data: { data: null } } })
  })

  it('rejects an unencoded path before anything is sent', async () => {
    const { asked, connect } = await fake(() => OK)
    const client = connect()
    for (const path of ['', '/a', 'a/', 'a//b', 'a/../b', 'a/%2E%2e/b', 'a b', 'a?b', 'a#b', 'a\nb', 'a\\b']) {
      await expect(client.request('GET', path), path).rejects.toBeInstanceOf(VaultUsageError)
    }
    expect(asked).toEqual([])
  })
})

describe('the concurrency limit', () => {
  it('is fixed by `connections`, but grows with newPace() if the server has high latency', async () => {
    const { connect } = await fake(() => OK)
    // This clock advances by 15 ms each time it is read.
    const far = { now: ticking(15) }
    const fixed = connect({ ...far, connections: 3 })
    const found = connect({ ...far, pace: newPace() })
    for (let one = 0; one < 32; one += 1) {
      await fixed.request('GET', 'a')
      await found.request('GET', 'a')
    }
    expect(fixed.pace.limit).toBe(3)
    expect(found.pace.limit).toBe(64)
  })

  it('is halved by a 429, for every client that shares it', async () => {
    const { connect } = await fake(inTurn(refused(429, 'quota'), OK))
    const pace = newPace()
    const other = connect({ pace })
    await connect({ pace }).request('GET', 'a')
    expect(other.pace.limit).toBe(16)
  })
})

function ticking(ms: number): () => number {
  let now = 0
  return () => (now += ms)
}

describe('retries', () => {
  it.each([500, 502, 503, 429, 412])(
    '%d: three attempts, with a wait of 1-1.5 s and then twice as long',
    async (status) => {
      const { asked, slept, connect } = await fake(() => refused(status, 'try later'))
      const error = await failure(connect().request('GET', 'a'))
      expect(error.status).toBe(status)
      expect(asked).toHaveLength(3)
      expect(slept).toEqual([1250, 2500])
    },
  )

  it.each([400, 403, 404, 405, 501])('%d is not retried', async (status) => {
    const { asked, connect } = await fake(() => refused(status, 'no'))
    await failure(connect().request('GET', 'a'))
    expect(asked).toHaveLength(1)
  })

  it('honours Retry-After on 429 and 503, and fails at once if it exceeds the timeout', async () => {
    const busy: Answer = { status: 429, json: { errors: ['quota'] }, headers: { 'retry-after': '7' } }
    const { asked, slept, connect } = await fake(inTurn(busy, OK, busy))
    expect((await connect().request('GET', 'a')).status).toBe(200)
    expect(slept).toEqual([7000])
    const error = await failure(connect({ timeoutMs: 5000 }).request('GET', 'a'))
    expect(error.code).toBe('vault-rate-limited')
    expect(asked).toHaveLength(3)
  })

  it('with a shared cluster, a 429 pauses every client and uses up no retries', async () => {
    const { asked, slept, connect } = await fake((_, count) => (count <= 5 ? refused(429, 'quota') : OK))
    const cluster = new Cluster()
    const now = () => slept.reduce((sum, ms) => sum + ms, 0)
    expect((await connect({ cluster, now }).request('GET', 'a')).status).toBe(200)
    expect([asked.length, slept]).toEqual([6, [1000, 1000, 1000, 1000, 1000]])
    await connect({ cluster, now }).request('GET', 'a')
    expect(slept).toHaveLength(5)
    cluster.throttle.refused(3000, now())
    await connect({ cluster, now }).request('GET', 'b')
    expect(slept.slice(5)).toEqual([3000])
  })

  it('after a minute of only 429s, even from a proxy, requests fail without waiting again', async () => {
    const busy: Answer = { status: 429, text: '<html>slow down</html>', headers: { 'retry-after': '20' } }
    const { slept, connect } = await fake(() => busy)
    const client = connect({ cluster: new Cluster(), timeoutMs: 0, now: () => slept.reduce((sum, ms) => sum + ms, 0) })
    for (const path of ['a', 'b']) expect((await failure(client.request('GET', path))).code).toBe('vault-rate-limited')
    expect(slept).toEqual([20_000, 20_000, 20_000])
  })

  it('a write with retry: false is not retried after a 500, and reports an unknown effect', async () => {
    const { asked, connect } = await fake(() => refused(500, 'internal error'))
    const error = await failure(connect().request('POST', 'a', { body: {}, retry: false }))
    expect(error).toMatchObject({ code: 'vault-server', effect: 'unknown' })
    expect(asked).toHaveLength(1)
  })

  it('a write with retry: false is retried after a response that proves it had no effect', async () => {
    const { asked, connect } = await fake(
      inTurn(refused(503, 'Vault is sealed'), refused(429, 'quota'), { status: 204 }),
    )
    expect((await connect().request('POST', 'a', { body: {}, retry: false })).status).toBe(204)
    expect(asked).toHaveLength(3)
  })

  it('the effect stays unknown if an earlier attempt may have taken effect', async () => {
    const { connect } = await fake(inTurn(refused(500, 'internal error'), refused(400, 'cannot')))
    expect(await failure(connect().request('POST', 'a', { body: {} }))).toMatchObject({
      status: 400,
      effect: 'unknown',
    })
  })

  it('after a broken connection, a read is retried but a write is not', async () => {
    const { asked, connect } = await fake(() => (response) => response.destroy())
    const read = await failure(connect().request('GET', 'a'))
    expect(read).toMatchObject({ code: 'vault-unreachable', effect: 'none' })
    expect(asked).toHaveLength(3)
    const write = await failure(connect().request('POST', 'a', { body: {} }))
    expect(write).toMatchObject({ code: 'vault-unreachable', effect: 'unknown' })
    expect(asked).toHaveLength(4)
  })

  it.each([
    ['sys/capabilities-self', 3, 'none'],
    ['sys/wrapping/lookup', 3, 'none'],
    ['identity/lookup/group', 3, 'none'],
    ['auth/token/lookup-accessor', 3, 'none'],
    ['auth/approle/role/a/secret-id/lookup', 3, 'none'],
    ['auth/team/approle/role/a/secret-id-accessor/lookup', 3, 'none'],
    ['auth/approle/role/a/secret-id', 1, 'unknown'],
    ['auth/approle/role/lookup', 1, 'unknown'],
    ['secret/data/auth/approle/role/a/secret-id/lookup', 1, 'unknown'],
  ])('after a broken connection, a POST is retried only if it is a lookup: %s', async (path, attempts, effect) => {
    const { asked, connect } = await fake(() => (response) => response.destroy())
    expect(await failure(connect().request('POST', path, { body: {} }))).toMatchObject({ effect })
    expect(asked).toHaveLength(attempts)
  })

  it('after a refused connection, any request is retried, and the error has the address, cause and fix', async () => {
    const gone = await startFakeVault(() => OK)
    await gone.close()
    const { slept, connect } = await fake(() => OK)
    const error = await failure(connect({ address: gone.address }).request('POST', 'a', { body: {}, retry: false }))
    expect(error).toMatchObject({ code: 'vault-unreachable', effect: 'none', address: gone.address })
    expect(error.message).toContain(gone.address)
    expect(error.message).toMatch(/connection refused; start the server, or correct the address \(ECONNREFUSED\)/)
    expect(slept).toHaveLength(2)
  })
})

describe('a cluster', () => {
  const at = (value: number, cluster = 'c'): string =>
    Buffer.from(JSON.stringify({ cluster, value: String(value) })).toString('base64')
  const stating = (value: number): Answer => ({ ...DONE, headers: { 'x-vault-index': at(value) } })
  const DONE = { status: 204 } as const
  const LEADERLESS = refused(500, 'local node not active but active cluster node not found')

  it('receives the newest X-Vault-Index it returned from every client that shares a `Cluster`', async () => {
    const { asked, connect } = await fake(inTurn(stating(40), stating(39), stating(41)))
    const cluster = new Cluster()
    const [writer, reader] = [connect({ cluster }), connect({ cluster })]
    await writer.request('POST', 'a')
    for (const path of ['b', 'c', 'd']) await reader.request('GET', path)
    expect(asked.map(({ headers }) => headers['x-vault-index'])).toEqual([undefined, at(40), at(40), at(41)])
    expect(asked.map(({ headers }) => headers['x-vault-inconsistent'])).toEqual([
      undefined,
      ...Array.from({ length: 3 }, () => 'forward-active-node'),
    ])
  })

  it('that returns no X-Vault-Index receives no consistency headers', async () => {
    const { asked, connect } = await fake(() => OK)
    const client = connect()
    for (const path of ['a', 'b']) await client.request('GET', path)
    expect(asked.map(({ headers }) => Object.keys(headers).filter((name) => /index|incons/.test(name)))).toEqual([
      [],
      [],
    ])
  })

  it.each([
    [400, 'Waiting for the primary to upgrade from non-versioned to versioned data'],
    [400, 'Upgrading from non-versioned to versioned data'],
  ])('%d %s: any request is retried until the mount is ready', async (status, text) => {
    const responses = [...Array.from({ length: 9 }, () => refused(status, text)), OK]
    const { slept, connect } = await fake(inTurn(...responses))
    expect((await connect().request('POST', 'a', { body: {}, retry: false })).status).toBe(200)
    expect(slept.slice(0, 5)).toEqual([75, 150, 300, 600, 750])
    expect(slept).toHaveLength(9)
  })

  it('without an active node causes retries, except for a write with `retry: false`', async () => {
    const lost = [LEADERLESS, LEADERLESS, LEADERLESS, LEADERLESS]
    const { asked, connect } = await fake(
      inTurn(...lost, refused(400, 'check-and-set parameter did not match'), LEADERLESS),
    )
    const client = connect()
    const checked = await failure(client.request('POST', 'a', { body: {}, retry: 'checked' }))
    expect(checked).toMatchObject({ code: 'vault-cas-mismatch', effect: 'unknown' })
    expect(asked).toHaveLength(5)
    expect(await failure(client.request('POST', 'a', { body: {}, retry: false }))).toMatchObject({ effect: 'unknown' })
    expect(asked).toHaveLength(6)
  })

  it('without an active node causes a failure after 30 seconds', async () => {
    const { slept, connect } = await fake(() => LEADERLESS)
    const error = await failure(connect({ timeoutMs: 0 }).request('GET', 'a'))
    expect(error).toMatchObject({ code: 'vault-server', effect: 'none' })
    expect(error.message).toContain('no active node')
    const waited = slept.reduce((sum, ms) => sum + ms, 0)
    expect(waited).toBeGreaterThan(30_000)
    expect(waited).toBeLessThan(36_000)
  })

  it('that responded before is retried on broken connections, except for writes that may have arrived', async () => {
    const broken: Answer = (response) => response.destroy()
    const { asked, connect } = await fake(inTurn(OK, broken, broken, broken, broken, broken, OK, broken, OK))
    const client = connect()
    await client.request('GET', 'a')
    expect((await client.request('GET', 'a')).status).toBe(200)
    expect(await failure(client.request('POST', 'a', { body: {} }))).toMatchObject({ effect: 'unknown' })
    expect(asked).toHaveLength(8)
  })
})

describe('timeouts and cancellation', () => {
  const silence: Answer = () => undefined

  it('a timeout has an unknown effect for a write, and none for a read', async () => {
    const { connect } = await fake(() => silence)
    const client = connect({ timeoutMs: 40 })
    expect(await failure(client.request('GET', 'a'))).toMatchObject({ code: 'vault-timeout', effect: 'none' })
    const write = await failure(client.request('POST', 'a', { body: {} }))
    expect(write).toMatchObject({ code: 'vault-timeout', effect: 'unknown' })
  })

  it('a response that never ends times out', async () => {
    const { connect } = await fake(() => (response) => void response.writeHead(200).write('{'))
    expect((await failure(connect({ timeoutMs: 40 }).request('GET', 'a'))).code).toBe('vault-timeout')
  })

  it("rejects with the caller's abort reason before the request, during it, or between retries", async () => {
    const { asked, connect } = await fake((one) => (one.url.endsWith('retry') ? refused(500, 'x') : silence))
    const reason = new Error('the user pressed Ctrl-C')
    const controller = new AbortController()
    const running = connect().request('GET', 'a', { signal: controller.signal })
    await expect.poll(() => asked).toHaveLength(1)
    controller.abort(reason)
    await expect(running).rejects.toBe(reason)
    await expect(connect().request('GET', 'a', { signal: controller.signal })).rejects.toBe(reason)
    expect(asked).toHaveLength(1)
    const second = new AbortController()
    const { sleep, ...rest } = { sleep: undefined, signal: second.signal }
    const waiting = connect({ sleep }).request('GET', 'retry', rest)
    setTimeout(() => second.abort(reason), 20)
    await expect(waiting).rejects.toBe(reason)
  })
})

describe('responses', () => {
  it.each([
    ['declared', { 'content-length': '2000' }],
    ['streamed', {}],
  ])('over the size limit are discarded (%s)', async (_, headers) => {
    const { connect } = await fake(() => (response) => {
      response.writeHead(200, headers)
      response.write('"'.padEnd(1000, 'x'))
      response.end('"'.padStart(1000, 'x'))
    })
    const error = await failure(connect({ maxResponseBytes: 1999 }).request('GET', 'a'))
    expect(error.code).toBe('vault-too-large')
    const fits = await connect({ maxResponseBytes: 2000 }).request('GET', 'a')
    expect(String(fits.body)).toHaveLength(1998)
  })

  it.each([
    ['a web page', { status: 200, text: '<html>' }, 'vault-malformed-answer'],
    ['an HTML 404 page', { status: 404, text: '<html>' }, 'vault-malformed-answer'],
    ['an empty 404', { status: 404 }, 'vault-malformed-answer'],
    ["another service's 404", { status: 404, json: { message: 'not found' } }, 'vault-malformed-answer'],
    ['a proxy that cannot reach Vault', { status: 502, text: '<html>Bad Gateway' }, 'vault-server'],
    [
      'plain HTTP to a TLS listener',
      { status: 400, text: 'Client sent an HTTP request to an HTTPS server.\n' },
      'vault-tls',
    ],
    ['sealed', refused(503, 'Vault is sealed'), 'vault-sealed'],
    ['uninitialised', { status: 501, json: { initialized: false } }, 'vault-uninitialized'],
    ['denied', refused(403, '1 error occurred:\n\t* permission denied\n\n'), 'vault-denied'],
    ['no mount', refused(404, 'no handler for route "x/y". route entry not found.'), 'vault-not-found'],
    ['a lost race', refused(400, 'check-and-set parameter did not match the current version'), 'vault-cas-mismatch'],
    ['another refusal', refused(400, 'no data provided'), 'vault-bad-request'],
    ['an unknown operation', refused(405, 'unsupported operation'), 'vault-unsupported'],
    ['an oversized body', refused(413, 'http: request body too large'), 'vault-too-large'],
    ['a redirect without a location', { status: 302 }, 'vault-malformed-answer'],
  ] as const)('%s', async (_, response, code) => {
    const { connect } = await fake(() => response)
    expect((await failure(connect().request('GET', 'a'))).code).toBe(code)
  })

  it('with a Go error list produce a one-line message, and the original text is preserved', async () => {
    const { connect } = await fake(() =>
      refused(403, '2 errors occurred:\n\t* permission denied\n\t* invalid token\n\n'),
    )
    const error = await failure(connect().request('GET', 'secret/data/x'))
    expect(error.message).toContain('GET secret/data/x: 403 permission denied, invalid token; ')
    expect(error.errors).toEqual(['2 errors occurred:\n\t* permission denied\n\t* invalid token'])
  })
})

describe('secrets', () => {
  it('S10: an error contains neither the token nor request values, however it is printed', async () => {
    const echo = (one: Asked): Answer => refused(400, `bad ${one.headers['x-vault-token']} in ${one.body}`)
    const { connect } = await fake(echo)
    const body = sensitive({ data: { password: 'planted "pass" word' } })
    const error = await failure(connect().request('POST', 'a', { body, query: { q: 'planted-query' } }))
    const printed = `${inspect(error, { depth: 9, showHidden: true })}${JSON.stringify(error)}${error.stack}`
    expect(printed).toContain('[sensitive]')
    expect(printed).not.toContain('planted')
  })

  it.each<[string, (one: Asked) => Answer]>([
    ['after a long prefix', (one) => refused(400, `${'.'.repeat(960)}${one.body}`)],
    ['in truncated form', (one) => refused(500, one.body.slice(0, 50))],
    ['escaped twice', (one) => refused(400, JSON.stringify(one.body))],
    ['in a redirect location', (one) => ({ status: 302, headers: { location: `/x?${encodeURIComponent(one.body)}` } })],
  ])('S10: request values that are echoed %s are not shown, even in part', async (_, echo) => {
    const { connect } = await fake(echo)
    const body = sensitive({ data: { password: 'planted "pass" word and planted end' } })
    const error = await failure(connect({ maxRetries: 0 }).request('POST', 'a', { body }))
    expect(`${inspect(error, { depth: 9, showHidden: true })}${error.stack}`).not.toContain('planted')
  })

  it('S10: a connection error shows no token or request values, and the client hides its token', async () => {
    const { connect } = await fake(() => (response) => response.destroy())
    const client = connect()
    const body = sensitive({ x: 'planted-body' })
    const error = await failure(client.request('POST', 'a', { body, query: { q: 'planted-query' } }))
    expect(inspect([error, client], { depth: 9, showHidden: true })).not.toContain('planted')
  })
})

describe('redirects', () => {
  it('follows one redirect from a standby, keeping the method, body and token', async () => {
    const active = await startFakeVault(() => ({ status: 204 }))
    const { connect } = await fake((one) => ({ status: 307, headers: { location: `${active.address}${one.url}` } }))
    await connect().request('PUT', 'sys/policies/acl/x', { body: { policy: '' } })
    expect(active.asked[0]).toMatchObject({ method: 'PUT', url: '/v1/sys/policies/acl/x', body: '{"policy":""}' })
    expect(active.asked[0]?.headers['x-vault-token']).toBe(TOKEN)
    await active.close()
  })

  it('reports the redirect target as unreachable, not the node that redirected', async () => {
    const active = await startFakeVault(() => ({ status: 204 }))
    const { connect } = await fake(() => ({ status: 307, headers: { location: active.address } }))
    await active.close()
    const { message } = await failure(connect({ maxRetries: 0 }).request('GET', 'a'))
    expect(message).toMatch(/cannot reach the node that \S+ redirects to: .*api_addr/)
  })

  it('does not follow a second redirect or a redirect to another protocol', async () => {
    const { asked, connect } = await fake((one) => ({ status: 307, headers: { location: one.url } }))
    expect((await failure(connect().request('GET', 'a'))).message).toContain('redirected to')
    expect(asked).toHaveLength(2)
    await vault.close()
    const files = await fake(() => ({ status: 307, headers: { location: 'file:///etc/passwd' } }))
    expect((await failure(files.connect().request('GET', 'a'))).code).toBe('vault-malformed-answer')
    expect(files.asked).toHaveLength(1)
  })
})

describe('settings', () => {
  it.each([
    ['address', { address: 'vault:8200x/' }],
    ['address', { address: 'ftp://vault' }],
    ['address', { address: 'http://user:planted@vault:8200' }],
    ['clientCert', { clientCert: 'x' }],
    ['timeoutMs', { timeoutMs: Number.NaN }],
    ['maxRetries', { maxRetries: -1 }],
    ['connections', { connections: 0 }],
  ])('an invalid %s is rejected without showing its value', async (subject, options) => {
    await fake(() => OK)
    const make = (): VaultClient => new VaultClient({ address: 'http://x', tokens: noToken, ...options })
    expect(make).toThrow(VaultUsageError)
    expect(make).toThrow(expect.objectContaining({ subject, message: expect.not.stringContaining('planted') }))
  })
})
