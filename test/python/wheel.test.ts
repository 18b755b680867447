/** Builds the wheel, installs it, and uses it with only Node on the PATH. The folder's name contains a space. */
import { execFile } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { runUv } from '../../scripts/python.mjs'
import { installWheel } from '../../scripts/wheel.mjs'
import { programsOnPath } from '../../src/base/system/programs.ts'
import { readContents, RUNTIME } from '../../src/cli/bundle.ts'
import { silent } from '../../src/core/runtime/observer.ts'
import { openHub } from '../../src/core/runtime/open-hub.ts'
import { commandOf } from '../../src/core/schedule/unit-command.ts'
import { findBrokenUnits } from '../../src/features/monitor/broken-units.ts'

const root = join(import.meta.dirname, '../..')
const read = (...path) => readFileSync(join(...path), 'utf8')
const work = mkdtempSync(join(tmpdir(), 'plenum wheel '))
const [hub, bin, nodeBin] = ['hub', 'bin', 'node'].map((name) => join(work, name))
let installed

async function sh(script, more = {}) {
  const env = { PATH: `${bin}:${nodeBin}`, HOME: work, ...more }
  return (await promisify(execFile)('/bin/sh', ['-ec', script], { cwd: hub, env })).stdout
}
const described = async (env) => JSON.parse(await sh('plenum --version --json', env))

beforeAll(async () => {
  installed = await installWheel(work, { pipArgs: ['--constraints', 'python/requirements-dev.txt', 'pytest'] })
  for (const folder of [hub, bin, nodeBin]) mkdirSync(folder)
  symlinkSync(process.execPath, join(nodeBin, 'node'))
  symlinkSync(installed.program, join(bin, 'plenum'))
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `version: 1
hub: quay
airflow: { version: "3.4", provider: "4.8" }
environments:
  dev: { vault: embedded }
  prod: { vault: { address: "https://127.0.0.1:1" } }
projects:
  cranes:
    variables: { zone: north }
    secrets:
      api: { key: { generate: { length: 32 } } }
`,
  )
}, 900_000)
afterAll(() => rmSync(work, { recursive: true, force: true }))

it('runs on the Node on the PATH, and has bytecode for it', async () => {
  const { version } = JSON.parse(read(root, 'package.json'))
  const { folder, ...rest } = await described()
  expect(rest).toMatchObject({ version, node: process.versions.node, commit: read(root, 'dist/commit') || null })
  expect(await sh('plenum --version')).toBe(`${version}\n`)
  const bytes = readFileSync(join(folder, 'dist/cli/plenum.bundle'))
  expect(readContents((start, end) => bytes.subarray(start, end)).runtime).toBe(RUNTIME)
})

it('says in one sentence how to get Node, if it is missing or too old', async () => {
  const refusal = (found) => ({
    code: 1,
    stderr: expect.stringMatching(`^Plenum needs Node 26 or newer on the PATH \\(.*${found}\\): get it from \\S+\n$`),
  })
  await expect(described({ PATH: bin })).rejects.toMatchObject(refusal('No such file or directory'))
  const older = `--import="data:text/javascript,Object.defineProperty(process.versions,'node',{value:'24.19.0'})"`
  await expect(described({ NODE_OPTIONS: older })).rejects.toMatchObject(refusal(' is 24.19.0'))
})

it('is not built with a Node that is too old', async () => {
  const old = join(work, 'old')
  mkdirSync(old)
  writeFileSync(join(old, 'node'), '#!/bin/sh\necho v22.1.0\n', { mode: 0o755 })
  const built = runUv(['build', '--wheel', '--out-dir', old], { PATH: `${old}:${process.env['PATH']}` })
  await expect(built).rejects.toThrow(/Plenum needs Node 26 or newer and npm on the PATH \(.*node is 22\.1\.0\)/)
})

it('has a tag that names the newest glibc that its binaries need', async ({ skip }) => {
  skip(process.platform !== 'linux', 'needs Linux')
  const { folder } = await described()
  const binaries = readdirSync(folder, { recursive: true }).filter((name) => name.endsWith('.node'))
  const needed = binaries.flatMap((name) => read(folder, name).match(/(?<=GLIBC_2\.)\d+/g)).map(Number)
  expect(basename(installed.wheel)).toContain(`-manylinux_2_${Math.max(...needed)}_`)
})

