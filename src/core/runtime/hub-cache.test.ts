import { expect, it } from 'vitest'
import { memoryCache } from '../../base/system/cache.helper.ts'
import { loadHub } from '../../hub/index.ts'
import { entriesWith, entriesWithId, envVarName, envVarsNamed, withSettings } from '../../hub/pages.ts'
import { loadCachedHub } from './hub-cache.ts'

const HUB = `version: 1
hub: acme
airflow: { version: "3.3", provider: "4.8" }
teams: apart
env_files: [.env]
environments:
  dev: { vault: embedded, overrides: dev.yaml }
  prod: { vault: { address: "https://vault.example.com" } }
projects:
  one: { file: one.yaml }
  two:
    connections:
      v599: { conn_type: http, host: canary.example.com, password: { env: DB_PASSWORD } }
    variables:
${Array.from({ length: 600 }, (_, n) => `      v${n}: text`).join('\n')}
`

function cachedHub() {
  const world = {
    ...memoryCache(),
    text: HUB,
    environment: 'dev',
    links: {},
    files: {
      '/hub/one.yaml': 'variables: { one_a: red, one_b: { file: b.txt } }',
      '/hub/dev.yaml': 'two: { variables: { v1: blue } }',
      '/hub/.env': 'DB_PASSWORD=canary-1',
      '/hub/b.txt': 'canary-2',
    },
    opened: [],
    options: (references) => ({
      file: '/hub/plenum.yaml',
      text: world.text,
      environment: world.environment,
      references,
      env: new Map([['HOME', '/home/user']]),
      files: {
        read(path) {
          world.opened.push(path)
          return world.files[path]
        },
        readLink: (path) => world.links[path],
      },
    }),
    load: (references = 'required') => loadCachedHub(world.options(references), world),
  }
  expect(world.load().kind).toBe('hub')
  return Object.assign(world, { reads: 0, writes: 0, opened: [] })
}

it('returns the same hub and warnings from the cache', () => {
  const world = cachedHub()
  const result = world.load()
  expect(result).toStrictEqual(loadHub(world.options('required')))
  expect(result.warnings).not.toEqual([])
  expect(world.writes).toBe(0)
})

it('loads only the pages that have an ID', () => {
  const world = cachedHub()
  const { hub } = world.load('unchecked')
  world.reads = 0
  expect(entriesWithId(hub, 'v599').map(({ kind }) => kind)).toEqual(['connection', 'variable'])
  expect(entriesWithId(hub, 'unknown')).toEqual([])
  expect(world.reads).toBe(2)
})

it('finds environment variables on several pages, also in a copy with other settings', () => {
  const world = cachedHub()
  world.text += '    env_vars: { TOKEN: { variable: v599 }, v0: { variable: v598 } }\n'
  world.files['/hub/one.yaml'] += '\nenv_vars: { TOKEN: { variable: one_a } }'
  expect(world.load().errors).toBeUndefined()
  const hub = withSettings(world.load('unchecked').hub, { store: 'other' })
  world.reads = 0
  const found = ['env:TOKEN', 'one/TOKEN', 'v0', 'UNKNOWN'].map((name) => envVarsNamed(hub, name))
  expect(found.map((all) => all.map((one) => envVarName(hub, one)))).toEqual([
    ['one/TOKEN', 'two/TOKEN'],
    ['one/TOKEN'],
    ['env:v0'],
    [],
  ])
  expect(entriesWith(hub, 'envVars').map(({ id }) => id)).toEqual(['one_a', 'v598', 'v599'])
  expect(world.reads).toBe(2)
  expect(hub).toStrictEqual({ ...loadHub(world.options('unchecked')).hub, store: 'other' })
})

it.each(
  Object.entries({
    'plenum.yaml changes': (world) => (world.text = HUB.replace('v7: text', 'v7: tent')),
    'another environment is chosen': (world) => (world.environment = 'prod'),
    'a project file changes': ({ files }) => (files['/hub/one.yaml'] = files['/hub/one.yaml'].replace('red', 'tan')),
    'a project file breaks': ({ files }) => (files['/hub/one.yaml'] = '{'),
    'a project file is removed': ({ files }) => delete files['/hub/one.yaml'],
    'the overrides change': ({ files }) => (files['/hub/dev.yaml'] = 'two: { variables: { v1: pink } }'),
    'a variable is unset': ({ files }) => (files['/hub/.env'] = ''),
    'a variable is empty': ({ files }) => (files['/hub/.env'] = 'DB_PASSWORD='),
    'a referenced file is removed': ({ files }) => delete files['/hub/b.txt'],
    'a referenced file links to a credential': ({ links }) => (links['/hub/b.txt'] = '/home/user/.vault-token'),
  }),
)('gives the result of a fresh load after %s', (_, change) => {
  const world = cachedHub()
  const before = loadHub(world.options('required'))
  change(world)
  expect(world.load()).not.toEqual(before)
  for (const references of ['required', 'by-project', 'unchecked'])
    expect(world.load(references)).toEqual(loadHub(world.options(references)))
})

it.each(['"${PLANTED}"', '007', '{ evn: MY_KEY }'])('refuses the value %s only where values are needed', (value) => {
  const world = cachedHub()
  world.text = HUB.replace('v7: text', `v7: ${value}`)
  const about = { path: 'projects.two.variables.v7' }
  expect(world.load('unchecked')).toMatchObject({ kind: 'hub', warnings: [about, { code: 'hub-no-owner' }] })
  expect(world.load('required')).toMatchObject({ errors: [about], warnings: [{ code: 'hub-no-owner' }] })
})

it('does not open a project file that has become a link to a credential', () => {
  const world = cachedHub()
  world.links['/hub/one.yaml'] = '/home/user/.vault-token'
  expect(world.load('unchecked').errors[0].code).toBe('hub-reference-credential')
  expect(world.opened).not.toContain('/hub/one.yaml')
})

it('replaces any record that is missing or left over from other content', () => {
  const world = cachedHub()
  const old = new Map(world.stored)
  world.text = HUB.replaceAll('text', 'tent')
  const expected = world.load()
  for (const [name, bytes] of old)
    for (const record of [undefined, bytes]) {
      world.stored.set(name, record)
      expect(world.load()).toEqual(expected)
    }
})

it('keeps the entries that it validated if a page is lost and the files then change', () => {
  const world = cachedHub()
  const expected = loadHub(world.options('unchecked'))
  const result = world.load('unchecked')
  world.stored.clear()
  world.files['/hub/one.yaml'] = '{'
  expect(result).toEqual(expected)
})

it('stores no referenced value, and nothing that depends on one', () => {
  const world = cachedHub()
  expect([...world.stored.values()].some(({ bytes }) => bytes.includes('canary-'))).toBe(false)
  Object.assign(world.files, { '/hub/.env': 'DB_PASSWORD=other', '/hub/b.txt': 'other' })
  expect(world.load().kind).toBe('hub')
  expect(world.writes).toBe(0)
})

it('does not store a hub that may contain a plaintext secret', () => {
  const world = cachedHub()
  world.text += '      blob: Zk8vQ2xT9mWp4Rb7Yh3Ld6Ns1Ue5Ja0Gc\n'
  expect(world.load()).toMatchObject({
    kind: 'hub',
    warnings: expect.arrayContaining([expect.objectContaining({ code: 'hub-clear-secret' })]),
  })
  expect(world.writes).toBe(0)
})
