import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { listenForStatus, type StatusListener } from './status-listener.ts'

const status = { health: () => ({ status: 'ok' }), metrics: () => 'plenum_up 1\n' }
let listener: StatusListener
beforeAll(async () => {
  listener = await listenForStatus({ host: '127.0.0.1', port: 0 }, status)
})
afterAll(() => listener.close())

describe('/healthz', () => {
  it('returns the status as JSON', async () => {
    const well = await fetch(`${listener.url}/healthz?verbose`)
    expect(await well.json()).toEqual(status.health())
    expect([well.status, well.headers.get('content-type'), well.headers.get('cache-control')]).toEqual([
      200,
      'application/json',
      'no-store',
    ])
  })
})

describe('/metrics', () => {
  it('returns Prometheus text', async () => {
    const response = await fetch(`${listener.url}/metrics`)
    expect(response.headers.get('content-type')).toBe('text/plain; version=0.0.4; charset=utf-8')
    const text = await response.text()
    expect(text).toBe(status.metrics())
  })

  it('responds to HEAD without a body', async () => {
    const response = await fetch(`${listener.url}/metrics`, { method: 'HEAD' })
    expect([response.status, await response.text()]).toEqual([200, ''])
  })
})

describe('other requests', () => {
  it.each(['POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS'])('%s is rejected', async (method) => {
    const response = await fetch(`${listener.url}/healthz`, { method })
    expect([response.status, response.headers.get('allow')]).toEqual([405, 'GET, HEAD'])
    await response.text()
  })

  it.each(['/', '/healthz/', '/metrics/x', '/v1/sys/health'])('%s is not found', async (path) => {
    const response = await fetch(`${listener.url}${path}`)
    expect(response.status).toBe(404)
    expect(await response.text()).toContain('/healthz or /metrics')
  })
})

describe('a listen address', () => {
  it('is rejected with a hint if its port is in use', async () => {
    const port = Number(new URL(listener.url).port)
    await expect(listenForStatus({ host: '127.0.0.1', port }, status)).rejects.toMatchObject({
      code: 'listen-port-taken',
      message: `cannot listen on 127.0.0.1:${port} for /healthz and /metrics: the port is in use`,
      hint: expect.stringContaining('--listen none'),
    })
  })

  it('is rejected with the system error for other failures', async () => {
    await expect(listenForStatus({ host: '192.0.2.1', port: 0 }, status)).rejects.toMatchObject({
      code: 'listen-refused',
      message: expect.stringContaining('cannot listen on 192.0.2.1:0'),
    })
  })

  it('is free again after the listener is closed', async () => {
    const first = await listenForStatus({ host: '127.0.0.1', port: 0 }, status)
    const port = Number(new URL(first.url).port)
    await (await fetch(`${first.url}/healthz`)).text()
    await first.close()
    const second = await listenForStatus({ host: '127.0.0.1', port }, status)
    expect(second.url).toBe(first.url)
    await second.close()
  })
})
