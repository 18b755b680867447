/**
 * Tests an invalid plenum.yaml for each message code. The cases are in one table, so that a code without an example is
 * detected.
 */
import { describe, expect, it } from 'vitest'
import { MAX_FILE_SIZE } from '../../base/text/index.ts'
import { HEAD, ownFile, project, type World } from '../hub-text.helper.ts'
import { HUB } from '../../base/findings/hub.ts'
import type { FileContent } from '../file-text.ts'
import { AT, connection, hub, option, prod, said, secret, variable, withVault } from './one-line.helper.ts'

type Case = readonly [what: string, text: string, expected: string | readonly string[], world?: World]

const uri = (value: string): string => project(`connections:\n  a: { uri: ${value} }`)
const AIRFLOW_AUTH = 'environments.prod.vault.airflow_auth'
const airflowAuth = (login: string): string => prod(`{ address: https://v, airflow_auth: ${login} }`)
const kubernetes = (keys: string): string => airflowAuth(`{ kubernetes: { ${keys} } }`)
const jwt = (keys: string): string => airflowAuth(`{ jwt: { ${keys} } }`)
const EXTERNAL = '{ address: https://v, airflow_auth: external }'
const PODS = 'service_accounts: [a], namespaces: [a]'
const TOKENS = 'audience: a, token_file: /token'
/** Built from pieces, so that secret scanners do not mistake it for a real token. */
const GITHUB_TOKEN = `ghp_${'x7'.repeat(18)}`

/** Returns a test case in which the project has its own file containing `text`. */
const own = (what: string, text: FileContent, expected: Case[2]): Case => {
  const [plenumYaml, world] = ownFile(text)
  return [what, plenumYaml, expected, world]
}
/** Returns a test case with these projects, in which `projects/trading.yaml` is a valid file. */
const projects = (what: string, lines: string, expected: Case[2]): Case => {
  const [, world] = ownFile('owner: me\nvariables: { a: b }')
  return [what, `${HEAD}projects: { ${lines} }`, expected, world]
}

