/** A clone of a project whose databases each got POSTGRES_PASSWORD from a compose line with a default. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const HUB = `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8", compose: true }
projects:
  shop:
    secrets: { airflow_env: { external: true } }
    env_vars:
      SHOP_PASSWORD: { secret: airflow_env }
      POSTGRES_PASSWORD: { secret: airflow_env, field: SHOP_PASSWORD, to: [orders] }
  mill:
    secrets: { container_env: { external: true } }
    env_vars:
      POSTGRES_PASSWORD: { secret: container_env, to: [grain] }
`
const BEFORE = `services:
  scheduler: { image: "apache/airflow:3.3.2", command: scheduler }
  orders: { image: postgres, environment: ["POSTGRES_PASSWORD=\${ORDERS_PASSWORD:-password}"] }
  grain: { image: postgres, environment: ["POSTGRES_PASSWORD=\${GRAIN_PASSWORD:-password}"] }
`

it.each([
  ['removed', BEFORE.replaceAll(/, environment: .*\]/g, '')],
  ['still there', BEFORE],
])('takes the values of --from, not the defaults of lines that are %s', async (_, after) => {
  const place = newPlace()
  const write = (name: string, text: string) => writeFileSync(join(place.hub, name), text)
  const git = (line: string) =>
    execFileSync('git', `-c user.name=test -c user.email=test@example.com ${line}`.split(' '), { cwd: place.hub })
  const run = (line: string) => plenum(place, line.split(' '))
  write('compose.yaml', BEFORE)
  for (const line of ['init -qb main', 'add compose.yaml', 'commit -qm before']) git(line)
  write('compose.yaml', after)
  write('plenum.yaml', HUB)
  for (const line of ['add plenum.yaml', 'commit -qam after']) git(line)
  write('given', 'SHOP_PASSWORD=planted-shop\nGRAIN_PASSWORD=planted-grain\n')
  onTestFinished(async () => void (await run('down')))
  const { stderr } = await run('up --from given --port 0')
  const values = [await run('show SHOP_PASSWORD --reveal'), await run('show mill/POSTGRES_PASSWORD --reveal')]
  expect(
    values.map(({ stdout }) => stdout),
    stderr,
  ).toEqual(['planted-shop\n', 'planted-grain\n'])
})
