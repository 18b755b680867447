/**
 * Tests the files that `plenum cluster config` writes against the real OpenBao, and the renewal of their certificates.
 */
import { spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { stripVTControlCharacters } from 'node:util'
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { parse } from 'yaml'
import { planClusterFiles, writeClusterFiles } from '../../src/features/cluster/configure.ts'
import { startRehearsal, stopRehearsal } from '../../src/features/cluster/local-cluster.ts'
import { renewCertificates } from '../../src/features/cluster/renew-certificates.ts'
import { issueCertificate } from '../../src/base/system/issue-certificate.ts'
import { silent } from '../../src/core/runtime/observer.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'
import { previewIn } from '../support/dry-run.helper.ts'
import { runPlenum } from '../support/plenum.helper.ts'
import { freeNodes, startNodes } from '../support/nodes.helper.ts'

vi.stubEnv('PLENUM_OPENBAO', PROGRAMS.openbao)
const base = mkdtempSync(join(tmpdir(), 'plenum-files-'))
afterAll(() => rmSync(base, { recursive: true }))
const PATIENT = { timeout: 60_000, interval: 300 }
const at = (name: string) => ({ environment: 'prod', dir: join(base, name) })
const bao = (cwd: string, args: readonly string[], env = {}) =>
  spawnSync(PROGRAMS.openbao, args, { cwd, env: { HOME: base, ...env }, encoding: 'utf8' })

describe('the files of a cluster', () => {
  it.each(['static', 'shamir'] as const)(
    'with the %s seal pass `bao operator diagnose`, apart from its own known bugs',
    async (seal) => {
      writeClusterFiles(await planClusterFiles({ ...at(seal), seal, node: await freeNodes(3) }))
      const home = join(base, seal, 'bao-1')
      expect(bao(home, ['operator', 'validate-config', '-config=server.hcl']).status).toBe(0)
      // In OpenBao 2.7.2 the auto-unseal check crashes, and a telemetry block is mistaken for a Stackdriver
      // configuration.
      const skip = seal === 'static' ? ['-skip=Check Autounseal Encryption'] : []
      const said = stripVTControlCharacters(bao(home, ['operator', 'diagnose', '-config=server.hcl', ...skip]).stdout)
      expect(said).toContain('[ success ] Check Listener TLS')
      expect(said.match(/(?<= \[ failure \] ).*/g)).toEqual([
        'Check Telemetry: incomplete Stackdriver telemetry configuration, missing stackdriver_project_id',
      ])
    },
  )

  it("define a compose service that initialises and unseals itself and can be a cluster's transit seal", async () => {
    const node = await freeNodes(1)
    const planned = await planClusterFiles({ ...at('compose'), compose: true, node })
    writeClusterFiles(planned)
    const { command, healthcheck, volumes } = parse(readFileSync(join(planned.path, 'compose.yaml'), 'utf8')).services
      .openbao as {
      command: string[]
      healthcheck: { test: string[] }
      volumes: [{ source: string }]
    }
    const cwd = join(planned.path, volumes[0].source)
    mkdirSync(join(cwd, '../file'))
    const health = () => bao(cwd, healthcheck.test.slice(2)).status
    const env = { BAO_ADDR: `https://${node[0]}`, BAO_CACERT: 'ca.pem', BAO_TOKEN: '' }
    const start = async () => {
      const server = spawn(PROGRAMS.openbao, command, { cwd, env: { HOME: base }, stdio: 'ignore' })
      onTestFinished(() => void server.kill('SIGKILL'))
      await expect.poll(health, PATIENT).toBe(0)
      const login = ['write', '-field=token', 'auth/userpass/login/admin', 'password=@admin.password']
      env.BAO_TOKEN = await vi.waitUntil(() => bao(cwd, login, env).stdout, PATIENT)
      return server
    }
    const first = await start()
    expect(bao(cwd, ['secrets', 'enable', 'transit'], env).status).toBe(0)
    first.kill('SIGKILL')
    await once(first, 'exit')
    expect(health()).not.toBe(0)
    await start()
    expect(bao(cwd, ['write', '-f', 'transit/keys/prod'], env).status).toBe(0)
    expect(bao(cwd, ['audit', 'list'], env).stdout).toMatch(/^file\/.*\nstdout\//m)
    const password = readFileSync(join(cwd, 'admin.password'), 'utf8')
    expect(readFileSync(join(cwd, '../logs/audit.log'), 'utf8')).not.toContain(password)

    const transitTokenFile = join(base, 'token')
    writeFileSync(transitTokenFile, env.BAO_TOKEN)
    const transit = { transitTokenFile, transitKey: `${env.BAO_ADDR}/transit/prod`, transitCa: join(cwd, 'ca.pem') }
    writeClusterFiles(
      await planClusterFiles({ ...at('transit'), ...transit, seal: 'transit', node: await freeNodes(1) }),
    )
    onTestFinished(async () => void (await stopRehearsal(at('transit'))))
    const { folder, nodes } = await startRehearsal(at('transit'), silent)
    const sealed = { BAO_ADDR: nodes[0]?.address, BAO_CACERT: folder.caFile }
    expect(bao(base, ['operator', 'init'], sealed).status).toBe(0)
    await expect.poll(() => bao(base, ['status'], sealed).status, PATIENT).toBe(0)
  })
})

describe('a local test cluster', () => {
  it('is not configured or started by a dry run', async () => {
    const home = mkdtempSync(join(base, 'preview-'))
    const preview = (words: string, env = {}) =>
      previewIn(home, () =>
        runPlenum(`cluster ${words} --dir local --dry-run`.split(' '), { cwd: home, env: { HOME: home, ...env } }),
      )
    expect(await preview('config --compose')).toContain('would write local/compose.yaml')
    expect(await preview('up', { PLENUM_OPENBAO: PROGRAMS.openbao })).toMatch(/local.cluster.json\n[^]*start bao-3/)
    writeClusterFiles(await planClusterFiles({ ...at(''), dir: join(home, 'local'), node: await freeNodes(1) }))
    expect(await preview('up', { PLENUM_OPENBAO: PROGRAMS.openbao })).toMatch(/^would start bao-1 at /)
    expect(await preview('down')).toBe('')
    expect(await preview('config')).toBe('')
  })

  it('reports why a node fails to start, starts it only once, and stops no other process', async () => {
    const node = await freeNodes(1)
    const other = await startNodes(1, { node })
    const own = at('taken')
    onTestFinished(async () => void (await Promise.all([other.stop(), stopRehearsal(own)])))
    writeClusterFiles(await planClusterFiles({ ...own, node }))
    await expect(startRehearsal(own, silent)).rejects.toThrow(/bao-1 failed to start.*address already in use/)
    writeFileSync(join(own.dir, 'bao-1/server.pid'), readFileSync(join(other.folder.path, 'bao-1/server.pid')))
    expect(await stopRehearsal(own)).toMatchObject([{ changed: false }])
    await other.kill('bao-1')
    expect((await startRehearsal(own, silent)).nodes).toMatchObject([{ changed: true }])
    expect((await startRehearsal(own, silent)).nodes).toMatchObject([{ changed: false }])
    expect(await stopRehearsal(own)).toMatchObject([{ changed: true }])
  })
})

describe('renewing certificates', () => {
  it('renews those that are due, stops at a node that fails, and skips a node that is down', async () => {
    const nodes = await startNodes(3)
    onTestFinished(() => nodes.stop())
    const { folder } = nodes
    const read = (name: string) => readFileSync(join(folder.path, name), 'utf8')
    const renew = async (options = {}) => {
      const result = await renewCertificates(folder, options)
      const renewed = result.nodes.filter((node) => node.renewed).map(({ name }) => name)
      return [...renewed, ...result.problems.map(({ message }) => message)].join()
    }
    expect(await renew()).toBe('')

    for (const [name, days] of Object.entries({ 'bao-1': 1, 'bao-3': 50 })) {
      const order = { names: ['127.0.0.1'], commonName: name, key: read(`${name}/node.key`), random: randomBytes }
      const ca = { certificate: read('ca.pem'), key: read('ca.key') }
      const aged = await issueCertificate(ca, { ...order, days, now: Date.now() - 2 * 86_400_000 })
      writeFileSync(join(folder.path, name, 'node.pem'), aged)
      await nodes.kill(name)
      await nodes.start(name)
    }
    expect(await renew()).toBe('bao-1,bao-3')
    expect(bao(folder.path, ['status', `-address=${folder.nodes[0]?.address}`, '-ca-cert=ca.pem']).stdout).toContain(
      'Sealed',
    )

    const second = read('bao-2/node.pem')
    const losing = 'cp "$PLENUM_NODE_FOLDER/node.pem.before" "$PLENUM_NODE_FOLDER/node.pem"'
    expect(await renew({ force: true, deploy: losing, wait: 100 })).toMatch(/^bao-1 is not serving/)
    expect(await renew({ force: true, deploy: 'exit 7' })).toBe('the --deploy command for bao-1 failed with 7')
    expect(read('bao-2/node.pem')).toBe(second)
    const deploy = 'kill -HUP "$(cat "$PLENUM_NODE_FOLDER/server.pid")"'
    expect((await renewCertificates(folder, { deploy })).nodes).toHaveLength(3)

    await nodes.kill('bao-2')
    expect(await renew({ force: true })).toMatch(/^bao-1,bao-3,bao-2 is not responding/)
  })
})
