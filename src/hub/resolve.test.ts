import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { HEAD, loaded, project, sources, type World } from './hub-text.helper.ts'
import { HubReferenceError, resolveEntries, resolveEntry, resolveText } from './index.ts'

/** Returns the resolved fields of the first entry, with values in plaintext and other kinds of field unchanged. */
function resolved(text: string, world: World = {}): Record<string, unknown> {
  const hub = loaded(text, { ...world, references: 'unchecked' })
  const [first] = resolveEntries({ hub, ...sources(world) })
  return Object.fromEntries(
    [...(first?.fields ?? [])].map(([name, field]) => [name, field.kind === 'value' ? field.value.reveal() : field]),
  )
}

function failure(text: string, world: World = {}): HubReferenceError {
  try {
    resolved(text, world)
  } catch (error) {
    if (error instanceof HubReferenceError) return error
    throw error
  }
  throw new Error('it resolved')
}

const withFiles = (text: string, files: string): string => text.replace('projects:', `env_files: ${files}\nprojects:`)
const login = (reference: string): string => project(`connections:\n  a: { conn_type: x, login: ${reference} }`)

describe('an `env` reference', () => {
  it('does not fall back to a later file if the references in an earlier file expand too far', () => {
    const text = withFiles(login('{ env: A }'), '[one.env, two.env]')
    const files = { '/hub/one.env': `B=kanary\n${'B=${B}${B}\n'.repeat(40)}A=one`, '/hub/two.env': 'A=two' }
    expect(failure(text, { files }).message).toContain('/hub/one.env:22:')
    expect(resolved(text, { files, env: { A: 'process' } })['login']).toBe('process')
  })

  it('looks in the process environment first, then in the env files in order', () => {
    const text = withFiles(login('{ env: A }'), '[one.env, two.env]')
    const files = { '/hub/one.env': 'B=1', '/hub/two.env': 'A=two\n', '/hub/three.env': 'A=three' }
    expect(resolved(text, { files })['login']).toBe('two')
    expect(resolved(text, { files: { ...files, '/hub/one.env': 'A=one' } })['login']).toBe('one')
    expect(resolved(text, { files, env: { A: 'process' } })['login']).toBe('process')
  })

  it('accepts an empty variable: a connection field is then omitted, and other values are empty', () => {
    expect(resolved(login('{ env: A }'), { env: { A: '' } })).toEqual({ conn_type: 'x' })
    expect(resolved(project('variables:\n  a: { env: A }'), { env: { A: '' } })).toEqual({ value: '' })
    expect(
      resolved(project('connections:\n  a: { conn_type: x, extra: { y: { env: A } } }'), { env: { A: '' } }),
    ).toEqual({
      conn_type: 'x',
      'extra.y': '',
    })
  })

  it('resolves to a number for a port, and to a string in extra', () => {
    const text = project('connections:\n  a: { conn_type: x, port: { env: P }, extra: { port: { env: P } } }')
    expect(resolved(text, { env: { P: '5432' } })).toEqual({ conn_type: 'x', port: 5432, 'extra.port': '5432' })
  })

  it.each(['0', '65536', '-1', '5432x', '1e3', '0x10'])('rejects %s as a port', (value) => {
    const text = project('connections:\n  a: { conn_type: x, port: { env: P } }')
    expect(failure(text, { env: { P: value } }).missing).toEqual([
      {
        kind: 'port',
        name: 'P',
        at: { file: '/hub/plenum.yaml', line: 7, column: 7 },
        path: 'projects.trading.connections.a.port',
      },
    ])
  })
})

