/**
 * Tests `connect` for every operation that logs in with stored credentials. An unrelated server in VAULT_ADDR must
 * receive none of the credentials, and another address of the hub's own Vault must work.
 */
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttpServer } from 'node:http'
import { connect as dial, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest'
import { listCredentials } from '../../src/core/credentials/inventory.ts'
import { timerRoles } from '../../src/core/credentials/timer-roles.ts'
import { isAllWell } from '../../src/core/reconcile/up-report.ts'
import { connect } from '../../src/core/runtime/connect.ts'
import { endpointOf } from '../../src/core/runtime/endpoint.ts'
import { reopenHub } from '../../src/core/runtime/open-hub.ts'
import { saveSession } from '../../src/core/runtime/saved-session.ts'
import { asBackup } from '../../src/features/backup/snapshot.ts'
import { signedIn } from '../../src/features/ci/sign-in.ts'
import { clusterStatus } from '../../src/features/cluster/keys/status.ts'
import { renewCredentials } from '../../src/features/credentials/renew.ts'
import { retireCredentials } from '../../src/features/credentials/retire.ts'
import { explainLookUp } from '../../src/features/entries/why.ts'
import { bringUpThere } from '../../src/features/lifecycle/up.ts'
import { Monitor } from '../../src/features/monitor/monitor.ts'
import { withLogin } from '../../src/features/ui/login.ts'
import { accessOf, roleOf } from '../../src/hub/index.ts'
import {
  applyHub,
  bringUpHere,
  importSource,
  isImported,
  isVerified,
  openHub,
  planHub,
  silent,
  verifyOpenHub,
} from '../../src/api/index.ts'
import { startTestServer } from '../../src/api/testing.ts'
import { lookupSelf, openSecrets, sensitive } from '../../src/vault/index.ts'
import { field, openTarget } from '../support/target.helper.ts'
import { withEveryLogin } from '../support/every-login.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-connect-'))
const HOW = { observer: silent, signal: new AbortController().signal, approve: async () => true }
const OTHER_VAULT = /VAULT_ADDR (?:points to a Vault that does not belong|issued .*: it is a different Vault)/
const UNKNOWN_VAULT = /cannot confirm that VAULT_ADDR/

