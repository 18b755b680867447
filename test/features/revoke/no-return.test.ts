/** A revoked value does not come back, whichever command, flag or role is used, until `--accept` allows it. */
import { expect, it } from 'vitest'
import { sensitive } from '../../../src/api/index.ts'
import { addEntry } from '../../../src/features/entries/add.ts'
import { removeEntry } from '../../../src/features/entries/remove.ts'
import { renameEntry } from '../../../src/features/entries/rename.ts'
import { restoreEntry } from '../../../src/features/entries/restore.ts'
import { revoke } from '../../../src/features/revoke/revoke.ts'
import { CANARY, clean } from '../../support/entries.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'
import { HOW, TwoVaults, useTwoVaults } from '../../support/two-vaults.helper.ts'

useTwoVaults()

const [LEAKED, NEW] = [`${CANARY}-leaked`, `${CANARY}-new`]
const BROKER = { conn_type: 'http', host: 'one', password: LEAKED }
const REFUSED = { code: 'value-revoked' }
const PROJECTS = `
env_files: [.env]
projects:
  shop:
    connections: { broker: { external: true } }
    variables: { api_token: { env: TOKEN }, size: { external: true } }
    secrets: { bucket: { external: true } }`

const run = (hub, line) =>
  runPlenum([...line.split(' '), '-e', 'prod', '--yes'], {
    cwd: hub.folder,
    env: { HOME: hub.folder, XDG_CONFIG_HOME: process.env.XDG_CONFIG_HOME, PROD_TOKEN: process.env.PROD_TOKEN },
  }).then(clean)
const passwords = async (hub, id = 'broker') =>
  (await hub.versions('prod', `connections/${id}`)).map(({ password }) => password)
const restore = (hub, version, id = 'broker') => restoreEntry(hub.open('prod'), id, version, HOW)
const remove = (hub, id = 'broker') => removeEntry(hub.open('prod'), id, HOW)

async function revoked(name = 'broker') {
  const hub = await new TwoVaults(PROJECTS).put('.env', `TOKEN=${LEAKED}-token`).apply('prod')
  await hub.post('prod', 'data', 'connections/broker', { data: BROKER })
  await hub.write('prod', 'size', 'a')
  await revoke(hub.open('prod'), name, HOW)
  return hub
}

it('is refused by set, restore, add and import, and is not offered as an undo', async () => {
  const hub = await revoked()
  expect((await hub.set('prod', 'broker', 'host', 'two')).undo).toBe('plenum restore broker 1 -e prod')
  expect((await hub.set('prod', 'broker', 'password', NEW)).undo).toBeNull()
  for (const role of ['operator', 'edit', 'edit-shop']) {
    await expect(
      hub.as(role, () => hub.set('prod', 'broker', 'password', LEAKED)),
      role,
    ).rejects.toMatchObject(REFUSED)
    await expect(
      hub.as(role, () => restore(hub, 1)),
      role,
    ).rejects.toMatchObject(REFUSED)
  }
  const value = sensitive(`http://me:${LEAKED}@one`)
  await expect(addEntry(hub.open('prod'), { kind: 'connection', id: 'twin', value }, HOW)).rejects.toMatchObject(
    REFUSED,
  )
  hub.put('old.env', `AIRFLOW_CONN_BROKER=${value.reveal()}\n`)
  expect((await run(hub, 'import env-file old.env --project shop --overwrite')).status).toBe(1)
  expect(await passwords(hub)).toEqual([LEAKED, LEAKED, NEW])
  expect(hub.text()).not.toContain('twin')
})

it('is held back by apply --overwrite', async () => {
  const hub = await revoked('api_token')
  await hub.put('.env', `TOKEN=${NEW}`).apply('prod')
  const { status, stdout } = await run(hub.put('.env', `TOKEN=${LEAKED}-token`), 'apply --overwrite --json')
  expect([status, JSON.stringify(JSON.parse(stdout))]).toEqual([1, expect.stringContaining('"reason":"revoked"')])
  expect((await hub.versions('prod', 'variables/api_token')).at(-1)).toEqual({ value: NEW })
})

it('is blocked by promote, even with --overwrite and --exact', async () => {
  const hub = await (await revoked()).apply('dev')
  await hub.set('prod', 'broker', 'password', NEW)
  await hub.post('dev', 'data', 'connections/broker', { data: BROKER })
  const { plan } = await hub.promote({ ids: ['broker'], overwrite: true, exact: true })
  expect([plan.steps[0].action, await passwords(hub)]).toEqual(['blocked', [LEAKED, NEW]])
})

