import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse, parseDocument } from 'yaml'
import { newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const HEAD = `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments: { dev: { vault: embedded }, prod: { vault: embedded } }
`

it("suggests a rule that leaves every environment's port as it is", async () => {
  const place = newPlace()
  const hub = parseDocument(`${HEAD}projects: { cranes: { connections: { db: { external: true } } } }`)
  const save = () => writeFileSync(join(place.hub, 'plenum.yaml'), String(hub))
  const run = (line, env, input) => plenum(place, [...line.split(' '), '-e', env], { input })
  const ports = Object.entries({ dev: 5432, prod: 15_432 })
  save()
  for (const [env, port] of ports)
    expect(await run('add connection db --yes', env, `postgres://etl:made-up@db:${port}/x`)).toMatchObject({
      status: 0,
    })

  const { stderr } = await run('rotate db --yes', 'prod')
  const [, path, lines] = /(\S+) in plenum.yaml with:\n([^]*rotate: .*)/.exec(stderr)
  hub.setIn(path.split('.'), parse(lines).db)
  save()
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