/** A TCP forwarder on loopback that records what its clients send. */
async function forward(to) {
  const sockets = new Set()
  const server = createServer((client) => {
    if (forwarder.isDown) return void client.destroy()
    const upstream = dial(Number(new URL(to).port), '127.0.0.1')
    for (const socket of [client, upstream]) {
      sockets.add(socket.setNoDelay())
      socket.on('error', () => [client, upstream].map((end) => end.destroy()))
    }
    client.on('data', (bytes) => (forwarder.received += bytes.toString('latin1')))
    client.pipe(upstream).pipe(client)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const forwarder = {
    address: `http://127.0.0.1:${server.address().port}`,
    received: '',
    isDown: false,
    /** Drops every connection, and forwards new ones to this address. */
    redirect(address) {
      to = address
      for (const socket of sockets) socket.destroy()
    },
    close() {
      forwarder.redirect(to)
      server.close()
    },
  }
  return forwarder
}

let target, stranger, declared, second, unrelated
/** `original` is a hub with credentials issued by `plenum up`. Each test gets a copy of it in `folder`. */
let original, folder, name
/** The environment variables for the login that plenum.yaml declares. */
let login

const open = (variables = {}, environment = 'prod') =>
  openHub(
    {
      hub: folder,
      environment,
      processEnv: { HOME: join(folder, 'home'), VAULT_MAX_RETRIES: '0', ...login, ...variables },
    },
    silent,
  )
const credentials = (role = '', file = '') => join(folder, '.plenum/credentials/prod', role, file)
const secretIdOf = (role) =>
  role === 'declared' ? login.HUB_SECRET_ID : readFileSync(credentials(role, 'secret_id'), 'utf8')

async function issue(role) {
  const path = `auth/approle/role/${role}`
  return {
    role_id: field(await target.request('GET', `${path}/role-id`), 'data', 'role_id'),
    secret_id: field(await target.request('POST', `${path}/secret-id`, { body: {} }), 'data', 'secret_id'),
  }
}

async function up(hub) {
  const report = await bringUpThere(hub, await endpointOf(hub), HOW)
  expect(isAllWell(report)).toBe(true)
}

/** Removes the cluster ID from the credential folders, to simulate an older release. */
function forgetClusterIds() {
  for (const file of readdirSync(credentials(), { recursive: true })) {
    if (!/(?:issued|service)\.json$/.test(file)) continue
    const { clusterId: _, ...rest } = JSON.parse(readFileSync(credentials(file), 'utf8'))
    writeFileSync(credentials(file), JSON.stringify(rest))
  }
}

/** Returns the role IDs and secret IDs of every role. */
function storedSecrets() {
  const files = readdirSync(credentials(), { recursive: true }).filter((file) => /(?:role|secret)_id$/.test(file))
  expect(files.length).toBeGreaterThan(0)
  return [...files.map((file) => readFileSync(credentials(file), 'utf8')), ...Object.values(login)]
}

function expectNothingSent({ received }, secrets = storedSecrets()) {
  expect(secrets.filter((secret) => received.includes(secret))).toHaveLength(0)
  expect(/x-vault-token|authorization|\/login/i.test(received)).toBe(false)
}

beforeAll(async () => {
  ;[target, stranger] = await Promise.all([openTarget(), startTestServer({ mount: null, audit: false })])
  ;[declared, second, unrelated] = await Promise.all([target, target, stranger].map(({ address }) => forward(address)))
  name = target.unique('connect')
  folder = original = join(work, 'original')
  mkdirSync(join(folder, 'home'), { recursive: true })
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1
hub: ${name}
airflow: { version: "3.3", provider: "4.8" }
vault: { mount: ${name} }
environments:
  dev: { vault: embedded }
  prod:
    vault:
      address: ${declared.address}
      auth: { approle: { role_id: { env: HUB_ROLE_ID }, secret_id: { env: HUB_SECRET_ID } } }
projects:
  shop:
    variables: { tier: gold }
    secrets: { till: { pin: { generate: {} } } }
`,
  )
  const hub = open({ VAULT_TOKEN: target.token })
  await withEveryLogin(folder, 'prod', () => up(hub))
  const operator = await issue(roleOf(accessOf(hub.hub, hub.target), { kind: 'operator' }).name)
  login = { HUB_ROLE_ID: operator.role_id, HUB_SECRET_ID: operator.secret_id }
  for (const role of timerRoles(hub)) {
    await target.request('PUT', `sys/policies/acl/${role.name}`, { body: { policy: role.policy } })
    await target.request('POST', `auth/approle/role/${role.name}`, { body: role.settings })
    mkdirSync(credentials(role.short))
    for (const [file, text] of Object.entries(await issue(role.name)))
      writeFileSync(credentials(role.short, file), text)
  }
  await renewCredentials(hub, HOW)
})

beforeEach(() => {
  folder = mkdtempSync(join(work, 'hub-'))
  cpSync(original, folder, { recursive: true })
  for (const one of [declared, second, unrelated]) Object.assign(one, { received: '', isDown: false })
})

afterAll(async () => {
  for (const one of [declared, second, unrelated]) one.close()
  await Promise.all([target.close(), stranger.close()])
  rmSync(work, { recursive: true, force: true })
})

async function using(client, use) {
  try {
    return await use(client)
  } finally {
    await client.close()
  }
}

function throwIf(problems) {
  if (problems.length > 0) throw new Error(JSON.stringify(problems))
}

/** Each row has an operation, the role that it logs in as, and a function that runs it and rejects on failure. */
const OPERATIONS = [
  ['verify', 'airflow', async (hub) => expect(isVerified(await verifyOpenHub(hub, HOW))).toBe(true)],
  [
    'why',
    'airflow',
    async (hub) => {
      const explained = await explainLookUp(hub, 'variable:tier', HOW)
      throwIf(explained.steps.some(({ status }) => status === 'failed') ? [explained] : [])
    },
  ],
  [
    'import',
    'airflow',
    async (hub) => {
      writeFileSync(join(folder, 'old.env'), 'AIRFLOW_VAR_IMPORTED_TOKEN=planted-by-import\n')
      const options = { hub: folder, environment: 'prod', processEnv: hub.env.all(), project: ['shop'] }
      const { outcome } = await importSource({
        ...HOW,
        source: 'env-file',
        paths: [join(folder, 'old.env')],
        options,
      })
      onTestFinished(
        async () => void (await target.request('DELETE', `${name}/metadata/airflow/variables/imported_token`)),
      )
      expect(isImported(outcome)).toBe(true)
    },
  ],
  ['backup', 'backup', (hub) => asBackup(hub, HOW, ({ client }) => lookupSelf(client))],
  ['credentials', 'renew', (hub) => listCredentials(hub, HOW)],
  ['credentials renew', 'renew', (hub) => renewCredentials(hub, HOW)],
  ['credentials retire', 'declared', (hub) => retireCredentials(hub, [], HOW)],
  [
    'cluster status',
    'renew',
    async (hub) => throwIf((await clusterStatus(hub, HOW)).errors.filter(({ code }) => code === 'call-wrong')),
  ],
  [
    'monitor',
    'monitor',
    async (hub) => {
      const skip = ['seal', 'audit', 'drift', 'rotations', 'backup', 'review', 'members']
      const monitor = new Monitor(hub, { ...HOW, interval: 1000, fullEvery: 1000, window: 1000, skip })
      const firing = await monitor.once()
      throwIf(/^plenum_check_ok\S* 0$/m.test(monitor.metrics()) ? firing : [])
    },
  ],
  ['plan', 'declared', (hub) => planHub(hub, HOW)],
  ['up', 'declared', up],
  ['ui', 'declared', (hub) => withLogin({ hub, server: undefined }, HOW.signal, async () => undefined)],
  [
    'ci --approle',
    'declared',
    (hub) => {
      const job = open({ ...hub.env.all(), PLENUM_ROLE_ID: login.HUB_ROLE_ID, PLENUM_SECRET_ID: login.HUB_SECRET_ID })
      return signedIn(job, 'apply', { ...HOW, approle: true }, (enter) => using(enter(), lookupSelf))
    },
  ],
  [
    'exec --credentials',
    'project-shop',
    async (hub) => (await openSecrets({ credentials: credentials('project-shop'), env: hub.env.all() })).close(),
  ],
]

describe.each(OPERATIONS)('%s', (_, role, run) => {
  it.each([
    ['a recorded cluster ID', () => undefined],
    ['credential folders from an older release', forgetClusterIds],
  ])('sends no credentials to an unrelated server, with %s', async (_kind, prepare) => {
    prepare()
    const failure = await run(open({ VAULT_ADDR: unrelated.address })).catch((error) => error)
    expectNothingSent(unrelated)
    expect(failure?.message).toMatch(OTHER_VAULT)
  })

  it('works at another address of the same Vault while the declared one is unreachable', async () => {
    declared.isDown = true
    await run(open({ VAULT_ADDR: second.address }))
    expect(second.received.includes(secretIdOf(role))).toBe(true)
  })

  it('works at another address of the same Vault with folders of an older release', async () => {
    forgetClusterIds()
    await run(open({ VAULT_ADDR: second.address }))
    expect(second.received.includes(secretIdOf(role))).toBe(true)
  })
})

const verify = async (variables, environment) => isVerified(await verifyOpenHub(open(variables, environment), HOW))

describe('with no recorded cluster ID and an unreachable declared address', () => {
  beforeEach(() => {
    forgetClusterIds()
    declared.isDown = true
  })

  it('keeps verify and the declared login working at another address, as after an upgrade', async () => {
    expect(await verify({ VAULT_ADDR: second.address })).toBe(true)
    const hub = open({ VAULT_ADDR: second.address })
    await planHub(hub, HOW)
    const sent = [secretIdOf('airflow'), login.HUB_SECRET_ID]
    expect(sent.map((secret) => second.received.includes(secret))).toEqual([true, true])
  })

  it("does not log in as a timer's role even at the right server, and explains how to confirm it", async () => {
    const hub = open({ VAULT_ADDR: second.address })
    const renewer = connect(hub, { as: 'renew', endpoint: await endpointOf(hub) })
    const failure = await using(renewer, lookupSelf).catch((error) => error)
    expect(failure.message).toMatch(UNKNOWN_VAULT)
    expectNothingSent(second)
    const [, id] = /PLENUM_VAULT_CLUSTER_ID=(\S+)/.exec(failure.hint)
    expect(await verify({ VAULT_ADDR: second.address, PLENUM_VAULT_CLUSTER_ID: id })).toBe(true)
    await expect(verify({ VAULT_ADDR: unrelated.address, PLENUM_VAULT_CLUSTER_ID: id })).rejects.toThrow(OTHER_VAULT)
    expectNothingSent(unrelated)
  })

  it('accepts a server only if VAULT_TOKEN reads the same role ID from it', async () => {
    expect(await verify({ VAULT_ADDR: second.address, VAULT_TOKEN: target.token })).toBe(true)
    const elsewhere = { VAULT_ADDR: unrelated.address, VAULT_TOKEN: stranger.rootToken.reveal() }
    await expect(verify(elsewhere)).rejects.toThrow(UNKNOWN_VAULT)
    expect(storedSecrets().filter((secret) => unrelated.received.includes(secret))).toHaveLength(0)
  })

  it('records the cluster ID with the next `up`, which keeps the secret IDs', async () => {
    const before = secretIdOf('airflow')
    await up(open({ VAULT_ADDR: second.address, VAULT_TOKEN: target.token }))
    expect(secretIdOf('airflow') === before).toBe(true)
    expect(await verify({ VAULT_ADDR: second.address })).toBe(true)
  })

  it('lets a service start, because VAULT_ADDR is how a container reaches Vault', async () => {
    const secrets = await openSecrets({ credentials: credentials('project-shop'), env: { VAULT_ADDR: second.address } })
    await secrets.close()
    expect(second.received.includes(secretIdOf('project-shop'))).toBe(true)
  })
})

describe('the server identity check', () => {
  const asJob = async (variables) => {
    const hub = open(variables)
    const client = connect(hub, { as: 'backup', endpoint: await endpointOf(hub) })
    onTestFinished(() => client.close())
    return client
  }

  it('makes no request at a declared address', async () => {
    await lookupSelf(await asJob({ VAULT_ADDR: `${declared.address}/` }))
    expect(declared.received).not.toContain('sys/seal-status')
  })

  it('requests the cluster ID outside the namespace', async () => {
    declared.isDown = true
    const refusedAt = await lookupSelf(await asJob({ VAULT_ADDR: second.address, VAULT_NAMESPACE: 'none' })).then(
      () => undefined,
      ({ path }) => path,
    )
    // HashiCorp Vault's community edition ignores the namespace.
    expect(refusedAt).toBe(target.server === 'vault' ? undefined : 'auth/approle/login')
    const [check, signIn] = second.received.split('POST ')
    expect([check, signIn].map((text) => /x-vault-namespace: none/i.test(text))).toEqual([false, true])
  })

  it('runs again before each login, so a port that now points elsewhere gets no secret ID', async () => {
    const port = await forward(target.address)
    onTestFinished(() => port.close())
    const client = await asJob({ VAULT_ADDR: port.address, VAULT_MAX_RETRIES: '2' })
    await lookupSelf(client)
    port.redirect(stranger.address)
    port.received = ''
    await expect(lookupSelf(client)).rejects.toThrow(OTHER_VAULT)
    expect(port.received.includes(secretIdOf('backup'))).toBe(false)
  })

  it('reports a sealed server as sealed, and sends it no credentials', async () => {
    const sealed = await startTestServer({ mount: null, audit: false })
    const port = await forward(sealed.address)
    onTestFinished(() => sealed.close())
    onTestFinished(() => port.close())
    await sealed.client.request('POST', 'sys/seal')
    await expect(lookupSelf(await asJob({ VAULT_ADDR: port.address }))).rejects.toMatchObject({ code: 'vault-sealed' })
    expectNothingSent(port)
  })

  it("does not send the hub's secret IDs to another Vault that `up` sets up", async () => {
    const other = await startTestServer({ mount: null, audit: false })
    const port = await forward(other.address)
    onTestFinished(() => other.close())
    onTestFinished(() => port.close())
    const before = storedSecrets()
    const moved = open({ VAULT_ADDR: port.address, VAULT_TOKEN: other.rootToken.reveal() })
    await applyHub(moved, { ...HOW, claim: async () => true })
    await up(moved)
    // `up` has replaced the clients' credentials, but not the timers' credentials.
    await expect(
      listCredentials(open({ VAULT_ADDR: port.address, VAULT_TOKEN: other.rootToken.reveal() }), HOW),
    ).rejects.toThrow(OTHER_VAULT)
    await expect(planHub(open({ VAULT_ADDR: port.address }), HOW)).rejects.toThrow(OTHER_VAULT)
    expect([...before, login.HUB_SECRET_ID].filter((secret) => port.received.includes(secret))).toHaveLength(0)
  })

  it.each(['its', 'another'])(
    "refuses to apply prod to staging's Vault at %s address, with staging's token",
    async (which) => {
      const file = join(folder, 'plenum.yaml')
      const { address } = which === 'its' ? unrelated : stranger
      const staging = `environments:\n  staging: { vault: { address: "${address}" } }`
      writeFileSync(file, readFileSync(file, 'utf8').replace('environments:', staging))
      const shell = { VAULT_ADDR: unrelated.address, VAULT_TOKEN: stranger.rootToken.reveal() }
      await expect(applyHub(open(shell), HOW)).rejects.toThrow(OTHER_VAULT)
      expect(unrelated.received).not.toMatch(/^(?:POST|PUT) /m)
      expect((await planHub(open(shell, 'staging'), HOW)).changes).not.toEqual([])
    },
  )

  it("refuses to set up prod on dev's embedded server, with dev's token", async () => {
    const started = await bringUpHere(open({}, 'dev'), 0, HOW)
    onTestFinished(() => started.close())
    const port = await forward((await endpointOf(open({}, 'dev'))).address)
    onTestFinished(() => port.close())
    const before = storedSecrets()
    await expect(up(open({ VAULT_ADDR: port.address, VAULT_TOKEN: 'token-of-dev' }))).rejects.toThrow(OTHER_VAULT)
    expectNothingSent(port)
    expect(storedSecrets().join() === before.join()).toBe(true)
  })

  it("keeps the address of a port-forward out of Airflow's renewed files", async () => {
    await renewCredentials(open({ VAULT_ADDR: second.address, VAULT_TOKEN: target.token }), {
      ...HOW,
      roles: ['airflow'],
    })
    const { url, secret_id: secretId } = JSON.parse(readFileSync(credentials('airflow', 'backend_kwargs.json'), 'utf8'))
    expect([url, secretId === secretIdOf('airflow')]).toEqual([declared.address, true])
    expect(readFileSync(join(original, '.plenum/credentials/prod/airflow/secret_id'), 'utf8') === secretId).toBe(false)
  })

  it('rejects a server whose gateway hides the cluster ID', async () => {
    const gateway = createHttpServer((_, response) => response.writeHead(403).end('{"errors":["not forwarded"]}'))
    await once(gateway.listen(0, '127.0.0.1'), 'listening')
    const port = await forward(`http://127.0.0.1:${gateway.address().port}`)
    onTestFinished(() => void [port, gateway].map((one) => one.close()))
    await expect(lookupSelf(await asJob({ VAULT_ADDR: port.address }))).rejects.toThrow(UNKNOWN_VAULT)
    expectNothingSent(port)
  })

  it('protects a token that plenum.yaml declares', async () => {
    const file = join(folder, 'plenum.yaml')
    writeFileSync(file, readFileSync(file, 'utf8').replace(/auth: .*/, 'auth: { token: { env: HUB_TOKEN } }'))
    const plan = (address) => planHub(open({ VAULT_ADDR: address, HUB_TOKEN: target.token }), HOW)
    await expect(plan(unrelated.address)).rejects.toThrow(OTHER_VAULT)
    expectNothingSent(unrelated)
    await plan(second.address)
    expect(second.received.includes(target.token)).toBe(true)
  })

  it('protects a platform identity token', async () => {
    const hub = open({ VAULT_ADDR: unrelated.address })
    const tokenFile = join(folder, 'jwt')
    writeFileSync(tokenFile, 'planted-jwt')
    const as = { name: 'airflow', login: { kind: 'jwt', mount: 'jwt', tokenFile } }
    await expect(using(connect(hub, { as, endpoint: await endpointOf(hub) }), lookupSelf)).rejects.toThrow(OTHER_VAULT)
    expectNothingSent(unrelated, ['planted-jwt'])
  })

  it('sends a saved session only to its own address', async () => {
    saveSession(open(), await endpointOf(open()), { token: sensitive(target.token), expiresAt: Date.now() + 60_000 })
    await expect(planHub(open({ VAULT_ADDR: unrelated.address }), HOW)).rejects.toThrow(OTHER_VAULT)
    expectNothingSent(unrelated)
  })

  it('recognises the embedded server at another address, and sends its credentials to no other server', async () => {
    const started = await bringUpHere(open({}, 'dev'), 0, HOW)
    onTestFinished(() => started.close())
    const port = await forward((await endpointOf(open({}, 'dev'))).address)
    onTestFinished(() => port.close())
    expect(await verify({ VAULT_ADDR: port.address }, 'dev')).toBe(true)
    await expect(verify({ VAULT_ADDR: unrelated.address }, 'dev')).rejects.toThrow(OTHER_VAULT)
    await expect(planHub(open({ VAULT_ADDR: unrelated.address }, 'dev'), HOW)).rejects.toMatchObject({
      code: 'token-missing',
    })
    expectNothingSent(unrelated)
  })

  it('does not send the credentials of a stopped embedded server to any server', async () => {
    await (await bringUpHere(open({}, 'dev'), 0, HOW)).close()
    await expect(verify({ VAULT_ADDR: unrelated.address }, 'dev')).rejects.toThrow(UNKNOWN_VAULT)
    expect(unrelated.received).not.toContain('login')
  })
})

