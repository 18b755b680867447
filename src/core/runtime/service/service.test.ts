import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { sensitive } from '../../../base/sensitive/index.ts'
import { writeDurably } from '../../../base/system/private-files.ts'
import { tokensFor } from '../connect.ts'
import { silent } from '../observer.ts'
import { type OpenHub, openHub } from '../open-hub.ts'
import { withVault } from '../with-vault.ts'
import { claimServiceStore, resetServiceStore } from './claim.ts'
import { composeProjects } from './compose.ts'
import { newStoreRecord } from './create.ts'
import { containerUser, DATA_FILES } from './definition.ts'
import { dockerOf, requireDocker } from './docker.ts'
import { serviceFileOf, writeServiceFile } from './files.ts'
import { machineCredentials } from './login.ts'
import { unusedPort } from './port.ts'
import { checkServiceStore, findServiceLoss } from './problems.ts'
import { findRunningService, serviceEndpoint } from './running.ts'
import { findServiceStore, readStoreRecord, serviceRecords, type ServiceStore, writeStoreRecord } from './store.ts'

const HUB =
  'version: 1\nhub: shop\nairflow: { version: "3.3", provider: "4.8" }\nenvironments: { dev: { vault: service } }\nprojects: { a: {} }\n'

let home: string
let hub: OpenHub
let store: ServiceStore
const at = (path: string) => join(home, path)
const remove = (path: string) => rmSync(at(path), { recursive: true })
const coded = (code: string) => expect.objectContaining({ code })
const fakeDocker = (script: string) => writeFileSync(at('docker'), `#!/bin/sh\n${script}`, { mode: 0o755 })

function open(folder: string, env = {}): OpenHub {
  writeDurably(at(`${folder}/plenum.yaml`), HUB)
  return openHub({ hub: at(folder), environment: 'dev', processEnv: { HOME: home, PATH: home, ...env } }, silent)
}

beforeEach(async () => {
  home = realpathSync(mkdtempSync(join(tmpdir(), 'plenum-service-')))
  fakeDocker('')
  hub = open('first')
  writeStoreRecord(hub.config, { ...(await newStoreRecord(hub)), state: 'ready' })
  store = findServiceStore(hub)
  for (const file of [store.sealKey, store.caFile, ...DATA_FILES.map((name) => join(store.raft, name))])
    writeDurably(file, 'x')
  writeServiceFile(hub, store, { user: '1:1', isRemapped: false })
  writeDurably(join(serviceRecords(hub), 'destinations.dev.json'), '{"destinations":[{"address":"/my backups"}]}')
  return () => remove('.')
})

describe('another folder', () => {
  it.each([
    ['moved', () => renameSync(at('first'), at('second'))],
    ['moved and cleaned', () => remove('first')],
    ['copied', () => cpSync(at('first'), at('second'), { recursive: true })],
    ['linked', () => symlinkSync(hub.run.path, open('second').run.path)],
  ])('gets the store only with consent: %s', async (_, arrange) => {
    arrange()
    const second = open('second')
    const claim = (answer: boolean, dryRun = false) =>
      claimServiceStore(second, { observer: silent, approve: async () => answer, dryRun })
    await claim(false)
    await claim(true, true)
    await expect(withVault({ hub: second, observer: silent, work: vi.fn() })).rejects.toEqual(coded('store-untrusted'))
    await claim(true)
    expect(findServiceStore(second)).toEqual(store)
    expect(existsSync(join(serviceRecords(second), 'destinations.dev.json'))).toBe(true)
    expect(existsSync(serviceFileOf(hub))).toBe(false)
    expect(() => checkServiceStore(open('first'))).toThrow(coded('store-untrusted'))
  })

  it('is read as empty if it is a clone, without Docker and without creating a store', async () => {
    remove('docker')
    const clone = open('clone')
    const id = await withVault({ hub: clone, observer: silent, readOnly: true, work: async ({ storeId }) => storeId })
    expect(id).not.toBe(store.id)
    expect(existsSync(serviceRecords(clone))).toBe(false)
  })

  it("does not get a stopped store's port", async () => {
    const free = [store.port, 1234]
    expect(await unusedPort(hub.config, async () => free.shift())).toBe(1234)
  })
})

