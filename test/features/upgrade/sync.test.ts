/** Tests what `plenum sync` left behind: its keys, its login, and the entries that it copied. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { silent } from '../../../src/core/runtime/observer.ts'
import { openHub } from '../../../src/core/runtime/open-hub.ts'
import { withVault } from '../../../src/core/runtime/with-vault.ts'
import { deleteSecretVersion, patchCustomMetadata } from '../../../src/vault/index.ts'
import { endWriters, sqliteTables } from '../../support/airflow-edits.helper.ts'
import { foldersOf, plenum, usePlaces, work } from '../../support/hub-place.helper.ts'
import { type Sample, unpackRelease } from '../../support/release-sample.helper.ts'
import { saveRow } from '../../support/saved-row.helper.ts'

usePlaces()
afterAll(endWriters)

async function run(place: Sample, line: string, status = 0): Promise<string> {
  const { status: got, stdout, stderr } = await plenum(place, line.split(' '))
  expect(got, `${line}: ${stdout}${stderr}`).toBe(status)
  return stdout + stderr
}

function inVault(place: Sample, work) {
  const hub = openHub({ hub: place.hub, environment: 'dev', processEnv: foldersOf(place) }, silent, 'unchecked')
  return withVault({ hub, observer: silent, signal: new AbortController().signal, work })
}

const api = (place: Sample, path: string, { token = '', body }: { token?: string; body?: object }) =>
  inVault(place, async ({ address }) => {
    const answer = await fetch(`${address}/v1/${path}`, {
      headers: { 'X-Vault-Token': token },
      ...(body && { method: 'POST', body: JSON.stringify(body) }),
    })
    return { status: answer.status, ...(await answer.json()) }
  })

it('ends the secret ID and the access of a running sync, and deletes its stored login', async () => {
  const place = await unpackRelease('0.4.0')
  const folder = join(place.hub, '.plenum/credentials/dev/sync')
  const [role_id, secret_id] = ['role_id', 'secret_id'].map((name) => readFileSync(join(folder, name), 'utf8'))
  const logIn = () => api(place, 'auth/approle/login', { body: { role_id, secret_id } })
  const token = (await logIn()).auth.client_token
  const read = async () => (await api(place, 'secret/data/airflow/connections/cranes_db', { token })).status
  expect(await run(place, 'upgrade --dry-run')).toContain('delete role and policy plenum-harbour-sync')
  expect([await read(), existsSync(folder)]).toEqual([200, true])

  expect(await run(place, 'upgrade --yes')).toContain('If you ran sync')
  expect([await read(), (await logIn()).status, existsSync(folder)]).toEqual([403, 400, false])
  expect(await run(place, 'upgrade')).toContain('already up to date')
})

it("names `plenum upgrade` for sync's keys, which deletes them in every environment", async () => {
  const place = await unpackRelease('0.4.0')
  const file = join(place.hub, 'plenum.yaml')
  const prod = (settings: string) =>
    `  prod:\n    vault: { address: 'http://127.0.0.1:9' }\n    maintenance:\n      interval: 1m # kept\n${settings}`
  const old = prod('      sync: true\n      skip: [sync, review]\n')
  writeFileSync(file, readFileSync(file, 'utf8').replace('environments:\n', `$&${old}`))
  expect(await run(place, 'plan', 1)).toMatch(/prod\.maintenance\.sync in [^]*upgrade-needed[^]*plenum upgrade/)
  await run(place, 'upgrade --yes')
  expect(readFileSync(file, 'utf8')).toContain(prod('      skip: ["review"]\n'))
  expect(await run(place, 'plan')).toContain('no changes')
})

it('keeps the entries that sync copied, and lets the usual commands change them', async () => {
  const place = await unpackRelease('0.4.0')
  const seed = async (_, client) => {
    for (const id of ['edited', 'deleted', 'removed', 'renamed'])
      await saveRow(client, { hub: 'harbour', project: 'cranes' }, `airflow/variables/${id}`, { value: 'made-up-1' })
    await deleteSecretVersion(client, 'secret', 'airflow/variables/deleted', 1)
    const gone = { 'sync-digest': 'gone', 'sync-claim-1-gone': 'gone', 'sync-held': '1' }
    await patchCustomMetadata(client, 'secret', 'airflow/variables/deleted', gone)
  }
  await inVault(place, seed)
  await run(place, 'upgrade --yes')
  await run(place, 'up --detach --yes')
  const value = async (id: string) => (await plenum(place, ['show', id, '--reveal'])).stdout.trim()

  await run(place, 'restore deleted 1 --yes')
  await run(place, 'rename renamed moved --yes')
  await run(place, 'remove removed --yes')
  const rows = await sqliteTables(work)
  await rows.setVariable('edited', 'made-up-2')
  await run(place, `import airflow-db ${rows.options.join(' ')} --project cranes --trust --yes`)
  const values = []
  for (const id of ['deleted', 'moved', 'renamed', 'removed', 'edited']) values.push(await value(id))
  expect(values).toEqual(['made-up-1', 'made-up-1', '', '', 'made-up-2'])
  expect(JSON.parse((await plenum(place, ['history', 'edited', '--json'])).stdout).versions).toHaveLength(2)
  expect(await run(place, 'plan')).toContain('no changes')
})
