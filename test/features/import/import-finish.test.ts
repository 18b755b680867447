/**
 * Tests a clean-up (`import finish`) that is killed partway. Running the same command again must resume it, one undo must
 * restore everything byte for byte, and no unneeded undo record may remain. Runs on a copy of examples/before-plenum
 * with an external Vault.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startTestServer, type TestServer } from '../../../src/api/testing.ts'
import { listAllSecrets } from '../../../src/vault/index.ts'
import { type Between, startBetween } from '../../support/between.helper.ts'
import { type Ran, runPlenum, startPlenum } from '../../support/plenum.helper.ts'

const root = join(import.meta.dirname, '../../..')
const work = mkdtempSync(join(tmpdir(), 'plenum-import-finish-'))
const hub = join(work, 'hub')
let server: TestServer
let between: Between
/** Called for each write to the clean-up's undo record. */
let onWrite: () => void = () => undefined

beforeAll(async () => {
  server = await startTestServer({ mount: null })
  between = await startBetween(server.address, ({ method, url }) => {
    if (method !== 'GET' && url.includes('/undo/')) onWrite()
  })
  cpSync(join(root, 'examples/before-plenum'), hub, { recursive: true })
  // Point Airflow at the hub's Vault instead of the dev server.
  const compose = join(hub, 'docker-compose.yml')
  writeFileSync(compose, readFileSync(compose, 'utf8').replace('http://vault:8200', between.address))
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `version: 1\nhub: before\nairflow: { version: "3.3", provider: "4.8" }\nenvironments:\n  dev: { vault: { address: "${between.address}" } }\nprojects: { trading: {} }\n`,
  )
})
afterAll(async () => {
  await between.close()
  await server.close()
  rmSync(work, { recursive: true, force: true })
})

const SOURCE = ['folder', '.', '--dags', 'dags']
const FINISH = ['import', 'finish', ...SOURCE]
const UNDO = ['import', 'undo']

/** Runs `plenum`. If `killAt` is set, kills the process after that many writes to the undo record. */
function plenum(args: readonly string[], killAt?: number): Promise<Ran> {
  const words = ['remove', 'import'].includes(args[0] ?? '') ? args : ['import', ...SOURCE, ...args]
  const options = {
    cwd: hub,
    env: { HOME: work, XDG_CONFIG_HOME: join(work, 'config'), VAULT_TOKEN: server.rootToken.reveal() },
  }
  const doomed = killAt === undefined ? undefined : startPlenum(words, options)
  let writes = 0
  onWrite = () => {
    writes += 1
    if (writes === killAt) doomed?.child.kill('SIGKILL')
  }
  return doomed?.ended ?? runPlenum(words, options)
}

const env = (): string => readFileSync(join(hub, '.env'), 'utf8')

interface Listed {
  readonly records: readonly { readonly id: string; readonly state: string }[]
}
const records = async (): Promise<Listed['records']> =>
  (JSON.parse((await plenum([...UNDO, 'list', '--json'])).stdout) as Listed).records

async function removalReview(): Promise<string> {
  const { stdout, stderr } = await plenum(['remove', 'warehouse', '--dry-run'])
  expect(stdout + stderr).toContain('`plenum uses warehouse`')
  return stdout + stderr
}

const SECRET = 'mft-example-55b0c1'

/**
 * Values for `killAt`. An undo record is written in this order: its single chunk, its index, and a progress step after
 * the rows are removed.
 */
const [PIECE, ROWS] = [1, 3]

describe('a clean-up', () => {
  let before = ''

  it('that is killed after removing the rows continues with the files when it is run again', async () => {
    const brought = await plenum(['--yes'])
    expect(brought.status, brought.stderr).toBe(0)
    before = env()
    expect(before).toContain(SECRET)
    expect((await plenum([...FINISH, '--yes'], ROWS)).status).toBeNull()
    expect(env()).toBe(before)
    const [interrupted] = await records()
    expect(interrupted).toMatchObject({ state: 'prepared' })

    const shown = await plenum([...FINISH, '--dry-run', '--trust'])
    expect(shown.stderr).toMatch(/^an earlier clean-up was interrupted: .*\.env.*, \d+ rows in SQLite file .*$/m)
    expect(env()).toBe(before)
    const again = await plenum([...FINISH, '--yes'])
    expect(again.status, again.stderr).toBe(0)
    // The rows were removed by the first run.
    expect(again.stderr).toMatch(/^cleaned up: (?!.* rows?$).*\.env/m)
    expect(env()).not.toContain(SECRET)
    expect(await records()).toMatchObject([{ id: interrupted?.id, state: 'done' }])
    expect(await removalReview()).not.toContain('has a row')
  })

  it('is undone by one command, which leaves no record', async () => {
    const listed = await plenum([...UNDO, 'list'])
    expect(listed.stdout).toMatch(
      /^\d{8}t\d{6}z-[0-9a-f]{8}  \d{4}-\d\d-\d\d \d\d:\d\dZ  folder \.  .*\.env.*, \d+ rows in SQLite file \S+  can be undone\n$/,
    )
    expect(`${listed.stdout}${listed.stderr}`).not.toContain(SECRET)
    const undone = await plenum([...UNDO, '--folder', '.', '--yes'])
    expect(undone.status, undone.stderr).toBe(0)
    expect(env()).toBe(before)
    expect((await plenum(['import', 'check', ...SOURCE])).status).toBe(0)
    expect(await removalReview()).toContain('has a row for warehouse')
    expect(await records()).toEqual([])
    const left = await listAllSecrets(server.client, 'secret', 'plenum', { concurrency: 2 })
    expect(left.filter((path) => path.includes('/undo/'))).toEqual([])
  })

  it('that is killed before its record is complete changes nothing, and `undo forget` removes the rest', async () => {
    expect((await plenum([...FINISH, '--yes'], PIECE)).status).toBeNull()
    expect(env()).toBe(before)
    const [pieces] = await records()
    expect(pieces).toMatchObject({ state: 'incomplete' })
    const id = pieces?.id ?? ''
    const unasked = await plenum([...UNDO, 'forget', id])
    expect([unasked.status, unasked.stderr]).toEqual([2, expect.stringContaining('pass --yes')])
    expect((await plenum([...UNDO, 'forget', id, '--dry-run', '--trust'])).stderr).toContain('would permanently delete')
    expect(await records()).toHaveLength(1)
    const forgotten = await plenum([...UNDO, 'forget', id, '--yes'])
    expect(forgotten.status, forgotten.stderr).toBe(0)
    expect(await records()).toEqual([])
    const unknown = await plenum([...UNDO, 'forget', id, '--yes'])
    expect([unknown.status, unknown.stderr]).toEqual([1, expect.stringContaining(`undo record ${id} not found`)])
  })

  it('warns about an option that only the parent command has', async () => {
    const { status, stderr } = await plenum([...UNDO, 'list', '--restored'])
    expect([status, stderr]).toEqual([
      0,
      expect.stringContaining('--restored has no effect on `plenum import undo list`'),
    ])
  })
})
