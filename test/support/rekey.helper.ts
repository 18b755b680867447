/** What must hold around a rekey on OpenBao and HashiCorp Vault. The tests must run in order. */
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { readBackupState } from '../../src/core/backups/state.ts'
import { environmentText } from '../../src/core/cluster/folder.ts'
import { inSession } from '../../src/core/entries/find.ts'
import { KEY_SET } from '../../src/core/records/key-set.ts'
import { readRecord } from '../../src/core/records/vault-record.ts'
import { silent } from '../../src/core/runtime/observer.ts'
import { openHub } from '../../src/core/runtime/open-hub.ts'
import { openKeyFiles } from '../../src/features/cluster/keys/key-files.ts'
import { rekeyCluster } from '../../src/features/cluster/keys/rekey.ts'
import { VaultClient } from '../../src/vault/index.ts'
import { openRekey } from '../../src/vault/rekey.ts'
import { requestVault } from '../../src/vault/typed-request.ts'
import { startNodes } from './nodes.helper.ts'
import { agreeing } from './people.helper.ts'
import { runPlenum } from './plenum.helper.ts'

const HUB =
  'version: 1\nhub: keys\nairflow: { version: "3.3", provider: "4.8" }\nprojects: { shop: { variables: { day: monday } } }\n'
const KEYS = 'cluster/prod/keys'
const QUORUM = '--identity a.key --identity b.key'
const FITS = "ok: the holders' files fit the server"
const UNFIT = /^problem: the holders' files no longer fit the server/

async function startRaft(hub: string, server: 'vault' | 'openbao', seal: 'shamir' | 'static') {
  const nodes = await startNodes(1, { hub, server, seal })
  const [{ name }] = nodes.folder.nodes
  return {
    data: join(nodes.folder.path, name, 'data'),
    yaml: environmentText(nodes.folder, { hub, environment: 'prod' }),
    start: () => nodes.start(name),
    stop: () => nodes.kill(name),
  }
}