describe('a `file` reference', () => {
  it.each([
    ['x', 'x'],
    ['x\n', 'x'],
    ['x\r\n', 'x'],
    ['x\n\n', 'x\n'],
    ['\nx', '\nx'],
    ['', ''],
  ])('reads %j as %j', (content, value) => {
    expect(resolved(project('variables:\n  a: { file: f }'), { files: { '/hub/f': content } })).toEqual({ value })
  })

  const key = '-----BEGIN OPENSSH PRIVATE KEY-----\nplanted\n-----END OPENSSH PRIVATE KEY-----\n'
  const secret = (reference: string): string => project(`secrets:\n  a: { k: ${reference} }`)
  const latin = Buffer.from('gr\xfc\xdfe\n', 'latin1')

  it.each([
    ['a PEM file with the trailing newline that OpenSSH requires', '{ file: f }', Buffer.from(key), key],
    ['a PEM file with Windows line endings', '{ file: f }', key.replaceAll('\n', '\r\n'), key.replaceAll('\n', '\r\n')],
    ['a PEM file without its trailing newline', '{ file: f, newline: drop }', key, key.slice(0, -1)],
    ['any text with its trailing newline', '{ file: f, newline: keep }', 'x\r\n', 'x\r\n'],
    [
      'text that only begins like PEM, without its trailing newline',
      '{ file: f }',
      '-----BEGIN X-----\nx\n',
      '-----BEGIN X-----\nx',
    ],
    ['UTF-8, and drops the byte order mark', '{ file: f }', Buffer.from('\uFEFFä\r\n'), 'ä'],
    ['a string, and drops the byte order mark', '{ file: f }', '\uFEFFä\n', 'ä'],
    ['UTF-16, and drops the byte order mark', '{ file: f }', Buffer.from('\uFEFFä\r\n', 'utf16le'), 'ä'],
    ['a declared code page', '{ file: f, encoding: windows-1252 }', latin, 'grüße'],
    ['bytes as base64', '{ file: f, encoding: base64 }', Buffer.from([5, 2, 0xff, 0x0a]), 'BQL/Cg=='],
    [
      'bytes as base64, without the trailing newline',
      '{ file: f, encoding: base64, newline: drop }',
      latin,
      'Z3L832U=',
    ],
    ['text as base64', '{ file: { path: f, encoding: base64 } }', 'ä', 'w6Q='],
  ])('reads %s', (_, reference, content, value) => {
    expect(resolved(secret(reference), { files: { '/hub/f': content } })).toEqual({ k: value })
  })

  it('has a long form, { file: { path, encoding } }, that works where any mapping is allowed', () => {
    const files = { '/hub/f': latin }
    const reference = '{ file: { path: f, encoding: latin1 } }'
    expect(resolved(project(`variables:\n  a: ${reference}`), { files })).toEqual({ value: 'grüße' })
    const extra = project(`connections:\n  a: { conn_type: x, extra: { k: ${reference} } }`)
    expect(resolved(extra, { files })).toEqual({ conn_type: 'x', 'extra.k': 'grüße' })
  })

  it('does not treat { file, encoding } as a reference where any mapping is allowed', () => {
    const text = project('variables:\n  a: { file: data.csv, encoding: latin1 }')
    expect(resolved(text)).toEqual({ value: '{"file":"data.csv","encoding":"latin1"}' })
  })

  it.each([
    ['an undeclared code page', '{ file: f }', latin, '/hub/f:1 is not valid UTF-8 text'],
    [
      'UTF-16 without a byte order mark',
      '{ file: f }',
      Buffer.from('a\nb', 'utf16le'),
      '/hub/f:1 is not valid UTF-8 text',
    ],
    [
      'UTF-8 that plenum.yaml calls latin1',
      '{ file: f, encoding: latin1 }',
      Buffer.from('ä'),
      '/hub/f is encoded as UTF-8, not latin1',
    ],
    [
      'a byte that is undefined in the code page',
      '{ file: f, encoding: latin1 }',
      Buffer.from([0x0a, 0x81]),
      '/hub/f:2 is not valid latin1 text',
    ],
  ])('rejects %s', (_, reference, content, said) => {
    expect(failure(secret(reference), { files: { '/hub/f': content } }).message).toContain(said)
  })
})

describe('an env file that is not UTF-8', () => {
  const bytes = Buffer.from('A=1\nB=p\xe4ss\n', 'latin1')
  const text = (name: string): string => withFiles(login(`{ env: ${name} }`), '[one.env, two.env]')
  const files = { '/hub/one.env': bytes, '/hub/two.env': 'B=other' }

  it.each(['A', 'B'])('provides no variable, and the lookup of %s does not fall back to a later file', (name) => {
    expect(failure(text(name), { files }).message).toContain('/hub/one.env:2 is not valid UTF-8 text')
  })
})

describe('`generate`, `prompt` and `vault` references', () => {
  it('are passed through unresolved', () => {
    const text = project(
      'secrets:\n  a: { g: { generate: {} }, p: { prompt: Q }, v: { vault: { path: x/y, field: f } } }',
    )
    expect(resolved(text)).toMatchObject({
      g: { kind: 'keep', make: { kind: 'generate', length: 32 } },
      p: { kind: 'keep', make: { kind: 'prompt', question: 'Q' } },
      v: { kind: 'vault', path: 'x/y', field: 'f' },
    })
  })
})