it('is not undeleted, not even by a role that can read neither values nor digests', async () => {
  const hub = await revoked()
  expect((await remove(hub)).undo).toBeNull()
  for (const role of ['operator', 'replace'])
    await expect(
      hub.as(role, () => restore(hub, 1)),
      role,
    ).rejects.toMatchObject(REFUSED)
  expect((await hub.stored('prod', 'connections/broker')).versions[0].deletedAt).toBeDefined()
  await run(hub, 'revoke broker --accept')
  await hub.as('replace', () => restore(hub, 1))
  expect(await passwords(hub)).toEqual([LEAKED])
})

it('is not undeleted in a later version that kept it', async () => {
  const hub = await revoked()
  await hub.set('prod', 'broker', 'host', 'two')
  await remove(hub)
  await expect(restore(hub, 2)).rejects.toMatchObject(REFUSED)
  expect((await hub.stored('prod', 'connections/broker')).versions[1].deletedAt).toBeDefined()
})

it('can be replaced with the `replace` role, which gets no undo either', async () => {
  const hub = await revoked()
  expect(await hub.as('replace', () => hub.set('prod', 'broker', 'password', NEW))).toMatchObject({
    status: 'saved',
    undo: null,
  })
})

it('blocks the lift until it is replaced, and stays behind in a rename', async () => {
  const hub = await revoked()
  const refused = await run(hub, 'revoke broker --lift --at-once')
  expect([refused.status, refused.stderr]).toEqual([1, expect.stringContaining('[value-revoked]')])
  expect(await hub.mayRead('airflow', 'airflow/connections/broker')).toBe(false)
  await hub.set('prod', 'broker', 'password', NEW)
  expect((await run(hub, 'revoke broker --lift')).status).toBe(0)
  await renameEntry(hub.open('prod'), 'broker', 'dealer', HOW)
  expect(await passwords(hub, 'dealer')).toEqual([NEW])
})

it('is allowed again after --accept, which concerns only the named entry and lifts nothing', async () => {
  const hub = await revoked()
  await revoke(hub.open('prod'), 'api_token', HOW)
  await hub.set('prod', 'broker', 'password', NEW)
  await run(hub, 'revoke broker --accept --dry-run')
  await expect(restore(hub, 1)).rejects.toMatchObject(REFUSED)
  expect((await run(hub, 'revoke broker --accept')).status).toBe(0)
  expect(await hub.mayRead('airflow', 'airflow/connections/broker')).toBe(false)
  await restore(hub, 1)
  expect((await run(hub, 'revoke broker --lift')).status).toBe(0)
  expect((await run(hub, 'revoke api_token --lift')).status).toBe(1)
  expect((await run(hub, 'revoke broker --accept')).stderr).toContain('[revocation-unknown]')
})

it('stays revoked when a later false alarm is withdrawn', async () => {
  const hub = await revoked()
  await hub.set('prod', 'broker', 'password', NEW)
  await revoke(hub.open('prod'), 'broker', HOW)
  await run(hub, 'revoke broker --accept')
  expect((await run(hub, 'revoke broker --lift')).status).toBe(0)
  await expect(restore(hub, 1)).rejects.toMatchObject(REFUSED)
})

it("leaves a revoked project's settings alone", async () => {
  const hub = await new TwoVaults(PROJECTS).put('.env', `TOKEN=${LEAKED}-token`).apply('prod')
  const add = (key) => {
    const value = sensitive(JSON.stringify({ region: 'eu-west-1', secret_key: key }))
    return addEntry(hub.open('prod'), { kind: 'secret', id: 'shop/bucket', value }, HOW)
  }
  await add(LEAKED)
  await hub.write('prod', 'size', 'a')
  await revoke(hub.open('prod'), 'shop', HOW)
  for (const id of ['size', 'shop/bucket']) await remove(hub, id)
  await restore(hub, 1, 'size')
  await expect(add(LEAKED)).rejects.toMatchObject(REFUSED)
  await add(NEW)
  expect((await run(hub, 'revoke shop --lift --at-once')).stderr).toMatch(
    /: value of variable api_token +\[value-revoked\]/,
  )
  await run(hub, 'revoke shop --accept')
  expect((await run(hub, 'revoke shop --lift --at-once')).status).toBe(0)
})
