/** Commands that take an environment variable's name change only that variable. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { usePlaces, foldersOf, plenum } from '../../support/hub-place.helper.ts'
import { hubWith, LISTED } from './env-vars.helper.ts'
import { openHub } from '../../../src/core/runtime/open-hub.ts'
import { silent } from '../../../src/core/runtime/observer.ts'
import { listedEnvs } from '../../../src/core/env-files/container-env.ts'

usePlaces()

const EMPTY = '\n  shop:\n    variables: { region: north }'
const IMPORT = 'import env-file .env --names env --yes --port 0'

async function hubWithKeys() {
  const hub = hubWith(EMPTY)
  await hub.run('set TILL_KEY --yes', 'planted-till')
  await hub.run('set MAIL_KEY --yes', 'planted-mail')
  return hub
}

it('revokes one variable like any entry, and leaves the others', async () => {
  const { run, yaml } = await hubWithKeys()
  const [before, served] = [yaml(), async () => (await run('run -- env')).match(/^[MT]\w+_KEY=.*/gm).sort()]
  await run('revoke TILL_KEY --yes')
  expect([await served(), yaml()]).toEqual([['MAIL_KEY=planted-mail'], before])
  expect(await run('set TILL_KEY --yes', 'planted-new')).toContain('a new value ends no revocation')
  expect(await run('restore TILL_KEY 1 --yes', '', 1)).toContain('[value-revoked]')
  await run('revoke TILL_KEY --lift --yes')
  expect(await served()).toEqual(['MAIL_KEY=planted-mail', 'TILL_KEY=planted-new'])
  expect(await run('status')).toContain('no problems')
})

it('names the variable that still has a revoked value', async () => {
  const { run } = await hubWithKeys()
  await run('set COPY_KEY --yes', 'planted-till')
  await run('revoke TILL_KEY --yes')
  expect(await run('status', '', 1)).toMatch(/COPY_KEY has a revoked value.*\n.*`plenum set COPY_KEY`/)
})

it('revokes the only variable, and names another one that has its value', async () => {
  const { run, value } = hubWith(EMPTY)
  await run('set TILL_KEY --yes', 'planted-7Hq2LmZp94')
  await run('add variable copy_token --yes', 'planted-7Hq2LmZp94')
  expect(await run('revoke TILL_KEY --yes')).toContain('also stored in value of variable copy_token')
  await run('set TILL_KEY --yes', 'planted-new')
  expect(await value('TILL_KEY')).toBe('planted-new')
})

it('does not bring a revoked value back from .env, even after its versions are gone', async () => {
  const { run, dotenv } = await hubWithKeys()
  await run('revoke TILL_KEY --yes')
  for (let count = 0; count < 10; count += 1) await run('set TILL_KEY --yes', `planted-${count}`)
  dotenv('TILL_KEY=planted-till\n')
  expect(await run(IMPORT, '', 1)).toContain('revoked')
  expect(await run('show TILL_KEY --reveal')).toBe('planted-9\n')
})

it.each(['revoke DBT_PASSWORD --yes', 'history DBT_PASSWORD', 'restore DBT_PASSWORD 1 --yes', 'rotate DBT_PASSWORD'])(
  '`%s` names the connection instead',
  async (line) => {
    const { run, yaml, value } = hubWith(LISTED)
    await run('add connection stock --yes', 'postgres://app:planted@db/stock')
    const before = yaml()
    expect(await run(line, '', 1)).toContain(`\`plenum ${line.split(' ')[0]} stock`)
    expect([yaml(), await value('DBT_PASSWORD')]).toEqual([before, 'planted'])
  },
)

it('renames a variable with its history, and keeps a new variable of the old name apart', async () => {
  const { run, value, yaml } = await hubWithKeys()
  const before = yaml()
  expect(await run('rename TILL_KEY MAIL_KEY --yes', '', 1)).toContain('already exists')
  expect(await run('rename TILL_KEY LD_PRELOAD --yes', '', 1)).toContain('reserved')
  await run('rename TILL_KEY SHOP_KEY --yes')
  await run('rename SHOP_KEY TILL_KEY --yes')
  expect(yaml()).toBe(before)

  await run('rename TILL_KEY SHOP_KEY --yes')
  await run('set SHOP_KEY --yes', 'planted-shop')
  await run('set TILL_KEY --yes', 'planted-other')
  await run('restore SHOP_KEY 1 --yes')
  expect([await value('SHOP_KEY'), await value('TILL_KEY')]).toEqual(['planted-till', 'planted-other'])
})

