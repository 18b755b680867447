/**
 * Exports generated connections and variables from Vault. Airflow's own import into an empty database, the dotenv file
 * and `plenum import` must each produce the same values as the real VaultBackend. Set PLENUM_SEED to repeat a run.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { connectionEnvName, formatConnectionUri, storedConnection, variableEnvName } from '../../src/airflow/index.ts'
import { mapBounded } from '../../src/base/concurrency/index.ts'
import { canonicalJson, type Json, parseExactJson, sensitive } from '../../src/base/sensitive/index.ts'
import { parseDotenv } from '../../src/hub/index.ts'
import { parseEnvFile } from '../../src/sources/read/compose/env-file.ts'
import { startTestServer, type TestServer } from '../../src/api/testing.ts'
import { type SecretData, writeSecret } from '../../src/vault/index.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { AIRFLOW_LINES, type AirflowLine } from './airflow.helper.ts'
import { connection, id, sample, text, uriConnection } from './generators.helper.ts'
import { runProgram } from './program.helper.ts'
import { comparable, type Typed } from './same-objects.helper.ts'

const NUMBERS = '{"big": 12345678901234567890, "float": 1.0}'
const AWKWARD_CONNECTIONS = [
  `{"conn_type": "http", "extra": ${NUMBERS}}`,
  JSON.stringify({ conn_type: 'http', port: 8080, extra: NUMBERS }),
  JSON.stringify({ conn_uri: `http://h?__extra__=${encodeURIComponent(NUMBERS)}` }),
  JSON.stringify({ uri: 'postgresql://u:p%40@DB:5432/x?timeout=5&flag=true' }),
  JSON.stringify({ host: 'without-a-type' }),
  JSON.stringify({ conn_type: 'http', login: "it's", password: '${HOME} \\\\ \\" `id` \r\n\\', port: 0 }),
]
const AWKWARD_VALUES = ['', 'null', '"quoted"', ' 12 ', '1.0', '{"a":1}', '{"value": 1, "description": "d"}', "it's\\"]

/** Makes most IDs valid environment variable names, so that the dotenv export also contains most entries. */
const idAt = (generated: string, index: number): string => (index % 4 === 0 ? generated : `entry_${index}`)
const CONNECTIONS = new Map<string, SecretData>([
  ...(await sample(connection, 200)).map((one, index) => [idAt(one.connId, index), storedConnection(one)] as const),
  ...(await sample(uriConnection, 60)).map(
    (one, index) => [`uri_${index}`, formatConnectionUri(one).map((uri) => ({ conn_uri: uri }))] as const,
  ),
  ...AWKWARD_CONNECTIONS.map(
    (json, index) => [`awkward_${index}`, sensitive(parseExactJson(json)) as SecretData] as const,
  ),
])
const keys = await sample(id, 200)
const VARIABLES = new Map<string, string>([
  ...(await sample(text, 200)).map((value, index) => [idAt(keys[index] ?? '', index), value] as const),
  ...AWKWARD_VALUES.map((value, index) => [`awkward_${index}`, value] as const),
  ...['twin', 'TWIN', 'in/folder', '__proto__', 'ключ'].map((key) => [key, key] as const),
])
const NAMES = [
  ...[...CONNECTIONS.keys()].map((one) => `connection:${one}`),
  ...[...VARIABLES.keys()].map((one) => `variable:${one}`),
]
const NOT_IMPORTED = NAMES.filter((name) => /^connection:.*\.\./.test(name))

const work = mkdtempSync(join(tmpdir(), 'plenum-export-'))
let server: TestServer

beforeAll(async () => {
  server = await startTestServer({ secrets: {}, audit: false })
  const all = [
    ...[...CONNECTIONS].map(([name, data]) => [`connections/${name}`, data] as const),
    ...[...VARIABLES].map(([name, value]) => [`variables/${name}`, sensitive({ value })] as const),
  ]
  await mapBounded(all, 16, ([path, data]) => writeSecret(server.client, 'secret', `airflow/${path}`, data, 0))
})
afterAll(async () => {
  await server.close()
  rmSync(work, { recursive: true, force: true })
})

/** Creates a hub that declares no entries. Returns its folder and a function that runs `plenum` in it. */
function hubFor(name: string, line: AirflowLine, mount = 'secret') {
  const folder = join(work, name)
  mkdirSync(folder)
  const hub = {
    version: 1,
    hub: mount === 'secret' ? 'test' : mount,
    airflow: { version: line, provider: line === '3.4' ? '4.8' : '4.7.1' },
    vault: { mount },
    projects: { all: {} },
    environments: { dev: { vault: { address: server.address } } },
  }
  writeFileSync(join(folder, 'plenum.yaml'), JSON.stringify(hub))
  const env = { HOME: folder, VAULT_TOKEN: server.rootToken.reveal() }
  return { folder, plenum: (...args: string[]) => runPlenum(args, { cwd: folder, env }) }
}