it('can load every dependency', async () => {
  const { dependencies, optionalDependencies } = JSON.parse(read(root, 'package.json'))
  const names = ['reflect-metadata', ...Object.keys({ ...dependencies, ...optionalDependencies })]
  const script = `for (const name of ${JSON.stringify(names)}) await import(name); console.log('loaded')`
  const { folder } = await described()
  const env = { folder, script, node: process.execPath }
  expect(await sh('cd "$folder"; "$node" --input-type=module -e "$script"', env)).toBe('loaded\n')
})

it("serves a hub in the background, and passes on a program's input and exit status", async () => {
  await sh('plenum up --detach --port 0 --yes')
  onTestFinished(() => sh('plenum down'))
  const program = `echo typed | plenum exec -- /bin/sh -c 'read line; echo "$line" \${#API_KEY} $PLENUM_LAUNCHER; exit 7'`
  await expect(sh(program)).rejects.toMatchObject({ code: 7, stdout: 'typed 32\n' })
})

it('writes timers that start its script, and `status` wants its Python and Node', async () => {
  await sh('plenum rotate --due --schedule systemd')
  const name = readdirSync(join(hub, 'schedule')).find((one) => one.endsWith('.service'))
  const { words, path } = commandOf(read(hub, 'schedule', name))
  expect(words.slice(0, 2)).toEqual([join(bin, 'plenum'), 'rotate'])
  expect(await described({ PATH: path })).toMatchObject({ node: process.versions.node })

  const units = join(work, 'units')
  mkdirSync(units)
  writeFileSync(join(units, name), `WorkingDirectory=/\nEnvironment="PATH=${units}"\nExecStart=/usr/bin/env plenum\n`)
  const findings = (script) => {
    writeFileSync(join(units, 'plenum'), script)
    return JSON.stringify(findBrokenUnits(openHub({ hub, environment: 'dev' }, silent, 'unchecked'), [units]))
  }
  const script = read(installed.program)
  expect(findings(script)).toContain('`node` is not on its PATH')
  symlinkSync(process.execPath, join(units, 'node'))
  expect(findings(script)).toBe('[]')
  expect(findings(script.replace('/venv/', '/gone/'))).toMatch(/gone\/bin\/python\S* no longer exists/)
  expect(findings('#!/gone/python\nfrom plenum_cli import main\n')).toContain('/gone/python no longer exists')
})

it('brings the pytest plugin, which survives the removal of the package pytest-plenum', async () => {
  writeFileSync(join(hub, 'test_hub.py'), 'def test_it(plenum_hub):\n    assert plenum_hub.address\n')
  const pytest = () => sh('"$venv/bin/pytest" -p no:cacheprovider', { venv: installed.venv, PATH: nodeBin })
  await runUv(['pip', 'install', '--python', installed.venv, './python'])
  expect(await pytest()).toContain('1 passed')
  await runUv(['pip', 'uninstall', '--python', installed.venv, 'pytest-plenum'])
  expect(await pytest()).toContain('1 passed')
})

it("runs in a generated pipeline, also without this platform's binaries", async ({ skip }) => {
  skip(programsOnPath('unzip', process.env).length === 0, 'unzip is not installed')
  const env = { PATH: [bin, dirname(process.execPath), process.env['PATH']].join(':') }
  const generate = () => sh('git init -q; plenum ci gitlab -e prod --repository acme/hub', env)
  await expect(generate()).rejects.toThrow('has no vendor/plenum_cli-*.whl')
  cpSync(installed.wheel, join(hub, 'vendor', basename(installed.wheel)))
  await generate()
  await sh('git add -A; git -c user.name=a -c user.email=a@example.com commit -qm hub', env)
  const [check] = Object.values(parse(read(hub, parse(read(hub, '.gitlab-ci.yml')).include[0].local)))
  const job = ['exec 2>&1', ...check.before_script, "find node_modules -name '*.node' -delete", ...check.script]
  const run = () => sh(job.join('\n'), { ...env, CI_MERGE_REQUEST_DIFF_BASE_SHA: 'HEAD' })
  expect(await run()).toContain('no changes found')

  writeFileSync(join(hub, 'vendor/plenum_cli-9.whl'), '')
  await expect(generate()).rejects.toThrow('2 files match')
  await expect(run()).rejects.toMatchObject({ stdout: expect.stringContaining('plenum_cli-9.whl') })
})
