/** Read-only commands, such as dry runs, must not create a store, key or log, need a port, or change existing files. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { goodPlace, newPlace, type Place, plenum, useGoodPlace } from '../support/hub-place.helper.ts'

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
  await new Promise((resolve) => other.close(resolve))
})

/** Returns the contents of every file in the hub and in its user's home folder, by path. */
function filesOf({ hub }: Place): Map<string, string> {
  const folder = dirname(hub)
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
  return new Map(
    files.map(({ parentPath, name }) => [join(parentPath, name), readFileSync(join(parentPath, name), 'base64')]),
  )
}

const LOOKS: readonly (readonly [string, readonly string[], RegExp])[] = [
  ['import --dry-run', ['import', 'env-file', '.env', '--dry-run'], /nothing was changed/],
  ['import check', ['import', 'check', 'env-file', '.env'], /no credentials for role/],
  ['import undo list', ['import', 'undo', 'list'], /plenum/],
]

describe('without a store', () => {
  it.each(LOOKS)('%s does not create one', async (_, args, said) => {
    const place = newPlace()
    const before = filesOf(place)
    expect((await plenum(place, [...args, '--port', taken])).stderr).toMatch(said)
    expect(filesOf(place)).toEqual(before)
    expect(existsSync(place.run)).toBe(false)
  })

  it('import --dry-run writes no plenum.yaml either', async () => {
    const place = newPlace()
    rmSync(join(place.hub, 'plenum.yaml'))
    const { status, stdout } = await plenum(place, ['import', 'env-file', '.env', '--dry-run', '--port', taken])
    expect([status, readdirSync(place.hub)]).toEqual([0, ['.env']])
    expect(stdout).toMatch(/\d+ to add/)
  })
})

describe('a store whose server is not running', () => {
  it('can be read, and only its audit log changes', async () => {
    const place = goodPlace()
    const port = ['--port', '0']
    expect((await plenum(place, ['import', 'env-file', '.env', '--project', 'trading', '--yes', ...port])).status).toBe(
      0,
    )
    const before = filesOf(place)
    const look = (...args: string[]) =>
      plenum(place, ['import', ...args, '.env', '--project', 'trading', '--port', taken])
    expect(await look('env-file', '--dry-run', '-q')).toEqual({
      status: 0,
      stdout: expect.stringMatching(/^no changes/),
      stderr: '',
    })
    // `import check` prints the result of the comparison, not the import plan.
    const arrived = '1 of 1 entry read back from Vault, identical to the source\n'
    expect(await look('check', 'env-file')).toEqual({ status: 0, stdout: '', stderr: arrived })
    const after = filesOf(place)
    const changed = [...after].flatMap(([path, text]) => (before.get(path) === text ? [] : [path]))
    expect(changed).toEqual([join(place.data, 'audit.log')])
    expect(after.size).toBe(before.size)
    writeFileSync(join(place.hub, '.env'), 'TRADING_KEY=planted-other\n')
    const differs = await look('check', 'env-file')
    expect([differs.status, differs.stderr]).toEqual([
      1,
      expect.stringMatching(/^x secret +trading\/env +differs from the source: TRADING_KEY$/m),
    ])
    expect(differs.stderr).not.toMatch(/to import|planted/)
  })
})
