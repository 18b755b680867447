import { describe, expect, it } from 'vitest'
import { EXAMPLE, HEAD, load, loaded, messagesOf, project, shownMessages } from './hub-text.helper.ts'
import { formatHubMessage } from './index.ts'

const EXAMPLE_ENV = 'IBKR_ACCOUNT_ID=a\nIBKR_API_KEY=b\nTRADING_API_KEY=c\nBINANCE_API_KEY=d\n'

describe('the example hub', () => {
  const result = load(EXAMPLE, { files: { '/hub/.env': EXAMPLE_ENV } })

  it('loads without an error or a warning', () => {
    expect(shownMessages(result)).toEqual([])
  })

  it('is normalised', () => {
    const hub = loaded(EXAMPLE, { files: { '/hub/.env': EXAMPLE_ENV } })
    expect(hub.folder).toBe('/hub')
    expect(hub.envFiles).toEqual(['/hub/.env'])
    expect(hub.environments.get('dev')).toEqual({ kind: 'embedded' })
    expect(hub.environments.get('prod')).toEqual({
      kind: 'remote',
      address: 'https://vault.example.com:8200',
      otherAddresses: [],
      airflowAddress: undefined,
      namespace: undefined,
      caCert: '/hub/ca.pem',
      clientCert: undefined,
      clientKey: undefined,
      auth: {
        kind: 'approle',
        mount: 'approle',
        roleId: { kind: 'env', name: 'ROLE_ID' },
        secretId: { kind: 'file', path: '/run/secrets/sid' },
      },
    })
    expect(hub.projects).toEqual([{ name: 'trading', owner: 'trading@example.com' }])
    expect(hub.entries.map(({ kind, id, path }) => `${kind} ${id} at ${path}`)).toEqual([
      'connection project_trading_ibkr at airflow/connections/project_trading_ibkr',
      'variable project_trading_symbols at airflow/variables/project_trading_symbols',
      'variable project_trading_api_key at airflow/variables/project_trading_api_key',
      'secret trading/api_keys at projects/trading/api_keys',
    ])
    expect(Object.fromEntries(hub.entries[0]?.fields ?? [])).toEqual({
      conn_type: { kind: 'literal', value: 'http' },
      host: { kind: 'literal', value: 'https://api.ibkr.com' },
      login: { kind: 'env', name: 'IBKR_ACCOUNT_ID' },
      password: { kind: 'env', name: 'IBKR_API_KEY' },
      'extra.client_id': { kind: 'literal', value: 0 },
      'extra.read_only': { kind: 'literal', value: true },
    })
    expect(hub.entries[0]?.at).toEqual({ file: '/hub/plenum.yaml', line: 25, column: 7 })
  })

  it('suggests a reference when a secret is written in plaintext', () => {
    const result = load(EXAMPLE.replace('{ env: IBKR_API_KEY }', 'hunter2'), { files: { '/hub/.env': EXAMPLE_ENV } })
    expect(messagesOf(result).map((message) => formatHubMessage(message, '/hub'))).toEqual([
      'plenum.yaml:29:19: projects.trading.connections.project_trading_ibkr.password: plaintext secrets are not allowed here\n' +
        '    use a reference instead, for example  password: { env: PROJECT_TRADING_IBKR_PASSWORD }',
    ])
  })
})

describe('a minimal hub', () => {
  it('has every default', () => {
    const hub = loaded(`${HEAD}projects: { trading: { variables: { a: b } } }`)
    expect(hub.vault).toEqual({
      mount: 'secret',
      connections: 'airflow/connections',
      variables: 'airflow/variables',
      projects: 'projects',
    })
    expect(hub.envFiles).toEqual([])
    expect([...hub.environments]).toEqual([['dev', { kind: 'embedded' }]])
  })

  it('fills in defaults for a partial vault section', () => {
    expect(loaded(`${HEAD}vault: { mount: kv }\nprojects: { trading: { variables: { a: b } } }`).vault).toMatchObject({
      mount: 'kv',
      projects: 'projects',
    })
  })
})

