/** Tests the overrides that change a hub's entries for one environment. */
import { describe, expect, it } from 'vitest'
import { catalogOf } from './formats/catalog.ts'
import { HEAD, load, loaded, shownMessages, type World } from './hub-text.helper.ts'

const UNCHECKED: World = { references: 'unchecked' }

function hub(section: string, base: string, over: string, environment = 'dev'): string {
  return `${HEAD}teams: apart
environments:
  ${environment}: { vault: embedded, overrides: { shop: { ${section}: { x: ${over} } } } }
projects:
  bank: { variables: { y: z } }
  shop: { ${section}: { x: ${base} } }`
}

function meaning(text: string) {
  return loaded(text, UNCHECKED).entries.map((entry) => ({ ...entry, at: undefined, override: undefined }))
}

describe('an override', () => {
  it.each([
    ['connections', '{ conn_type: a, host: h, port: 1 }', '{ host: 007, port: null }', '{ conn_type: a, host: "007" }'],
    [
      'connections',
      '{ conn_type: a, password: { env: A } }',
      '{ password: { file: b } }',
      '{ conn_type: a, password: { file: b } }',
    ],
    [
      'connections',
      '{ conn_type: a, extra: { a: 1, b: { c: 1 } } }',
      '{ extra: { b: { d: 2 } } }',
      '{ conn_type: a, extra: { a: 1, b: { d: 2 } } }',
    ],
    ['connections', '{ conn_type: a, shared: true }', '{ external: true }', '{ external: true, shared: true }'],
    ['connections', '{ external: true }', '{ conn_type: a }', '{ conn_type: a }'],
    ['connections', '{ conn_type: a, host: h }', '{ uri: { env: A } }', '{ uri: { env: A } }'],
    ['connections', '{ uri: { env: A } }', '{ conn_type: a }', '{ conn_type: a }'],
    [
      'connections',
      '{ external: true, shared: true }',
      '{ share_with: [bank] }',
      '{ external: true, share_with: [bank] }',
    ],
    ['variables', '{ value: a, shared: true }', '{ value: b }', '{ value: b, shared: true }'],
    ['variables', '{ a: 1, b: 2 }', '{ a: 3 }', '{ a: 3 }'],
    ['variables', '{ value: a, shared: true }', '{ env: B }', '{ env: B, shared: true }'],
    ['variables', '{ value: a, shared: true }', '{ external: true }', '{ external: true, shared: true }'],
    [
      'secrets',
      '{ a: { env: A }, b: { env: B } }',
      '{ b: { generate: {} } }',
      '{ a: { env: A }, b: { generate: {} } }',
    ],
  ])('in %s: %s overridden by %s is %s', (section, base, over, result) => {
    expect(meaning(hub(section, base, over))).toEqual(meaning(hub(section, result, 'null', 'prod')))
  })

  it.each([
    ['{ password: k4nary }', 'x.password'],
    ['{ hots: h }', 'unknown key "hots"'],
    ['{ hots: null }', 'null has no effect here'],
    ['{ password: { env: UNSET } }', 'UNSET is not set'],
    ['[k4nary]', 'connections.x'],
  ])('%s is reported at its own line', (over, text) => {
    const messages = shownMessages(load(hub('connections', '{ conn_type: http }', over)))
    expect(messages.filter((one) => one.startsWith('plenum.yaml:6:'))).toEqual([expect.stringContaining(text)])
    expect(messages.join()).not.toContain('k4nary')
  })

  it('appears in the catalog as the merged result, without a local path', () => {
    const [overridden, plain] = [hub('variables', 'a', 'b'), hub('variables', 'b', 'null', 'prod')].map((text) =>
      catalogOf(loaded(text), { name: 'shop', owner: undefined }),
    )
    expect(overridden).toEqual(plain)
  })

  it('makes the reference that it replaces unnecessary in its environment', () => {
    expect(shownMessages(load(hub('variables', '{ env: UNSET }', 'a')))).toEqual([])
  })

  it.each([
    'gone.yaml',
    'broken.yaml',
    '[]',
    '{ shop: null }',
    '{ shop: { owner: me } }',
    '{ shop: { variables: null } }',
  ])('written as %s is an error, and is not silently ignored', (written) => {
    const text = `${HEAD}environments: { dev: { vault: embedded, overrides: ${written} } }\nprojects: { shop: { variables: { a: b } } }`
    expect(load(text, { files: { '/hub/broken.yaml': 'a: b: c' } }).kind).toBe('errors')
  })

  it("does not affect a team that works without the overridden project's file", () => {
    const text = hub('connections', '{}', '{ host: h }').replace('{ connections: { x: {} } }', '{ file: shop.yaml }')
    const files = { '/hub/shop.yaml': 'owner: me\nconnections: { x: { conn_type: http } }' }
    expect(loaded(text, { files, references: { project: 'bank', alone: true } }).entries).toHaveLength(1)
    expect([...(loaded(text, { files }).entries[1]?.fields.keys() ?? [])]).toEqual(['conn_type', 'host'])
  })
})

it('does not call a project empty if only another environment has its entries', () => {
  const text = `${HEAD}environments:
  dev: { vault: embedded }
  prod: { vault: embedded, overrides: { dba: { variables: { a: b } } } }
projects: { dba: { owner: a }, idle: { owner: a } }`
  expect(shownMessages(load(text))).toEqual([expect.stringContaining('projects.idle')])
})
