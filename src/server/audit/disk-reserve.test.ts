import { describe, expect, it } from 'vitest'
import { BALLAST_PIECE, type BallastFile, createBallast } from './ballast.ts'
import { createDiskReserve, createDiskReserves, type Notice } from './disk-reserve.ts'

const MIB = 1024 ** 2

function plant(frees: (number | Error)[]) {
  const clock = { now: 0 }
  const told: string[] = []
  let looks = 0
  const { look } = createDiskReserve('/log', {
    bytes: 64 * MIB,
    now: () => clock.now,
    report: ({ text }) => told.push(text),
    free: () => {
      const free = frees[Math.min(looks, frees.length - 1)] ?? 0
      looks += 1
      if (free instanceof Error) throw free
      return free
    },
  })
  return { clock, told, look, looks: () => looks }
}

describe('the disk reserve', () => {
  it('reports once when free space drops below the reserve, and once when it recovers', () => {
    const { clock, told, look } = plant([64, 63, 10, 64, 65, 1].map((mebibytes) => mebibytes * MIB))
    for (; clock.now < 6000; clock.now += 1000) look()
    expect(told).toEqual([
      'only 63.0 MiB free on the disk for the audit logs in /log: free up space, because the server rejects every request when the disk is full',
      'disk space has recovered: 64.0 MiB free on the disk for the audit logs in /log',
      'only 1.0 MiB free on the disk for the audit logs in /log: free up space, because the server rejects every request when the disk is full',
    ])
  })

  it('checks at most once a second, and keeps checking when the clock is set back', () => {
    const { clock, look, looks } = plant([100 * MIB])
    for (const time of [5000, 5001, 5999, 6000, 1000, 1001]) {
      clock.now = time
      look()
    }
    expect(looks()).toBe(3)
  })

  it('reports that free space cannot be checked, and does not throw', () => {
    const { clock, told, look } = plant([new Error('ENOSYS'), new Error('ENOSYS'), 100 * MIB])
    for (; clock.now < 3000; clock.now += 1000) look()
    expect(told).toEqual([
      'cannot check the free disk space for the audit logs in /log: ENOSYS',
      'disk space has recovered: 100.0 MiB free on the disk for the audit logs in /log',
    ])
  })

  it('queries the file system by default', () => {
    const told: string[] = []
    createDiskReserve(import.meta.dirname, {
      bytes: Number.MAX_SAFE_INTEGER,
      now: () => 0,
      report: ({ text }) => told.push(text),
    }).look()
    expect(told).toEqual([expect.stringMatching(/^only \d+\.\d MiB free/)])
  })
})

/** Simulates a disk of `pieces` ballast pieces, shared by a log, a reserve and other programs. */
function disk(pieces: number, reserved: number) {
  const clock = { now: 0 }
  const told: Notice[] = []
  let others = 0
  let log = 0
  let size = 0
  let there = false
  const free = (): number => pieces * BALLAST_PIECE - others - log - size
  const noRoom = (): Error => Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
  const file: BallastFile = {
    size: () => size,
    append(bytes) {
      if (bytes > free()) return Promise.reject(noRoom())
      size += bytes
      there = true
      return Promise.resolve()
    },
    flush: () => Promise.resolve(),
    truncate(to) {
      size = to
    },
    remove() {
      size = 0
      there = false
    },
  }
  const reserve = createDiskReserve('/log', {
    bytes: reserved * BALLAST_PIECE,
    now: () => clock.now,
    report: (notice) => told.push(notice),
    free,
    hold: (_, bytes) => createBallast(file, bytes),
  })
  return {
    told,
    file,
    reserve,
    there: () => there,
    texts: () => told.splice(0).map(({ severity, text }) => `${severity}: ${text}`),
    fill: () => {
      others += free()
    },
    empty: () => {
      others = 0
    },
    write(bytes: number) {
      reserve.giveWay(() => {
        if (bytes > free()) throw noRoom()
        log += bytes
      })
    },
    /** Advances the clock by a second, checks the disk, and waits for the resulting work to finish. */
    async look() {
      clock.now += 1000
      reserve.look()
      for (let turn = 0; turn < 200; turn += 1) await Promise.resolve()
    },
  }
}