export function rekeyCases(kind: 'vault' | 'openbao', seal: 'shamir' | 'static' = 'shamir'): void {
  const home = mkdtempSync(join(tmpdir(), 'plenum-rekey-'))
  const at = (...names: string[]) => join(home, ...names)
  const identities = { files: [at('a.key'), at('b.key')] }
  const open = () => openHub({ hub: home, environment: 'prod' }, silent, 'unchecked')
  const asAdmin = (work) => inSession(open(), agreeing(), 'change', work)
  let server
  let printed = ''
  let firstBackup = ''

  async function plenum(line: string, status: number | 'any' = 0, more = {}) {
    const env = { ...process.env, ...more }
    const ran = await runPlenum([...line.split(' '), '-e', 'prod'], {
      cwd: home,
      env,
      input: 'a long planted password',
    })
    printed += ran.stdout + ran.stderr
    if (status !== 'any') expect(ran.status, ran.stdout + ran.stderr).toBe(status)
    return ran
  }
  async function verdict(env = {}): Promise<string> {
    const { checks } = JSON.parse((await plenum('status --json', 'any', env)).stdout)
    const own = checks.filter(({ code }) => code === 'key-shares')
    return own.map(({ state, message }) => `${state}: ${message}`).join('\n')
  }
  async function restart(isEmptied = false): Promise<void> {
    await server.stop()
    if (isEmptied) rmSync(server.data, { recursive: true })
    mkdirSync(server.data, { recursive: true, mode: 0o700 })
    await server.start()
    await expect.poll(async () => (await plenum('cluster status', 'any')).stdout).not.toContain('unreachable')
  }
  function replace(folder: string, source: string): void {
    rmSync(at(folder), { recursive: true, force: true })
    cpSync(at(source), at(folder), { recursive: true })
  }
  const backUp = () => plenum('backup --to backups --recipient a.pub --prove-every 0')

  beforeAll(async () => {
    vi.stubEnv('HOME', home)
    for (const name of ['XDG_CONFIG_HOME', 'VAULT_TOKEN', 'VAULT_ADDR']) vi.stubEnv(name, undefined)
    for (const name of ['a', 'b', 'c']) {
      const identity = await generateX25519Identity()
      writeFileSync(at(`${name}.key`), identity)
      writeFileSync(at(`${name}.pub`), await identityToRecipient(identity))
    }
    writeFileSync(at('plenum.yaml'), HUB)
    server = await startRaft(home, kind, seal)
    writeFileSync(at('plenum.yaml'), `${HUB}${server.yaml}\n`)
    await plenum('cluster init --holder a.pub --holder b.pub --holder c.pub')
    await plenum('cluster harden --identity a.key --password-file - --yes')
    for (const line of ['apply --yes', 'credentials renew airflow', 'backup setup']) await plenum(line)
    await backUp()
    firstBackup = readdirSync(at('backups')).flatMap((name) => /^(.*)\.snap\.age$/.exec(name)?.[1] ?? [])[0]
    replace('first-keys', KEYS)
  })
  afterAll(async () => {
    await server?.stop()
    vi.unstubAllEnvs()
    rmSync(home, { recursive: true })
  })

  it('raises no alarm after a key rotation and a restart', async () => {
    for (const path of kind === 'openbao' ? ['sys/rotate', 'sys/rotate/root'] : ['sys/rotate'])
      await asAdmin(({ client }) => requestVault(client, 'POST', path))
    await restart()
    await plenum(`cluster unseal ${QUORUM}`)
    expect(await verdict()).toBe(FITS)
  })

  it("does not vouch for an earlier release's files", async () => {
    rmSync(at(KEYS, 'key-set.json'))
    expect(await verdict()).toMatch(/^warning: not checked/)
    expect((await plenum(`cluster rekey ${QUORUM} --yes`, 2)).stderr).toContain('pass --holder')
    replace(KEYS, 'first-keys')
  })

  it('changes nothing in a dry run, or with too few shares', async () => {
    expect((await plenum(`cluster rekey ${QUORUM} --dry-run --trust`)).stderr).not.toContain('alone')
    const twice = await plenum(`cluster rekey ${QUORUM} --holder a.pub --holder a.pub --holder b.pub --dry-run`)
    expect(twice.stderr).toContain('its holder alone meets the threshold')
    expect((await plenum('cluster rekey --identity a.key --yes', 1)).stderr).toContain('but got 1')
    expect(readdirSync(at(KEYS))).toEqual(readdirSync(at('first-keys')))
    expect(await verdict()).toBe(FITS)
  })

  it('fails after an outside rekey to as many shares, until the files are renewed', async () => {
    const operator = { VAULT_TOKEN: '' }
    await asAdmin(async ({ client }) => {
      const rekey = await openRekey(client, seal !== 'shamir')
      const made = await rekey.start(await openKeyFiles(at(KEYS), 'share', identities), { shares: 3, threshold: 2 })
      await made.verify()
      writeFileSync(at('outside'), made.keys.map((key) => key.reveal()).join('\n'))
      const { body } = await requestVault(client, 'POST', 'auth/token/create', {
        body: { policies: ['plenum-keys-operator'] },
      })
      operator.VAULT_TOKEN = body.at('auth').at('client_token').string()
    })
    expect(await verdict()).toMatch(UNFIT)
    expect((await plenum('cluster status', 1)).stderr).toContain('cluster rekey --shares')
    expect(await verdict(operator)).toContain('not checked: a rekey outside Plenum since the last backup')
    await backUp()
    expect(await verdict(operator)).toMatch(UNFIT)

    expect((await plenum(`cluster rekey ${QUORUM} --yes`, 1)).stderr).toContain('rejected these key shares')
    expect((await plenum('cluster rekey --shares outside --yes', 1, operator)).stderr).toContain('login --admin')
    await plenum('cluster rekey --shares outside --yes')
    expect(await verdict()).toBe(FITS)
    expect(await verdict(operator)).not.toMatch(UNFIT)
    expect((await asAdmin((at) => readRecord(KEY_SET, at))).content?.replacedAt).toBeGreaterThan(Date.now() - 240_000)
    expect((await plenum('status --json', 'any')).stdout).toContain('no backup since the rekey')
  })

  it("fails on a teammate's outdated folder, and does not reuse its holders", async () => {
    replace('current-keys', KEYS)
    cpSync(at('first-keys/share-3.age'), at(KEYS, 'share-3.age'))
    expect(await verdict()).toMatch(/^problem: .*server: cluster\/prod\/keys\/share-3.age$/)
    for (const name of ['share-2.age', 'share-3.age']) rmSync(at(KEYS, name))
    expect(await verdict()).toContain('has 1 of the 2 share files')
    replace(KEYS, 'first-keys')
    expect(await verdict()).toMatch(UNFIT)
    await plenum('cluster rekey --shares outside --yes', 2)
    replace(KEYS, 'current-keys')
  })

  it.for([1, 2])('loses no share if the answer to verification %i of 2 is lost', async (lost) => {
    const { request } = VaultClient.prototype
    let count = 0
    const spy = vi.spyOn(VaultClient.prototype, 'request').mockImplementation(async function (
      this: VaultClient,
      ...call
    ) {
      const answer = await request.apply(this, call)
      if (call[1].endsWith('/verify') && ++count === lost) throw new Error('cut off')
      return answer
    })
    await expect(rekeyCluster(open(), { ...agreeing(), shares: identities })).rejects.toThrow('cut off')
    spy.mockRestore()
    expect(await verdict()).toMatch(/^problem: a rekey is unfinished/)
    await plenum(`cluster rekey ${QUORUM} --holder a.pub --holder b.pub --yes`)
    expect(await verdict()).toBe(FITS)
    await expect(openKeyFiles(at(KEYS), 'share', { files: [at('c.key')] })).rejects.toThrow('no share file')
  })

  it('refuses outdated files before a restore, and raises no alarm after one', async () => {
    await plenum('logout')
    await backUp()
    await restart(true)
    const restore = `backup restore --from backups ${QUORUM} --yes`
    if (seal === 'shamir') {
      replace('current-keys', KEYS)
      replace(KEYS, 'first-keys')
      expect((await plenum(restore, 1)).stderr).toContain('before or after a rekey')
      expect((await plenum('cluster status', 1)).stdout).toContain('uninitialised')
      replace(KEYS, 'current-keys')
    }
    rmSync(at('.plenum/credentials'), { recursive: true })
    await plenum(restore)
    await plenum('login --admin --password-file -')
    expect(await asAdmin(({ client, hub }) => readBackupState(client, hub))).toHaveProperty('restoredAt')
    expect(await verdict()).toBe(FITS)
    expect((await plenum('status --json', 'any')).stdout).not.toContain('since the rekey')
  })

  it('restores a backup from before the rekeys, and renews the files again', async () => {
    await restart(true)
    await plenum(`backup restore ${firstBackup} --from backups ${QUORUM} --yes`)
    await plenum('login --admin --password-file -')
    expect(await verdict()).toMatch(UNFIT)
    await plenum(`cluster rekey ${QUORUM} --holder a.pub --yes`)
    expect(await verdict()).toBe(FITS)
    const [share] = await openKeyFiles(at(KEYS), 'share', identities)
    expect(printed + readFileSync(at(KEYS, 'key-set.json'), 'utf8')).not.toContain(share.reveal())
  })
}
