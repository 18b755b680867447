import { describe, expect, it } from 'vitest'
import { OwnWrites, standbysLag } from './own-writes.ts'

describe('how long a request waits for a write that it depends on', () => {
  const after = (written: string, method: string, path: string, ms = 100, verb = 'POST'): number => {
    const own = new OwnWrites()
    own.note({ method: verb, path: written }, 1000)
    return own.remaining({ method, path }, 1000 + ms)
  }

  it.each([
    ['the same secret', 'kv/data/a', 'GET', 'kv/data/a'],
    ['its metadata', 'kv/data/a', 'GET', 'kv/metadata/a'],
    ['its deletion, which would delete nothing', 'kv/data/a', 'POST', 'kv/delete/a'],
    ['the next version', 'kv/data/a', 'POST', 'kv/data/a'],
    ['a list', 'kv/data/a', 'LIST', 'kv/metadata/'],
    ['a login after a new secret_id', 'auth/approle/role/r/secret-id', 'POST', 'auth/approle/login'],
    ['a secret in a new mount', 'sys/mounts/kv', 'POST', 'kv/data/a'],
  ])('%s', (_, written, method, path) => {
    expect(after(written, method, path)).toBe(500)
    expect(after(written, method, path, 600)).toBe(0)
  })

  it.each([
    ['another secret', 'kv/data/a', 'GET', 'kv/data/b'],
    ['a metadata write, which creates missing metadata', 'kv/data/a', 'POST', 'kv/metadata/a'],
    ['a request after a login', 'auth/approle/login', 'GET', 'kv/data/a'],
  ])('no wait: %s', (_, written, method, path) => {
    expect(after(written, method, path)).toBe(0)
  })

  it('no wait: a request after a read', () => {
    expect(after('kv/data/a', 'GET', 'kv/data/a', 0, 'GET')).toBe(0)
  })
})

it.each([
  ['OpenBao 2.6', '{"sealed":false,"version":"2.6.3"}', true],
  ['OpenBao 2.5', '{"version":"2.5.0"}', true],
  ['OpenBao 2.7, whose responses include a state', '{"version":"2.7.2"}', false],
  ['OpenBao 2.4, whose standbys forward every request', '{"version":"2.4.4"}', false],
  ['a Vault with the same version number', '{"version":"2.5.1","enterprise":false}', false],
])('standbysLag: %s', (_, health, expected) => {
  expect(standbysLag(health)).toBe(expected)
})
