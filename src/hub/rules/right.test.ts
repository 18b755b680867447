import { describe, expect, it } from 'vitest'
import { HEAD, project, type World } from '../hub-text.helper.ts'
import { connection, hub, option, prod, said, secret, variable, withVault } from './one-line.helper.ts'

/** Valid hubs that come close to breaking a rule. */
const RIGHT: readonly (readonly [what: string, text: string, world?: World])[] = [
  ['a missing env file that no reference needs', hub(`${HEAD}env_files: [.env]`)],
  [
    'a `listen` that `plenum upgrade` has yet to remove',
    hub(`${HEAD}environments: { dev: { vault: embedded, listen: 172.17.0.1:8200 } }`),
  ],
  ['an option in Vault', option('core.fernet_key')],
  ['an option with an external secret', option('database.sql_alchemy_conn', '{ external: true }')],
  ['an alias', variable('a', '&x text\n  b: *x')],
  ['a number in canonical form', variable('a', '1.5')],
  ['a number in quotes', variable('a', '"007"')],
  ['the largest number that loses no precision', variable('a', '9007199254740991')],
  ['an empty variable', variable('a', '""')],
  ['a reference in extra', connection('extra: { x: { env: A } }'), { env: { A: '' } }],
  ['a mapping that only looks like a reference', connection('extra: { x: { env: prod, region: eu } }')],
  [
    'the shortest and the longest generated value',
    secret('{ a: { generate: { length: 8 } }, b: { generate: { length: 1024 } } }'),
  ],
  ['an alphabet of ten characters', secret('{ k: { generate: { alphabet: abcdefghij } } }')],
  ['a path elsewhere in Vault', secret('{ k: { vault: { path: team/other, field: f } } }')],
  ['references in a literal', variable('a', '{ literal: { x: { env: A }, y: 1 } }')],
  ['a process environment variable', connection('password: { env: A }'), { env: { A: 'x' } }],
  ['an existing file', secret('{ k: { file: f } }'), { files: { '/hub/f': 'x' } }],
  ['a file in base64', secret('{ k: { file: f, encoding: base64 } }'), { files: { '/hub/f': Buffer.from([0xff]) } }],
  [
    'a mapping inside of { literal } that looks like a file reference',
    variable('a', '{ literal: { file: f, encoding: base64 } }'),
  ],
  ['${NAME} inside of { literal }', variable('a', '{ literal: "${NAME}" }')],
  ['a dollar sign and braces', variable('a', '"$5 {x} {{ ds }} ${1}"')],
  ['keys with a colon', connection('extra: { "a:1": null, b:1: 2, "c:d": null }')],
  ['an empty string that is not a secret', connection('host: { env: A }'), { env: { A: '' } }],
  [
    'references that are not checked',
    connection('password: { env: A }, login: { file: f }'),
    { references: 'unchecked' },
  ],
  ['an env file', hub(`${HEAD}env_files: [.env]`), { files: { '/hub/.env': '# nothing\n' } }],
  [
    'flags and empty values under sensitive keys',
    connection('extra: { use_proxy: true, token: "", secret: null, x_token: {} }'),
  ],
  [
    'settings whose names mention a secret',
    variable('password_length', '12\n  token_ttl: 3600\n  secret_name: acme/prod/db'),
  ],
  [
    'paths and URLs under sensitive keys',
    connection(
      'extra: { private_key_file: /keys/rsa_key.p8, token_url: "https://h/token", proxy: "http://proxy:3128" }',
    ),
  ],
  [
    'a host with an id that looks random',
    connection('host: search-logs-a1b2c3d4e5f6g7h8i9j0k1l2m3.eu-west-1.es.example.com'),
  ],
  ['an alphanumeric login', connection('login: q7Zt0Yb3Nw9Xe2Lk5Vh8')],
  [
    'secret-like values marked as non-secret with { literal }',
    connection('host: { literal: "https://u:p@h" }, extra: { token: { literal: x }, a: { literal: { token: x } } }'),
  ],
  ['a setting in the query of a URI', project('connections:\n  a: { uri: "http://h?token_ttl=60" }')],
  ['a variable with a sensitive name and a { literal }', variable('my_api_key', '{ literal: x }')],
  [
    'references under sensitive keys',
    connection('extra: { keyfile_dict: { private_key: { env: A } } }'),
    { env: { A: 'x' } },
  ],
  ['a variable with a sensitive name and a reference', variable('my_api_key', '{ env: A }'), { env: { A: 'x' } }],
  ['an external variable with a sensitive name', variable('my_api_key', '{ external: true }')],
  [
    'a URL without a password',
    connection('host: "https://u@h:443/x", extra: { y: "mailto:a@b", z: "https://h/a:b@c" }'),
  ],
  ['an e-mail address', project('owner: "a@b"\nvariables:\n  mail: "x: y@z"')],
  ['a certificate', variable('a', '"-----BEGIN CERTIFICATE-----"')],
  ['text with braces that is not JSON', variable('a', "'{password: x'")],
  [
    'the lowest and the highest port',
    project('connections:\n  a: { conn_type: x, port: 1 }\n  b: { conn_type: x, port: 65535 }'),
  ],
  ['a port from the environment', connection('port: { env: P }'), { env: { P: ' 5432 ' } }],
  [
    'ids with every character that is allowed',
    project(`connections:\n  aZ09_.-: { conn_type: x }\nvariables:\n  ${'x'.repeat(200)}: y`),
  ],
  ['a hub name that starts with "project"', hub(HEAD.replace('example-hub', 'project-x'))],
  ['external names that differ in case', variable('a', '{ external: true }\n  A: { external: true }')],
  ['one name for a connection and a variable', project('connections:\n  a: { conn_type: x }\nvariables:\n  A: y')],
  [
    'one secret name in two projects',
    `${HEAD}projects: { a: { secrets: { x: { external: true } } }, b: { secrets: { x: { external: true } } } }`,
  ],
  ['sibling entries', variable('a_b', 'x\n  a: y')],
  ['sibling folders', withVault('{ connections: airflow/conn, variables: airflow/connections, projects: airflowx }')],
  ['a mount with two segments', withVault('{ mount: team/kv }')],
  ['data within a name', withVault('{ mount: metadata-store, connections: database/connections }')],
  [
    'http on this machine',
    hub(
      `${HEAD}environments:\n  a: { vault: { address: "http://127.0.0.1:8200" } }\n  b: { vault: { address: "http://[::1]:8200" } }\n  c: { vault: { address: "http://localhost" } }`,
    ),
  ],
  [
    'Kubernetes auth with a provider that does not support JWT',
    prod(
      '{ address: https://v, airflow_auth: { kubernetes: { service_accounts: ["*"], namespaces: [airflow] } } }',
    ).replace('provider: "4.8"', 'provider: "4.4.3"'),
  ],
  [
    'a JWT with a claim and no subject',
    prod('{ address: https://v, airflow_auth: { jwt: { audience: a, claims: { c: [d, e] }, token_file: /t } } }'),
  ],
  ['a proxy path in the address', prod('{ address: https://example.com/vault/ }')],
  ['a role_id in plaintext', prod('{ address: https://v, auth: { approle: { role_id: r, secret_id: { file: s } } } }')],
  ['a token whose variable is not set', prod('{ address: https://v, auth: { token: { env: NOWHERE } } }')],
  ['newer versions than Plenum knows', hub(HEAD.replace('"3.3"', '"3.9"').replace('"4.8"', '"5.0"'))],
  ['known old versions', hub(HEAD.replace('"3.3"', '"2.11.2"').replace('"4.8"', '"4.7.1"'))],
]

describe('a valid hub', () => {
  it.each(RIGHT.map(([what, text, world]) => ({ what, text, world })))('$what', ({ text, world }) => {
    expect(said(text, world)).toEqual([])
  })
})
