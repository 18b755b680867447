/** Runs commands while `process.platform` says Windows. */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { PassThrough } from 'node:stream'
import { expect, it } from 'vitest'
import { run } from '../../src/cli/run.ts'
import { newPlace, type Place, usePlaces } from '../support/hub-place.helper.ts'

usePlaces()

async function onWindows({ hub, home }: Place, line: string): Promise<{ status: number; stderr: string }> {
  const io = {
    env: { HOME: home },
    stdin: new PassThrough().end('x'),
    stdout: new PassThrough(),
    stderr: new PassThrough(),
  }
  const { platform } = process
  Object.defineProperty(process, 'platform', { value: 'win32' })
  try {
    const status = await run(['--hub', hub, ...line.split(' ').map((word) => word.replace('~', home))], io)
    return { status, stderr: String(io.stderr.read() ?? '') }
  } finally {
    Object.defineProperty(process, 'platform', { value: platform })
  }
}

it.each([
  'up',
  'up --detach',
  'apply --yes',
  'run -- true',
  'backup --to ~/backups --new-key ~/key',
  'backup restore --from ~/backups',
  'cluster up',
])('`%s` says to use WSL, and changes nothing', async (line) => {
  const place = newPlace()
  const state = () => [
    readFileSync(join(place.hub, 'plenum.yaml'), 'utf8'),
    readdirSync(dirname(place.hub), { recursive: true }).filter((path) => !path.includes('.cache')),
  ]
  const before = state()
  expect(await onWindows(place, line)).toEqual({
    status: 1,
    stderr: expect.stringMatching(/WSL +\[windows-unsupported/),
  })
  expect(state()).toEqual(before)
})

it('still plans', async () => {
  expect(await onWindows(newPlace(), 'plan')).toMatchObject({ status: 0 })
})