describe('a loss', () => {
  it.each(['.local first/.plenum', '.config first/.plenum', '.local .config'])(
    'of %s is an error until it is accepted',
    async (paths) => {
      expect(await resetServiceStore(hub, { observer: silent })).toBe(false)
      for (const path of paths.split(' ')) remove(path)
      for (const readOnly of [true, false])
        await expect(withVault({ hub, observer: silent, readOnly, work: vi.fn() })).rejects.toEqual(
          coded('store-vanished'),
        )
      expect(await resetServiceStore(hub, { observer: silent })).toBe(true)
      expect(() => checkServiceStore(hub)).not.toThrow()
      expect(existsSync(store.sealKey)).toBe(!paths.includes('.config'))
    },
  )

  it('offers the known backups', () => {
    remove('.local')
    expect(findServiceLoss(hub).hint).toContain("--from '/my backups'")
  })
})

it('opens a store of format 1, and refuses another format', () => {
  const sample = readFileSync(
    new URL('../../../../test/older-hubs/service-store-1/store.json', import.meta.url),
    'utf8',
  )
  const other = open('other')
  writeDurably(join(serviceRecords(other), 'store.json'), sample)
  expect(findServiceStore(other)).toMatchObject({ port: 18_787 })
  expect(machineCredentials(sensitive('key')).secretId.reveal()).toBe(
    '433f0156c738d0b43327b3c7b8f2868ceb33a7ebdd362b1c2b01652a077d68d9',
  )
  writeDurably(join(serviceRecords(other), 'store.json'), sample.replace('"version": 1', '"version": 2'))
  expect(() => findServiceStore(other)).toThrow(coded('stores-unreadable'))
})

it.each([
  { id: '../other' },
  { port: 0 },
  { port: '8200' },
  { state: 'gone' },
  { isReplacement: null },
  { file: undefined },
  { project: null },
  { project: { folder: '/a', files: [1] } },
])('refuses a record with %o', (fields) => {
  const other = open('other')
  writeDurably(join(serviceRecords(other), 'store.json'), JSON.stringify({ ...readStoreRecord(hub), ...fields }))
  expect(() => findServiceStore(other)).toThrow(coded('stores-unreadable'))
})

it.each([
  ['running', 0, 1],
  ['running', 1, 0],
  ['restarting', 0, 0],
])('with a %s container on the port plus %i, sends %i logins', async (state, offset, logins) => {
  fakeDocker(`echo '${JSON.stringify({ state, ports: `127.0.0.1:${store.port + offset}->8210/tcp` })}'`)
  const endpoint = serviceEndpoint(store)
  const login = vi.fn().mockRejectedValue(new Error('refused'))
  await expect(
    tokensFor(hub, { as: 'operator', endpoint }).token({ address: endpoint.address, login }),
  ).rejects.toThrow(/refused|not running/)
  expect(login).toHaveBeenCalledTimes(logins)
})

describe.each([
  ['operator', 'service-not-running'],
  ['rotate', 'vault-unreachable'],
] as const)('after the service was found, a login as %s', (as, refusal) => {
  const asked = () => readFileSync(at('asked'), 'utf8').length
  beforeEach(async () => {
    const health = JSON.stringify({ initialized: true, sealed: false, standby: false, version: '2.4.0' })
    const server = createServer((_, response) => response.setHeader('content-type', 'application/json').end(health))
    await once(server.listen(store.port, '127.0.0.1'), 'listening')
    for (const name of ['node.pem', 'node.key']) writeDurably(join(store.server, name), 'x')
    for (const name of ['role_id', 'secret_id'])
      writeDurably(join(hub.run.credentials('dev', 'rotate').folder, name), 'x')
    const container = JSON.stringify({ state: 'running', ports: `127.0.0.1:${store.port}->8210/tcp` })
    fakeDocker(`echo >> '${at('asked')}'; echo '${container}'`)
    vi.useFakeTimers({ toFake: ['Date'] })
    return () => {
      vi.useRealTimers()
      server.close()
    }
  })

  /** Returns a function that logs in. It rejects with `sent` if the credential went to the port. */
  async function find() {
    const endpoint = await findRunningService(hub)
    const tokens = tokensFor(hub, { as, endpoint })
    return () => tokens.token({ address: endpoint.address, login: () => Promise.reject(new Error('sent')) })
  }

  it('asks Docker again each time but the first', async () => {
    const logIn = await find()
    for (const times of [1, 2, 3]) {
      await expect(logIn()).rejects.toThrow('sent')
      expect(asked()).toBe(times)
    }
    fakeDocker('')
    await expect(logIn()).rejects.toEqual(coded(refusal))
  })

  it.each([1000, -1000])('asks Docker the first time too if the clock moved by %i ms', async (ms) => {
    const logIn = await find()
    fakeDocker('')
    vi.setSystemTime(Date.now() + ms)
    await expect(logIn()).rejects.toEqual(coded(refusal))
  })
})

