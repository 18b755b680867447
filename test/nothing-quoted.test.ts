/**
 * Tests invariant 1 for the parsers: no note, finding or error may quote any part of a value, whatever the value
 * contains and however it breaks its file's syntax. The test values place every character that is special in some
 * format between canary strings that are easy to search for.
 */
import { describe, expect, it } from 'vitest'
import { Fernet, parseConnectionJson, parseConnectionUri } from '../src/airflow/index.ts'
import { type EnvSource, loadHub } from '../src/hub/index.ts'
import { parseDsn } from '../src/airflow/db/index.ts'
import {
  importReport,
  parseProjectMap,
  readAirflowExport,
  readAirflowSettings,
  readCompose,
  readEnvFiles,
  readHelm,
  type Reading,
  selectEntriesToImport,
  type TextFile,
} from '../src/sources/read/index.ts'
import { fingerprintKey, sensitive } from '../src/base/sensitive/index.ts'

const PIECE = 'Zq7kanary'
const SIGNS = [
  ...'$ ${ ${} ${- ${x:- $$ $( % %( %4 {{ ` ~ ^ & * ! | > << # " \' "} \\ \\" \\\' : :// :: @ @h: ? / = , [ ] { } ;'.split(
    ' ',
  ),
  ...' | #|: |, |- |": |", "|\t|\n|\r\n|\n\n|\n  |\n- |\n}|\0|\u2028'.split('|'),
]
const VALUES = SIGNS.flatMap((sign) => [
  `${PIECE}One${sign}${PIECE}Two${sign}`,
  `x$${PIECE}Three${sign}\${${PIECE}Four}`,
])

const json = JSON.stringify
const env: EnvSource = { get: (name) => (name === 'HOME' ? '/home/x' : undefined) }
const file = (shown: string, text: string): TextFile => ({ shown, path: `/hub/${shown}`, bytes: Buffer.from(text) })

/** Returns the parse result together with what the import selection reports about it. */
function brought(reading: Reading): unknown {
  const selection = selectEntriesToImport([reading], {
    only: [],
    except: [],
    withDefaults: false,
    rules: { rules: [], map: [], projects: [], mentions: new Map(), holding: 'unassigned' },
    names: 'secrets',
    classes: ['secret', 'configuration', 'unknown'],
    prefer: undefined,
    key: fingerprintKey(Buffer.alloc(32, 1)),
    declared: new Map(),
  })
  return [reading, importReport([reading], selection)]
}

const dotenv = (text: string): unknown => brought(readEnvFiles([file('.env', `${text}\nB_TOKEN=x\n`)], { env }))
function compose(text: string, { name = 'compose.yaml', envFile = '' } = {}): unknown {
  const files = { read: (path: string) => (path.endsWith('.env') ? file(path, `${envFile}\nB_TOKEN=x\n`) : undefined) }
  return brought(readCompose([file(name, text)], { env, files }))
}
const inService = (text: string, envFile?: string): unknown =>
  compose(`services:\n  a:\n    ${text}\n`, envFile === undefined ? {} : { envFile })
const docker = (text: string): unknown => compose(`FROM x\n${text}\nENV B_TOKEN=x\n`, { name: 'Dockerfile' })
const devcontainer = (value: string): unknown =>
  compose(`{"containerEnv": {"A_PASSWORD": ${value}}}`, { name: 'devcontainer.json' })
const exported = (name: string, text: string, what?: 'connections' | 'variables'): unknown =>
  brought(readAirflowExport([file(name, text)], { what }))
const settings = (text: string): unknown =>
  brought(readAirflowSettings([file('airflow_settings.yaml', `airflow:\n  connections:\n    - ${text}\n`)]))
const helm = (text: string): unknown => brought(readHelm([file('values.yaml', text)]))
function hub(text: string, envFile = ''): unknown {
  const head = 'version: 1\nhub: x\nairflow: { version: "3.3", provider: "4.8" }\nenv_files: [.env]\n'
  const files = { read: (path: string) => (path.endsWith('.env') ? envFile : undefined) }
  return loadHub({ file: '/hub/plenum.yaml', text: head + text, env, files })
}
const field = (text: string): unknown =>
  hub(`projects:\n  a:\n    connections:\n      c:\n        conn_type: http\n        ${text}\n`)

