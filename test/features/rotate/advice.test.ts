import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { startTestServer } from '../../../src/api/testing.ts'
import { newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const RECIPIENT = 'age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'
const HEAD = `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments: { dev: { vault: embedded }, prod: { vault: embedded } }
`

it("writes a rule that leaves every environment's port as it is", async () => {
  const place = newPlace()
  const file = join(place.hub, 'plenum.yaml')
  writeFileSync(file, `${HEAD}projects: { cranes: { connections: { db: { external: true } } } }`)
  const run = (line, env, input) => plenum(place, [...line.split(' '), '-e', env], { input })
  const ports = Object.entries({ dev: 5432, prod: 15_432 })
  for (const [env, port] of ports)
    expect(await run('add connection db --yes', env, `postgres://etl:made-up@db:${port}/x`)).toMatchObject({
      status: 0,
    })

  expect((await run('rotate db --yes', 'prod')).stderr).toContain('`plenum rotate db --every 90d -e prod`')
  const before = readFileSync(file, 'utf8')
  expect((await run('rotate db --every soon', 'prod')).status).toBe(1)
  await run('rotate db --every 90d --dry-run', 'prod')
  expect(readFileSync(file, 'utf8')).toBe(before)
  expect(await run('rotate db --every 90d', 'prod')).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('with one database user'),
  })
  expect(readFileSync(file, 'utf8')).not.toContain('made-up')
  for (const [env, port] of ports) {
    expect(await run('apply --yes', env)).toMatchObject({ status: 0 })
    expect((await run('show db --reveal port', env)).stdout.trim()).toBe(String(port))
  }
  expect((await run('rotate', 'prod')).stdout).toContain('db')
})

it('has `status` name a rotation whose old value still works', async () => {
  const place = newPlace()
  writeFileSync(
    join(place.hub, 'plenum.yaml'),
    `${HEAD}projects: { cranes: { variables: { gate: { generate: {}, rotate: { every: 90d, by: command, command: [sh, -c, cat] } } } } }\n`,
  )
  expect(await plenum(place, ['run', '--', 'true'])).toMatchObject({ status: 0 })
  await plenum(place, ['rotate', 'gate', '--yes'])
  expect((await plenum(place, ['status'])).stdout).toMatch(/^! .*gate is not retired/m)
})

it('warns that the maintenance service cannot reach a Compose service, whose name only Vault has', async () => {
  const place = newPlace()
  const server = await startTestServer({ mount: null, audit: false })
  onTestFinished(() => server.close())
  const env = { VAULT_ADDR: server.address, VAULT_TOKEN: server.rootToken.reveal() }
  const run = (line, input) => plenum(place, [...line.split(' '), '-e', 'prod'], { input, env })
  const prompts = 'conn_type: postgres, host: { prompt: a }, login: { prompt: b }, password: { prompt: c }'
  const environments = `environments:
  dev: { vault: embedded, airflow_location: { compose: { files: [compose.yaml] } } }
  prod: { vault: { address: '${server.address}' }, maintenance: { backup: { to: /backups, recipients: [${RECIPIENT}] } } }`
  const write = (fields) =>
    writeFileSync(
      join(place.hub, 'plenum.yaml'),
      `${HEAD.replace(/environments.*/, environments)}projects: { cranes: { connections: { inner: ${fields}, outer: ${fields} } } }`,
    )
  writeFileSync(join(place.hub, 'compose.yaml'), 'services: { db: { image: postgres } }')
  write('{ external: true }')
  await run('apply --yes')
  await run('add connection inner --yes', 'postgres://etl:made-up@db')
  await run('add connection outer --yes', 'postgres://etl:made-up@db.example.com')
  write(`{ ${prompts}, rotate: { every: 90d, by: postgres } }`)
  const applied = await run('apply --yes')
  expect(applied.status, applied.stdout + applied.stderr).toBe(0)
  for (const { stdout, stderr } of [await run('rotate'), await run('status')])
    expect((stdout + stderr).match(/service cannot rotate \w+/g)).toEqual(['service cannot rotate inner'])
})