const WRONG: readonly Case[] = [
  // YAML
  ['text that is not YAML', 'a: b: c', 'error hub-yaml at '],
  ['an alias without an anchor', variable('a', '*nowhere'), `error hub-yaml at ${AT}.variables.a`],
  ['a second document', `${HEAD}---\n`, 'error hub-yaml at '],
  ['an unknown tag', variable('a', '!Ref x'), 'error hub-yaml at '],
  ['a key that is a list', variable('[a]', 'x'), `error hub-yaml at ${AT}.variables`],
  ['the key __proto__', variable('__proto__'), 'error hub-yaml at projects.trading.variables'],
  ['a duplicate key', variable('a', 'x\n  a: y'), `error hub-duplicate-key at ${AT}.variables.a`],
  ['a number with too many digits', variable('a', '12345678901234567890'), `error hub-number at ${AT}.variables.a`],
  ['an infinite number', variable('a', '.inf'), `error hub-number at ${AT}.variables.a`],
  ['a number in non-canonical form', variable('a', '007'), `error hub-number at ${AT}.variables.a`],
  // Structure
  ['an empty file', '', 'error hub-type at '],
  ['a list', '[]', 'error hub-type at '],
  ['an unknown key', hub(`${HEAD}colour: blue`), 'error hub-unknown-key at '],
  ['an unknown key in a connection', connection('owner: me'), `error hub-unknown-key at ${AT}.connections.a`],
  ['no projects key', HEAD, 'error hub-missing-key at '],
  ['no conn_type', project('connections:\n  a: { host: h }'), `error hub-missing-key at ${AT}.connections.a`],
  ['a connection that is a string', project('connections:\n  a: x'), `error hub-type at ${AT}.connections.a`],
  ['a boolean login', connection('login: true'), `error hub-type at ${AT}.connections.a.login`],
  ['an extra that is not a mapping', connection('extra: "{}"'), `error hub-type at ${AT}.connections.a.extra`],
  ['nothing after the colon', project('variables:\n  a:'), `error hub-type at ${AT}.variables.a`],
  ['a secret without fields', secret('{}'), `error hub-type at ${AT}.secrets.a`],
  ['version 2', hub(HEAD.replace('version: 1', 'version: 2')), 'error hub-version at version'],
  [
    'maintenance for the embedded server',
    hub(`${HEAD}environments: { dev: { vault: embedded, maintenance: { interval: 1m } } }`),
    'error hub-maintenance at environments.dev.maintenance',
  ],
  [
    'a backup folder with a relative path',
    hub(
      `${HEAD}environments: { prod: { vault: { address: "https://v" }, maintenance: { backup: { to: b, recipients: [k] } } } }`,
    ),
    'error hub-maintenance at environments.prod.maintenance.backup.to',
  ],
  [
    'a heartbeat without a pause',
    hub(`${HEAD}environments: { prod: { vault: { address: "https://v" }, maintenance: { interval: 0s } } }`),
    'error hub-maintenance at environments.prod.maintenance.interval',
  ],
  [
    'airflow_writes without a compose project',
    hub(`${HEAD}environments: { dev: { vault: embedded, airflow_writes: true } }`),
    'error hub-airflow-writes at environments.dev.airflow_writes',
  ],
  [
    'an unknown value of airflow_writes',
    hub(`${HEAD}environments: { dev: { vault: embedded, airflow_writes: variables } }`),
    'error hub-type at environments.dev.airflow_writes',
  ],
  [
    'an outage that is not a duration',
    hub(`${HEAD}environments: { dev: { vault: embedded, agent: { outage: long } } }`),
    'error hub-agent at environments.dev.agent.outage',
  ],
  [
    'an agent for the `operator` role',
    hub(`${HEAD}environments: { dev: { vault: embedded, agent: { ports: { operator: 8100 } } } }`),
    'error hub-agent at environments.dev.agent.ports.operator',
  ],
  [
    'a misspelt key under agent',
    hub(`${HEAD}environments: { dev: { vault: embedded, agent: { outge: 1h } } }`),
    'error hub-unknown-key at environments.dev.agent.outge',
  ],
  // Airflow's own options
  ['an option without its section', option('fernet_key'), 'error hub-option at airflow.options.fernet_key'],
  [
    'the option that tells Airflow how to reach Vault',
    option('secrets.backend_kwargs'),
    'error hub-option at airflow.options.secrets.backend_kwargs',
  ],
  [
    'an option that Airflow never reads from a backend',
    option('core.parallelism'),
    'warning hub-option at airflow.options.core.parallelism',
  ],
  [
    'an option whose secret is not declared',
    option('core.fernet_key', undefined, 'planted'),
    'error hub-option at airflow.options.core.fernet_key',
  ],
  [
    'an option whose secret has no field `value`',
    option('core.fernet_key', '{ key: { generate: {} } }'),
    'error hub-option at airflow.options.core.fernet_key',
  ],
  // URIs
  ['a URI combined with fields', connection('uri: "http://h"'), `error hub-uri at ${AT}.connections.a.conn_type`],
  ['a string that is not a URI', uri('x'), `error hub-uri at ${AT}.connections.a.uri`],
  ['an empty URI', uri('""'), `error hub-missing-key at ${AT}.connections.a`],
  ['a URI that is a number', uri('1'), `error hub-type at ${AT}.connections.a.uri`],
  ['a URI with a password', uri('"http://u:planted@h"'), `error hub-clear-secret at ${AT}.connections.a.uri`],
  ['a URI with a key in its query', uri('"http://h?api_key=x"'), `error hub-clear-secret at ${AT}.connections.a.uri`],
  [
    'a variable that contains an invalid URI',
    uri('{ env: A }'),
    `error hub-uri at ${AT}.connections.a.uri`,
    { env: { A: 'x' } },
  ],
  ['a generated URI', uri('{ generate: {} }'), `error hub-reference at ${AT}.connections.a.uri`],
  // ${NAME}, which other file formats would expand but plenum.yaml does not
  ['${NAME} as a host', connection('host: "${DB_HOST}"'), `error hub-reference at ${AT}.connections.a.host`],
  ['${NAME} in extra', connection('extra: { x: "a${B:-c}" }'), `error hub-reference at ${AT}.connections.a.extra.x`],
  ['${NAME} as a variable', variable('a', '${planted}'), `error hub-reference at ${AT}.variables.a`],
  // References
  [
    'an unknown kind of reference',
    connection('password: { enviroment: A }'),
    `error hub-reference at ${AT}.connections.a.password`,
  ],
  [
    'two kinds in one reference',
    connection('password: { env: A, file: b }'),
    `error hub-reference at ${AT}.connections.a.password`,
  ],
  [
    'two kinds in one reference in extra',
    connection('extra: { x: { env: A, file: b } }'),
    `error hub-reference at ${AT}.connections.a.extra.x`,
  ],
  [
    'an unknown key in a reference',
    secret('{ k: { env: A, default: b } }'),
    `error hub-reference at ${AT}.secrets.a.k`,
    { env: { A: 'x' } },
  ],
  ['an empty reference', connection('password: {}'), `error hub-reference at ${AT}.connections.a.password`],
  [
    'external for one field',
    connection('password: { external: true }'),
    `error hub-reference at ${AT}.connections.a.password.external`,
  ],
  [
    'an invalid environment variable name',
    connection('password: { env: "A B" }'),
    `error hub-reference at ${AT}.connections.a.password.env`,
  ],
  [
    'an env in extra that is not a string',
    connection('extra: { x: { env: 5 } }'),
    `error hub-reference at ${AT}.connections.a.extra.x.env`,
  ],
  [
    'a generated value of fewer than 8 characters',
    secret('{ k: { generate: { length: 7 } } }'),
    `error hub-reference at ${AT}.secrets.a.k.generate.length`,
  ],
  [
    'a generated value of more than 1024 characters',
    secret('{ k: { generate: { length: 1025 } } }'),
    `error hub-reference at ${AT}.secrets.a.k.generate.length`,
  ],
  [
    'an alphabet of nine characters',
    secret('{ k: { generate: { alphabet: abcdefghi } } }'),
    `error hub-reference at ${AT}.secrets.a.k.generate.alphabet`,
  ],
  [
    'an unknown key under generate',
    secret('{ k: { generate: { lenght: 9 } } }'),
    `error hub-reference at ${AT}.secrets.a.k.generate`,
  ],
  [
    'generate without a mapping',
    variable('a', '{ generate: 32 }'),
    `error hub-reference at ${AT}.variables.a.generate`,
  ],
  [
    'a vault reference without a field',
    secret('{ k: { vault: { path: a } } }'),
    `error hub-reference at ${AT}.secrets.a.k.vault.field`,
  ],
  [
    'a vault reference with a wildcard',
    secret('{ k: { vault: { path: "a/*", field: f } } }'),
    `error hub-vault-path at ${AT}.secrets.a.k.vault.path`,
  ],
  [
    'a vault reference that includes the mount',
    secret('{ k: { vault: { path: secret/a, field: f } } }'),
    `warning hub-vault-path at ${AT}.secrets.a.k.vault.path`,
  ],
  [
    'a vault reference to its own path',
    secret('{ k: { vault: { path: projects/trading/a, field: f } } }'),
    `error hub-reference at ${AT}.secrets.a.k.vault.path`,
  ],
  [
    'a reference in a list',
    connection('extra: { x: [{ env: A }] }'),
    `error hub-reference at ${AT}.connections.a.extra.x[0]`,
  ],
  [
    'a reference in the value of a variable',
    variable('a', '{ x: { env: A }, y: 1 }'),
    `error hub-reference at ${AT}.variables.a.x`,
  ],
  ['a prompt for a port', connection('port: { prompt: Which }'), `error hub-reference at ${AT}.connections.a.port`],
  [
    'an unset variable',
    connection('password: { env: NOWHERE }'),
    `error hub-unresolved at ${AT}.connections.a.password`,
  ],
  [
    'an unset variable in extra',
    connection('extra: { x: { y: { env: NOWHERE } } }'),
    `error hub-unresolved at ${AT}.connections.a.extra.x.y`,
  ],
  [
    'a variable that has a placeholder',
    connection('password: { env: A }'),
    `error hub-unresolved at ${AT}.connections.a.password`,
    { env: { A: 'your_key_here' } },
  ],
  [
    'a variable that is empty',
    connection('password: { env: A }'),
    `warning hub-empty-value at ${AT}.connections.a.password`,
    { env: { A: '' } },
  ],
  ['a file that cannot be read', secret('{ k: { file: nowhere } }'), `error hub-file-unreadable at ${AT}.secrets.a.k`],
  [
    'a missing env file that a reference needs',
    connection('login: { env: A }').replace('projects:', 'env_files: [.env]\nprojects:'),
    ['error hub-env-file at env_files[0]', `error hub-unresolved at ${AT}.connections.a.login`],
  ],
  [
    'a line of an env file that is not an assignment',
    hub(`${HEAD}env_files: [.env]`),
    'warning hub-env-file at ',
    { files: { '/hub/.env': 'A=1\n=x\n' } },
  ],
  [
    'a binary file',
    secret('{ k: { file: keytab } }'),
    `error hub-not-text at ${AT}.secrets.a.k`,
    { files: { '/hub/keytab': Buffer.from([5, 2, 0xff]) } },
  ],
  [
    'a file that is too large',
    secret('{ k: { file: f } }'),
    `error hub-too-large at ${AT}.secrets.a.k`,
    { files: { '/hub/f': new Uint8Array(MAX_FILE_SIZE + 1) } },
  ],
  [
    'an env file that is too large',
    hub(`${HEAD}env_files: [.env]`),
    'error hub-too-large at env_files[0]',
    { files: { '/hub/.env': new Uint8Array(MAX_FILE_SIZE + 1) } },
  ],
  [
    'a value that is too large for most Vaults',
    secret('{ k: { file: f } }'),
    `warning hub-too-large at ${AT}.secrets.a.k`,
    { files: { '/hub/f': 'x'.repeat(1024 * 1024 + 1) } },
  ],
  [
    'a file that is empty',
    secret('{ k: { file: f } }'),
    `warning hub-empty-value at ${AT}.secrets.a.k`,
    { files: { '/hub/f': '\n' } },
  ],
  [
    'a file that contains an invalid port',
    connection('port: { file: f }'),
    `error hub-port at ${AT}.connections.a.port`,
    { files: { '/hub/f': 'x' } },
  ],
  [
    'a line of an env file that is not UTF-8 and that a reference needs',
    connection('login: { env: A }').replace('projects:', 'env_files: [.env]\nprojects:'),
    'error hub-not-text at env_files[0]',
    { files: { '/hub/.env': Buffer.from('A=\xfc', 'latin1') } },
  ],
  [
    'a line of an env file that is not UTF-8 and that no reference needs',
    hub(`${HEAD}env_files: [.env]`),
    'error hub-not-text at env_files[0]',
    { files: { '/hub/.env': Buffer.from('# \xfc', 'latin1') } },
  ],
  [
    'an env file in UTF-16 without a byte order mark',
    hub(`${HEAD}env_files: [.env]`),
    'error hub-not-text at env_files[0]',
    { files: { '/hub/.env': Buffer.from('A=1', 'utf16le') } },
  ],
  [
    'a process environment variable that is not UTF-8',
    connection('login: { env: A }'),
    `error hub-not-text at ${AT}.connections.a.login`,
    { env: { A: 'p\uFFFDss' } },
  ],
  // Options of file references
  [
    'an unknown encoding',
    secret('{ k: { file: f, encoding: utf8 } }'),
    `error hub-reference at ${AT}.secrets.a.k.encoding`,
    { files: { '/hub/f': 'x' } },
  ],
  [
    'a newline setting other than keep or drop',
    variable('a', '{ file: { path: f, newline: yes } }'),
    `error hub-reference at ${AT}.variables.a.file.newline`,
  ],
  [
    'an unknown key in a file reference',
    variable('a', '{ file: { path: f, encodng: base64 } }'),
    `error hub-reference at ${AT}.variables.a.file`,
  ],
  [
    'a variable whose value looks like a file reference',
    variable('a', '{ file: f, encoding: base64 }'),
    `error hub-reference at ${AT}.variables.a`,
  ],
  [
    'a value in extra that looks like a file reference',
    connection('extra: { x: { file: f, newline: keep } }'),
    `error hub-reference at ${AT}.connections.a.extra.x`,
  ],
  // Missing spaces
  [
    'a reference without a space after the colon',
    variable('a', '{env:TRADING_KEY}'),
    `error hub-yaml at ${AT}.variables.a`,
  ],
  [
    'a reference with a no-break space after the colon',
    variable('a', '{env:\u00A0TRADING_KEY}'),
    `error hub-yaml at ${AT}.variables.a`,
  ],
  [
    'a number without a space after the colon',
    connection('extra: {a:1}'),
    `error hub-yaml at ${AT}.connections.a.extra`,
  ],
  // Plaintext secrets
  ['a plaintext password', connection('password: x'), `error hub-clear-secret at ${AT}.connections.a.password`],
  [
    'a password that is a number',
    connection('password: 1234'),
    `error hub-clear-secret at ${AT}.connections.a.password`,
  ],
  [
    'a sensitive key in extra',
    connection('extra: { api_key: x }'),
    `error hub-clear-secret at ${AT}.connections.a.extra.api_key`,
  ],
  [
    'a nested sensitive key',
    connection('extra: { a: { b: { Client-Secret: x } } }'),
    `error hub-clear-secret at ${AT}.connections.a.extra.a.b.Client-Secret`,
  ],
  [
    'a value nested under a sensitive key',
    connection('extra: { keyfile_dict: { type: t, project: p } }'),
    `error hub-clear-secret at ${AT}.connections.a.extra.keyfile_dict`,
  ],
  [
    'a sensitive key in a list',
    connection('extra: { a: [{ token: x }] }'),
    `error hub-clear-secret at ${AT}.connections.a.extra.a[0].token`,
  ],
  ['a variable with a sensitive name', variable('my_api_key'), `error hub-clear-secret at ${AT}.variables.my_api_key`],
  [
    'a sensitive key in a variable',
    variable('a', '{ b: { password: x } }'),
    `error hub-clear-secret at ${AT}.variables.a.b.password`,
  ],
  ['a sensitive key in JSON text', variable('a', `'{"password": "x"}'`), `error hub-clear-secret at ${AT}.variables.a`],
  ['a plaintext field in a secret', secret('{ k: x }'), `error hub-clear-secret at ${AT}.secrets.a.k`],
  ['a boolean field in a secret', secret('{ k: true }'), `error hub-clear-secret at ${AT}.secrets.a.k`],
  ['a password in a host', connection('host: "https://u:p@h/x"'), `error hub-clear-secret at ${AT}.connections.a.host`],
  [
    'a password in a host without a scheme',
    connection('host: "u:p@h"'),
    `error hub-clear-secret at ${AT}.connections.a.host`,
  ],
  [
    'a password in a URL in extra',
    connection('extra: { x: { y: ["redis://:p@h/0"] } }'),
    `error hub-clear-secret at ${AT}.connections.a.extra.x.y`,
  ],
  [
    'a password in a URL in a variable',
    variable('a', '"postgres://u:p@h/d"'),
    `error hub-clear-secret at ${AT}.variables.a`,
  ],
  ['a private key', variable('a', '"-----BEGIN RSA PRIVATE KEY-----"'), `error hub-clear-secret at ${AT}.variables.a`],
  [
    'a secret next to a value that only looks like one',
    variable('a', '{ key: x, secret: y }'),
    `error hub-clear-secret at ${AT}.variables.a.secret`,
  ],
  [
    'a password inside of { literal }',
    connection('password: { literal: x }'),
    `error hub-clear-secret at ${AT}.connections.a.password`,
  ],
  [
    'a field of a secret inside of { literal }',
    secret('{ k: { literal: x } }'),
    `error hub-clear-secret at ${AT}.secrets.a.k`,
  ],
  // Values that only look like secrets
  ['a token under any name', variable('a', GITHUB_TOKEN), `warning hub-clear-secret at ${AT}.variables.a`],
  ['a token as a login', connection(`login: ${GITHUB_TOKEN}`), `warning hub-clear-secret at ${AT}.connections.a.login`],
  [
    'a token in a list',
    connection(`extra: { a: [{ b: ${GITHUB_TOKEN} }] }`),
    `warning hub-clear-secret at ${AT}.connections.a.extra.a[0].b`,
  ],
  [
    'a sensitive name that Airflow does not mask',
    connection('extra: { pwd: x }'),
    `warning hub-clear-secret at ${AT}.connections.a.extra.pwd`,
  ],
  // Connections
  [
    'an external connection with fields',
    project('connections:\n  a: { external: true, conn_type: x }'),
    `error hub-external at ${AT}.connections.a`,
  ],
  [
    'an external secret with fields',
    secret('{ external: true, k: { env: A } }'),
    `error hub-external at ${AT}.secrets.a`,
  ],
  [
    'external: false',
    project('connections:\n  a: { external: false, conn_type: x }'),
    `error hub-external at ${AT}.connections.a.external`,
  ],
  [
    'a type that Airflow translates',
    project('connections:\n  a: { conn_type: postgresql }'),
    `warning hub-conn-type at ${AT}.connections.a.conn_type`,
  ],
  ['port 0', connection('port: 0'), `error hub-port at ${AT}.connections.a.port`],
  ['port 65536', connection('port: 65536'), `error hub-port at ${AT}.connections.a.port`],
  ['a port that is not an integer', connection('port: 1.5'), `error hub-port at ${AT}.connections.a.port`],
  ['an invalid port in quotes', connection('port: "65536"'), `error hub-port at ${AT}.connections.a.port`],
  [
    'a variable that contains an invalid port',
    connection('port: { env: P }'),
    `error hub-port at ${AT}.connections.a.port`,
    { env: { P: 'https' } },
  ],
  // Ids and names
  [
    'a connection id with a slash',
    project('connections:\n  a/b: { conn_type: x }'),
    `error hub-id at ${AT}.connections.a/b`,
  ],
  [
    'a connection id with a space',
    project('connections:\n  a b: { conn_type: x }'),
    `error hub-id at ${AT}.connections.a b`,
  ],
  ['an id of 201 characters', variable('x'.repeat(201)), [`error hub-id at ${AT}.variables.${'x'.repeat(201)}`]],
  ['a variable key with a slash', variable('a/b'), []],
  ['a variable key that escapes its folder', variable('a/../b'), `error hub-id at ${AT}.variables.a/../b`],
  ['a variable key with an empty segment', variable('a//b'), `error hub-id at ${AT}.variables.a//b`],
  [
    'a secret name with a wildcard',
    project('secrets:\n  "a*": { external: true }'),
    `error hub-id at ${AT}.secrets.a*`,
  ],
  ['a secret named ..', project('secrets:\n  ..: { external: true }'), `error hub-id at ${AT}.secrets...`],
  ['an uppercase hub name', hub(HEAD.replace('example-hub', 'Hub')), 'error hub-name at hub'],
  [
    "a hub whose policy names could collide with another hub's",
    hub(HEAD.replace('example-hub', 'a-project')),
    'error hub-name at hub',
  ],
  [
    'an uppercase project name',
    `${HEAD}projects: { Trading: { variables: { a: b } } }`,
    'error hub-name at projects.Trading',
  ],
  ['a project that ends in -', `${HEAD}projects: { a-: { variables: { a: b } } }`, 'error hub-name at projects.a-'],
  ['a project that ends in .', `${HEAD}projects: { a.: { variables: { a: b } } }`, 'error hub-name at projects.a.'],
  ['a project with a slash', `${HEAD}projects: { a/b: { variables: { a: b } } }`, 'error hub-name at projects.a/b'],
  [
    'an environment name with a space',
    hub(`${HEAD}environments: { "a b": { vault: embedded } }`),
    'error hub-name at environments.a b',
  ],
  [
    'a multi-line owner',
    `${HEAD}projects: { t: { owner: "a\\nb", variables: { a: b } } }`,
    'error hub-name at projects.t.owner',
  ],
  ['no project', `${HEAD}projects: {}`, 'warning hub-no-projects at projects'],
  [
    'a project that declares nothing',
    `${HEAD}projects: { t: { owner: o } }`,
    'warning hub-empty-project at projects.t',
  ],
  // Collisions
  [
    'one id in two projects',
    `${HEAD}projects: { a: { variables: { x: 1 } }, b: { variables: { x: 2 } } }`,
    'error hub-same-path at projects.b.variables.x',
  ],
  ['names that differ in case', variable('a', 'x\n  A: y'), `error hub-case at ${AT}.variables.A`],
  [
    'names that differ in case, one of them external',
    `${HEAD}projects: { t: { variables: { a: { external: true }, A: y } } }`,
    'error hub-case at projects.t.variables.A',
  ],
  [
    'names that differ in case in two projects',
    `${HEAD}projects: { a: { connections: { x: { conn_type: t } } }, b: { connections: { X: { conn_type: t } } } }`,
    'error hub-case at projects.b.connections.X',
  ],
  ['an entry nested under another', variable('a', 'x\n  a/b/c: y'), [`error hub-path-below at ${AT}.variables.a/b/c`]],
  // Vault
  ['a mount with data/', withVault('{ mount: secret/data }'), 'error hub-vault-path at vault.mount'],
  ['a mount with a slash', withVault('{ mount: /secret/ }'), 'error hub-vault-path at vault.mount'],
  ['the mount sys', withVault('{ mount: sys }'), 'error hub-vault-path at vault.mount'],
  [
    'a path with data/',
    withVault('{ connections: data/airflow/connections }'),
    'error hub-vault-path at vault.connections',
  ],
  [
    'a path with a leading slash',
    withVault('{ variables: /airflow/variables }'),
    'error hub-vault-path at vault.variables',
  ],
  ['a path with a wildcard', withVault('{ projects: "p/+" }'), 'error hub-vault-path at vault.projects'],
  ['a path with ..', withVault('{ projects: a/../b }'), 'error hub-vault-path at vault.projects'],
  [
    'a path with the mount',
    withVault('{ connections: secret/airflow/connections }'),
    'warning hub-vault-path at vault.connections',
  ],
  [
    'one folder for connections and variables',
    withVault('{ connections: a, variables: a }'),
    'error hub-paths-overlap at vault.variables',
  ],
  [
    'a folder nested in another',
    withVault('{ connections: a/b, projects: a }'),
    'error hub-paths-overlap at vault.projects',
  ],
  // Environments
  ['an unknown form of vault', prod('embeded'), 'error hub-type at environments.prod.vault'],
  ['a misspelt address', prod('{ adress: https://v }'), 'error hub-unknown-key at environments.prod.vault.adress'],
  ['no address', prod('{ namespace: n }'), 'error hub-missing-key at environments.prod.vault'],
  [
    'an address that is not a URL',
    prod('{ address: vault.example.com }'),
    'error hub-address at environments.prod.vault.address',
  ],
  [
    'an address with an unsupported scheme',
    prod('{ address: "ftp://v" }'),
    'error hub-address at environments.prod.vault.address',
  ],
  ['an address with /v1', prod('{ address: https://v/v1/ }'), 'error hub-address at environments.prod.vault.address'],
  [
    'an address with a password',
    prod('{ address: https://u:p@v }'),
    'error hub-clear-secret at environments.prod.vault.address',
  ],
  [
    'plain http to another machine',
    prod('{ address: http://vault:8200 }'),
    'warning hub-plain-http at environments.prod.vault.address',
  ],
  [
    'a certificate without a key',
    prod('{ address: https://v, client_cert: c }'),
    'error hub-missing-key at environments.prod.vault',
  ],
  [
    'a plaintext token',
    prod('{ address: https://v, auth: { token: hvs.x } }'),
    'error hub-clear-secret at environments.prod.vault.auth.token',
  ],
  [
    'a plaintext secret ID',
    prod('{ address: https://v, auth: { approle: { role_id: r, secret_id: s } } }'),
    'error hub-clear-secret at environments.prod.vault.auth.approle.secret_id',
  ],
  [
    'a token that Vault would have to provide',
    prod('{ address: https://v, auth: { token: { vault: { path: a, field: b } } } }'),
    'error hub-reference at environments.prod.vault.auth.token',
  ],
  [
    'no role_id',
    prod('{ address: https://v, auth: { approle: { secret_id: { env: S } } } }'),
    'error hub-missing-key at environments.prod.vault.auth.approle',
  ],
  [
    'two auth methods',
    prod('{ address: https://v, auth: { token: { env: T }, approle: { role_id: r, secret_id: { env: S } } } }'),
    'error hub-auth at environments.prod.vault.auth',
  ],
  ['no auth method', prod('{ address: https://v, auth: {} }'), 'error hub-auth at environments.prod.vault.auth'],
  [
    'a rotation rule without a valid `by`',
    connection('rotate: { every: 90d }'),
    `error hub-rotate at ${AT}.connections.a.rotate`,
  ],
  [
    'a pipeline for every branch',
    prod('{ address: https://v, pipeline: { system: github, repository: a/b, branch: "*" } }'),
    'error hub-pipeline at environments.prod.vault.pipeline.branch',
  ],
  [
    'a pipeline for an unknown CI system',
    prod('{ address: https://v, pipeline: { system: other, repository: a/b, branch: main } }'),
    'error hub-type at environments.prod.vault.pipeline.system',
  ],
  // Airflow's login with its platform identity
  ['no auth method for Airflow', airflowAuth('{}'), `error hub-airflow-auth at ${AIRFLOW_AUTH}`],
  ['an auth method of Vault instead of external', airflowAuth('aws_iam'), `error hub-type at ${AIRFLOW_AUTH}`],
  [
    'an external login with an agent for Airflow',
    hub(`${HEAD}environments: { prod: { vault: ${EXTERNAL}, agent: { ports: { airflow: 8100 } } } }`),
    `error hub-airflow-auth at ${AIRFLOW_AUTH}`,
  ],
  [
    'an external login with team isolation',
    hub(`${HEAD}teams: apart\nenvironments: { prod: { vault: ${EXTERNAL} } }`),
    `error hub-airflow-auth at ${AIRFLOW_AUTH}`,
  ],
  [
    'an external login with environment variables for Airflow',
    `${project('secrets: { s: { external: true } }\nenv_vars: { API_KEY: { secret: s } }')}\nenvironments: { prod: { vault: ${EXTERNAL} } }`,
    `error hub-airflow-auth at ${AIRFLOW_AUTH}`,
  ],
  [
    'two auth methods for Airflow',
    airflowAuth(`{ kubernetes: { ${PODS} }, jwt: { ${TOKENS}, subject: s } }`),
    `error hub-airflow-auth at ${AIRFLOW_AUTH}`,
  ],
  [
    'a misspelt auth method',
    airflowAuth(`{ kubernets: { ${PODS} } }`),
    `error hub-unknown-key at ${AIRFLOW_AUTH}.kubernets`,
  ],
  [
    'a misspelt key under kubernetes',
    kubernetes(`${PODS}, audiense: a`),
    `error hub-unknown-key at ${AIRFLOW_AUTH}.kubernetes.audiense`,
  ],
  ['no namespaces', kubernetes('service_accounts: [a]'), `error hub-missing-key at ${AIRFLOW_AUTH}.kubernetes`],
  [
    'an empty list of service accounts',
    kubernetes('service_accounts: [], namespaces: [a]'),
    `error hub-type at ${AIRFLOW_AUTH}.kubernetes.service_accounts`,
  ],
  [
    'service accounts that are not a list',
    kubernetes('service_accounts: a, namespaces: [a]'),
    `error hub-type at ${AIRFLOW_AUTH}.kubernetes.service_accounts`,
  ],
  [
    'every service account of every namespace',
    kubernetes('service_accounts: ["*"], namespaces: [a, "*"]'),
    `error hub-airflow-auth at ${AIRFLOW_AUTH}.kubernetes.service_accounts`,
  ],
  [
    'the AppRole mount used for Kubernetes',
    kubernetes(`${PODS}, mount: approle`),
    `error hub-airflow-auth at ${AIRFLOW_AUTH}.kubernetes.mount`,
  ],
  [
    'a mount with an auth/ prefix',
    kubernetes(`${PODS}, mount: auth/kubernetes`),
    `error hub-vault-path at ${AIRFLOW_AUTH}.kubernetes.mount`,
  ],
  ['a JWT without a subject or claims', jwt(TOKENS), `error hub-airflow-auth at ${AIRFLOW_AUTH}.jwt`],
  ['a JWT with empty claims', jwt(`${TOKENS}, claims: {}`), `error hub-airflow-auth at ${AIRFLOW_AUTH}.jwt`],
  ['an empty subject', jwt(`${TOKENS}, subject: []`), `error hub-type at ${AIRFLOW_AUTH}.jwt.subject`],
  ['a subject that is a number', jwt(`${TOKENS}, subject: 1`), `error hub-type at ${AIRFLOW_AUTH}.jwt.subject`],
  [
    'a subject with a wildcard',
    jwt(`${TOKENS}, subject: "system:*"`),
    `error hub-airflow-auth at ${AIRFLOW_AUTH}.jwt.subject`,
  ],
  [
    'a subject that is specified twice',
    jwt(`${TOKENS}, subject: s, claims: { sub: t }`),
    `error hub-airflow-auth at ${AIRFLOW_AUTH}.jwt.claims.sub`,
  ],
  [
    'a token file with a relative path',
    jwt('audience: a, subject: s, token_file: ./token'),
    `error hub-airflow-auth at ${AIRFLOW_AUTH}.jwt.token_file`,
  ],
  [
    'a JWT for a provider that is too old',
    jwt(`${TOKENS}, subject: s`).replace('provider: "4.8"', 'provider: "4.4.3"'),
    `error hub-airflow-auth at ${AIRFLOW_AUTH}.jwt`,
  ],
  [
    'platform auth for the embedded server',
    hub(`${HEAD}environments: { dev: { vault: embedded, airflow_auth: { kubernetes: { ${PODS} } } } }`),
    'error hub-unknown-key at environments.dev',
  ],
  // Projects with their own file
  projects('a file that is not there', 'trading: { file: t.yaml }', `error hub-project-file at ${AT}.file`),
  projects('a folder in place of a file', 'trading: { file: projects }', `error hub-project-file at ${AT}.file`),
  projects('a file without a name', 'trading: { file: }', `error hub-project-file at ${AT}.file`),
  projects('plenum.yaml as the file', 'trading: { file: plenum.yaml }', `error hub-project-file at ${AT}.file`),
  projects('a path without `file`', 'trading: projects/trading.yaml', [`error hub-type at ${AT}`]),
  projects(
    'a key next to `file`',
    'trading: { file: projects/trading.yaml, owner: me }',
    `error hub-project-file at ${AT}`,
  ),
  projects(
    'a file that two projects use',
    'trading: { file: projects/trading.yaml }, other: { file: ./projects/../projects/trading.yaml }',
    'error hub-project-file at projects.other.file',
  ),
  own(
    'a file that reads Vault credentials',
    'owner: me\nvariables: { a: { env: VAULT_TOKEN } }',
    `error hub-reference-credential at ${AT}.variables.a`,
  ),
  [
    'a variable that is not listed',
    project('allow: { env: [A] }\nvariables: { a: { env: B } }'),
    `error hub-reference-not-allowed at ${AT}.variables.a`,
  ],
  [
    'a misspelt key of a list',
    project('allow: { file: [a] }\nvariables: { a: b }'),
    `error hub-unknown-key at ${AT}.allow.file`,
  ],
  own('a file with invalid YAML', 'a: b: c', 'error hub-yaml at '),
  own('a binary file', new Uint8Array([0x61, 0xfc]), 'error hub-not-text at '),
  own('a file that is a list', '[]', `error hub-type at ${AT}`),
  own('a file without an owner', 'variables: { a: b }', `warning hub-no-owner at ${AT}`),
  own('an empty file', '# to be filled in\n', [`warning hub-no-owner at ${AT}`, `warning hub-empty-project at ${AT}`]),
  own('a whole plenum.yaml', hub(HEAD), `error hub-project-file at ${AT}.version`),
  own(
    'a file with a key of plenum.yaml',
    'owner: me\nenv_files: [.env]\nvariables: { a: b }',
    `error hub-project-file at ${AT}.env_files`,
  ),
  own('a file that names its project', 'trading:\n  owner: me', `error hub-project-file at ${AT}.trading`),
  own('a file that refers to another file', 'owner: me\nfile: x.yaml\nvariables: {}', `error hub-unknown-key at ${AT}`),
  [
    'overrides for an unknown project',
    hub(`${HEAD}environments: { dev: { vault: embedded, overrides: { nobody: {} } } }\n`),
    'error hub-override at environments.dev.overrides.nobody',
  ],
  [
    'two places for one Airflow',
    hub(`${HEAD}environments: { dev: { vault: embedded, airflow_location: { python: auto, compose: {} } } }`),
    'error hub-airflow-location at environments.dev.airflow_location',
  ],
  // Teams (more cases are in `teams.test.ts`)
  ['teams as a boolean', hub(`${HEAD}teams: true\n`), 'error hub-teams at teams'],
  [
    'sharing without teams',
    project('connections:\n  a: { external: true, shared: true }'),
    `warning hub-share at ${AT}.connections.a`,
  ],
  ...[
    ['a source that the project lacks', 'TOKEN', '{ secret: other }'],
    ['two sources', 'TOKEN', '{ secret: a, connection: b }'],
    ['a field that no connection has', 'TOKEN', '{ connection: b, field: pin }'],
    ...[
      'LD_PRELOAD',
      'PYTHONPATH',
      'PATH',
      'BASH_ENV',
      'https_proxy',
      'VAULT_ADDR',
      'AIRFLOW__CORE__DAGS_FOLDER',
      'AWS_CONFIG_FILE',
    ].map((name) => [`the name ${name}`, name, '{ secret: a }']),
  ].map(
    ([what, name, source]): Case => [
      `a variable with ${what}`,
      project(
        `secrets: { a: { external: true } }\nconnections: { b: { external: true } }\nenv_vars: { ${name}: ${source} }`,
      ),
      `error hub-env-var at ${AT}.env_vars.${name}`,
    ],
  ),
  [
    'an entry with the former ID of another',
    project('variables: { a: x, b: y }\nrenamed: { variables: { a: b } }'),
    `error hub-renamed at ${AT}.renamed.variables`,
  ],
  // Versions
  ['an invalid Airflow version', hub(HEAD.replace('"3.3"', 'latest')), 'error hub-version at airflow.version'],
  ['an Airflow version that is too old', hub(HEAD.replace('"3.3"', '"1.10"')), 'error hub-version at airflow.version'],
  ['a nonexistent Airflow version', hub(HEAD.replace('"3.3"', '"2.12"')), 'warning hub-version at airflow.version'],
  ['an invalid provider version', hub(HEAD.replace('"4.8"', '"4"')), 'error hub-version at airflow.provider'],
  ['a provider that is too old', hub(HEAD.replace('"4.8"', '"1.2.3"')), 'error hub-version at airflow.provider'],
]

describe('a hub with one mistake', () => {
  it.each(WRONG.map(([what, text, expected, world]) => ({ what, text, expected: [expected].flat(), world })))(
    '$what',
    ({ text, expected, world }) => {
      expect(said(text, world)).toEqual(expected)
    },
  )

  it('has an example of every documented code', () => {
    const met = new Set(WRONG.flatMap(([, , expected]) => [expected].flat().map((line) => line.split(' ')[1])))
    expect(Object.keys(HUB).filter((code) => !met.has(code))).toEqual([])
  })
})
