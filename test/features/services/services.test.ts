/** `plenum exec`, `plenum env` and `openSecrets` on the example hub, and the examples in docs/guides/services.md. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import {
  appendFileSync,
  cpSync,
  existsSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { join, resolve } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { endpointOf } from '../../../src/core/runtime/endpoint.ts'
import { silent } from '../../../src/core/runtime/observer.ts'
import { openHub } from '../../../src/core/runtime/open-hub.ts'
import { findService } from '../../../src/features/services/find-service.ts'
import { listWithPs } from '../../../src/base/system/process-table.ts'
import { startTestServer } from '../../../src/api/testing.ts'
import { openSecrets } from '../../../src/vault/index.ts'
import { readServiceFile } from '../../../src/vault/service-folder.ts'
import { expectRefusal, newPlace, plenum, usePlaces, work } from '../../support/hub-place.helper.ts'
import { embeddedOnly, field, openTarget, type Target } from '../../support/target.helper.ts'
import { isRunning } from '../../support/is-running.helper.ts'
import { PLENUM_IN_SHELL, startPlenum } from '../../support/plenum.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'
import { needs } from '../../support/needs.helper.ts'
import { accessOf, roleOf } from '../../../src/hub/index.ts'
import { writeClientFiles } from '../../../src/core/credentials/client-file.ts'
import { readRoleFolder } from '../../../src/core/credentials/read-role-folder.ts'
import { filesOfRole } from '../../../src/core/credentials/role-folder.ts'

usePlaces()

const CANARY = 'planted-trading-key'
const EXEC = ['exec', '--project', 'trading']
const root = resolve(import.meta.dirname, '../../..')
const place = newPlace()
const hubFile = join(place.hub, 'plenum.yaml')
const credentials = join(place.run, 'credentials/dev/project-trading')
const env = { PATH: `${work}:${process.env['PATH']}`, HOME: place.home }
const run = promisify(execFile)
const until = (check: () => void) => vi.waitFor(check, 30_000)
let target: Target

const store = (path: string, data: object) => target.request('POST', `secret/data/projects/${path}`, { body: { data } })
const blocks = (language: string) =>
  [...readFileSync(join(root, 'docs/guides/services.md'), 'utf8').matchAll(/```(\w+)\n([^`]+)```/g)]
    .flatMap(([, name, code]) => (name === language ? [code] : []))
    .join('')

function start(args: readonly string[], script: string) {
  const forever = `${script}; while sleep 0.1 && kill -0 $PPID; do :; done`
  const { child, stdout, stderr } = startPlenum(
    ['exec', '--credentials', credentials, ...args, '--', 'sh', '-c', forever],
    { cwd: work, env },
  )
  onTestFinished(() => void child.kill('SIGKILL'))
  return { child, stdout, stderr, end: once(child, 'close') }
}

beforeAll(async () => {
  target = await openTarget()
  writeFileSync(join(place.hub, '.env'), 'MINE=kept\n')
  for (const name of ['plenum.yaml', '.env.example', 'services'])
    cpSync(join(root, 'examples/hub', name), join(place.hub, name), { recursive: true })
  writeFileSync(
    hubFile,
    readFileSync(hubFile, 'utf8').replace(
      'vault: embedded',
      `vault: { address: "${target.address}", auth: { token: { env: ADMIN } } }`,
    ),
  )
  writeFileSync(join(work, 'plenum'), `#!/bin/sh\nexec ${PLENUM_IN_SHELL} "$@"\n`, { mode: 0o700 })
  const up = await plenum(place, ['up', '--yes'], { env: { ADMIN: target.token, EXCHANGE_KEY: CANARY } })
  expect(up.status, up.stderr).toBe(0)
})
afterAll(() => target.close())

it("runs the example's service, with no value in any output, argument or file", async () => {
  const script = 'node services/sign-order.mjs; cat /proc/$$/cmdline /proc/$PPID/cmdline /proc/$PPID/environ; exit 42'
  const { status, stdout, stderr } = await plenum(place, [...EXEC, '--debug', '--', 'sh', '-c', script], {
    env: { TMPDIR: work },
    isOwnProcess: true,
  })
  expect([status, stdout]).toEqual([42, expect.stringMatching(/^BUY 10 AAPL signed \w{64}/)])
  const files = readdirSync(work, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())
  expect(
    stdout + stderr + files.map((one) => readFileSync(join(one.parentPath, one.name), 'utf8')).join(),
  ).not.toContain(CANARY)
})

it('writes no file and prints no value with `env --dry-run`', async () => {
  const args = ['env', '--project', 'trading', '--format', 'shell', '--dry-run']
  // An edit makes service.json outdated, so a real run would rewrite it.
  appendFileSync(hubFile, '\n')
  const preview = (...more: string[]) => previewIn(place.hub, () => plenum(place, [...args, ...more]))
  expect(await preview('--out', 'dry.env')).toMatch(/^would write EXCHANGE_\w+.* to dry.env in shell format\n$/)
  expect(await preview('--reveal')).toBe('')
  for (const out of ['.env', 'missing/dry.env'])
    expectRefusal(await plenum(place, [...args, '--out', out]), { message: /file-unwritable/ })
})

it("neither uses nor passes on an operator's login", async () => {
  const operator = {
    env: {
      VAULT_TOKEN: target.token,
      BAO_TOKEN: target.token,
      ADMIN: target.token,
      VAULT_ADDR: `${target.address}/other`,
    },
  }
  const { stdout } = await plenum(place, [...EXEC, '--', 'env'], operator)
  expect(stdout).toContain(`EXCHANGE_KEY=${CANARY}\n`)
  expect(stdout).not.toMatch(/_TOKEN=|ADMIN=/)
  const other = join(work, 'other')
  cpSync(join(place.run, 'credentials/dev/project-analytics'), other, { recursive: true })
  cpSync(join(root, 'test/older-hubs/service-folder'), other, { recursive: true })
  // Plenum requests the cluster ID from the address in the credential folder, so that address must point to this test's
  // server.
  const written = readFileSync(join(other, 'service.json'), 'utf8')
  writeFileSync(join(other, 'service.json'), written.replace('http://127.0.0.1:8200', target.address))
  await expect(
    openSecrets({ credentials: other, env: { ...operator.env, VAULT_ADDR: target.address } }),
  ).rejects.toMatchObject({ code: 'vault-denied' })
  writeFileSync(join(other, 'service.json'), '{"format":2}')
  expect(() => readServiceFile(other)).toThrow('does not support')
})

it('runs the shell and JavaScript examples in the guide', async () => {
  const { stdout, stderr } = await run('sh', ['-ec', `${blocks('sh')}node services/sign-order.mjs`], {
    cwd: place.hub,
    env,
  })
  expect(stdout.match(/signed/g)).toHaveLength(4)
  expect(stdout + stderr).not.toContain(CANARY)
  expect(statSync(join(place.run, 'trading.systemd')).mode & 0o777).toBe(0o600)
  const ran = await run(process.execPath, ['--input-type=module', '-e', `${blocks('js')}console.log(key)`], {
    cwd: root,
    env: { PLENUM_CREDENTIALS: credentials },
  })
  expect(ran).toEqual({ stdout: `${CANARY}\n`, stderr: '' })
})

it('runs the Python example in the guide', async (context) => {
  const python = join(root, '.cache/airflow-3.4/bin/python')
  context.skip(!existsSync(python), 'needs hvac in .cache/airflow-3.4')
  const ran = await run(python, ['-c', `${blocks('python')}print(exchange["key"])`], {
    env: { PLENUM_CREDENTIALS: credentials, VAULT_ADDR: target.address },
  })
  expect(ran.stdout).toBe(`${CANARY}\n`)
})

it.each([
  [[...EXEC, '--', 'no-such-program', '--version'], /program "no-such-program" not found/, 127],
  [[...EXEC, '--', './plenum.yaml'], /EACCES/, 126],
  [[...EXEC, 'echo', '-q'], /after --/, 2],
  [[...EXEC, '--secret', 'exchange', '--secret', 'none', '--', 'env'], /none is absent/, 1],
  [['exec', '--', 'env'], /--project with one of: trading, analytics/, 2],
  [['env', '--project', 'trading', '--format', 'compose', '--out', '.env'], /was not written by plenum env/, 1],
])('rejects %j', async (args, message, status) => {
  expect.hasAssertions()
  expectRefusal(await plenum(place, args), { message, status })
})

embeddedOnly(() => {
  it('does not start the program when Vault is unavailable', async () => {
    expect.hasAssertions()
    const gone = await startTestServer()
    await gone.close()
    expectRefusal(
      await plenum(place, ['exec', '--credentials', credentials, '--', 'env'], {
        env: { VAULT_ADDR: gone.address, VAULT_MAX_RETRIES: '0' },
      }),
      { message: /vault-unreachable/ },
    )
  })
})

it('picks up changes to plenum.yaml and preserves binary values', async () => {
  appendFileSync(hubFile, '      krb: { keytab: { file: ./keytab, encoding: base64 } }\n')
  await store('market-analysis/krb', { keytab: '/wAB' })
  const { stdout } = await plenum(place, [
    'exec',
    '--project',
    'market-analysis',
    '--',
    'sh',
    '-c',
    'od -An -tx1 $KRB_KEYTAB_FILE',
  ])
  expect(stdout).toMatch(/ff +00 +01/)
})

embeddedOnly(() => {
  it('forwards signals, exits with the same signal, and removes the files', async () => {
    const { child, stdout, stderr, end } = start(
      ['--file', 'EXCHANGE_KEY'],
      'trap "echo reload" USR1; echo $EXCHANGE_KEY_FILE',
    )
    await until(() => expect(stdout()).toContain('\n'))
    const file = stdout().trim()
    expect(readFileSync(file, 'utf8')).toBe(CANARY)
    child.kill('SIGUSR1')
    await until(() => expect(stdout()).toContain('reload'))
    child.kill('SIGTERM')
    expect([await end, existsSync(file), stderr()]).toEqual([[null, 'SIGTERM'], false, ''])
  })
})

it('restarts even a program that ignores TERM, but not while the values are unavailable', async () => {
  await store('trading/node', { id: 'one' })
  const { child, stdout, stderr, end } = start(
    ['--secret', 'node', '--interval', '100ms', '--kill-after', '100ms'],
    'trap "" TERM; trap "exit 7" INT; echo $NODE_ID',
  )
  await until(() => expect(stdout()).toBe('one\n'))
  await store('trading/node', { id: 'two', options: CANARY })
  await until(() => expect(stderr()).toContain('NODE_OPTIONS'))
  // Wait for several more polls to fail with the same error.
  await new Promise((resolve) => setTimeout(resolve, 400))
  await store('trading/node', { id: 3 })
  await until(() => expect(stdout()).toBe('one\n3\n'))
  await until(() =>
    expect(stderr().match(/keeps running with its current values|are available again/g)).toEqual([
      'keeps running with its current values',
      'are available again',
    ]),
  )
  child.kill('SIGINT')
  expect(await end).toEqual([7, null])
  expect(stderr()).not.toContain(CANARY)
})

it('stops every process of the program before a restart and on exit', async ({ skip }) => {
  needs('ps', skip)
  await store('trading/tree', { id: 'one' })
  const pids = join(work, 'pids')
  const script = [
    `for pid in $(cat ${pids} 2>/dev/null); do grep -qs '^State:.[^Z]' /proc/$pid/status && echo "$pid is left"; done`,
    // Three child processes: the first ignores TERM, the second is orphaned, and the third has a new session and an
    // empty environment.
    `(trap "" TERM; exec sleep 300) & echo $! >${pids}`,
    `(sleep 300 & echo $! >>${pids})`,
    `env -i setsid sleep 300 & echo $! >>${pids}`,
    'echo $TREE_ID',
  ].join('; ')
  const { child, stdout, end } = start(['--secret', 'tree', '--interval', '100ms', '--kill-after', '300ms'], script)
  await until(() => expect(stdout()).toBe('one\n'))
  await store('trading/tree', { id: 'two' })
  await until(() => expect(stdout()).toContain('two\n'))
  expect(stdout()).toBe('one\ntwo\n')
  const second = readFileSync(pids, 'utf8').trim().split('\n').map(Number)
  expect(second.map(isRunning)).toEqual([true, true, true])
  const listed = (await listWithPs()).filter(({ pid }) => pid === child.pid)
  expect(listed).toMatchObject([{ parent: process.pid }])
  child.kill('SIGTERM')
  expect(await end).toEqual([null, 'SIGTERM'])
  expect(second.filter(isRunning)).toEqual([])
})

it.each(['', '--restart'])('passes on the inherited file descriptors and none of its own %s', async (flag) => {
  const program = `sh -c 'cat <&3; echo nine >&9; ls /proc/$$/fd; [ $LISTEN_PID = $$ ] && echo activated'`
  const through = async (wrapper: string) => {
    const line = `LISTEN_PID=$$ exec ${wrapper} ${program}`
    return (await run('sh', ['-c', 'echo three | sh -c "$0" 3<&0 9>&1 </dev/null | cat', line], { env })).stdout
  }
  const direct = await through('')
  expect(direct).toMatch(/^three\nnine\n[^]*activated\n$/)
  expect(await through(`plenum exec --credentials ${credentials} --secret exchange ${flag} --`)).toBe(direct)
})

it('calls onChange again until the service has handled the change', async () => {
  await store('trading/pool', { id: 'one' })
  const onChange = vi.fn().mockRejectedValueOnce(new Error('the disk is full'))
  const secrets = await openSecrets({
    credentials,
    env: {},
    secrets: ['pool'],
    refreshMs: 20,
    onChange,
    onError: vi.fn(),
  })
  onTestFinished(() => secrets.close())
  await store('trading/pool', { id: 'two' })
  await until(() => expect(onChange.mock.calls).toEqual([[['pool']], [['pool']]]))
})

embeddedOnly(() => {
  it('parses plenum.yaml only after an edit, including an edit made while `up` was running', async () => {
    const choice = { hub: newPlace().hub, environment: 'dev' }
    const file = join(choice.hub, 'plenum.yaml')
    const write = (text: string, time: number) => {
      writeFileSync(file, text)
      utimesSync(file, time, time)
    }
    const text = `version: 1\nhub: one\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: { vault: { address: "${target.address}" } }\nprojects:\n  app: {}\n`
    write(text, 1)
    const hub = openHub(choice, silent, 'unchecked')
    const [role, endpoint] = [roleOf(accessOf(hub.hub), { kind: 'project', project: 'app' }), await endpointOf(hub)]
    const writeFolder = () => writeClientFiles(filesOfRole(readRoleFolder(hub, role, endpoint)))
    writeFolder()
    write('[', 1)
    await expect(findService(choice, silent)).resolves.toBeDefined()

    writeFileSync(file, `${text}  second: {}\n`)
    writeFolder()
    await expect(findService(choice, silent)).rejects.toThrow('no project specified')
    utimesSync(file, 2, 2)
    await findService({ ...choice, project: 'app' }, silent)
    await expect(findService(choice, silent)).rejects.toThrow('no project specified')
  })
})

it('keeps the values while it cannot log in, and recovers with a new secret ID', async () => {
  const [onChange, onError] = [vi.fn(), vi.fn()]
  const role = 'auth/approle/role/plenum-example-hub-project-trading'
  await target.request('POST', role, { body: { token_ttl: 2 } })
  const secrets = await openSecrets({ credentials, env: {}, refreshMs: 200, onChange, onError })
  onTestFinished(() => secrets.close())
  rmSync(join(credentials, 'secret_id'))
  await until(() => expect(onError).toHaveBeenCalled())
  await store('trading/exchange', { key: 'new' })
  expect(secrets.get('exchange', 'key')).toBe(CANARY)
  expect(JSON.stringify(secrets.fields())).not.toContain(CANARY)
  writeFileSync(
    join(credentials, 'secret_id'),
    String(field(await target.request('POST', `${role}/secret-id`), 'data', 'secret_id')),
  )
  await until(() => expect(onChange.mock.calls).toEqual([[['exchange']]]))
  expect(secrets.get('exchange', 'key')).toBe('new')
  expect(() => secrets.get('exchange', 'passphrase')).toThrow('no secret exchange with a field named passphrase')
})