describe('the login order', () => {
  const ORDER = {
    operator: ['VAULT_TOKEN', 'session', 'declared'],
    backup: ['VAULT_TOKEN', 'own', 'session', 'declared'],
    renew: ['VAULT_TOKEN', 'session', 'own', 'declared'],
    monitor: ['own', 'VAULT_TOKEN', 'session', 'declared'],
  }

  async function firstLogin(as, available) {
    const token = async () =>
      field(await target.request('POST', 'auth/token/create', { body: { ttl: '5m' } }), 'auth', 'client_token')
    const secrets = { VAULT_TOKEN: await token(), session: await token(), declared: login.HUB_SECRET_ID }
    const hub = open(available.includes('VAULT_TOKEN') ? { VAULT_TOKEN: secrets.VAULT_TOKEN } : {})
    const endpoint = await endpointOf(hub)
    saveSession(hub, endpoint, {
      token: sensitive(secrets.session),
      expiresAt: available.includes('session') ? Date.now() + 60_000 : 0,
    })
    const role = as.purpose?.kind ?? as
    if (available.includes('own')) secrets.own = secretIdOf(role)
    else rmSync(credentials(role), { recursive: true, force: true })
    declared.received = ''
    await using(connect(hub, { as, endpoint }), lookupSelf)
    return Object.keys(secrets).filter((source) => declared.received.includes(secrets[source]))
  }

  it.each(Object.entries(ORDER))('for %s is %j', async (as, order) => {
    for (const [index, first] of order.entries()) expect(await firstLogin(as, order.slice(index))).toEqual([first])
  })

  it('has no fallback for a role whose access is being checked', async () => {
    const { hub, target: vault } = open()
    const airflow = roleOf(accessOf(hub, vault), { kind: 'airflow' })
    expect(await firstLogin(airflow, ['VAULT_TOKEN', 'session', 'own'])).toEqual(['own'])
    await expect(firstLogin(airflow, ['VAULT_TOKEN', 'session'])).rejects.toMatchObject({ code: 'credentials-missing' })
  })
})

