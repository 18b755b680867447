/** The comment that records an external entry's type and fields, through the commands that change entries. */
import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const HEAD = 'version: 1\nhub: shapes\nairflow: { version: "3.3", provider: "4.8" }\n'
const URI = 'postgres://app:planted@db'
const RECORD = '# plenum: postgres (host, login, password)'
const withDb = (rest: string) => `${HEAD}projects:\n  shop:\n    connections:\n      db: ${rest}\n`

function checkout(files: Record<string, string>) {
  const place = newPlace()
  const path = (file = 'plenum.yaml') => join(place.hub, file)
  for (const [file, text] of Object.entries(files)) writeFileSync(path(file), text)
  const run = async (line: string, input = '', status = 0) => {
    const ran = await plenum(place, line.split(' '), { input })
    expect(ran.status, ran.stderr).toBe(status)
    return ran.stdout + ran.stderr
  }
  return { path, run, read: (file?: string) => readFileSync(path(file), 'utf8') }
}

it('follows an entry in a project file', async () => {
  const { run, read } = checkout({
    'plenum.yaml': `${HEAD}environments: { dev: { vault: embedded }, qa: { vault: embedded } }\nprojects: { shop: { file: shop.yaml } }`,
    'shop.yaml': 'owner: kim\r\n',
  })
  await run('add connection db --yes', URI)
  expect(read('shop.yaml')).toBe(`owner: kim\r\nconnections:\r\n  db: { external: true } ${RECORD}\r\n`)
  expect(await run('set db password --yes', 'other')).not.toContain('shop.yaml')
  expect(await run('set db extra.timeout --as-json --yes', '5')).not.toContain('-e qa')
  await run('set db login --unset --yes')
  expect(read('shop.yaml')).toContain('(host, password, extra.timeout as number)\r\n')
  await run('restore db 1 --yes')
  await run('rename db sales --yes')
  await run('remove sales --yes')
  expect(read('shop.yaml')).not.toContain('#')
  await run('add secret stripe --field key --yes', 'planted')
  await run('restore sales 5 --yes')
  expect(read('shop.yaml')).toContain(`sales: { external: true } ${RECORD}\r\n`)
  expect(read('shop.yaml')).toContain('stripe: { external: true } # plenum: secret (key)\r\n')
})

it("tells a teammate what is missing, and leaves the teammate's files unchanged", async () => {
  const text = withDb(`{ external: true } ${RECORD}`)
  const { run, read, path } = checkout({ 'plenum.yaml': text, FILE: 'postgres://app@db' })
  const output = await run('up --port 0 --detach', '', 1)
  for (const report of [output, await run('apply --yes', '', 1), await run('verify', '', 1)])
    expect(report).toContain('postgres: host, login, password')
  expect(await run('add connection db --host db --dry-run')).toMatch(/! .*: login, password/)
  const [, command] = /`plenum ([^`]*)FILE`/.exec(output)
  expect(await run(command + path('FILE'))).toMatch(/! .*: password/)
  await run('verify')
  await run('down')
  expect(read()).toBe(text)
})

it('is written in the override that makes the entry external', async () => {
  const text = `${withDb('{ conn_type: sqlite }')}environments: { dev: { vault: embedded, overrides: dev.yaml } }`
  const { run, read } = checkout({
    'plenum.yaml': text,
    'dev.yaml': 'shop: { connections: { db: { external: true } } }',
  })
  await run('add connection db --yes', URI)
  await run('set db port --yes', '5432')
  expect([read(), read('dev.yaml')]).toEqual([text, expect.stringContaining('postgres (host, port, login, password)')])
})

it('`declare` adds and updates the record', async () => {
  const { run, read, path } = checkout({ 'plenum.yaml': withDb('{ external: true }') })
  await run('add connection db --yes', URI)
  const outdated = withDb('{ external: true } # plenum: http (port)')
  for (const text of [`${HEAD}projects:\n  shop: {}\n`, withDb('{ external: true }'), outdated]) {
    writeFileSync(path(), text)
    await run('declare db --yes')
    // `declare` reads only the names of the fields, so it lists the URI's empty schema too.
    expect(read()).toBe(withDb('{ external: true } # plenum: postgres (host, schema, login, password)'))
  }
  expect(JSON.parse(await run('declare db --json -q')).status).toBe('unchanged')
})

it('saves the entry if the file is read-only, or is JSON', async () => {
  const { run, read, path } = checkout({ 'plenum.yaml': withDb('{ external: true }') })
  chmodSync(path(), 0o444)
  expect(await run('add connection db --yes', URI)).toContain('read-only')
  chmodSync(path(), 0o644)
  const airflow = { version: '3.3', provider: '4.8' }
  writeFileSync(path(), JSON.stringify({ version: 1, hub: 'shapes', airflow, projects: { shop: {} } }))
  await run('add connection other --yes', URI)
  expect(JSON.parse(read()).projects.shop.connections).toEqual({ other: { external: true } })
})
