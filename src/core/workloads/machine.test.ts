/** What Plenum makes of this machine's containers and processes. A shell script takes the place of docker. */
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { inspect } from 'node:util'
import { beforeEach, describe, expect, it, vi } from 'vitest'
import { findStack, runInStack } from '../../features/import/index.ts'
import { silent } from '../runtime/observer.ts'
import { type OpenHub, openHub } from '../runtime/open-hub.ts'
import { findCheckoutContainers } from './checkout-containers.ts'
import { findLocalWorkloads } from './local.ts'
import { restartStaleContainers } from './stale-mounts.ts'

vi.mock('node:fs', async (original) => {
  const fs = await original<{ existsSync(path: string): boolean }>()
  return { ...fs, existsSync: (path: string) => path !== '/proc/self/environ' && fs.existsSync(path) }
})

const HUB = `version: 1
hub: mill
airflow: { version: "3.3", provider: "4.8" }
environments: { dev: { vault: embedded, airflow_location: { compose: { files: [../ops/compose.yaml] } } } }
projects: { a: {} }
`
const [OLD, NEW] = ['.plenum/credentials/dev/airflow/container', '.plenum/compose/airflow']
const OPAQUE = '/run/desktop/mnt/host/wsl/docker-desktop-bind-mounts/Debian/5e1f'
const { signal } = new AbortController()

let home: string
let hub: OpenHub
const at = (path: string) => resolve(home, 'mill', path)
const create = (path: string) => mkdirSync(at(path), { recursive: true })

beforeEach(() => {
  home = realpathSync(mkdtempSync(join(tmpdir(), 'plenum-machine-')))
  create('dags')
  writeFileSync(at('plenum.yaml'), HUB)
  const processEnv = { HOME: home, PATH: home, VAULT_TOKEN: 'canary' }
  hub = openHub({ hub: at('.'), environment: 'dev', processEnv }, silent, 'unchecked')
  return () => rmSync(home, { recursive: true })
})

function worker(login: string, { folder = '.', dags = at('dags'), ageMs = 60_000, status = 'running' } = {}) {
  const Labels = {
    'com.docker.compose.service': 'worker',
    'com.docker.compose.project.working_dir': at(folder),
    'com.docker.compose.project.config_files': 'compose.yaml',
  }
  return {
    Id: 'f00d',
    Image: '',
    State: { Status: status, StartedAt: new Date(Date.now() - ageMs) },
    Config: { Image: 'mill', Env: ['KEY=canary=='], Labels },
    Mounts: [
      { Type: 'bind', Source: login, Destination: '/run/plenum' },
      { Type: 'bind', Source: dags, Destination: '/dags' },
      { Type: 'volume', Destination: '/logs' },
    ],
    NetworkSettings: {},
  }
}

function engineWith(container: object, otherwise = 'echo "$@" >>"$HOME/orders"'): void {
  const script = `case $1 in ps) echo f00d;; container) echo '${JSON.stringify(container)}';; *) ${otherwise};; esac`
  writeFileSync(at('../docker'), `#!/bin/sh\n${script}`, { mode: 0o755 })
  writeFileSync(at('../orders'), '')
}

async function restart(...engine: Parameters<typeof engineWith>) {
  engineWith(...engine)
  const result = await restartStaleContainers(hub, { observer: silent, signal })
  return { ...result, orders: readFileSync(at('../orders'), 'utf8').trim() }
}

describe("the checkout's containers", () => {
  it.each([
    ['dags', OPAQUE, 1],
    ['../ops', OPAQUE, 1],
    ['../other', '.plenum/credentials/prod/airflow/container', 1],
    ['../other', OPAQUE, 0],
    ['worktree', OPAQUE, 0],
  ])('started in %s with the mount %s: %i', async (folder, source, count) => {
    create('worktree/.git')
    engineWith(worker(at(source), { folder }))
    expect(await findCheckoutContainers(hub, signal)).toHaveLength(count)
  })

  it('have their bind mounts, and variables that cannot be printed', async () => {
    engineWith(worker(`/host_mnt${at(NEW)}`))
    const [found] = await findCheckoutContainers(hub, signal)
    expect(found.mounts).toEqual([
      { source: at('dags'), target: '/dags' },
      { source: at(NEW), target: '/run/plenum' },
    ])
    expect(found.variables.get('KEY').reveal()).toBe('canary==')
    expect(inspect(found, { depth: null })).not.toContain('canary')
  })

  it('are unknown without Docker', async () => {
    expect(await findCheckoutContainers(hub, signal)).toMatchObject({ message: 'docker not found on PATH' })
  })
})

describe.each([OLD, NEW])('a container that mounts %s', (folder) => {
  const UNTOUCHED = { restarted: [], leftAlone: [], orders: '' }
  beforeEach(() => void create(folder))

  it.each(['PATH', '/host_mntPATH', '/vmPATH', OPAQUE])('as %s restarts only if the folder is newer', async (form) => {
    const [login, dags] = [folder, 'dags'].map((path) => form.replace('PATH', at(path)))
    expect(await restart(worker(login, { dags }))).toEqual({
      restarted: ['worker'],
      leftAlone: [],
      orders: 'restart f00d',
    })
    expect(await restart(worker(login, { dags, ageMs: -1000 }))).toEqual(UNTOUCHED)
  })

  it("is untouched if it is stopped, or another environment's", async () => {
    expect(await restart(worker(at(folder), { status: 'exited' }))).toEqual(UNTOUCHED)
    expect(await restart(worker(at(OLD.replace('dev', 'prod'))))).toEqual(UNTOUCHED)
  })

  it('is stopped if another folder is gone', async () => {
    expect(await restart(worker(at(folder), { dags: `/host_mnt${at('gone')}` }))).toEqual({
      ...UNTOUCHED,
      orders: 'stop f00d',
    })
  })

  it('is named if the restart fails, or the folder is still missing', async () => {
    const named = { ...UNTOUCHED, leftAlone: [{ address: 'container:worker' }] }
    expect(await restart(worker(at(folder)), 'exit 1')).toMatchObject(named)
    rmSync(at(folder), { recursive: true })
    expect(await restart(worker(at(folder)))).toMatchObject(named)
  })
})

it("gives an import's Compose the user's variables, and keeps Compose's messages from the user", async () => {
  writeFileSync(at('compose.yaml'), 'services: {}')
  engineWith(worker(OPAQUE), 'echo "token:$VAULT_TOKEN"; echo canary >&2; exit $2')
  const stack = await findStack(at('.'), { processEnv: hub.env.all(), signal })
  expect(await runInStack(stack, ['compose', '0'])).toEqual(['token:canary'])
  await expect(runInStack(stack, ['compose', '1'])).rejects.toThrow(/^`docker compose 1` exited with status 1$/)
})

it('does not say that Airflow is stopped where processes cannot be listed', async () => {
  const { obstacles } = await findLocalWorkloads(hub, '/bin/sh', undefined)
  expect(obstacles[0].message).toMatch(/^cannot list Airflow's processes/)
})
