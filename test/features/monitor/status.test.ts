/** Tests `plenum status --verbose` on a laptop: each problem that an embedded hub can have, and the command that it suggests. */
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { newPlace, plenum, UP, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const place = newPlace()
const other = newPlace()
const at = (name: string): string => join(place.hub, name)
const run = (line: string) => plenum(place, line.split(' '))
const edit = (old: string, now: string) =>
  writeFileSync(at('plenum.yaml'), readFileSync(at('plenum.yaml'), 'utf8').replace(old, now))

async function status(expected: number): Promise<string> {
  const { stdout, stderr, status: exit } = await run('status --verbose')
  expect({ exit, stderr }, stdout).toEqual({ exit: expected, stderr: '' })
  expect(stdout).not.toContain('planted')
  return stdout
}

afterAll(() => run('down'))

it('reports the entries of a hub that was never started as missing, and creates nothing', async () => {
  expect(await status(1)).toMatch(/never started[^]*!! +Entries +2 missing[^]*`plenum up`[^]*\?\? +The rest/)
  expect([existsSync(place.run), existsSync(place.unseal)]).toEqual([false, false])
})

it('does not report ok for anything that a new hub does not have yet', async () => {
  rmSync(join(other.hub, 'plenum.yaml'))
  const shown = []
  for (const line of ['init', 'status --verbose', 'add variable token --yes', 'status --verbose']) {
    const ran = await plenum(other, line.split(' '), { input: 'planted' })
    expect(ran, line).toMatchObject({ status: 0 })
    shown.push(ran.stdout)
  }
  expect(shown[1]).toMatch(/no secrets are declared yet[^]*-- +Entries +none declared/)
  expect(shown[3]).toMatch(/-- +Backup [^]*\?\? +Airflow/)
})

it('gives the same advice as the other commands for declared entries that were removed', async () => {
  await plenum(other, ['add', 'secret', 'api', '--yes'], { input: '{"key": "planted"}' })
  const file = join(other.hub, 'plenum.yaml')
  const declared = readFileSync(file)
  const ids = ['token', 'main/api']
  for (const id of ids) await plenum(other, ['remove', id, '--yes'])
  writeFileSync(file, declared)
  for (const line of ['run -- true', 'status', 'verify', 'plan']) {
    const { stdout, stderr } = await plenum(other, line.split(' '))
    for (const id of ids) expect(stdout + stderr, line).toContain(`\`plenum restore ${id} 1\``)
    expect(stdout + stderr, line).not.toContain('plenum import')
  }
})

it('finds nothing wrong with a hub that is up', async () => {
  await plenum(place, [...UP, '--detach'])
  // A secret ID is valid for 30 days and its expiry is precise to the second, so the output may show 29 or 30 days.
  expect((await status(0)).replace(/:\d+/, ':PORT').replace('in 30 days', 'in 29 days')).toMatchInlineSnapshot(`
    "demo (dev): no problems

    ok  Server       embedded, running at http://127.0.0.1:PORT
    ok  Login        the operator role
    ok  Entries      2 of 2 in Vault
    ok  Drift        none: Vault matches plenum.yaml
    ok  Credentials  next expiry in 29 days
    --  Rotations    none declared
    --  Backup       none recorded since Vault was created or restored
                     > \`plenum backup --to DIR --recipient KEY --prove\`
    ??  Airflow      not checked in Airflow: no result from \`plenum verify\` yet
                     > run \`plenum verify\`
    "
  `)
})

it('reports missing and unapplied entries until they are applied', async () => {
  edit('"AAPL,MSFT"', 'AAPL\n      fresh: one')
  writeFileSync(at('.env'), 'TRADING_KEY=planted-second-key\n')
  const shown = await status(1)
  expect(shown).toMatch(/!! +Entries +1 missing: fresh\n +> run `plenum up`/)
  expect(shown).toMatch(/!! +Drift +2 not applied: project_trading_key, project_trading_symbols\n +> run `plenum up`/)
  expect((await run('status --json')).stdout).not.toContain('planted')
  await run('apply --yes')
  await status(0)
})

it('reports that values were not compared when .env is missing', async () => {
  renameSync(at('.env'), at('away'))
  const shown = await status(0)
  renameSync(at('away'), at('.env'))
  expect(shown).toMatch(/\?\? +Drift +not checked: values/)
})

it('reports an active revocation, and its value until that is replaced', async () => {
  await run('revoke fresh --yes')
  expect(await status(1)).toContain('`plenum revoke variable:fresh --lift`')
  expect(await status(1)).toContain('`plenum edit fresh`')
  edit('fresh: one', 'fresh: two')
  await run('apply --yes')
  await run('revoke variable:fresh --lift --yes')
  await status(0)
})

it('reports deleted credential files while the server runs', async () => {
  renameSync(join(place.run, 'credentials'), at('away'))
  const shown = await status(1)
  renameSync(at('away'), join(place.run, 'credentials'))
  expect(shown).toMatch(/!! +Credentials +this folder has no credential files for role airflow[^]*`plenum up`/)
})

it('reads the store of a stopped server without changing it', async () => {
  await run('down')
  const before = readFileSync(join(place.vault, 'data.mdb'))
  expect(await status(1)).toMatch(
    /!! +Server +the embedded server is stopped[^]*`plenum up --detach`[^]*ok +Entries +3 of 3 in Vault[^]*ok +Credentials +next expiry in (29|30) days/,
  )
  expect(readFileSync(join(place.vault, 'data.mdb')).equals(before)).toBe(true)
})

it('reports a missing store', async () => {
  rmSync(place.data, { recursive: true })
  expect(await status(1)).toMatch(/!! +Server +the store for dev is missing/)
})