describe('values', () => {
  const fieldsOf = (text: string) =>
    Object.fromEntries(loaded(text, { references: 'unchecked' }).entries[0]?.fields ?? [])

  it('flattens extra and keeps the types of its values', () => {
    const fields = fieldsOf(
      project(`connections:
  a:
    conn_type: generic
    extra:
      text: "1"
      number: 1.5
      flag: false
      nothing: null
      list: [1, { a: b }]
      empty: {}
      bootstrap.servers: h
      deep: { deeper: { deepest: 1 }, from: { env: FROM } }`),
    )
    expect(fields).toEqual({
      conn_type: { kind: 'literal', value: 'generic' },
      'extra.text': { kind: 'literal', value: '1' },
      'extra.number': { kind: 'literal', value: 1.5 },
      'extra.flag': { kind: 'literal', value: false },
      'extra.nothing': { kind: 'literal', value: null },
      'extra.list': { kind: 'literal', value: [1, { a: 'b' }] },
      'extra.empty': { kind: 'literal', value: {} },
      'extra.bootstrap\\.servers': { kind: 'literal', value: 'h' },
      'extra.deep.deeper.deepest': { kind: 'literal', value: 1 },
      'extra.deep.from': { kind: 'env', name: 'FROM' },
    })
  })

  it.each([
    ['a single reference key as a reference', '{ env: PROD }', { 'extra.x': { kind: 'env', name: 'PROD' } }],
    [
      'a reference key inside { literal } as a value',
      '{ literal: { env: PROD } }',
      { 'extra.x.env': { kind: 'literal', value: 'PROD' } },
    ],
    [
      'a reference key among other keys as a value',
      '{ env: PROD, region: eu }',
      { 'extra.x.env': { kind: 'literal', value: 'PROD' }, 'extra.x.region': { kind: 'literal', value: 'eu' } },
    ],
    ['a literal list', '{ literal: [{ env: A }] }', { 'extra.x': { kind: 'literal', value: [{ env: 'A' }] } }],
  ])('in extra, reads %s', (_, written, expected) => {
    expect(fieldsOf(project(`connections:\n  a: { conn_type: generic, extra: { x: ${written} } }`))).toEqual({
      conn_type: { kind: 'literal', value: 'generic' },
      ...expected,
    })
  })

  it.each([
    ['"a text"', 'a text'],
    ['1', '1'],
    ['true', 'true'],
    ['[1, "2"]', '[1,"2"]'],
    ['{ a: { b: null } }', '{"a":{"b":null}}'],
    ['{ literal: { env: A } }', '{"env":"A"}'],
    ['""', ''],
  ])('converts the variable value %s to a string', (written, value) => {
    expect(fieldsOf(project(`variables:\n  a: ${written}`))).toEqual({ value: { kind: 'literal', value } })
  })

  it.each([
    ['{ env: A }', { kind: 'env', name: 'A' }],
    ['{ file: k/key.pem }', { kind: 'file', path: '/hub/k/key.pem' }],
    ['{ file: /abs }', { kind: 'file', path: '/abs' }],
    ['{ prompt: "Which?" }', { kind: 'prompt', question: 'Which?' }],
    ['{ vault: { path: a/b, field: c } }', { kind: 'vault', path: 'a/b', field: 'c' }],
    ['{ generate: { length: 40, alphabet: hex } }', { kind: 'generate', length: 40, alphabet: '0123456789abcdef' }],
    ['{ generate: { alphabet: abcdefghijaa } }', { kind: 'generate', length: 32, alphabet: 'abcdefghij' }],
  ])('reads the reference %s', (written, reference) => {
    expect(fieldsOf(project(`connections:\n  a: { conn_type: x, password: ${written} }`))['password']).toEqual(
      reference,
    )
    expect(fieldsOf(project(`secrets:\n  a: { k: ${written} }`))['k']).toEqual(reference)
    expect(fieldsOf(project(`variables:\n  a: ${written}`))['value']).toEqual(reference)
  })

  it('supports four alphabets, with no duplicate characters', () => {
    const alphabets = ['alphanumeric', 'hex', 'base64url', 'printable'].map((name) => {
      const field = fieldsOf(project(`secrets:\n  a: { k: { generate: { alphabet: ${name} } } }`))['k']
      return field?.kind === 'generate' ? field.alphabet : ''
    })
    expect(alphabets.map((alphabet) => alphabet.length)).toEqual([62, 16, 64, 94])
    expect(alphabets.every((alphabet) => new Set(alphabet).size === alphabet.length)).toBe(true)
  })

  it('accepts external entries of every kind without fields', () => {
    const { entries } = loaded(
      project(
        'connections:\n  a: { external: true }\nvariables:\n  b: { external: true }\nsecrets:\n  c: { external: true }',
      ),
    )
    expect(entries.map(({ kind, external, fields }) => [kind, external, fields.size])).toEqual([
      ['connection', true, 0],
      ['variable', true, 0],
      ['secret', true, 0],
    ])
  })

  it('keeps a number as written where a string is expected, and accepts a quoted port', () => {
    const text = project(
      'connections:\n  a: { conn_type: x, login: 007, host: 1.10, schema: 90071992547409930, port: "443" }',
    )
    const { airflow } = loaded(text.replace('"3.3"', '3.10').replace('"4.8"', '4.10'))
    expect(airflow).toMatchObject({ version: '3.10', provider: '4.10' })
    expect(fieldsOf(text)).toEqual({
      conn_type: { kind: 'literal', value: 'x' },
      login: { kind: 'literal', value: '007' },
      host: { kind: 'literal', value: '1.10' },
      schema: { kind: 'literal', value: '90071992547409930' },
      port: { kind: 'literal', value: 443 },
    })
    expect(load(text).warnings).toEqual([])
  })

  it("omits a connection's empty literals and translates its type", () => {
    expect(fieldsOf(project('connections:\n  a: { conn_type: google-cloud-platform, host: "", extra: {} }'))).toEqual({
      conn_type: { kind: 'literal', value: 'google_cloud_platform' },
    })
  })
})