interface Found extends Record<'vault' | 'database' | 'environment', Record<string, Typed>> {
  readonly disagreeing: readonly string[]
}

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  let found: Found
  let inDotenv: string[]
  let leftOut: string[]
  let dotenv: string

  const differing = (place: 'database' | 'environment', names: readonly string[]) =>
    names
      .map((name) => {
        const kind = name.startsWith('connection:') ? 'connection' : 'variable'
        const [wanted, got] = [found.vault, found[place]].map((all) => comparable(kind, all[name] ?? null, line))
        return { name, wanted, got }
      })
      .filter(({ wanted, got }) => canonicalJson(wanted as Json) !== canonicalJson(got as Json))
      .slice(0, 3)
      .map(({ name, wanted, got }) => `${name}: wanted ${JSON.stringify(wanted)}, got ${JSON.stringify(got)}`)

  beforeAll(async () => {
    const { folder, plenum } = hubFor(line, line)
    const variables = await plenum('export', 'variables', '--out', 'variables.json')
    expect(variables.status, variables.stderr).toBe(0)
    const { stderr } = await plenum('export', 'connections', '--out', 'connections.json')
    const named = [...stderr.matchAll(/^plenum: connection (\S+) was not exported/gm)].map(
      ([, one]) => `connection:${one}`,
    )
    expect(named).toEqual(NOT_IMPORTED.toSorted())
    const { status, stdout } = await plenum('export', 'dotenv', '--out', 'all.env', '--json')
    expect(status).toBe(1)
    const report = JSON.parse(stdout) as Record<'exported' | 'leftOut', { kind: string; id: string }[]>
    inDotenv = report.exported.map((one) => `${one.kind}:${one.id}`)
    leftOut = report.leftOut.map((one) => `${one.kind}:${one.id}`)
    dotenv = readFileSync(join(folder, 'all.env'), 'utf8')
    const sourced = join(folder, 'settings')
    const settings = Object.entries(await server.env('airflow')).map(([name, value]) => `${name}='${value}'\n`)
    writeFileSync(sourced, settings.join(''))
    const input = { folder, connections: [...CONNECTIONS.keys()], variables: [...VARIABLES.keys()] }
    found = JSON.parse(await runProgram(line, 'import_export.py', input, { sourced })) as Found
  })

  it(`reads all ${NAMES.length} entries from Vault`, () => {
    expect(NAMES.filter((name) => found.vault[name] === null || 'error' in (found.vault[name] ?? {}))).toEqual([])
  })

  it('has the same entries in its database after its own import', () => {
    expect(
      differing(
        'database',
        NAMES.filter((name) => !NOT_IMPORTED.includes(name)),
      ),
    ).toEqual([])
  })

  it('gets the same entries from the dotenv file, except those reported as skipped', () => {
    expect([...inDotenv, ...leftOut].toSorted()).toEqual(NAMES.toSorted())
    expect(inDotenv.length).toBeGreaterThan(350)
    expect(leftOut.filter((name) => /^connection:(?:entry|uri|awkward)_/.test(name))).toEqual([])
    expect(differing('environment', inDotenv)).toEqual([])
  })

  it("gets the same variables from a shell, python-dotenv and Compose's rules", () => {
    expect(found.disagreeing).toEqual([])
    const compose = parseEnvFile(dotenv, () => undefined).values
    const python = parseDotenv(dotenv, { get: () => undefined }).values
    for (const name of inDotenv) {
      const [kind, key = ''] = name.split(':')
      const variable = kind === 'variable' ? variableEnvName(key) : connectionEnvName(key)
      const wanted = kind === 'variable' ? VARIABLES.get(key) : python.get(variable)?.value.reveal()
      expect([name, compose.get(variable)?.value.reveal()]).toEqual([name, wanted])
    }
  })
})

it('`plenum import` of the export gives another hub the same entries', async () => {
  const [first, second] = [hubFor('first', '3.4'), hubFor('second', '3.4', 'second')]
  const formats = ['connections', 'variables']
  for (const what of formats) await first.plenum('export', what, '--out', `${what}.json`)
  // plenum.yaml cannot declare these ids.
  const except = ['TWIN', 'twin', '__proto__', 'ключ']
  const files = formats.map((what) => join(first.folder, `${what}.json`))
  const options = ['--project', 'all', '--yes', ...except.flatMap((one) => ['--except', one])]
  const imported = await second.plenum('import', 'airflow-export', ...files, ...options)
  expect(imported.status, imported.stderr.slice(-500)).toBe(0)
  // An export's empty fields count as missing here, and this provider version treats port 0 as no port.
  const entriesOf = (json: string) =>
    Object.entries<Json>(JSON.parse(json))
      .filter(([key]) => !except.includes(key))
      .map(([key, value]) => [
        key,
        typeof value === 'string'
          ? value
          : Object.entries(value ?? {})
              .filter(([, field]) => field !== '' && field !== 0)
              .map(([name, field]) => [name, name === 'extra' ? canonicalJson(parseExactJson(String(field))) : field]),
      ])
  for (const what of formats) {
    const before = readFileSync(join(first.folder, `${what}.json`), 'utf8')
    expect(entriesOf((await second.plenum('export', what)).stdout)).toEqual(entriesOf(before))
  }
})
