/**
 * Tests invariant 1 of ARCHITECTURE.md for `plenum import`: secret values may appear only in the sources, in the
 * encrypted store and in output that the user asked for. The tests plant values everywhere an importer reads, and run
 * each source with every option and with bad input. They then search everything that was printed, written, removed or
 * passed to other processes.
 */
import { execFileSync } from 'node:child_process'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import { writeSecret } from '../../../src/vault/index.ts'
import {
  badRows,
  change,
  ENVIRONMENT,
  FERNET_KEY,
  plain,
  plantBroken,
} from '../../support/before-plenum-canaries.helper.ts'
import {
  type Call,
  closing,
  expectDone,
  inEnvironment,
  inVault,
  leaks,
  newVault,
  oldVault,
  place,
  plantedHub,
  plenum,
  type Ran,
  source,
  sources,
  startVersionOne,
  TOKEN_FILE,
  usePlantedPlace,
  work,
} from '../../support/planted-place.helper.ts'

usePlantedPlace()

interface Source {
  readonly name: string
  readonly args: readonly string[]
  /** The options with which `import undo` finds the source's database. */
  readonly undoWith?: readonly string[]
  /** The minimum number of entries that must be imported. */
  readonly brings: number
  /** Whether to use the hub's embedded server instead of an external Vault. */
  readonly isEmbedded?: boolean
  /** Whether the source has anything for `import finish` to remove. */
  readonly isCleanedUp?: boolean
  /** Whether each command runs in its own process, so that anything it leaves behind on exit is searched too. */
  readonly isOwnProcess?: boolean
}

const SOURCES: readonly Source[] = [
  { name: 'folder', args: ['.'], undoWith: ['--folder', '.'], brings: 19, isEmbedded: true, isCleanedUp: true },
  {
    name: 'airflow-db',
    args: ['--airflow-home', 'airflow'],
    undoWith: ['--airflow-home', 'airflow'],
    brings: 5,
    isCleanedUp: true,
  },
  { name: 'env-file', args: ['.env'], brings: 4, isCleanedUp: true, isOwnProcess: true },
  {
    name: 'compose',
    args: ['docker-compose.yml', 'Dockerfile', '.devcontainer/devcontainer.json'],
    brings: 4,
    isCleanedUp: true,
  },
  {
    name: 'airflow-export',
    args: ['connections.json', 'variables.json', 'connections.yaml', 'variables.yaml', 'connections.env'],
    brings: 7,
  },
  { name: 'airflow-settings', args: ['airflow_settings.yaml'], brings: 3 },
  { name: 'helm', args: ['values.yaml'], brings: 3 },
]

const FOLDERS = ['--prefix', 'airflow', '--projects-path', 'airflow/projects']

describe('every source, with every option', () => {
  it.for(SOURCES)('$name', async ({ name, args, isEmbedded, isCleanedUp, ...rest }) => {
    const env = { ...inEnvironment(ENVIRONMENT), ...(isEmbedded === true ? {} : inVault(await newVault())) }
    const finished = await inEveryWay({ hub: plantedHub(name), env, words: [name, ...args], ...rest })
    expect(finished.errors).toMatch(
      isCleanedUp === true ? /^cleaned up/m : /^(?:cleaned up|nothing to clean up|nothing was removed)/m,
    )
  })

  it('vault, KV version 2 with its versions', async () => {
    const from = ['--from-address', oldVault().address, '--from-token-file', TOKEN_FILE, '--mount', 'old']
    const words = ['vault', ...from, ...FOLDERS, '--with-versions']
    const finished = await inEveryWay({ hub: place('vault'), env: {}, words, brings: 4 })
    expect(finished.errors).toContain('nothing was removed')
  })

  it('vault, KV version 1', async () => {
    const from = ['--from-address', await startVersionOne(), '--from-token-file', TOKEN_FILE]
    const words = ['vault', ...from, ...FOLDERS, '--mount', 'old', '--kv-version', '1']
    const finished = await inEveryWay({ hub: place('vault-1'), env: inVault(await newVault()), words, brings: 4 })
    expect(finished.errors).toContain('nothing was removed')
  })
})

interface EveryWay extends Call {
  readonly words: readonly string[]
  readonly undoWith?: readonly string[]
  readonly brings: number
}

/** Runs an import with each of its options. Returns what `import finish` printed. */
async function inEveryWay({ words, undoWith = [], brings, ...call }: EveryWay): Promise<Ran> {
  const run = (...more: readonly string[]): Promise<Ran> => plenum(call, 'import', ...more, '--port', '0')
  const act = (...more: readonly string[]): Promise<Ran> =>
    run(...words, '--name', `planted_${call.hub.slice(work.length + 1)}`, ...more)
  expectDone(await act('--dry-run', '--trust', '--report', 'report.json', '--all'))
  const brought = await act('--yes', '--json', '--debug', '--report', 'report.md')
  expectDone(brought)
  const { outcome } = JSON.parse(brought.out) as { outcome: { proof: { outcome: { kind: string } }[] } | null }
  const kinds = (outcome?.proof ?? []).map((one) => one.outcome.kind)
  expect(new Set(kinds), brought.errors).toEqual(new Set(['equal']))
  expect(kinds.length, brought.errors).toBeGreaterThanOrEqual(brings)
  expectDone(await run('check', ...words, '--report', 'report.txt', '--debug'))
  expectDone(await run('finish', ...words, '--dry-run', '--trust'))
  const finished = await run('finish', ...words, '--yes', '--debug')
  expectDone(finished)
  expectDone(await run('undo', ...undoWith, '--yes', '--json', '--debug'))
  return finished
}

