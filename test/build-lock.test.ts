import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, it, onTestFinished } from 'vitest'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'plenum-build-lock-'))
  return () => rmSync(folder, { recursive: true })
})

function startBuild(work: string) {
  const program = `
    import fs from 'node:fs'
    import { pause, withBuildLock } from ${JSON.stringify(new URL('../scripts/build-lock.mjs', import.meta.url))}
    withBuildLock('.', () => { ${work} })`
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { cwd: folder })
  onTestFinished(() => void child.kill('SIGKILL'))
  return { child, status: once(child, 'exit').then(([status]) => status) }
}

it('runs builds that start together one after another', async () => {
  const work = "fs.appendFileSync('log', '('); pause(150); fs.appendFileSync('log', ')')"
  expect(await Promise.all([1, 2, 3, 4].map(() => startBuild(work).status))).toEqual([0, 0, 0, 0])
  expect(readFileSync(join(folder, 'log'), 'utf8')).toBe('()()()()')
})

it('names the build that it waits for, and continues when that one is killed', async () => {
  const first = startBuild("fs.writeSync(1, 'started'); pause(60_000)")
  await once(first.child.stdout, 'data')
  const second = startBuild('')
  expect(String(await once(second.child.stderr, 'data'))).toContain(String(first.child.pid))
  first.child.kill('SIGKILL')
  expect(await second.status).toBe(0)
})

it('releases the lock when a build fails', async () => {
  expect(await startBuild('process.exit(1)').status).toBe(1)
  expect(readdirSync(folder)).toEqual([])
})

it('ignores an old claim whose process ID was reused', async () => {
  writeFileSync(join(folder, String(process.pid)), '')
  utimesSync(join(folder, String(process.pid)), 0, 0)
  expect(await startBuild('').status).toBe(0)
})