/** Every position where a value can appear, grouped by parser: quoted, unquoted, and after an unclosed quote. */
const PLACES: Readonly<Record<string, Readonly<Record<string, (value: string) => unknown>>>> = {
  '.env': {
    bare: (value) => dotenv(`A_PASSWORD=${value}`),
    quoted: (value) => dotenv(`A_PASSWORD="${value}"`),
    open: (value) => dotenv(`A_PASSWORD='${value}`),
    connection: (value) => dotenv(`AIRFLOW_CONN_A=${value}`),
    'connection, URI': (value) => dotenv(`AIRFLOW_CONN_A='http://u:${value}@h/s?token=${value}'`),
    'connection, JSON': (value) => dotenv(`AIRFLOW_CONN_A='{"conn_type": "http", "extra": {"t": "${value}"}}'`),
    'connection, type': (value) => dotenv(`AIRFLOW_CONN_A='{"conn_type": ${json(value)}}'`),
    setting: (value) => dotenv(`AIRFLOW__SMTP__SMTP_PASSWORD=${value}`),
  },
  compose: {
    mapping: (value) => inService(`environment:\n      A_PASSWORD: ${value}\n      B_TOKEN: x`),
    'mapping, quoted': (value) => inService(`environment:\n      A_PASSWORD: ${json(value)}`),
    'mapping on one line': (value) => inService(`environment: { A_PASSWORD: ${value}, B_TOKEN: x }`),
    list: (value) => inService(`environment: [${json(`A_PASSWORD=${value}`)}]`),
    'list without a name': (value) => inService(`environment: [${json(value.replaceAll('=', ''))}]`),
    argument: (value) => inService(`build: { args: { A_PASSWORD: ${json(value)} } }`),
    'env file': (value) => inService('env_file: a.env', `A_PASSWORD=${value}`),
    'env file, quoted': (value) => inService('env_file: a.env', `A_PASSWORD="${value}"`),
    'env file, unclosed quote': (value) => inService('env_file: a.env', `A_PASSWORD="${value}`),
    'env file, raw': (value) => inService('env_file: [{ path: a.env, format: raw }]', `A_PASSWORD=${value}`),
    '.env': (value) => inService('environment: ["C_TOKEN=${A_PASSWORD}"]', `A_PASSWORD=${value}`),
    'file name': (value) => inService(`env_file: ${json(value)}\n    extends: ${json(value)}`),
    secret: (value) => compose(`secrets: { a: { content: ${json(value)} }, b: { environment: ${json(value)} } }`),
    'secret file': (value) => compose(`secrets: { a: { file: ${json(value)} }, b: ${json(value)} }`),
  },
  Dockerfile: {
    bare: (value) => docker(`ENV A_PASSWORD=${value}`),
    quoted: (value) => docker(`ENV A_PASSWORD="${value}"`),
    open: (value) => docker(`ENV A_PASSWORD="${value}`),
    old: (value) => docker(`ENV A_PASSWORD ${value}`),
    argument: (value) => docker(`ARG A_PASSWORD=${value}`),
  },
  'devcontainer.json': {
    quoted: (value) => devcontainer(json(value)),
    bare: (value) => devcontainer(`"${value}"`),
    variable: (value) => devcontainer(json(`\${localEnv:${value}}`)),
  },
  export: {
    JSON: (value) => exported('connections.json', `{"a": {"conn_type": "http", "password": "${value}"}}`),
    'JSON, fields': (value) =>
      exported('connections.json', json({ a: { conn_type: value, port: value, extra: value } }), 'connections'),
    'JSON, text': (value) => exported('connections.json', json({ a: value }), 'connections'),
    'JSON, URI': (value) =>
      exported('connections.json', json({ a: { uri: `http://u:${value}@h` }, b: { uri: value } })),
    YAML: (value) => exported('connections.yaml', `a:\n  conn_type: http\n  password: ${value}\n`, 'connections'),
    'YAML on one line': (value) =>
      exported('connections.yaml', `a: { conn_type: http, password: ${value} }\n`, 'connections'),
    variables: (value) => exported('variables.yaml', `{ a: ${value}, b: x }\n`, 'variables'),
    lines: (value) => exported('connections.env', `a=http://u:${value}@h/\nb=${value}\n`, 'connections'),
  },
  'airflow_settings.yaml': {
    bare: (value) => settings(`conn_id: a\n      conn_type: http\n      conn_password: ${value}`),
    'on one line': (value) => settings(`{ conn_id: a, conn_type: http, conn_password: ${value} }`),
    fields: (value) => settings(`{ conn_id: a, conn_type: ${json(value)}, conn_extra: ${json(value)} }`),
    port: (value) => settings(`{ conn_id: a, conn_type: http, conn_port: ${json(value)} }`),
    URI: (value) => settings(`{ conn_id: a, conn_uri: ${json(`http://u:${value}@h/`)} }`),
  },
  'Helm values': {
    bare: (value) => helm(`env:\n  - name: A_PASSWORD\n    value: ${value}\n`),
    'on one line': (value) => helm(`env: [{ name: A_PASSWORD, value: ${value} }]\n`),
    nested: (value) => helm(`extraEnv: |\n  - name: A_PASSWORD\n    value: ${value}\n`),
    secret: (value) => helm(`extraSecrets: { s: { stringData: { A_PASSWORD: ${value} } } }\n`),
    'secret, encoded': (value) => helm(`extraSecrets:\n  s:\n    data: |\n      A_PASSWORD: ${value}\n`),
    listed: (value) => helm(`airflow:\n  connections:\n    - id: a\n      type: http\n      password: ${value}\n`),
    'listed, extra': (value) => helm(`airflow: { connections: [{ id: a, type: http, extra: ${json(value)} }] }\n`),
    setting: (value) => helm(`config:\n  smtp:\n    smtp_password: ${value}\nfernetKey: ${json(value)}\n`),
  },
  'plenum.yaml': {
    password: (value) => field(`password: ${value}`),
    'password on one line': (value) =>
      hub(`projects: { a: { connections: { c: { conn_type: http, password: ${value}, port: 1 } } } }\n`),
    URI: (value) => hub(`projects: { a: { connections: { c: { uri: ${json(`http://u:${value}@h`)} } } } }\n`),
    'URI in an env file': (value) =>
      hub('projects: { a: { connections: { c: { uri: { env: A } } } } }\n', `A=${value}\n`),
    type: (value) => field(`port: 1\n      d: { conn_type: ${json(value)} }`),
    port: (value) => field(`port: ${json(value)}`),
    extra: (value) => field(`extra: { region: ${value}, token: ${value} }`),
    'reference type': (value) => field(`password: { ${json(value)}: x }`),
    'beside a reference': (value) => field(`password: { env: HOME, ${json(value)}: x }`),
    variable: (value) => field(`password: { env: ${value} }`),
    file: (value) => field(`password: { file: ${json(value)} }`),
    alphabet: (value) => field(`password: { generate: { alphabet: ${json(value)} } }`),
    variables: (value) => hub(`projects: { a: { variables: { api_token: ${value} } } }\n`),
    secrets: (value) => hub(`projects: { a: { secrets: { s: { k: ${value} }, t: ${value} } } }\n`),
    address: (value) => hub(`environments: { e: { vault: { address: ${json(`https://u:${value}@h`)} } } }\n`),
    token: (value) => hub(`environments: { e: { vault: { address: https://h, auth: { token: ${value} } } } }\n`),
    'env file': (value) => hub('projects: { a: { variables: { x: { env: A } } } }\n', `A="${value}\nB=${value}\n`),
  },
  others: {
    'project map': (value) => parseProjectMap(file('map.yaml', `a: ${value}\n`)),
    'project map, CSV': (value) => parseProjectMap(file('map.csv', `a,${value}\n`)),
    'project map, tabs': (value) => parseProjectMap(file('map.txt', `a\t${value}\n`)),
    'database URL': (value) => parseDsn(sensitive(`postgresql://u:${value}@db.example.com:5432/airflow`)),
    'database URL query string': (value) => parseDsn(sensitive(`postgresql://db/airflow?user=u&password=${value}`)),
    URI: (value) => shape(parseConnectionUri('a', sensitive(`http://u:${value}@h/`))),
    JSON: (value) => shape(parseConnectionJson('a', sensitive(`{"conn_type": "http", "password": "${value}"}`))),
    'Fernet key': (value) => shape(new Fernet(sensitive(value))),
  },
}

/** Returns only the type of a parsed connection, because its fields contain the value in plaintext. */
function shape(read: object): string {
  return typeof read
}

/** Returns everything that is reported about the value, including any error and its causes. */
function told(read: () => unknown): string {
  try {
    return json(read())
  } catch (thrown) {
    const said: unknown[] = []
    for (let error = thrown; error instanceof Error; error = error.cause) said.push(error.message, { ...error })
    // An error without a Plenum error code is a bug, not a deliberate rejection.
    expect(thrown).toHaveProperty('code', expect.stringMatching(/^[a-z]+(?:-[a-z]+)+$/))
    return json(said)
  }
}

describe('no part of a value is quoted', () => {
  it.each(Object.entries(PLACES))(
    '%s',
    (_, places) => {
      const leaks = Object.entries(places).flatMap(([place, read]) =>
        VALUES.filter((value) =>
          told(() => read(value))
            .toLowerCase()
            .includes(PIECE.toLowerCase()),
        ).map((value) => [place, value]),
      )
      expect(leaks).toEqual([])
    },
    60_000,
  )
})
