/**
 * Tests each installation method in docs/start/install.md, from a clone or a git URL through to a project reading a value
 * from its hub. The folder names contain a space. Packages come from this machine's npm cache where possible.
 */
import { execFile, execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { runUv } from '../../scripts/python.mjs'
import { readFields, VaultClient } from '../../src/vault/index.ts'
import { storesOf } from '../support/stores.helper.ts'

const root = join(import.meta.dirname, '../..')
const work = mkdtempSync(join(tmpdir(), 'plenum install '))
const repository = join(work, 'plenum.git')
const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'))
const VALUE = 'planted-exchange-key'

interface Machine {
  readonly folder: string
  /** Clones the repository and returns the clone's folder. */
  clone(): string
  npm(cwd: string, ...args: readonly string[]): Promise<unknown>
}

/** The installation methods. Each `install` returns the path of the installed program. */
const WAYS: readonly { readonly way: string; readonly install: (machine: Machine) => Promise<string> }[] = [
  {
    way: 'uv tool install in a clone',
    install: async ({ folder, clone }) => {
      await runUv(['tool', 'install', clone()], { UV_TOOL_DIR: join(folder, 'tools'), UV_TOOL_BIN_DIR: folder })
      return join(folder, 'plenum')
    },
  },
  {
    way: 'npm install in a clone, while the command installs and builds itself',
    install: async ({ clone, npm }) => {
      const cloned = clone()
      const program = join(cloned, 'bin/plenum.js')
      await Promise.all([npm(cloned, 'install'), promisify(execFile)(program, ['--version'])])
      return program
    },
  },
  {
    way: 'npm link in a clone',
    install: async ({ folder, clone, npm }) => {
      await npm(clone(), 'link')
      return join(folder, 'global/bin/plenum')
    },
  },
  {
    way: 'the tarball that npm pack makes in a clone, installed globally',
    install: async ({ folder, clone, npm }) => {
      const cloned = clone()
      // Reuse the installed dependencies. A clone would install them with the same script as for `npm link`, which that
      // case already tests.
      symlinkSync(join(root, 'node_modules'), join(cloned, 'node_modules'))
      await npm(cloned, 'pack', '--pack-destination', folder)
      await npm(folder, 'install', '--global', `./plenum-${version}.tgz`)
      return join(folder, 'global/bin/plenum')
    },
  },
  {
    way: 'a git URL, installed into a project',
    install: async ({ folder, npm }) => {
      writeFileSync(join(folder, 'package.json'), '{}')
      await npm(folder, 'install', '--allow-git=all', `git+${pathToFileURL(repository).href}`)
      return join(folder, 'node_modules/.bin/plenum')
    },
  },
]

beforeAll(() => {
  // Commit the working tree, including uncommitted changes, to a temporary repository.
  const git = (...args: readonly string[]): unknown =>
    execFileSync('git', [`--git-dir=${repository}`, `--work-tree=${root}`, ...args], { cwd: root, stdio: 'pipe' })
  execFileSync('git', ['init', '--quiet', '--bare', repository])
  git('add', '--all')
  git('-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '--quiet', '--message', 'the project')
})
afterAll(() => rmSync(work, { recursive: true, force: true }), 300_000)

function newMachine(name: string): Machine {
  const folder = join(work, name)
  mkdirSync(folder)
  const env = { ...process.env, npm_config_prefix: join(folder, 'global') }
  return {
    folder,
    clone: () => {
      const path = join(folder, 'clone')
      execFileSync('git', ['clone', '--quiet', repository, path])
      return path
    },
    npm: (cwd, ...args) =>
      promisify(execFile)('npm', [...args, '--prefer-offline', '--no-audit', '--no-fund'], { cwd, env }),
  }
}

describe('a clean machine', () => {
  it.each(WAYS)('$way: a hub starts, and its project reads a value', { timeout: 900_000 }, async ({ way, install }) => {
    const machine = newMachine(way)
    const program = await install(machine)
    const hub = join(machine.folder, 'hub')
    mkdirSync(hub)
    writeFileSync(join(hub, '.env'), `EXCHANGE_KEY=${VALUE}\n`)
    const env = { PATH: process.env['PATH'], HOME: join(machine.folder, 'home') }
    const plenum = (...args: readonly string[]): Promise<{ stdout: string; stderr: string }> =>
      promisify(execFile)(program, args, { cwd: hub, env })

    const commit = execFileSync('git', ['rev-parse', 'HEAD'], { cwd: repository, encoding: 'utf8' }).trim()
    expect(JSON.parse((await plenum('--version', '--json')).stdout)).toMatchObject({ version, commit })
    await plenum('import', 'env-file', '.env', '--project', 'trading', '--port', '0', '--yes')
    await plenum('up', '--detach', '--port', '0')
    try {
      expect(await readAsProject(hub, env)).toEqual({ EXCHANGE_KEY: VALUE })
    } finally {
      // Retry, because on a very busy machine a server that responds too slowly is reported as not running.
      await vi.waitFor(async () => expect((await plenum('down')).stderr).toContain('stopped'), { timeout: 60_000 })
    }
    rmSync(machine.folder, { recursive: true })
  })
})

async function readAsProject(hub: string, env: NodeJS.ProcessEnv): Promise<unknown> {
  const credential = (name: string): string =>
    readFileSync(join(hub, '.plenum/credentials/dev/project-trading', name), 'utf8').trim()
  const { address } = JSON.parse(readFileSync(join(storesOf(hub, env), 'server.json'), 'utf8'))
  const client = new VaultClient({ address, roleId: credential('role_id'), secretId: credential('secret_id') })
  try {
    return await readFields(client, 'secret', 'projects/trading/env', ['EXCHANGE_KEY'])
  } finally {
    await client.close()
  }
}
