/**
 * Tests `plenum import vault --with-versions` from one server to another. Every version must be imported once, oldest
 * first, along with the entry's custom metadata. This must also hold when the command is killed after any of its writes
 * and run again.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { mapBounded } from '../../../src/base/concurrency/index.ts'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import { startTestServer, type TestServer } from '../../../src/api/testing.ts'
import { withoutRecords } from '../../../src/hub/formats/change-records.ts'
import {
  deleteSecretVersion,
  readMetadata,
  readSecret,
  writeCustomMetadata,
  writeSecret,
} from '../../../src/vault/index.ts'
import { type Between, startBetween } from '../../support/between.helper.ts'
import { runPlenum, startPlenum } from '../../support/plenum.helper.ts'

const work = mkdtempSync(join(tmpdir(), 'plenum-import-vault-'))
const tokenFile = join(work, 'token')
let old: TestServer
let fresh: TestServer
let between: Between

beforeAll(async () => {
  old = await startTestServer()
  fresh = await startTestServer({ mount: null })
  between = await startBetween(fresh.address, countWrites)
  writeFileSync(tokenFile, old.rootToken.reveal(), { mode: 0o600 })
  const put = async (path: string, values: readonly string[]): Promise<void> => {
    for (const [cas, value] of values.entries())
      await writeSecret(old.client, 'secret', path, sensitive({ value }), cas)
  }
  await put('airflow/variables/rotated', ['planted-1', 'planted-2', 'planted-3', 'planted-4'])
  await deleteSecretVersion(old.client, 'secret', 'airflow/variables/rotated', 2)
  await writeCustomMetadata(old.client, 'secret', 'airflow/variables/rotated', {
    description: 'about it',
    'rotated-by': 'somebody',
    owner: 'another meaning',
  })
  await put('airflow/variables/single', ['planted-single'])
})
afterAll(async () => {
  await between.close()
  await fresh.close()
  await old.close()
  rmSync(work, { recursive: true, force: true })
})

/** A callback for each mount, called with the number of writes to `rotated` so far. */
const watch = new Map<string, (writes: number) => void>()
const writes = new Map<string, number>()

function countWrites({ method, url }: { readonly method: string; readonly url: string }): void {
  const [, mount = ''] = /^\/v1\/(m\d+)\/(?:data|metadata)\/airflow\/variables\/rotated$/.exec(url) ?? []
  if (mount === '' || method === 'GET') return
  const count = (writes.get(mount) ?? 0) + 1
  writes.set(mount, count)
  watch.get(mount)?.(count)
}

/** Creates a hub that stores its secrets in a dedicated mount, and returns its folder. */
function hubFor(mount: string): string {
  const folder = join(work, mount)
  mkdirSync(folder, { recursive: true })
  writeFileSync(
    join(folder, 'plenum.yaml'),
    `version: 1\nhub: ${mount}\nairflow: { version: "3.3", provider: "4.8" }\nvault: { mount: ${mount} }\nenvironments:\n  dev: { vault: { address: "${between.address}" } }\nprojects:\n  trading: {}\n`,
  )
  return folder
}

interface Ran {
  readonly status: number | null
  readonly errors: string
}

/** Runs the import. If `killAt` is set, kills the process after that many writes to `rotated`. */
async function importVersions(mount: string, killAt?: number): Promise<Ran> {
  const source = ['vault', '--from-address', old.address, '--from-token-file', tokenFile, '--with-versions']
  const args = ['import', ...source, '--prefix', 'airflow', '--project', 'trading', '--yes', '--hub', join(work, mount)]
  const env = { HOME: work, XDG_CONFIG_HOME: join(work, `${mount}-config`), VAULT_TOKEN: fresh.rootToken.reveal() }
  const doomed = killAt === undefined ? undefined : startPlenum(args, { env })
  watch.set(mount, (writes) => {
    if (writes === killAt) doomed?.child.kill('SIGKILL')
  })
  const { status, stdout, stderr } = await (doomed?.ended ?? runPlenum(args, { env }))
  return { status, errors: stdout + stderr }
}

/** Returns the value of each imported version, and the custom metadata. */
async function arrived(mount: string): Promise<object> {
  const path = 'airflow/variables/rotated'
  const metadata = await readMetadata(fresh.client, mount, path)
  const numbers = Array.from({ length: metadata?.currentVersion ?? 0 }, (_, index) => index + 1)
  const versions = await mapBounded(numbers, 4, async (version) => {
    const read = await readSecret(fresh.client, mount, path, { version })
    return read.kind === 'found' ? read.data.reveal()['value'] : read.kind
  })
  return { versions, customMetadata: withoutRecords(metadata?.customMetadata ?? {}) }
}

const WHOLE = (hub: string): object => ({
  versions: ['planted-1', 'planted-3', 'planted-4'],
  customMetadata: {
    'managed-by': 'plenum',
    hub,
    project: 'trading',
    source: 'import',
    'plenum-version': '3',
    description: 'about it',
    'rotated-by': 'somebody',
  },
})

/**
 * The number of writes in a complete import. In order: max_versions, metadata, two older versions, the marks, the value
 * and its marks.
 */
const WRITES = 7

describe('plenum import vault --with-versions', () => {
  it('imports every version that is not deleted, oldest first, and nothing on a second run', async () => {
    hubFor('m0')
    const ran = await importVersions('m0')
    expect(ran.status, ran.errors).toBe(0)
    expect(ran.errors).toContain('2 of 2 entries read back from Vault')
    expect(ran.errors).toMatch(/"owner" is not imported, because Plenum reserves these keys/)
    expect(await arrived('m0')).toEqual(WHOLE('m0'))
    expect(writes.get('m0')).toBe(WRITES)
    expect((await importVersions('m0')).status).toBe(0)
    expect(writes.get('m0')).toBe(WRITES)
    expect(await arrived('m0')).toEqual(WHOLE('m0'))
  })

  it('neither duplicates nor misses a version when killed after any write and run again', async () => {
    for (let killAt = 1; killAt <= WRITES; killAt += 1) {
      const mount = `m${killAt}`
      hubFor(mount)
      expect((await importVersions(mount, killAt)).status, `${killAt}`).toBeNull()
      const again = await importVersions(mount)
      expect(again.status, `${killAt}: ${again.errors}`).toBe(0)
      expect(await arrived(mount), `${killAt}`).toEqual(WHOLE(mount))
    }
  })
})

it.each([[[]], [['--prefix', '']], [['--prefix', '/']]])('imports nothing without a folder: %j', async (prefix) => {
  const folder = hubFor('whole')
  const before = readFileSync(join(folder, 'plenum.yaml'), 'utf8')
  const source = ['--from-address', old.address, '--from-token-file', tokenFile, ...prefix]
  const env = { HOME: work, XDG_CONFIG_HOME: join(work, 'whole-config'), VAULT_TOKEN: fresh.rootToken.reveal() }
  const ran = await runPlenum(['import', 'vault', ...source, '--yes', '--hub', folder], { env })
  expect(ran).toMatchObject({ status: 2, stderr: expect.stringContaining('--prefix') })
  expect(readFileSync(join(folder, 'plenum.yaml'), 'utf8')).toBe(before)
})