describe('missing variables and files', () => {
  const text = withFiles(
    project(`connections:
  a: { conn_type: x, login: { env: ONE }, password: { file: two } }
secrets:
  s: { k.e.y: { env: THREE } }
variables:
  v: { env: FOUR }`),
    '[.env]',
  )

  it('are reported in one error, each with its name and location', () => {
    const error = failure(text, { env: { FOUR: 'planted-value' } })
    expect(error.code).toBe('hub-unresolved')
    expect(error.message.split('\n')).toEqual([
      'plenum.yaml:8:7: projects.trading.connections.a.login: the environment variable ONE is not set',
      'plenum.yaml:8:7: projects.trading.connections.a.password: cannot read the referenced file',
      'plenum.yaml:10:7: projects.trading.secrets.s.k.e.y: the environment variable THREE is not set',
    ])
    expect(error.hint).toBe('set the environment variables, or add them to .env')
    expect(inspect(error, { depth: 9, showHidden: true })).not.toContain('planted-value')
  })

  it('are reported for a single entry as well', () => {
    const hub = loaded(text, { references: 'unchecked' })
    const [first] = hub.entries
    if (first === undefined) throw new Error('no entry')
    expect(() => resolveEntry(first, { hub, ...sources({}) })).toThrow(
      /ONE is not set\n.*password: cannot read the referenced file$/,
    )
  })
})

describe('credentials of an environment', () => {
  const hub = loaded(`${HEAD}env_files: [.env]\nprojects: { t: { variables: { a: b } } }`, { references: 'unchecked' })
  const world = sources({ files: { '/hub/.env': 'T=from-file', '/run/sid': 'secret\n' } })

  it('are read from a literal, a variable or a file', () => {
    expect(resolveText({ kind: 'literal', value: 'role' }, { hub, ...world }).reveal()).toBe('role')
    expect(resolveText({ kind: 'env', name: 'T' }, { hub, ...world }).reveal()).toBe('from-file')
    expect(resolveText({ kind: 'file', path: '/run/sid' }, { hub, ...world }).reveal()).toBe('secret')
  })

  it('are reported without their name when it may be the secret itself', () => {
    for (const reference of [
      { kind: 'env', name: 'Planted9value' },
      { kind: 'file', path: '/hub/Planted9value' },
    ] as const)
      expect(() => resolveText(reference, { hub, ...world })).toThrow(
        /^environments: (?:the referenced environment variable is not set|cannot read the referenced file)$/,
      )
  })

  it('are reported with their name when it is in upper case', () => {
    expect(() => resolveText({ kind: 'env', name: 'NO' }, { hub, ...world })).toThrow(
      'environments: the environment variable NO is not set',
    )
  })
})

describe('a connection as a URI', () => {
  const text = project('connections:\n  a: { uri: { env: SHOP_URL }, description: d }')

  it('resolves to the fields in the URI', () => {
    const SHOP_URL = 'postgresql://u:p%40w@DB.example.com:5432/shop?sslmode=require'
    expect(resolved(text, { env: { SHOP_URL } })).toEqual({
      conn_type: 'postgres',
      description: 'd',
      host: 'db.example.com',
      login: 'u',
      password: 'p@w',
      schema: 'shop',
      port: 5432,
      'extra.sslmode': 'require',
    })
    expect(resolved(project('connections:\n  a: { uri: "http://h" }'))).toEqual({
      conn_type: 'http',
      host: 'h',
      schema: '',
    })
  })

  it('keeps extra as a string when parsing it would change its numbers', () => {
    const extra = '{"n": 1.0}'
    const SHOP_URL = `http://h?__extra__=${encodeURIComponent(extra)}`
    expect(resolved(text, { env: { SHOP_URL } })['extra']).toBe(extra)
  })

  it.each(['', 'planted', 'http://u:planted#@h'])('is rejected when the variable contains %j', (SHOP_URL) => {
    const { missing, message } = failure(text, { env: { SHOP_URL } })
    expect(missing).toMatchObject([{ kind: 'uri', name: 'SHOP_URL', path: 'projects.trading.connections.a.uri' }])
    expect(message).not.toContain('planted')
  })
})
