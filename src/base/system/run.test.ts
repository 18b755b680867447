import { getEventListeners } from 'node:events'
import { realpathSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, it } from 'vitest'
import { run } from './run.ts'

const env = { PATH: process.env['PATH'] }
const sh = (script, options = {}) => run('sh', ['-c', script], { env, ...options })

it('passes input, folder and only the given environment, and returns the output', async () => {
  const options = { input: 'größe\n', cwd: tmpdir(), env: { ...env, GIVEN: 'yes' } }
  expect(await sh('cat; pwd -P; echo "$GIVEN,$HOME"', options)).toMatchObject({
    failure: undefined,
    status: 0,
    stdout: `größe\n${realpathSync(tmpdir())}\nyes,\n`,
  })
})

it('passes arguments without a shell', async () => {
  expect((await run('printf', ['%s', '$PATH; *'], { env })).stdout).toBe('$PATH; *')
})

it('captures stderr only on request, and never quotes it in the failure', async () => {
  const script = 'echo canary >&2; exit 3'
  expect(await sh(script)).toMatchObject({ failure: 'exited with status 3', status: 3, stderr: '' })
  expect(await sh(script, { stderr: 'pipe' })).toMatchObject({ failure: 'exited with status 3', stderr: 'canary\n' })
})

it('reports the signal that killed a program', async () => {
  expect(await sh('kill -TERM $$')).toMatchObject({ failure: 'exited with SIGTERM', status: null, signal: 'SIGTERM' })
})

it.each([undefined, 'input'])('reports a missing program (input: %s)', async (input) => {
  expect(await run('plenum-no-such-program', [], { env, input })).toMatchObject({
    failure: 'could not be started (ENOENT)',
    startError: { code: 'ENOENT' },
    status: null,
  })
})

it('lets a program exit without reading its input', async () => {
  expect((await sh('exit 0', { input: 'x'.repeat(2 ** 22) })).failure).toBeUndefined()
})

it('stops a program at the timeout', async () => {
  expect(await sh('exec sleep 60', { timeoutMs: 100 })).toMatchObject({ failure: 'timed out', signal: 'SIGTERM' })
})

it('lets a stopped program clean up, and kills one that ignores SIGTERM', async () => {
  // The output exceeds the limit only after the trap is set.
  const [polite, deaf] = await Promise.all([
    sh('trap "exit 7" TERM; echo ready; while :; do sleep 0.05; done', { maxBytes: 1 }),
    sh('trap "" TERM; echo ready; exec sleep 60', { maxBytes: 1 }),
  ])
  expect([polite.status, deaf.signal]).toEqual([7, 'SIGKILL'])
})

it('returns at the timeout when a child of the program keeps the output open', async () => {
  // The child exits on its first write after the pipe has closed.
  const result = await sh('(while echo; do sleep 0.05; done) &', { timeoutMs: 100 })
  expect(result.failure).toBe('timed out')
})

it('allows output up to the limit, and kills a program that prints more', async () => {
  expect(await sh('printf 1234', { maxBytes: 4 })).toMatchObject({ failure: undefined, stdout: '1234' })
  expect((await sh('printf 12345', { maxBytes: 4 })).failure).toBe('produced too much output')
  expect((await sh('exec yes', { maxBytes: 4 })).failure).toBe('produced too much output')
  expect((await sh('exec yes >&2', { maxBytes: 4, stderr: 'pipe' })).failure).toBe('produced too much output')
})

it('kills the program on abort, and rejects with the reason', async () => {
  const controller = new AbortController()
  const running = sh('exec sleep 60', { signal: controller.signal })
  controller.abort(new Error('interrupted'))
  await expect(running).rejects.toThrow('interrupted')
  await expect(sh('exec sleep 60', { signal: controller.signal })).rejects.toThrow('interrupted')
  expect(getEventListeners(controller.signal, 'abort')).toEqual([])
})
