/** Restores the embedded store on a machine that has only a clone, the backups and their private key. */
import { chmodSync, copyFileSync, cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { findStablePorts } from '../../../src/core/runtime/embedded/ports.ts'
import { expectRefusal, newPlace, type Place, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const SAMPLES = join(import.meta.dirname, '../../older-hubs/backups')
const GUIDE = readFileSync(join(import.meta.dirname, '../../../docs/operate/backup.md'), 'utf8')

async function ok(place: Place, line: string, input?: string): Promise<string> {
  const { status, stdout, stderr } = await plenum(place, line.split(' '), { input })
  expect(status, `${line}: ${stderr}`).toBe(0)
  return stdout.trim()
}

it("follows the guide's steps", async () => {
  const [old, fresh] = [newPlace(), newPlace()]
  onTestFinished(() => ok(fresh, 'down'))
  await ok(old, 'add variable region --yes', 'planted-north')
  await ok(old, `up --detach --port ${await findStablePorts(1)}`)
  await ok(old, 'down')
  await ok(old, `backup --to ${old.home}/backups --new-key ${old.home}/backup.key`)
  copyFileSync(join(old.hub, 'plenum.yaml'), join(fresh.hub, 'plenum.yaml'))

  const [restore, up] = /## Restore a laptop[^]*?```sh\n([^`]+)/.exec(GUIDE)[1].match(/(?<=^plenum ).*/gm)
  await ok(fresh, `${restore.replaceAll(/\/media|~/g, old.home)} --yes`)
  await ok(fresh, up)
  expect(await ok(fresh, 'show region --reveal')).toBe('planted-north')
  await ok(fresh, 'verify')
})

it.each([1, 2])('opens a stored backup of format %i', async (version) => {
  const place = newPlace()
  cpSync(SAMPLES, place.hub, { recursive: true })
  chmodSync(join(place.hub, 'unseal-key.json'), 0o600)
  const restore = `backup restore --from ${version} --identity backup.key --yes`
  if (version === 1) expectRefusal(await plenum(place, [...restore.split(' '), '-q']), { message: /key-file-missing/ })
  await ok(place, version === 1 ? `${restore} --seal unseal-key.json` : restore)
  expect(await ok(place, 'show region --reveal')).toBe('north')
})
