/** Environment variables by name, where the name alone does not say which value is meant. */
import { expect, it } from 'vitest'
import { usePlaces } from '../../support/hub-place.helper.ts'
import { hubWith, LISTED } from './env-vars.helper.ts'

usePlaces()

it('fills a clone name by name without editing plenum.yaml, and says which names have no value', async () => {
  const { run, yaml } = hubWith(LISTED)
  const before = yaml()
  await run('set TILL_KEY --yes', 'planted')
  for (const command of ['show', 'why', 'history', 'export dotenv'])
    expect(await run(`${command} MAIL_KEY`, '', 1)).toContain('`plenum set MAIL_KEY`')
  expect(await run('export dotenv', '', 1)).toMatch(/env MAIL_KEY .*\[export-incomplete\]/)
  expect(await run('list --problems _KEY')).toMatch(/^PROJECT.*\nshop +env +MAIL_KEY .*missing in Vault\n$/)
  await run('set MAIL_KEY --yes', 'planted')
  expect(await run('add env MAIL_KEY --yes', 'planted-other', 1)).toContain('already exists')
  expect(yaml()).toBe(before)
})

it('restores one variable without taking the others back', async () => {
  const { run, value } = hubWith(LISTED)
  for (const text of ['old', 'new']) for (const name of ['TILL_KEY', 'MAIL_KEY']) await run(`set ${name} --yes`, text)
  await run('restore TILL_KEY 1 --yes')
  expect([await value('TILL_KEY'), await value('MAIL_KEY')]).toEqual(['old', 'new'])
})

it("changes a connection's field by its variable, and keeps the field when the variable goes", async () => {
  const { run, yaml } = hubWith(LISTED)
  expect(await run('set DBT_PASSWORD --yes', 'planted', 1)).toContain('plenum add connection stock')
  await run('add connection stock --yes', 'postgres://app:first@db/stock')
  expect(await run('set DBT_PASSWORD --yes', 'second')).toContain('password of connection stock')
  await run('remove DBT_PASSWORD --yes')
  expect([yaml().includes('DBT_PASSWORD'), await run('show stock --reveal password')]).toEqual([false, 'second\n'])
})

it.each([
  ['set NEW_KEY=planted', 2, 'cannot be passed as an argument'],
  ['set NEW_KEY planted', 2, 'cannot be passed as an argument'],
  ['add env NEW_KEY=planted', 2, 'invalid name'],
  ['set LD_PRELOAD', 1, 'reserved'],
  ['set AIRFLOW_CONN_STOCK', 2, '`plenum set stock uri`'],
  ['set regoin', 1, 'did you mean region?'],
  ['set NEW_KEY --dry-run', 0, 'nothing was changed'],
])('`%s` changes nothing', async (line, status, message) => {
  const { run, yaml } = hubWith(LISTED)
  await run('set TILL_KEY --yes', 'planted')
  const before = yaml()
  expect(await run(`${line} --yes`, 'planted', status)).toContain(message)
  expect(yaml()).toBe(before)
})

it("keeps an entry's ID for the entry", async () => {
  const { run, value } = hubWith(LISTED)
  await run('set TILL_KEY --yes', 'of-env')
  await run('add variable TILL_KEY --yes', 'first')
  expect(await run('set TILL_KEY --yes', 'of-variable')).toContain('env:TILL_KEY')
  expect([await value('env:TILL_KEY'), await value('variable:TILL_KEY')]).toEqual(['of-env', 'of-variable'])
})