/** Runs an import with `--dry-run`. */
const tryOut = (hub: string, env: Record<string, string>, ...words: readonly string[]): Promise<Ran> =>
  plenum(
    { hub, env: { ...inVault(oldVault()), ...env } },
    'import',
    ...words,
    '--dry-run',
    '--trust',
    '--debug',
    '--name',
    'wrong',
  )

describe('bad input', () => {
  const broken = plantBroken(place('broken'))
  for (const path of Object.values(broken).flat()) sources.add(path)

  it.for(Object.entries(broken))('%s: files with a syntax error inside a value', async ([name, files]) => {
    const hub = place(`broken-${name}`)
    // Import Compose files one at a time, because a single command would merge them.
    // A file with invalid bytes goes alone too, because it stops the command.
    const calls = [
      ...Map.groupBy(files, (file) => (name === 'compose' || file.endsWith('/bytes.env')) && file).values(),
    ]
    for (const [index, call] of calls.entries()) {
      const form = index % 2 === 0 ? ['--all'] : ['--json']
      const ran = await tryOut(hub, {}, name, ...call, ...form, ...(name === 'airflow-export' ? CONNECTIONS : []))
      expectDone(ran, [1])
      for (const file of call) expect(ran.errors + ran.out).toContain(file.slice(file.lastIndexOf('/') + 1))
    }
  })
  const CONNECTIONS = ['--what', 'connections']

  it('rows with a lost key, invalid JSON, oversized values or ids that Vault cannot store', async () => {
    const hub = plantedHub('bad-rows')
    change(join(hub, 'airflow/airflow.db'), badRows())
    const home = ['airflow-db', '--airflow-home', 'airflow']
    expectDone(await tryOut(hub, {}, ...home, '--all'), [1])
    const ran = await plenum(
      { hub, env: inVault(await newVault()) },
      'import',
      ...home,
      '--yes',
      '--json',
      '--name',
      'bad_rows',
    )
    expectDone(ran, [1])
    expect(ran.errors).toContain('db_large')
    for (const key of [plain('WrongKey'), 'x'.repeat(43), FERNET_KEY.toLowerCase()]) {
      const file = source(join(hub, 'key.txt'), key)
      expectDone(await tryOut(hub, {}, ...home, '--fernet-key-file', file), [1])
    }
  })

  it('unreachable databases and their error messages', async () => {
    const hub = place('dsn')
    const password = plain('DsnPassword')
    const postgres = await startEchoingPostgres()
    const urls = [
      `postgresql://user:${password}@127.0.0.1:${postgres}/airflow`,
      `postgresql://user:${password}@127.0.0.1:1/airflow`,
      `mysql+pymysql://user:${password}@127.0.0.1:1/airflow`,
      `postgresql://user:${password}/x@host.invalid:5432/airflow`,
      `postgresql://user:${password}@host.invalid:5432x/airflow?password=${password}`,
      `postgresql://user:${password}@[::1/airflow`,
      `oracle://user:${password}@host.invalid/airflow`,
      password,
    ]
    for (const [index, url] of urls.entries()) {
      const [words, env] = index % 2 === 0 ? [['--dsn', url], {}] : [[], { PLENUM_IMPORT_DSN: url }]
      const ran = await tryOut(hub, inEnvironment(env), 'airflow-db', ...words)
      expectDone(ran, [1, 2])
      expect(ran.errors).toMatch(/^plenum: /m)
    }
  })

  it('Airflow settings, credential files, rules and DAGs that contain a value', async () => {
    const hub = plantedHub('settings')
    const config = (text: string): string => source(join(hub, 'airflow/airflow.cfg'), text)
    const failing = source(
      join(hub, 'failing'),
      `#!/bin/sh\necho ${plain('CmdOut')}; echo ${plain('CmdErr')} >&2; exit 3\n`,
    )
    execFileSync('chmod', ['700', failing])
    for (const text of [
      `[database]\nsql_alchemy_conn_cmd = ${failing}\n`,
      `[database]\nsql_alchemy_conn = postgresql://u:${plain('Cfg')}@127.0.0.1:1/x\n`,
      `[database\n${plain('CfgLine')}\nsql_alchemy_conn = %(${plain('CfgReference')}`,
    ]) {
      config(text)
      expectDone(await tryOut(hub, {}, 'airflow-db', '--airflow-home', 'airflow'), [1])
    }
    place('settings/dags')
    source(
      join(hub, 'dags/dag.py'),
      `PASSWORD = "${plain('Dag')}"\nBaseHook.get_connection("dotenv_json", "${plain('DagArgument')}\n`,
    )
    const map = source(join(hub, 'map.yaml'), `dotenv_json: [${plain('Map')}\n  "${plain('MapQuote')}`)
    const pem = source(join(hub, 'ca.pem'), `-----BEGIN CERTIFICATE-----\n${plain('Pem')}\n-----END CERTIFICATE-----\n`)
    const lines = source(join(hub, 'token-lines'), `${plain('TokenOne')}\n${plain('TokenTwo')}\u0001\n`)
    const refused = source(join(hub, 'token-refused'), plain('Token'))
    expectDone(await tryOut(hub, {}, 'env-file', '.env', '--dags', 'dags'))
    expectDone(await tryOut(hub, {}, 'env-file', '.env', '--project-map', map), [1, 2])
    for (const words of [
      ['--from-token-file', refused],
      ['--from-token-file', lines],
      ['--from-token-file', refused, '--from-ca-cert', pem],
    ]) {
      const address = words.length > 2 ? oldVault().address.replace('http:', 'https:') : oldVault().address
      expectDone(await tryOut(hub, {}, 'vault', ...FOLDERS, '--mount', 'old', '--from-address', address, ...words), [1])
    }
    source(join(hub, 'plenum.yaml'), `version: 1\nhub: x\nprojects: { a: { variables: { token: ${plain('Hub')} } }\n`)
    expectDone(await tryOut(hub, {}, 'env-file', '.env'), [1])
    source(join(hub, 'file'), plain('StoreFile'))
    const store = plantedHub('no-store')
    source(join(store, '.plenum'), plain('NoFolder'))
    const ran = await plenum({ hub: store }, 'import', 'env-file', '.env', '--yes', '--debug', '--port', '0')
    expectDone(ran, [1])
    expect(ran.errors).toContain('.plenum')
  })

  it('two values under one name, and a different value in Vault', async () => {
    const hub = place('differing')
    const write = (name: string, value: string): string =>
      source(
        join(hub, name),
        `AIRFLOW_VAR_DIFFERING=${value}\nDIFFERING_TOKEN=${value}\nAIRFLOW_CONN_DIFFERING=${JSON.stringify(JSON.stringify({ conn_type: 'http', password: value }))}\n`,
      )
    const compose = source(
      join(hub, 'compose.yaml'),
      `services: { a: { environment: { DIFFERING_TOKEN: ${plain('DiffCompose')}, AIRFLOW_VAR_DIFFERING: ${plain('DiffCompose')} } } }\n`,
    )
    write('.env', plain('DiffFirst'))
    write('.env.two', plain('DiffSecond'))
    expect(compose).not.toBe('')
    expectDone(await tryOut(hub, {}, 'folder', '.', '--all'), [1])
    expectDone(await tryOut(hub, {}, 'folder', '.', '--prefer', 'compose', '--json'))
    const vault = await newVault()
    const bring = (...words: readonly string[]): Promise<Ran> =>
      plenum({ hub, env: inVault(vault) }, 'import', ...words, '.env', '--debug')
    expectDone(await bring('env-file', '--name', 'differing', '--yes'), [0])
    write('.env', plain('DiffThird'))
    const inThe = 'airflow/variables/differing'
    await writeSecret(vault.client, 'secret', inThe, sensitive({ value: plain('DiffVault') }), 1)
    expectDone(await bring('check', 'env-file'), [1])
    expectDone(await bring('finish', 'env-file', '--yes'), [1])
    expectDone(await bring('env-file', '--yes', '--json'))
    expectDone(await bring('env-file', '--overwrite', '--yes'), [0])
  })
})

/** Starts a fake PostgreSQL server that requests a plaintext password and echoes it in its error. Returns the port. */
async function startEchoingPostgres(): Promise<number> {
  const message = (type: string, body: Buffer): Buffer => {
    const head = Buffer.alloc(5)
    head.write(type)
    head.writeInt32BE(body.length + 4, 1)
    return Buffer.concat([head, body])
  }
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy())
    socket.on('data', (chunk: Buffer) => {
      if (chunk.length === 8 && chunk.readInt32BE(4) === 80_877_103) socket.write('N')
      else if (chunk[0] === 0x70) {
        const said = `refused ${chunk.subarray(5).toString()}`
        socket.end(message('E', Buffer.from(`SFATAL\0VFATAL\0C28P01\0M${said}\0D${said}\0\0`)))
      } else socket.write(message('R', Buffer.from([0, 0, 0, 3])))
    })
  })
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  closing.push(() => server.close())
  return (server.address() as AddressInfo).port
}

it('S35: no planted value was printed, written, left in a removed file or passed to a process', () => {
  expect(leaks()).toEqual([])
})