describe('mistakes', () => {
  it('in structure, values and rules are reported together, in file order', () => {
    const text = `version: 2
hub: Example
airflow: { version: true }
colour: blue
projects:
  trading:
    connections:
      a:
        con_type: http
        password: hunter2
        port: 99999
      b/c: { conn_type: http, extra: { api_key: hunter2 } }
    variables:
      my_token: hunter2
      other: { evn: X }
`
    expect(shownMessages(load(text))).toEqual([
      'plenum.yaml:1:10: version: unsupported file format version',
      'plenum.yaml:2:6: hub: the hub name must start with a letter or digit and consist of at most 63 lower-case letters, digits, underscores, dots or hyphens',
      'plenum.yaml:3:1: airflow: missing required key provider',
      'plenum.yaml:3:21: airflow.version: expected a string, found a boolean',
      'plenum.yaml:4:1: unknown key',
      'plenum.yaml:9:9: projects.trading.connections.a.con_type: unknown key "con_type"',
      'plenum.yaml:10:19: projects.trading.connections.a.password: plaintext secrets are not allowed here',
      'plenum.yaml:11:15: projects.trading.connections.a.port: invalid port: expected a whole number from 1 to 65535',
      expect.stringMatching(
        /^plenum.yaml:12:7: projects.trading.connections.b\/c: a connection ID must not contain "\/"/,
      ),
      'plenum.yaml:12:49: projects.trading.connections.b/c.extra.api_key: plaintext secrets are not allowed here',
      'plenum.yaml:14:17: projects.trading.variables.my_token: plaintext secrets are not allowed here',
    ])
  })

  it('are reported without the value if it may be a secret', () => {
    const planted = 'planted-value-8c1'
    const places = [
      `connections:\n  a: { conn_type: x, password: ${planted} }`,
      `connections:\n  a: { conn_type: x, password: [${planted}] }`,
      `connections:\n  a: { conn_type: x, password: { env: "${planted} x" } }`,
      `connections:\n  a: { conn_type: x, password: { file: [${planted}] } }`,
      `connections:\n  a: { conn_type: x, password: { generate: { length: ${planted} } } }`,
      `connections:\n  a: { conn_type: x, port: ${planted} }`,
      `connections:\n  a: { conn_type: x, host: "https://u:${planted}@h" }`,
      `connections:\n  a: { conn_type: x, extra: ${planted} }`,
      `connections:\n  a: { conn_type: x, extra: { t: { token: ${planted} } } }`,
      `connections:\n  a: ${planted}`,
      `variables:\n  api_key: ${planted}`,
      `variables:\n  api_key: { a: ${planted} }`,
      `secrets:\n  a: ${planted}`,
      `secrets:\n  a: { k: ${planted} }`,
      `secrets:\n  a: { k: { vault: { path: "${planted} *", field: f } } }`,
      `secrets:\n  a: { k: *${planted} }`,
      `secrets:\n  a: { k: "${planted} }`,
      `secrets:\n  a: { k: "${planted}" "${planted}" }`,
      `secrets:\n  a: { k: !${planted} x }`,
      `secrets:\n  a: { k: @${planted} }`,
    ]
    for (const place of places) {
      const messages = messagesOf(load(project(place)))
      const said = messages.map((message) => formatHubMessage(message)).join('\n')
      expect([place, said === '', said.includes(planted)]).toEqual([place, false, false])
    }
  })
})
