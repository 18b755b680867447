import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse, parseDocument } from 'yaml'
import { newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

it("suggests a rule that leaves every environment's port as it is", async () => {
  const place = newPlace()
  const hub = parseDocument(`version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments: { dev: { vault: embedded }, prod: { vault: embedded } }
projects: { cranes: { connections: { db: { external: true } } } }
`)
  const save = () => writeFileSync(join(place.hub, 'plenum.yaml'), String(hub))
  const run = (line, env, stdin) => plenum(place, [...line.split(' '), '-e', env], { stdin })
  const ports = Object.entries({ dev: 5432, prod: 15_432 })
  save()
  for (const [env] of ports) await run('apply --yes', env)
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