it('reads ~/.vault-token from the HOME that the hub was opened with, even after reopening it', async () => {
  const file = join(folder, 'plenum.yaml')
  const hub = open()
  writeFileSync(file, readFileSync(file, 'utf8').replace(/auth: .*/, ''))
  writeFileSync(join(folder, 'home/.vault-token'), target.token)
  await planHub(reopenHub(hub, 'required'), HOW)
  expect(declared.received.includes(target.token)).toBe(true)
})

it('shows no environment variable when a hub is printed or serialised', () => {
  const hub = open({ VAULT_TOKEN: 'planted-token' })
  expect(hub.env.get('VAULT_TOKEN')).toBe('planted-token')
  expect(JSON.stringify(hub) + inspect(hub, { depth: null, showHidden: true })).not.toContain('planted-token')
})

it.each(['airflow', 'backup'])('explains how to replace the rejected credentials of %s', async (kind) => {
  const hub = open({ TMPDIR: folder })
  const as = kind === 'backup' ? kind : roleOf(accessOf(hub.hub, hub.target), { kind })
  writeFileSync(credentials(kind, 'secret_id'), target.unique('unknown'))
  await expect(using(connect(hub, { as, endpoint: await endpointOf(hub) }), lookupSelf)).rejects.toMatchObject({
    hint: expect.stringMatching(`prod/${kind} no longer work: run .plenum credentials renew -e prod`),
  })
})
