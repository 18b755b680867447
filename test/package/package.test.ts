/** Installs the packed tarball into an empty project: every command and every subpath export must work there. */
import { execFile, execFileSync, spawnSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startTestServer } from '../../src/api/testing.ts'
import { readSecret } from '../../src/vault/index.ts'

const root = join(import.meta.dirname, '../..')
const work = mkdtempSync(join(tmpdir(), 'plenum-package-'))
const project = join(work, 'project')
const env = { PATH: process.env['PATH'] ?? '', HOME: join(work, 'home'), XDG_CONFIG_HOME: join(work, 'home/.config') }

beforeAll(() => {
  mkdirSync(project, { recursive: true })
  mkdirSync(env.HOME, { recursive: true })
  execFileSync('npm', ['pack', '--ignore-scripts', '--pack-destination', work, '--loglevel=error'], {
    cwd: root,
    stdio: 'pipe',
  })
  const [tarball = ''] = readdirSync(work).filter((name) => name.endsWith('.tgz'))
  writeFileSync(join(project, 'package.json'), '{"name":"someone","version":"1.0.0","type":"module"}')
  // npm gets this machine's environment because it needs the registry settings. The package itself gets only `env`.
  const npm = { ...process.env, npm_config_audit: 'false', npm_config_fund: 'false' }
  execFileSync('npm', ['install', '--ignore-scripts', '--prefer-offline', '--loglevel=error', join(work, tarball)], {
    cwd: project,
    stdio: 'pipe',
    env: npm,
  })
}, 180_000)
afterAll(() => rmSync(work, { recursive: true, force: true }))

const plenum = (args: readonly string[], cwd = project): { status: number | null; stdout: string; stderr: string } =>
  spawnSync(join(project, 'node_modules/.bin/plenum'), [...args], { cwd, env, encoding: 'utf8' })

describe('the package', () => {
  it('has a manifest that passes publint', () => {
    const ran = spawnSync(process.execPath, [join(root, 'node_modules/publint/src/cli.js'), '--strict'], {
      cwd: root,
      encoding: 'utf8',
      env: { ...env, NO_COLOR: '1' },
    })
    expect(ran.status, ran.stdout + ran.stderr).toBe(0)
  })

  it('runs from an empty folder', () => {
    expect(plenum(['--version']).stdout).toMatch(/^\d+\.\d+\.\d+/)
    expect(plenum(['--help']).stdout).toContain('up')
    const nowhere = plenum(['plan'])
    expect(nowhere.status).toBe(1)
    expect(nowhere.stderr).toContain('plenum.yaml')
  })

  it('starts the packaged example hub, and each command works on it', () => {
    const hub = join(project, 'node_modules/plenum/examples/hub')
    const up = plenum(['up', '--detach', '--port', '0', '--hub', hub])
    expect(up.status, up.stderr).toBe(0)
    try {
      for (const args of [['plan', '--exit-code'], ['apply', '--yes'], ['verify'], ['airflow', 'config', 'json']]) {
        const ran = plenum([...args, '--hub', hub])
        expect(ran.status, `${args.join(' ')}: ${ran.stderr}`).toBe(0)
      }
    } finally {
      expect(plenum(['down', '--hub', hub]).status).toBe(0)
    }
  })

  it('exports a client, a test server and the schema', () => {
    const script = `
      import { VaultClient } from 'plenum/client'
      import { startTestServer } from 'plenum/testing'
      import schema from 'plenum/plenum.schema.json' with { type: 'json' }
      import * as whole from 'plenum'
      const server = await startTestServer()
      const answer = await server.client.request('GET', 'sys/health')
      await server.close()
      console.log(JSON.stringify([typeof VaultClient, answer.body.initialized, typeof schema, Object.keys(whole).length > 0]))
    `
    const ran = spawnSync(process.execPath, ['--no-warnings', '--input-type=module', '-e', script], {
      cwd: project,
      env,
      encoding: 'utf8',
    })
    expect(ran.stdout.trim(), ran.stderr).toBe('["function",true,"object",true]')
  })

  it('runs the example in docs/reference/library.md as plain JavaScript, and type-checks it', async () => {
    const page = readFileSync(join(root, 'docs/reference/library.md'), 'utf8')
    const example = /^```js plenum\n([^]*?)^```$/m.exec(page)?.[1] ?? ''
    const folder = join(project, 'client')
    mkdirSync(folder)
    writeFileSync(join(folder, 'example.mjs'), `${example}console.log(JSON.stringify({ key, passphrase }))`)
    writeFileSync(join(folder, 'example.mts'), `${example}export const texts: readonly string[] = [key, passphrase]`)
    const options = ['--strict', '--noEmit', '--module', 'nodenext', '--target', 'es2022', '--types', 'node']
    const typeRoots = ['--typeRoots', join(root, 'node_modules/@types')]
    const run = (args: readonly string[], more = {}): Promise<{ stdout: string }> =>
      promisify(execFile)(process.execPath, args, { cwd: folder, env: { ...env, ...more } })
    await run([join(root, 'node_modules/typescript/bin/tsc'), ...options, ...typeRoots, 'example.mts'])

    await using server = await startTestServer({ hub: join(root, 'examples/hub/plenum.yaml') })
    const { roleId, secretId } = await server.credentials('project-trading')
    const credentials = { VAULT_ADDR: server.address, ROLE_ID: roleId, SECRET_ID: secretId.reveal() }
    const { stdout } = await run(['example.mjs'], credentials)
    const secret = await readSecret(server.client, 'secret', 'projects/trading/exchange')
    expect(secret.kind === 'found' && secret.data.reveal()).toEqual(JSON.parse(stdout))
  })

  it('runs and type-checks the test server examples in the docs', () => {
    const pages = ['docs/guides/testing.md', 'docs/reference/library.md']
    const page = pages.map((name) => readFileSync(join(root, name), 'utf8')).join('\n')
    const examples = [...page.matchAll(/^```ts\n([^]*?)^```$/gm)].map(([, code = '']) => code)
    expect(examples.length).toBeGreaterThan(5)
    const folder = join(project, 'page')
    mkdirSync(folder)
    copyFileSync(join(root, 'examples/hub/plenum.yaml'), join(folder, 'plenum.yaml'))
    for (const [index, code] of examples.entries()) writeFileSync(join(folder, `example-${index + 1}.test.ts`), code)
    writeFileSync(
      join(folder, 'tsconfig.json'),
      JSON.stringify({
        compilerOptions: {
          strict: true,
          module: 'nodenext',
          target: 'es2022',
          lib: ['es2023', 'esnext.disposable'],
          types: ['node'],
          typeRoots: [join(root, 'node_modules/@types')],
        },
      }),
    )
    const run = (args: readonly string[]) =>
      spawnSync(process.execPath, [...args], { cwd: folder, env, encoding: 'utf8' })
    const compiled = run([join(root, 'node_modules/typescript/bin/tsc'), '-p', folder])
    expect(compiled.status, compiled.stdout + compiled.stderr).toBe(0)
    const tests = readdirSync(folder).filter((name) => name.endsWith('.js'))
    const ran = run(['--test', ...tests])
    expect(ran.status, ran.stdout + ran.stderr).toBe(0)
    expect(ran.stdout).toContain(`pass ${examples.length}`)
  })
})