it('rotates a variable by the rule on its line', async () => {
  const { run, value, yaml, write } = await hubWithKeys()
  expect(await run('rotate TILL_KEY', '', 1)).toContain('rotate TILL_KEY --every 90d')
  await run('rotate MAIL_KEY --every 90d')
  expect(yaml()).toMatch(/MAIL_KEY:\n.*\n +rotate: \{ every: "90d", by: hand/)
  write(
    yaml().replace('TILL_KEY: { external: true }', 'TILL_KEY: { generate: {}, rotate: { by: generate, grace: 0s } }'),
  )
  await run('up --detach --port 0')
  expect(await value('TILL_KEY')).toBe('planted-till')
  await run('rotate TILL_KEY --yes')
  expect([await value('TILL_KEY'), await value('MAIL_KEY')]).toEqual([
    expect.stringMatching(/^\w{20,}$/),
    'planted-mail',
  ])
  await run('down')
})

it('lists a removed variable as deleted, and undeletes only that one', async () => {
  const { run, yaml } = await hubWithKeys()
  await run('rename TILL_KEY SHOP_KEY --yes')
  await run('remove MAIL_KEY --yes')
  const before = yaml()
  const [, undo] = /`plenum (restore .*)`/.exec(await run('remove SHOP_KEY --yes'))
  expect((await run('list --deleted')).match(/env +\w+/g).map((row) => row.slice(-8))).toEqual(['MAIL_KEY', 'TILL_KEY'])
  await run(`${undo} --yes`)
  expect([(await run('run -- env')).match(/planted-\w+/g), yaml()]).toEqual([['planted-till'], before])
})

it('moves a variable out of the folder that Airflow reads when it leaves `to`', async () => {
  const { run, yaml, write } = await hubWithKeys()
  await run('set TILL_KEY --yes', 'planted-second')
  write(yaml().replace('TILL_KEY: { external: true', '$&, to: []'))
  expect(await run('apply --yes')).toMatch(/> env +TILL_KEY +moves[^]*- env +TILL_KEY +programs no longer get it/)
  expect(await run('access TILL_KEY')).not.toContain('airflow')
  await run('restore TILL_KEY 1 --yes')
  expect(await run('exec -- printenv TILL_KEY')).toContain('planted-till')
})

it('gives two services different values under one name', async () => {
  const { run, place } = hubWith(EMPTY, ', compose: true')
  await run('add env POSTGRES_PASSWORD --to postgres --yes', 'planted-own')
  await run('add env WAREHOUSE_PASSWORD --to warehouse --name POSTGRES_PASSWORD --yes', 'planted-other')
  expect(await run('add env THIRD --to postgres --name POSTGRES_PASSWORD --yes', 'planted', 1)).toContain(
    'this name twice',
  )
  const { hub } = openHub({ hub: place.hub, environment: 'dev', processEnv: foldersOf(place) }, silent, 'unchecked')
  expect(listedEnvs(hub).map(({ service, variables: [{ name, path }] }) => `${service} ${name} ${path}`)).toEqual([
    'postgres POSTGRES_PASSWORD projects/shop/container-env/POSTGRES_PASSWORD',
    'warehouse POSTGRES_PASSWORD projects/shop/container-env/WAREHOUSE_PASSWORD',
  ])
})

it('saves every one of many variables that are added or changed at once', { timeout: 300_000 }, async () => {
  const { run, place } = await hubWithKeys()
  await run('up --detach --port 0')
  const names = Array.from({ length: 8 }, (_, at) => `KEY_${at}`)
  for (const round of ['new', 'changed']) {
    const set = (name: string) =>
      plenum(place, ['set', name, '--yes'], { input: `${round}-${name}`, isOwnProcess: true })
    for (const { status, stderr } of await Promise.all(names.map(set))) expect(status, stderr).toBe(0)
    expect((await run('run -- env')).match(/\w+-KEY_\d/g).sort()).toEqual(names.map((name) => `${round}-${name}`))
  }
  expect(await run('plan')).toContain('no changes')
  await run('down')
})

it('shows which imported names are masked, and lets the user correct that', async () => {
  const { run, dotenv, yaml } = hubWith(EMPTY)
  const settings = () => [...yaml().matchAll(/(\w+): \{.*setting: true/g)].map(([, name]) => name)
  dotenv('TILL_KEY=planted\nPIN=4711\nDB_URL=postgres://app:planted@db\nRETRIES=3\nDB_HOST=postgres\n')
  expect(await run(IMPORT)).toMatch(
    /masked in task logs: TILL_KEY, PIN, DB_URL\nsettings, NOT masked: RETRIES, DB_HOST\n/,
  )
  await run(`${IMPORT} --secret DB_* --setting PIN --setting DB_URL`)
  expect(settings()).toEqual(['PIN', 'RETRIES'])
  await run(IMPORT)
  await run(`${IMPORT} --secret MISSPELT`, '', 2)
  expect(settings()).toEqual(['PIN', 'RETRIES'])

  expect(await run('set WORKERS --yes', '4')).toContain('looks like a setting')
  await run('add env THREADS --setting --yes', '4')
  expect(settings()).toEqual(['PIN', 'RETRIES', 'THREADS'])
  expect(await run('set THREADS --yes', 'postgres://app:planted@db')).toContain('does not mask it')
})

it.each(['TILL_KEY', 'NEW_KEY'])('refuses a value of %s that no program could get', async (name) => {
  const { run, yaml, value } = await hubWithKeys()
  const [before, large] = [yaml(), 'é'.repeat(32 * 1024 + 1)]
  expect(await run(`set ${name} --yes`, large, 1)).toContain('--as-file')
  expect([yaml(), await value('TILL_KEY')]).toEqual([before, 'planted-till'])
  await run('add env LARGE_FILE --as-file --yes', large)
})

it('explains a variable that stayed in .env', async () => {
  const { run, dotenv } = await hubWithKeys()
  dotenv('VENDOR_KEY=planted-vendor\n')
  const said = await run('why VENDOR_KEY', '', 1)
  expect(said).toMatch(/^environment variable VENDOR_KEY does not come from Vault\n.*stayed in \.env/)
  await run(`${/`plenum (.*)`/.exec(said)[1]} --yes --port 0`)
  expect(await run('why VENDOR_KEY')).toContain('was found')
})

it('says that Compose keeps the value in .env, whatever happens in Vault', async () => {
  const { run, dotenv, place, yaml, write } = hubWith(EMPTY)
  await run('set OTHER_KEY --yes', 'planted-other')
  write(
    `${yaml()}environments:\n  dev: { vault: embedded, airflow_location: { compose: { files: [compose.yaml] } } }\n`,
  )
  writeFileSync(
    join(place.hub, 'compose.yaml'),
    `services:\n  mail:\n    command: echo $$TILL_KEY # $TILL_KEY\n    environment: { PASSWORD: "\${MAIL_KEY}" }\n`,
  )
  dotenv('MAIL_KEY=planted-mail\nTILL_KEY=planted-till\n')
  const warning = /compose.yaml uses \$\{MAIL_KEY\}, which Compose fills in from .env/
  expect(await run('why MAIL_KEY', '', 1)).toMatch(/fix: +run `plenum adopt --all`/)
  expect(await run(IMPORT)).toMatch(warning)
  expect(await run('revoke MAIL_KEY --yes')).toContain('.env still sets MAIL_KEY')
  expect(await run('set MAIL_KEY --yes', 'planted-new')).toMatch(warning)
  dotenv('')
  expect(await run('revoke MAIL_KEY --yes')).not.toContain('.env')
  mkdirSync(join(place.hub, 'airflow'))
  writeFileSync(join(place.hub, 'airflow/.env'), 'MAIL_KEY=planted-mail\n')
  expect(await run('revoke MAIL_KEY --yes')).toContain('airflow/.env still sets MAIL_KEY')
})

it('keeps its earlier value while other variables change', async () => {
  const { run, value } = await hubWithKeys()
  await run('set TILL_KEY --yes', 'planted-typo')
  for (let count = 0; count < 11; count += 1) await run('set MAIL_KEY --yes', `planted-${count}`)
  await run('restore TILL_KEY 1 --yes')
  expect(await value('TILL_KEY')).toBe('planted-till')
  expect(await run('history MAIL_KEY')).toContain('no longer keeps the versions before 3')
})

it('finds the code that still reads a renamed variable', async () => {
  const { run, dag } = hubWith(EMPTY)
  await run('set MAPS --yes', 'planted-maps')
  dag('import os\nwith DAG("load"):\n    os.getenv("MAPS")\n')
  const said = await run('rename MAPS GEO --yes')
  expect(await run(/`plenum (uses .*?)`/.exec(said)[1])).toContain('dag.py:3')
  expect(await run('why MAPS', '', 1)).toContain('now called GEO')
})

it('lists the DAGs that read a variable, and warns of a write that Vault hides', async () => {
  const { run, dag } = await hubWithKeys()
  dag(`import os
with DAG("load"):
    os.environ["TILL_KEY"]
    Variable.set("region", "south"), Variable.set("cursor", "1")
`)
  expect(await run('uses TILL_KEY')).toMatch(/^environment TILL_KEY: ok.*\n +dag.py:3:.* load\n$/)
  expect(await run('uses MAIL_KEY')).toContain('unused')
  expect((await run('uses')).match(/variable \w+ is written at [^,]+/g)).toEqual([
    'variable region is written at dag.py:4',
  ])
})
