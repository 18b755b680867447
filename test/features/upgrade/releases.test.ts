/** Opens and upgrades the hub that each release stored. `test/older-hubs/README.md` says what the samples hold. */
import { execFileSync } from 'node:child_process'
import { copyFileSync, readdirSync, readFileSync, realpathSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { sensitive } from '../../../src/base/sensitive/index.ts'
import { silent } from '../../../src/core/runtime/observer.ts'
import { openHub } from '../../../src/core/runtime/open-hub.ts'
import { withVault } from '../../../src/core/runtime/with-vault.ts'
import { listSecrets, readSecret, writeSecret } from '../../../src/vault/index.ts'
import { foldersOf, newPlace, type Place, plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { MADE_IN, RELEASES, unpackRelease } from '../../support/release-sample.helper.ts'

usePlaces()

/** The first release has no people, revocations or backups, and one store for both environments. */
const FIRST = '0.1.0'
const LATER = RELEASES.filter((version) => version !== FIRST)

async function run(place: Place, line: string, input?: string) {
  const { status, stdout, stderr } = await plenum(place, line.split(' '), { input })
  return { status, stdout: stdout.trim(), said: stdout + stderr }
}

async function ok(place: Place, line: string, input?: string): Promise<string> {
  const { status, stdout, said } = await run(place, line, input)
  expect(status, `${line}: ${said}`).toBe(0)
  return stdout
}

const failed = (pattern: RegExp) => ({ status: 1, said: expect.stringMatching(pattern) })
const read = ({ hub }: Place, file: string): string => readFileSync(join(hub, file), 'utf8')

/** Returns every version of every entry, by path. */
function storedValues(place: Place, environment: string) {
  return inVault(place, environment, async (client) => {
    const versions = {}
    for (const folder of ['airflow/connections', 'airflow/variables', 'projects'])
      for (const path of await pathsBelow(client, `${folder}/`)) {
        const newest = await readSecret(client, 'secret', path)
        const all = Array.from({ length: newest.version }, (_, at) =>
          readSecret(client, 'secret', path, { version: at + 1 }),
        )
        versions[path] = (await Promise.all(all)).map((one) => one.data?.reveal())
      }
    return versions
  })
}

function inVault(place: Place, environment: string, work) {
  const hub = openHub({ hub: place.hub, environment, processEnv: foldersOf(place) }, silent, 'unchecked')
  return withVault({ hub, observer: silent, signal: new AbortController().signal, work: (_, client) => work(client) })
}

async function pathsBelow(client, folder: string): Promise<string[]> {
  const names = await listSecrets(client, 'secret', folder)
  const below = names.map(async (name) => (name.endsWith('/') ? pathsBelow(client, folder + name) : [folder + name]))
  return (await Promise.all(below)).flat()
}

/** An undo record names its files by their absolute paths, which are those of the machine that made the sample. */
function moveUndoRecords(place: Place) {
  return inVault(place, 'dev', async (client) => {
    const change = async (path: string, edit) => {
      const { data, version } = await readSecret(client, 'secret', path)
      await writeSecret(client, 'secret', path, sensitive(edit(data.reveal())), version)
    }
    for (const id of await listSecrets(client, 'secret', 'plenum/harbour/undo/')) {
      let bytes
      await change(`plenum/harbour/undo/${id}0001`, ({ part }) => {
        bytes = Buffer.from(Buffer.from(part, 'base64').toString().replaceAll(MADE_IN, realpathSync(place.hub)))
        return { part: bytes.toString('base64') }
      })
      await change(`plenum/harbour/undo/${id}index`, (index) => ({ ...index, bytes: bytes.length }))
    }
  })
}

it.for(RELEASES)('opens and upgrades the hub of %s, and changes no value', async (version) => {
  const place = await unpackRelease(version)
  expect(await ok(place, 'show cranes_db --reveal password')).toBe('made-up-db-dev-3')
  const before = await storedValues(place, 'dev')
  const versionsOf = (id: string) => Object.entries(before).find(([path]) => path.endsWith(`/${id}`))[1]
  expect(versionsOf('cranes_db')).toMatchObject(
    [1, 2, 3].map((at) => ({ host: 'db.example.com', login: 'cranes', password: `made-up-db-dev-${at}` })),
  )
  expect(versionsOf('docks_api')).toMatchObject([{ password: 'made-up-api-dev' }])
  expect(versionsOf('gateway')).toEqual([
    { token: 'made-up-gateway-dev', signing_key: expect.stringMatching(/^.{24}$/) },
  ])

  const hubFile = read(place, 'plenum.yaml')
  expect(await ok(place, 'upgrade --dry-run')).toContain('would update')
  expect(read(place, 'plenum.yaml')).toBe(hubFile)
  const upgraded = await run(place, 'upgrade --yes')
  expect(upgraded).toMatchObject({ status: 0, stdout: expect.stringContaining('Plenum will:') })
  expect(upgraded.said.includes("airflow.cfg still has the provider's")).toBe(['0.1.2', '0.3.0'].includes(version))
  expect(await run(place, 'upgrade')).toMatchObject({ status: 0, said: expect.stringContaining('already up to date') })
  expect(await ok(place, 'plan')).toContain('no changes')
  await ok(place, 'up --detach')
  expect(await ok(place, 'verify')).toMatch(/^(\d+) of \1 lookups succeeded/m)
  // The sample's own backup gets too old for `status`.
  await ok(place, `backup --to ${place.home}/new --new-key ${place.home}/new.key --prove`)
  expect(await ok(place, 'status')).toContain('no problems')
  expect(await storedValues(place, 'dev')).toEqual(before)
  expect(JSON.parse(await ok(place, 'history cranes_db --json')).versions).toHaveLength(3)

  await ok(place, 'upgrade --yes -e staging')
  expect(await ok(place, 'plan -e staging')).toContain('no changes')
  const own = version === FIRST ? 'made-up-db-dev-3' : 'made-up-db-staging-1'
  expect(await ok(place, 'show cranes_db --reveal password -e staging')).toBe(own)
})

it.for(LATER)('keeps the people and the revocations of %s', async (version) => {
  const place = await unpackRelease(version)
  for (const name of ['dev', 'staging']) await ok(place, `upgrade --yes -e ${name}`)
  expect(JSON.parse(await ok(place, 'people --json')).holders).toMatchObject([
    { name: 'analyst', grants: [{ role: 'edit', project: 'cranes' }] },
  ])

  const up = await run(place, 'up --detach -e staging')
  expect(up).toMatchObject(failed(/x variable +docks_token +403/))
  expect(up.said.match(/^ +x /gm)).toHaveLength(1)
  expect(await run(place, 'verify -e staging')).toMatchObject(failed(/docks_token +403/))
  const status = await run(place, 'status -e staging')
  expect(status).toMatchObject(failed(/variable:docks_token is revoked/))
  // Airflow keeps its earlier list of variables, because its policy cannot change meanwhile.
  expect(status.stdout.match(/^x .*/gm).filter((line) => !/docks_token|env_vars.json/.test(line))).toEqual([])

  // 0.1.1 did not record which value was revoked.
  const restored = await run(place, 'restore docks_token 1 --yes')
  expect(restored.said.includes('value-revoked')).toBe(version !== '0.1.1')
  expect(await ok(place, 'show docks_token --reveal')).toBe(`made-up-token-dev-${version === '0.1.1' ? 1 : 2}`)
})

it.for(RELEASES)('restores the files in the undo records of %s', async (version) => {
  const place = await unpackRelease(version)
  await moveUndoRecords(place)
  await ok(place, 'upgrade --yes')
  const git = (...args: string[]): string => execFileSync('git', args, { cwd: place.hub, encoding: 'utf8' })
  if (git('log', '-1', '--format=%s') === 'Adopt\n') {
    await ok(place, 'adopt --undo --yes')
    expect(read(place, '.env')).toMatch(/^AIRFLOW_VAR_CRANES_RADIO_KEY=made-up-radio-dev$/m)
    expect(git('diff', 'HEAD~', '--', ':!plenum.yaml')).toBe('')
  }
  expect(read(place, 'legacy.env')).not.toContain('made-up')
  await ok(place, 'import undo --yes')
  expect(read(place, 'legacy.env').split('\n')).toEqual([
    'AIRFLOW_CONN_CRANES_DB=postgres://cranes:made-up-db-dev-1@db.example.com:5432/lifts',
    'AIRFLOW_VAR_DOCKS_TOKEN=made-up-token-dev-1',
    'LOG_LEVEL=info',
    '',
  ])
})

it.for(LATER)('restores the backup of %s on another machine', async (version) => {
  const [old, fresh] = [await unpackRelease(version), newPlace()]
  onTestFinished(() => ok(fresh, 'down'))
  for (const file of ['plenum.yaml', '.env']) copyFileSync(join(old.hub, file), join(fresh.hub, file))
  const backups = join(old.home, 'backups')
  const description = readdirSync(backups).find((name) => /^harbour-dev-.*\.json$/.test(name))
  const { origin } = JSON.parse(readFileSync(join(backups, description), 'utf8'))
  const keys = `--identity ${old.home}/backup.key --seal ${old.unseal}/${origin}.json`
  await ok(fresh, `backup restore --from ${backups} ${keys} --yes`)
  await ok(fresh, 'upgrade --yes')
  await ok(fresh, `up --detach --port ${old.ports.dev}`)
  expect(await storedValues(fresh, 'dev')).toEqual(await storedValues(old, 'dev'))
})