describe('reserved disk space', () => {
  it('is allocated while space is free, and released piece by piece on a full disk', async () => {
    const { reserve, look, fill, write, texts, file } = disk(40, 8)
    await look()
    expect(reserve.room()).toEqual({
      free: 32 * BALLAST_PIECE,
      reserve: 8 * BALLAST_PIECE,
      held: 8 * BALLAST_PIECE,
    })
    fill()
    write(10)
    expect(file.size()).toBe(7 * BALLAST_PIECE)
    write(10)
    // The first released piece is not used up yet.
    expect(file.size()).toBe(7 * BALLAST_PIECE)
    expect(texts()).toEqual([expect.stringMatching(/^error: the disk .* is full, .* reserved space \(1\.8 MiB left\)/)])
    write(3 * BALLAST_PIECE)
    expect(file.size()).toBe(4 * BALLAST_PIECE)
    expect(texts()).toEqual([])
  })

  it('is not released to other programs that fill the disk, and writes fail once it is used up', async () => {
    const { look, fill, write, file } = disk(40, 8)
    await look()
    for (let round = 1; round <= 8; round += 1) {
      fill()
      write(100)
      expect(file.size()).toBe((8 - round) * BALLAST_PIECE)
    }
    fill()
    expect(() => write(100)).toThrow('no space left on device')
  })

  it('is allocated again once twice its size is free, and this is reported', async () => {
    const { look, fill, empty, write, texts, file } = disk(40, 8)
    await look()
    fill()
    write(100)
    await look()
    expect(texts()).toEqual([expect.stringContaining('is full'), expect.stringMatching(/^warn: only 0\.2 MiB free/)])
    empty()
    await look()
    expect(file.size()).toBe(8 * BALLAST_PIECE)
    expect(texts()).toEqual([
      expect.stringContaining('disk space has recovered'),
      expect.stringMatching(/^info: .*has been restored$/),
    ])
  })

  it('is not allocated if that would itself cause low disk space', async () => {
    const { look, there, texts } = disk(15, 8)
    await look()
    expect([there(), texts()]).toEqual([false, []])
  })

  it('is skipped if it cannot be allocated, and the cause is reported', async () => {
    const told: string[] = []
    const reserve = createDiskReserve('/log', {
      bytes: 8 * BALLAST_PIECE,
      now: () => 0,
      report: ({ severity, text }) => told.push(`${severity}: ${text}`),
      free: () => 100 * BALLAST_PIECE,
      hold: (_, bytes) =>
        createBallast(
          {
            size: () => 0,
            append: () => Promise.reject(new Error('EACCES')),
            flush: () => Promise.resolve(),
            truncate: () => undefined,
            remove: () => undefined,
          },
          bytes,
        ),
    })
    reserve.look()
    await new Promise(setImmediate)
    expect(told).toEqual(['error: cannot reserve disk space for the audit logs in /log: EACCES'])
    expect(() =>
      reserve.giveWay(() => {
        throw Object.assign(new Error('full'), { code: 'ENOSPC' })
      }),
    ).toThrow('full')
  })

  it('is not used for errors other than a full disk, which are rethrown immediately', () => {
    const { reserve } = disk(40, 8)
    let tries = 0
    expect(() =>
      reserve.giveWay(() => {
        tries += 1
        throw Object.assign(new Error('EIO'), { code: 'EIO' })
      }),
    ).toThrow('EIO')
    expect(tries).toBe(1)
  })
})

it('shares one reserve between all logs in a folder, and removes it with the last log', () => {
  const removed: string[] = []
  const reserves = createDiskReserves({
    bytes: 1,
    now: () => 0,
    report: () => undefined,
    hold: (folder) => ({
      held: () => 0,
      release: () => false,
      grow: () => Promise.resolve(false),
      close: () => undefined,
      remove: () => removed.push(folder),
    }),
  })
  expect(reserves.of('/a')).toBe(reserves.of('/a'))
  expect(reserves.of('/b')).not.toBe(reserves.of('/a'))
  reserves.keepOnly(new Set(['/b']))
  expect(removed).toEqual(['/a'])
})
