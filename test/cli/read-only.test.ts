/**
 * Commands that only look, such as dry runs, must leave no store, key or log behind, need no port, and change none of
 * the files that are there.
 */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { goodPlace, newPlace, type Place, plenum, useGoodPlace, work } from '../support/hub-place.helper.ts'
import { endWriters, sqliteTables } from '../support/airflow-edits.helper.ts'

useGoodPlace()

/** Another program that listens on the port `taken`. */
let other: Server
let taken: string
beforeAll(async () => {
  other = createServer()
  await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve))
  taken = String((other.address() as AddressInfo).port)
})
afterAll(async () => {
  endWriters()
  await new Promise((resolve) => other.close(resolve))
})

/** Every file of the hub and of its user's home. */
function filesOf({ hub }: Place): Map<string, string> {
  const folder = dirname(hub)
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  return new Map(
    files.map(({ parentPath, name }) => [join(parentPath, name), readFileSync(join(parentPath, name), 'base64')]),
  )
}

const LOOKS: readonly (readonly [string, readonly string[], RegExp])[] = [
  ['import --dry-run', ['import', 'env-file', '.env', '--dry-run'], /nothing was changed/],
  ['import --check', ['import', 'env-file', '.env', '--check'], /no credentials for role/],
  ['import --undo --list', ['import', 'env-file', '.env', '--undo', '--list'], /plenum/],
]

describe('where there is no store', () => {
  it.each(LOOKS)('%s makes none', async (_, args, said) => {
    const place = newPlace()
    const before = filesOf(place)
    expect((await plenum(place, [...args, '--port', taken])).stderr).toMatch(said)
    expect(filesOf(place)).toEqual(before)
    expect(existsSync(place.run)).toBe(false)
  })

  it('sync --dry-run makes none', async () => {
    const place = newPlace()
    const { options } = await sqliteTables(work)
    const before = filesOf(place)
    const ran = await plenum(place, ['sync', ...options, '--dry-run', '--port', taken])
    // Vault has nothing yet that sync could follow.
    expect([ran.status, ran.stderr]).toEqual([
      1,
      expect.stringContaining('run `plenum apply` to create the KV version 2 mount'),
    ])
    expect(filesOf(place)).toEqual(before)
  })

  it('import --dry-run writes no plenum.yaml either', async () => {
    const place = newPlace()
    rmSync(join(place.hub, 'plenum.yaml'))
    const { status, stdout } = await plenum(place, ['import', 'env-file', '.env', '--dry-run', '--port', taken])
    expect([status, readdirSync(place.hub)]).toEqual([0, ['.env']])
    expect(stdout).toMatch(/\d+ to add/)
  })
})

describe('a store whose server does not run', () => {
  it('is read, and its audit log is all that grows', async () => {
    const place = goodPlace()
    const port = ['--port', '0']
    expect((await plenum(place, ['import', 'env-file', '.env', '--project', 'trading', '--yes', ...port])).status).toBe(
      0,
    )
    const before = filesOf(place)
    const look = (...args: string[]) =>
      plenum(place, ['import', 'env-file', '.env', '--project', 'trading', '--port', taken, ...args])
    expect(await look('--dry-run', '-q')).toEqual({
      status: 0,
      stdout: expect.stringMatching(/^no changes/),
      stderr: '',
    })
    // Prints the result, not what would be brought in.
    const arrived = '1 of 1 entry read back from Vault, identical to the source\n'
    expect(await look('--check')).toEqual({ status: 0, stdout: '', stderr: arrived })
    const after = filesOf(place)
    const changed = [...after].flatMap(([path, text]) => (before.get(path) === text ? [] : [path]))
    expect(changed).toEqual([join(place.run, 'audit.log')])
    expect(after.size).toBe(before.size)
    writeFileSync(join(place.hub, '.env'), 'TRADING_KEY=planted-other\n')
    const differs = await look('--check')
    expect([differs.status, differs.stderr]).toEqual([
      1,
      expect.stringMatching(/^x secret +trading\/env +differs from the source: TRADING_KEY$/m),
    ])
    expect(differs.stderr).not.toMatch(/to import|planted/)
  })
})
