/** Plenum's backend in one long-running Airflow process. The contract in test/health has the schedulers. */
import { once } from 'node:events'
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, utimesSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTcpServer } from 'node:net'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { BACKEND } from '../../src/airflow/settings.ts'
import { freePort } from '../ports.helper.ts'
import { AIRFLOW_LINES, environmentOf, pythonOf, run } from './airflow.helper.ts'
import { startEvaluator } from './evaluate.helper.ts'
import { hubFolder } from './hub.helper.ts'
import { type SealableHub, startSealableHub } from './sealable.helper.ts'

vi.setConfig({ testTimeout: 300_000, hookTimeout: 300_000 })

const MODE = 'Variable.get("mode", "default")'
const PAGER = 'connection("pager").host'
const failure = (cause: string) => expect.stringMatching(new RegExp(`^VaultLookupError: .*${cause}`))

describe.each(AIRFLOW_LINES)('Airflow %s', (line) => {
  let hub: SealableHub
  let env: Record<string, string>
  let worker: ReturnType<typeof startWorker>

  const startWorker = (more = {}, ...args: string[]) => startEvaluator(line, { ...env, ...more }, ...args)

  /** Evaluates the text in a task that has this option in `[plenum]`. */
  const withSetting = async (name: string, value: string, text: string) =>
    (await worker.ask(`in_tasks('os.environ.update(AIRFLOW__PLENUM__${name}="${value}") or ${text}')`))[0]

  async function verify(more = {}) {
    const { status, out, errors } = await hub.attempt(['verify', '--trust'], { ...env, ...more })
    return { status, text: (out + errors).replaceAll(/\s+/g, ' ') }
  }

  beforeAll(async () => {
    hub = await startSealableHub(line)
    mkdirSync(join(hub.folder, 'logs'))
    env = {
      ...environmentOf(hub.folder),
      ...hub.settings,
      AIRFLOW__PLENUM__RETRY_SECONDS: '0',
      AIRFLOW_VAR_SPARE: 'next source',
      AIRFLOW_VAR_ABSENT: 'next source',
      AIRFLOW_VAR_: 'next source',
      AIRFLOW_CONN_BROKEN: 'http://next',
      AIRFLOW_CONN_PAGER: 'http://pager',
      AIRFLOW_CONN_GARBLED: 'http://host:kanary',
      // Nothing listens there.
      HTTP_PROXY: `http://127.0.0.1:${await freePort()}`,
    }
    worker = startWorker()
  })
  afterAll(async () => {
    await worker.stop()
    await hub.close()
  })

  it('reads with one request, past the proxy, and loads neither the page nor the probe', async () => {
    expect(await worker.ask(`${MODE}, sent`)).toEqual(['right', ['/v1/secret/data/airflow/variables/mode']])
    const modules = await worker.ask('[name for name in sys.modules if name.startswith("plenum_airflow.")]')
    expect(modules).toContain('plenum_airflow.backend')
    expect(modules.join()).not.toMatch(/page|plugin|probe/)
  })

  it('goes on to the next source for an absent or deleted entry, and for an empty ID', async () => {
    expect(await worker.ask('Variable.get("absent"), Variable.get("")')).toEqual(['next source', 'next source'])
    await hub.api('secret/data/airflow/variables/absent', { data: { value: 'there' } })
    expect(await worker.ask('Variable.get("absent")')).toBe('there')
    await hub.api('secret/data/airflow/variables/absent', undefined, 'DELETE')
    expect(await worker.ask('Variable.get("absent")')).toBe('next source')
  })

  it('fails for an entry that Airflow cannot parse, without quoting it', async () => {
    await hub.api('secret/data/airflow/connections/broken', { data: { conn_uri: 'http://host:kanary' } })
    const error = await worker.ask('connection("broken").host')
    expect(error).toEqual(failure('raised ValueError'))
    expect(error).not.toContain('kanary')
    await hub.api('secret/metadata/airflow/connections/broken', undefined, 'DELETE')
  })

  it.for(['end', 'resetAndDestroy'])('calls a balancer without a node an outage, not a TLS error: %s', async (how) => {
    const balancer = createTcpServer((socket) => socket.once('data', () => socket[how]())).listen(0, '127.0.0.1')
    await once(balancer, 'listening')
    onTestFinished(() => void balancer.close())
    const kwargs = `url="https://127.0.0.1:${balancer.address().port}", auth_type="token", token="none"`
    const backend = `sys.modules["plenum_airflow.backend"].VaultBackend(${kwargs})`
    expect(await worker.ask(`${backend}.get_variable("mode")`)).toEqual(failure('is sealed or down'))
  })

  it("waits once for each outage, and keeps Airflow's keys", async () => {
    await hub.seal()
    const option = line.startsWith('2') ? '"webserver", "secret_key"' : '"api_auth", "jwt_secret"'
    expect(await worker.ask(`len(conf.get(${option})), sent`)).toEqual([64, []])
    const twice = `[(sent.clear(), outcome("""${MODE} """), len(sent))[1:] for _ in "12"]`
    const [first, second] = await withSetting('RETRY_SECONDS', '3', twice)
    expect([first[0], first[1] > 1, second]).toEqual([failure('is sealed'), true, [failure('is sealed'), 1]])
    expect(await withSetting('RETRY_SECONDS', '1m', MODE)).toEqual(failure('is sealed.*must be a whole number'))
    const waiting = withSetting('RETRY_SECONDS', '200', MODE)
    await wait(500)
    await hub.unseal()
    expect(await waiting).toBe('right')
  })

  it("gives a connection from the environment only to a failure's handler, which does not wait again", async () => {
    await hub.seal()
    onTestFinished(hub.unseal)
    const inTask = async (text: string) => (await worker.ask(`in_tasks("""${text} """)`))[0]
    expect(await inTask(`outcome('${PAGER}'), sent.clear(), in_handler('${PAGER}'), sent`)).toEqual([
      failure('is sealed'),
      null,
      'pager',
      [],
    ])
    expect(await inTask(`in_handler('${PAGER}', 'up_for_retry')`)).toBe('pager')
    expect(await inTask(`in_handler('${PAGER}', 'success')`)).toEqual(failure('is sealed'))
    expect(await inTask(`in_handler('Variable.get("spare")')`)).toBe('next source')
    expect(await inTask(`in_handler('Variable.get("other", "")')`)).toEqual(failure('add alert variable:other'))
    expect(await inTask(`in_handler('connection("other")')`)).toEqual(failure('plenum add alert other'))
    const garbled = await inTask(`in_handler('connection("garbled")')`)
    expect(garbled).toEqual(failure('AIRFLOW_CONN_GARBLED raised ValueError'))
    expect(garbled).not.toContain('kanary')
  })

  it('holds a starting DAG processor until Vault is unsealed, and no other process', async () => {
    await hub.seal()
    const [processor, other] = ['dag-processor', 'scheduler'].map((command) =>
      startWorker({ PLENUM_SKIP_ENV_VARS: '*' }, command),
    )
    onTestFinished(async () => void (await Promise.all([processor.stop(), other.stop()])))
    let hasStarted = false
    const answer = processor.ask(MODE).finally(() => (hasStarted = true))
    expect(await other.ask(MODE)).toEqual(failure('is sealed'))
    await expect.poll(processor.said, { timeout: 120_000 }).toMatch(/DAG processor is waiting, because .* is sealed/)
    expect(hasStarted).toBe(false)
    await hub.unseal()
    expect(await answer).toBe('right')
  })

  it('asks without a login whether Vault is unsealed', async () => {
    const outage = 'sys.modules["airflow.configuration"].get_custom_secret_backend()._outage()'
    expect(await worker.ask(`${outage}, sent`)).toEqual([null, ['/v1/sys/health']])
  })

  it.each([404, 200, 502])("does not take another server's %i for an absent entry", async (status) => {
    expect(await worker.ask(MODE)).toBe('right')
    await hub.stop()
    const other = createServer((_, response) => response.writeHead(status, { connection: 'close' }).end('kanary'))
    await once(other.listen(hub.port, '127.0.0.1'), 'listening')
    const answers = await worker.ask(`[outcome('${MODE}'), *in_tasks('${MODE}')]`)
    await once(other.close(), 'close')
    await hub.start()
    await hub.unseal()
    expect(answers).toEqual([failure('Vault at'), failure('Vault at')])
    expect(answers.join()).not.toContain('kanary')
  })

  it('sends a rejected secret ID only once, and uses its replacement', async () => {
    await hub.api('sys/auth/approle/tune', { user_lockout_config: { lockout_disable: false, lockout_threshold: '3' } })
    await hub.destroySecretId()
    const tasks: [string, number][] = await worker.ask(`in_tasks('outcome("""${MODE} """), len(sent)', 8)`)
    expect(tasks.map(([error]) => error)).toEqual(Array(8).fill(failure("rejected Airflow's login")))
    expect(tasks.reduce((sum, [, requests]) => sum + requests, 0)).toBe(1)
    expect((await verify()).status).toBe(1)
    expect((await hub.attempt(['verify', '--airflow', pythonOf(line)])).status).toBe(1)
    // This token cannot see that the secret ID is gone.
    const { auth } = await hub.api('auth/token/create', { policies: ['plenum-quay-ci'] })
    const rejected = { status: 1, text: expect.stringContaining('rejected the login') }
    for (const VAULT_TOKEN of [auth.client_token, '']) expect(await verify({ VAULT_TOKEN })).toEqual(rejected)
    expect((await hub.attempt(['run', '--hub', hub.folder, '--', 'true'])).errors).toContain('will not retry')
    const why = await hub.attempt(['why', 'mode', '--json'])
    expect(JSON.parse(why.out)).toMatchObject({ ok: false, message: null })
    await hub.plenum('credentials', 'renew')
    expect(await worker.ask(`[${MODE}, *in_tasks('${MODE}')]`)).toEqual(['right', 'right'])
  })

  it('lets verify end the pause when Vault accepts the secret ID again', async () => {
    await hub.destroySecretId()
    expect(await worker.ask(`in_tasks('${MODE}')`)).toEqual([failure('rejected')])
    const secretId = readFileSync(join(hub.roleFolder, 'secret_id'), 'utf8')
    await hub.api('auth/approle/role/plenum-quay-airflow/custom-secret-id', { secret_id: secretId })
    const { status, text } = await verify()
    expect(status, text).toBe(0)
    expect(text).toContain('reads 6 entries from Vault')
    expect(text).not.toContain('old values or defaults')
    expect(await worker.ask(`in_tasks('${MODE}')`)).toEqual(['right'])
  })

  it("warns in verify if Airflow ignores the errors, and fails if it has the provider's class", async () => {
    const PYTHONPATH = join(hub.folder, 'ignored')
    cpSync(hub.roleFolder, PYTHONPATH, { recursive: true })
    appendFileSync(join(PYTHONPATH, 'plenum_airflow/guard.py'), 'failure = VaultLookupError\n')
    expect(await verify({ PYTHONPATH })).toEqual({ status: 0, text: expect.stringContaining('ignores the errors') })
    const text = expect.stringContaining("does not use Plenum's secrets backend")
    expect(await verify({ AIRFLOW__SECRETS__BACKEND: BACKEND })).toEqual({ status: 1, text })
    expect(await verify({ PYTHONPATH: '' })).toEqual({ status: 1, text: expect.stringContaining('cannot be imported') })
  })

  it.each([0, -600, 600])("finds an old key with the provider's class, and a clock %i s ahead", async (lead) => {
    const clock = join(hub.folder, `clock${lead}`)
    mkdirSync(clock)
    writeFileSync(
      join(clock, 'sitecustomize.py'),
      `import time\nreal = time.time\ntime.time = lambda: real() + ${lead}`,
    )
    // A clock that is behind would make the settings look newer than the process.
    utimesSync(join(hub.roleFolder, 'backend_kwargs.json'), 0, 0)
    const settings = { AIRFLOW__SECRETS__BACKEND: BACKEND, PYTHONPATH: `${env['PYTHONPATH']}:${clock}` }
    const scheduler = startWorker(settings, 'airflow', 'scheduler')
    onTestFinished(async () => void (await scheduler.stop()))
    await scheduler.ask('1')
    expect((await verify(settings)).text).toMatch(/^(?![^]*has an old value)[^]*reads \d+ entries from Vault/)
    await hub.api('secret/data/projects/shop/signing', { data: { value: `two${lead}`.repeat(22) } })
    expect(await verify(settings)).toEqual({ status: 1, text: expect.stringContaining('has an old value') })
  })

  it('finds an old key on a system without memory files', async () => {
    const system = join(hub.folder, 'old-system')
    mkdirSync(system)
    writeFileSync(
      join(system, 'sitecustomize.py'),
      'import ctypes, os\nvars(os).pop("memfd_create", None)\nctypes.CDLL.memfd_create = None',
    )
    const settings = { PYTHONPATH: `${env['PYTHONPATH']}:${system}` }
    const scheduler = startWorker(settings, 'airflow', 'scheduler')
    onTestFinished(async () => void (await scheduler.stop()))
    expect(await scheduler.ask('sys.modules["plenum_airflow.stamp"].memory_file("test")')).toBeNull()
    expect((await verify(settings)).status).toBe(0)
    await hub.api('secret/data/projects/shop/signing', { data: { value: 'three'.repeat(22) } })
    expect(await verify(settings)).toEqual({ status: 1, text: expect.stringContaining('has an old value') })
  })

  it('fails verify while a running component has an old key, or a variable that is gone', async () => {
    const scheduler = startWorker({}, 'airflow', 'scheduler')
    onTestFinished(async () => void (await scheduler.stop()))
    await scheduler.ask('1')
    expect((await verify()).status).toBe(0)
    await hub.api('secret/data/projects/shop/signing', { data: { value: 'new'.repeat(22) } })
    await hub.api('secret/data/projects/shop/feed', undefined, 'DELETE')
    const { text } = await verify()
    expect(text).toMatch(
      /has an old value.{0,80}(?:jwt_secret|secret_key)|(?:jwt_secret|secret_key).{0,80}has an old value/,
    )
    expect(text).toContain('keeps its value, but a new one gets none')
  })

  it('lets another Python import Airflow if the package is installed only in the first', async () => {
    const source = join(import.meta.dirname, '../../python/airflow-plugin/src')
    const program = `import subprocess, sys; sys.path.append(sys.argv[1]); import airflow
sys.exit(subprocess.call([sys.executable, sys.argv[2]]))`
    const args = ['-c', program, source, join(import.meta.dirname, 'evaluate.py')]
    const { out, errors } = await run(pythonOf(line), args, { env: { ...env, PYTHONPATH: '' }, input: `${MODE}\n` })
    expect(out, errors).toContain('answer "right"')
  })

  it('masks the secret parts of a JSON value, and URL-encoded forms', async () => {
    const account = {
      type: 'service_account',
      token_uri: 'https://example.com/token',
      installed: { client_secret: 'kanary/1 +"x' },
      private_key: `-----BEGIN PRIVATE KEY-----\n${'kanary2+'.repeat(8)}\nkanary3kanary3==\n-----END PRIVATE KEY-----\n`,
      headers: { Authorization: 'Bearer kanary7' },
      storage: 'AccountName=public;AccountKey=kanary8==;PWD={kanary;9}',
      pgpass: 'host:5432:db:me:kanary10\n*:*:*:me:kanary\\:11\\\\x\n/run/postgresql:5432:*:me:kanary 12 x',
      odbc: ['Uid=public;PWD={kanary;13}}x};Encrypt=require', 'Uid=public;Pwd=kanary 14&x,y'],
      alchemy: 'mssql+pyodbc:///?odbc_connect=Uid%3Dpublic%3BPWD%3Dkanary%4016+x%3B',
      spaced: 'Uid=public PWD={kanary;17}',
      quoted: 'Uid=public;Password="kanary 18\\";Encrypt="require"',
      libpq: String.raw`user=public password='kanary\'15 x'`,
      password: "kanary'é",
      url: 'postgres://me:kanary%404@host/db?sslmode=require&api_key=kanary5',
    }
    await hub.api('secret/data/projects/shop/till', { data: { TILL_TOKEN: JSON.stringify(account, null, 2) } })
    await hub.api('secret/data/projects/shop/feed', { data: { FEED_TOKEN: 'kanary5 and kanary6' } })
    const hidden = ['kanary%2F1%20%2B%22x', 'kanary%2F1+%2B%22x', 'kanary@4', 'kanary5', 'kanary5 and kanary6']
    hidden.push('kanary7', 'kanary8==', 'kanary;9', 'kanary10', String.raw`kanary'\''é`, String.raw`kanary'\xc3\xa9`)
    hidden.push(String.raw`kanary:11\x`, 'kanary 12 x', 'kanary;13}x', 'kanary 14&x,y', "kanary'15 x", 'kanary@16 x')
    hidden.push('kanary;17', 'kanary 18\\')
    const shown = ['public', 'service_account', account.token_uri, 'require']
    writeFileSync(join(hub.folder, 'texts'), JSON.stringify([JSON.stringify(account), ...hidden, ...shown]))
    const fresh = startWorker()
    onTestFinished(async () => void (await fresh.stop()))
    const [whole, ...rest] = await fresh.ask(
      'sys.modules[sys.modules["plenum_airflow.masking"].MASKERS[0]].redact(json.load(open(os.environ["HOME"] + "/texts")))',
    )
    expect(whole).not.toContain('kanary')
    expect(rest).toEqual([...hidden.map(() => '***'), ...shown])
  })

  it("goes on after a denial under a person's own login, unless the hub declares the ID", async () => {
    const denied = ['spare', 'absent'].map(
      (id) => `path "secret/data/airflow/variables/${id}" { capabilities = ["deny"] }`,
    )
    await hub.api('sys/policies/acl/person', { policy: denied.join('\n') })
    const { auth } = await hub.api('auth/token/create', { policies: ['plenum-quay-operator', 'person'] })
    const clone = hubFolder(mkdtempSync(join(hub.folder, 'clone-')))
    cpSync(join(hub.folder, 'plenum.yaml'), join(clone.folder, 'plenum.yaml'))
    writeFileSync(join(clone.folder, 'asked'), 'Variable.get("spare")\nVariable.get("absent")\n')
    const { status, out, errors } = await clone.plenum(
      [
        'run',
        '--hub',
        clone.folder,
        '--trust',
        '--',
        'sh',
        '-c',
        `"$0" "$1" <${clone.folder}/asked`,
        pythonOf(line),
        join(import.meta.dirname, 'evaluate.py'),
      ],
      { ...env, PYTHONPATH: '', HOME: clone.folder, VAULT_ADDR: hub.address, VAULT_TOKEN: auth.client_token },
    )
    expect(status, out + errors).toBe(0)
    const answers = out.match(/(?<=^answer ).*/gm).map((one) => JSON.parse(one))
    expect(answers).toEqual([failure('denied the read of airflow/variables/spare'), 'next source'])
  })

  it('logs in again after a 403, and then fails, also with the setting of earlier releases', async () => {
    await hub.plenum('revoke', 'spare', '--yes')
    const [error, sent] = await worker.ask(`outcome('Variable.get("spare", "default")'), sent`)
    expect(error).toEqual(failure('denied the read of airflow/variables/spare'))
    expect(sent.filter((path: string) => path.endsWith('/login'))).toHaveLength(1)
    expect(await withSetting('ON_DENIED', 'continue', 'Variable.get("spare")')).toEqual(failure('denied'))
  })

  it("gives a failure's handler no connection from the environment after a denial", async () => {
    await hub.api('sys/policies/acl/plenum-quay-airflow').then(({ data }) =>
      hub.api('sys/policies/acl/plenum-quay-airflow', {
        policy: `${data.policy}\npath "secret/data/airflow/connections/pager" { capabilities = ["deny"] }`,
      }),
    )
    expect(await worker.ask(`in_handler('${PAGER}')`)).toEqual(failure('denied the read of airflow/connections/pager'))
  })

  it('unsets only the variables of a denied entry, with either class, and names them', async () => {
    const { out, errors } = await hub.attempt(['revoke', 'shop/feed', '--yes'])
    expect(out + errors).toContain('leave FEED_TOKEN set in running programs')
    for (const more of [{}, { AIRFLOW__SECRETS__BACKEND: BACKEND }]) {
      const fresh = startWorker({ ...more, FEED_TOKEN: 'old' })
      const names = await fresh.ask('[name for name in os.environ if name.endswith("_TOKEN")]')
      await fresh.stop()
      expect(names).toEqual(['TILL_TOKEN'])
      expect(fresh.said()).toMatch(/FEED_TOKEN is not set, because Vault at \S+ denied/)
    }
    const { status, text } = await verify()
    expect(status).toBe(1)
    expect(text).toMatch(
      /FEED_TOKEN.*Airflow finds no value: Vault at \S+ denied|Airflow finds no value: Vault at \S+ denied.*FEED_TOKEN/,
    )
    expect(text).toMatch(/the lookup fails in Airflow: Vault at \S+ denied/)
  })
})