it("asks for the project, and keeps another container's variable from Airflow", async () => {
  const { run, yaml, value } = hubWith(`${LISTED}\n  mail: { connections: {} }`, ', compose: true')
  expect(await run('set NEW_KEY --yes', 'planted', 2)).toContain('--project')
  await run('set NEW_KEY --project mail --yes', 'for-airflow')
  await run('add env mail/MAIL_KEY --to sender --yes', 'for-sender')
  expect(yaml()).toMatch(/MAIL_KEY: \{ external: true, to: \["sender"\]/)
  expect(await run('show MAIL_KEY', '', 2)).toContain('shop/MAIL_KEY or mail/MAIL_KEY')
  expect(await value('mail/MAIL_KEY')).toBe('for-sender')
  const exported = await run('export dotenv --project mail')
  expect([exported.includes("NEW_KEY='for-airflow'"), exported.includes('for-sender')]).toEqual([true, false])
})

it('imports listed names to where they are served from, and names those that it cannot', async () => {
  const { run, value, dotenv, yaml } = hubWith(LISTED)
  const before = yaml()
  await run('set MAIL_KEY --yes', 'kept')
  dotenv('TILL_KEY=till\nMAIL_KEY=\nSHOP_REGION=north\nKEY_FILE=/keys/key.json\nDBT_PASSWORD=planted\n')
  const said = await run('import env-file .env --yes --port 0')
  for (const name of ['MAIL_KEY', 'KEY_FILE', 'DBT_PASSWORD']) expect(said).toContain(`\`plenum set ${name}`)
  expect([await value('TILL_KEY'), await value('MAIL_KEY'), await value('region')]).toEqual(['till', 'kept', 'north'])
  expect(await run('import check env-file .env --port 0')).toMatch(/not compared.*MAIL_KEY, KEY_FILE, DBT_PASSWORD/)
  dotenv('TILL_KEY=till\nVENDOR=planted\nAIRFLOW__API__SECRET_KEY=planted\n')
  expect(await run('import check env-file .env --port 0')).toMatch(/not compared.*VENDOR, AIRFLOW__API__SECRET_KEY/)
  expect(yaml()).toBe(before)
})

it('imports a listed AIRFLOW_ name to its variable, and to an entry only if that is declared', async () => {
  const values = {
    AIRFLOW_CONN_SEA: 'postgresql://u:s%40a@h',
    AIRFLOW_CONN_STOCK: 'ftp://u:stocked@h',
    AIRFLOW_VAR_Tide: 'high',
  }
  const items = Object.keys(values).map((name) => `\n      ${name}: { external: true }`)
  const { run, dotenv, value, yaml } = hubWith(LISTED + items.join(''))
  const before = yaml()
  await run('set MAIL_KEY --yes', 'kept')
  dotenv(
    Object.entries(values)
      .map((pair) => `${pair.join('=')}\n`)
      .join(''),
  )
  await run('import env-file .env --except sea --yes --port 0')
  await run('show AIRFLOW_CONN_SEA', '', 1)
  await run('import check env-file .env --port 0', '', 1)
  await run('import env-file .env --yes --port 0')
  await run('import check env-file .env --port 0')
  for (const [name, text] of Object.entries({ ...values, MAIL_KEY: 'kept' })) expect(await value(name)).toBe(text)
  expect([await run('show stock --reveal password'), yaml()]).toEqual(['stocked\n', before])
})

it('gives Airflow a new name from a file only with --names env', async () => {
  const { run, value, dotenv, yaml } = hubWith('\n  shop: { connections: {} }')
  dotenv('TILL_TOKEN=till-4711\nZONE=north\nPYTHONPATH=/code\nEMPTY=\n')
  expect(await run('import env-file .env --dry-run')).toContain('pass --names env')
  await run('import env-file .env --names env --yes --port 0')
  expect([await value('TILL_TOKEN'), await value('ZONE')]).toEqual(['till-4711', 'north'])
  expect(yaml()).not.toMatch(/PYTHONPATH|EMPTY|unassigned/)
})

it("imports into the hub's only project", async () => {
  const { run, dotenv, yaml } = hubWith('\n  shop: { connections: {} }')
  dotenv('AIRFLOW_VAR_ZONE=north\nTILL_TOKEN=till-4711\n')
  await run('import env-file .env --yes --port 0')
  expect(
    yaml()
      .split('projects:')[1]
      ?.match(/^ {2}\w+/gm),
  ).toEqual(['  shop'])
  await run('import check env-file .env --port 0')
})

it('fails for a stored placeholder until it is replaced, but not for a password that may work', async () => {
  const { run, dotenv } = hubWith('\n  shop: { connections: {} }')
  dotenv('AIRFLOW_VAR_TILL_KEY=your_key_here\nAIRFLOW_CONN_STOCK=postgres://u:changeme@db/stock\n')
  await run('import env-file .env --yes --port 0')
  for (const line of ['up --detach --port 0', 'verify', 'status'])
    expect(await run(line, '', 1)).toContain('placeholder')
  await run('set till_key --yes', 'planted')
  await run('verify')
  await run('down')
})

it('knows a connection that Airflow gets as a variable', async () => {
  const { run, dag, dotenv } = hubWith(`
  shop:
    env_vars: { AIRFLOW_CONN_SEA: { external: true }, TILL_KEY: { external: true } }`)
  dag('with DAG("a"):\n    PostgresHook("sea"), PostgresHook("land")\n')
  dotenv('AIRFLOW_CONN_SEA=\nTILL_KEY=planted\n')
  await run('up --detach --port 0')
  dotenv('')
  for (const line of ['status', 'verify', 'why sea', 'why AIRFLOW_CONN_SEA'])
    expect(await run(line, '', 1)).toContain('AIRFLOW_CONN_SEA is empty')
  await run('why TILL_KEY')
  expect(await run('uses sea')).toContain('sea: unknown')
  await run('set AIRFLOW_CONN_SEA --yes', 'postgres://u:planted@h')
  expect(await run('why sea')).toContain('variable AIRFLOW_CONN_SEA was found')
  for (const line of ['status', 'verify']) expect(await run(line)).toContain('1 used by DAGs but not defined: land')
  expect(await run('add connection sea --dry-run', 'ftp://h')).toContain('prefer this entry to AIRFLOW_CONN_SEA')
})