describe('Docker', () => {
  it.each([
    ['ps) echo Cannot connect to the Docker daemon >&2; exit 1', /not running/],
    ['context) echo ssh://elsewhere', /local socket/],
    ['compose) exit 1', /compose/],
    ['image|pull) exit 1', /download/],
  ])('is unusable with %s', async (branch, why) => {
    fakeDocker(`case $1 in ${branch};; context) echo unix://socket;; esac`)
    await expect(requireDocker(hub.env.all(), { pull: true, folder: hub.hub.folder })).rejects.toThrow(why)
  })

  it('is not replaced by podman, and the reason names it', async () => {
    renameSync(at('docker'), at('podman'))
    await expect(requireDocker(hub.env.all(), { pull: false, folder: hub.hub.folder })).rejects.toThrow(/only podman/)
  })

  it('bounds the log with a driver that Podman has too', () => {
    const { services } = JSON.parse(readFileSync(serviceFileOf(hub), 'utf8').replace(/^#.*/, ''))
    expect(services.openbao.logging).toMatchObject({ driver: 'json-file', options: { 'max-size': '5m' } })
  })

  it('is not taken from the repository', () => {
    renameSync(at('docker'), at('first/docker'))
    expect(() => dockerOf(open('first', { PATH: at('first') }))).toThrow(coded('service-unavailable'))
  })

  it.each([
    ['Debian', 'name=seccomp', false, '7:8', false],
    ['Debian', 'name=rootless', false, '0:0', false],
    ['Debian', 'name=userns', false, '7:8', true],
    ['Docker Desktop', 'name=seccomp', false, '0:0', false],
    ['Docker Desktop', 'name=seccomp', true, '7:8', false],
  ])('on %s with %s (WSL: %s) runs the service as %s', (system, option, isWsl, user, isRemapped) => {
    expect(containerUser({ system, security: [option] }, { uid: 7, gid: 8, isWsl })).toEqual({ user, isRemapped })
  })
})

describe('the compose project', () => {
  function started(folder: string, name: string) {
    const files = [at(`${folder}/custom.yaml`)]
    writeDurably(files[0], '')
    return {
      id: name,
      isRunning: true,
      ports: [],
      storeId: '',
      isTemporary: false,
      project: { folder: at(folder), name, files },
    }
  }

  it("is that of the folder's containers, then a nearby file, and never another hub's", () => {
    open('first/nested')
    for (const folder of ['.', 'first/nested', 'first/deploy']) writeDurably(at(`${folder}/compose.yaml`), '')
    const own = started('first', 'own')
    expect(composeProjects(hub, [started('first/nested', 'nested'), started('other', 'other'), own])).toEqual([
      own.project,
      { folder: at('first/deploy') },
    ])
  })

  it("follows Compose's variables", () => {
    const chosen = open('first', { COMPOSE_PROJECT_NAME: 'chosen', COMPOSE_FILE: 'custom.yaml' })
    const own = started('first', 'own')
    expect(composeProjects(chosen, [own])).toEqual([{ ...own.project, name: 'chosen' }])
  })
})
