/**
 * Tests the built `plenum` when the user lacks a permission or the disk is full. It must fail, say what to do, and lose
 * no data.
 */
import { spawnSync } from 'node:child_process'
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import {
  type Place,
  expectRefusal,
  goodPlace,
  keyFile,
  newPlace,
  plenum,
  UP,
  useGoodPlace,
  work,
} from '../support/hub-place.helper.ts'
import { PLENUM_MAIN } from '../support/plenum.helper.ts'

useGoodPlace()

const OTHER_USER = 65_533

/** Returns the reason commands cannot be run as a non-root user here, or `undefined` if they can. */
function whyNoOtherUser(): string | undefined {
  if (process.getuid?.() !== 0) return 'needs root, to become another user'
  const tried = spawnSync('setpriv', [
    `--reuid=${OTHER_USER}`,
    '--clear-groups',
    process.execPath,
    PLENUM_MAIN,
    '--version',
  ])
  return tried.status === 0 ? undefined : 'needs setpriv, and a folder that other users may enter'
}

describe('fails cleanly when the user may not', () => {
  const why = whyNoOtherUser()

  it.for<{ name: string; args?: readonly string[]; forbid: (place: Place) => void; message: RegExp }>([
    {
      name: 'write to the hub’s folder',
      forbid: ({ hub, run }) => {
        rmSync(run, { recursive: true })
        chownSync(hub, 0, 0)
      },
      message: /EACCES: permission denied, mkdir '.*\.plenum'  \[system\]\n +check the path's owner/,
    },
    {
      name: 'read plenum.yaml',
      args: ['plan'],
      forbid: ({ hub }) => {
        chownSync(join(hub, 'plenum.yaml'), 0, 0)
        chmodSync(join(hub, 'plenum.yaml'), 0o600)
      },
      message: /cannot read .*plenum\.yaml: EACCES.*\n +check the path's owner/,
    },
    {
      name: 'use a .plenum owned by another user',
      forbid: ({ run }) => chownSync(run, 0, 0),
      message: /EPERM: operation not permitted, chmod '.*\.plenum'  \[system\]\n +check the path's owner/,
    },
    {
      name: 'write the audit file',
      forbid: ({ data }) => chownSync(join(data, 'audit.log'), 0, 0),
      message: /cannot open the audit log .*EACCES.*\n +check that .*the server rejects requests that it cannot audit/,
    },
    {
      name: 'open the store',
      forbid: ({ vault }) => chownSync(join(vault, 'data.mdb'), 0, 0),
      message: /cannot open the store .*: .*owned by the current user/,
    },
    {
      name: 'read the key',
      forbid: (place) => chownSync(keyFile(place), 0, 0),
      message: /cannot read the key file .*EACCES.*\n +check the key file's owner/,
    },
    {
      name: 'write a new key',
      forbid: ({ vault, unseal }) => {
        rmSync(vault, { recursive: true })
        chownSync(unseal, 0, 0)
      },
      message: /cannot write the key file .*EACCES.*\n +check the owner of the key file's folder/,
    },
  ])('$name', async ({ args = UP, forbid, message }, { skip }) => {
    if (why !== undefined) skip(why)
    const place = goodPlace()
    for (const name of readdirSync(dirname(place.hub), { recursive: true, encoding: 'utf8' })) {
      chownSync(join(dirname(place.hub), name), OTHER_USER, OTHER_USER)
    }
    forbid(place)
    const files = () => readdirSync(dirname(place.hub), { recursive: true }).length
    const before = files()
    expectRefusal(await plenum(place, args, { uid: OTHER_USER }), { message })
    // A new store may already have created its folder and the file that identifies its owner, but nothing else.
    expect(files() - before).toBeLessThan(8)
    expect(existsSync(join(place.data, 'server.json'))).toBe(false)
  })
})

describe('a full disk', () => {
  const disk = join(work, 'disk')
  const KIB = 1024
  const fill = (kib: number): void => {
    try {
      writeFileSync(join(disk, 'ballast'), Buffer.alloc(kib * KIB))
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'ENOSPC')) throw error
    }
  }
  const free = (): void => rmSync(join(disk, 'ballast'), { force: true })

  /** Mounts a small disk to fill. Returns the reason if that is not possible, and `undefined` on success. */
  function mountDisk(): string | undefined {
    mkdirSync(disk, { recursive: true })
    if (process.platform !== 'linux' || process.getuid?.() !== 0) return 'needs root on Linux, to mount a small disk'
    const { status } = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=2m', 'plenum-test', disk])
    return status === 0 ? undefined : 'needs the right to mount a small disk'
  }

  let why: string | undefined
  beforeAll(() => {
    why = mountDisk()
  })
  afterAll(() => {
    if (why !== undefined) return
    const { status, stderr } = spawnSync('umount', [disk], { encoding: 'utf8' })
    // Later test files share `work`, and could not delete it with the disk attached.
    if (status !== 0) spawnSync('umount', ['--lazy', disk])
    expect(status, `files are still open after \`plenum down\`: ${stderr}`).toBe(0)
  })

  it.for([2044, 2000, 1700, 1450])(
    'with %i of 2048 KiB used: fails to start, and starts once space is freed',
    async (kib, { skip }) => {
      if (why !== undefined) skip(why)
      const place = newPlace(disk)
      fill(kib)
      expectRefusal(await plenum(place, [...UP, '--detach']), { message: /no space left/ })
      free()
      expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0, stderr: '' })
      expect((await plenum(place, ['plan'])).stdout).toMatch(/^no changes/)
      expect((await plenum(place, ['down', '-q'])).status).toBe(0)
      rmSync(dirname(place.hub), { recursive: true })
    },
  )

  it('while the server runs: requests fail, but the server stays up and recovers once space is freed', async ({
    skip,
  }) => {
    if (why !== undefined) skip(why)
    const place = newPlace(disk)
    expect((await plenum(place, [...UP, '--detach'])).status).toBe(0)
    try {
      fill(4000)
      for (let n = 0; n < 3; n += 1) {
        const { status, stderr } = await plenum(place, ['plan'])
        expect([status, stderr]).toEqual([1, expect.stringMatching(/500 internal error.*\n +.*server\.log/)])
      }
      free()
      expect((await plenum(place, ['plan'])).stdout).toMatch(/^no changes/)
    } finally {
      free()
      expect((await plenum(place, ['down', '-q'])).status).toBe(0)
    }
  })
})
