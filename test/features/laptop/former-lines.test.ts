/** A clone of a project whose databases each got POSTGRES_PASSWORD from a compose line with a default. */
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { newPlace, type Place, plenum, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const HUB = `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8", compose: true }
projects:
  shop:
    env_vars:
      SHOP_PASSWORD: { external: true }
      POSTGRES_PASSWORD: { env_var: SHOP_PASSWORD, to: [orders] }
  mill:
    env_vars:
      POSTGRES_PASSWORD: { external: true, to: [grain] }
`
const BEFORE = `services:
  scheduler: { image: "apache/airflow:3.3.2", command: scheduler }
  orders: { image: postgres, environment: ["POSTGRES_PASSWORD=\${ORDERS_PASSWORD:-password}"] }
  grain: { image: postgres, environment: ["POSTGRES_PASSWORD=\${GRAIN_PASSWORD:-password}"] }
`

let place: Place
const write = (name: string, text: string) => writeFileSync(join(place.hub, name), text)
const run = (line: string) => plenum(place, line.split(' '), { input: 'planted-shop' })

beforeEach(() => {
  place = newPlace()
})
afterEach(() => run('down'))

it.each([
  ['removed', BEFORE.replaceAll(/, environment: .*\]/g, '')],
  ['still there', BEFORE],
])('takes the values of --from, not the defaults of lines that are %s', async (_, after) => {
  const git = (line: string) =>
    execFileSync('git', `-c user.name=test -c user.email=test@example.com ${line}`.split(' '), { cwd: place.hub })
  write('compose.yaml', BEFORE)
  for (const line of ['init -qb main', 'add compose.yaml', 'commit -qm before']) git(line)
  write('compose.yaml', after)
  write('plenum.yaml', HUB)
  for (const line of ['add plenum.yaml', 'commit -qam after']) git(line)
  write('given', 'SHOP_PASSWORD=planted-shop\nGRAIN_PASSWORD=planted-grain\n')
  const { stderr } = await run('up --from given --port 0')
  const values = [await run('show SHOP_PASSWORD --reveal'), await run('show mill/POSTGRES_PASSWORD --reveal')]
  expect(
    values.map(({ stdout }) => stdout),
    stderr,
  ).toEqual(['planted-shop\n', 'planted-grain\n'])
})

it.each(['POSTGRES_PASSWORD', 'SHOP_PASSWORD'])(
  'asks for the %s that Compose still needs, and never to delete it',
  async (name) => {
    const dev = '{ vault: embedded, airflow_location: { compose: { files: [compose.yaml] } } }'
    write('plenum.yaml', `${HUB}environments: { dev: ${dev} }\n`)
    write('compose.yaml', `${BEFORE}  meta: { image: postgres, environment: ["POSTGRES_PASSWORD=$${name}"] }\n`)
    write('given', `${name}=planted-meta\n`)
    expect((await run('up --from given --port 0')).stderr).toContain(`given also sets ${name}, which`)
    expect((await run('set SHOP_PASSWORD --yes')).status).toBe(0)
    write('.env', `${name}=planted-meta\n`)
    expect((await run('status')).stdout).not.toContain('differs')
    write('compose.yaml', BEFORE)
    expect((await run('status')).stdout.includes('differs')).toBe(name === 'SHOP_PASSWORD')
  },
)

it("does not give a database the file's password for another one", async () => {
  write(
    'plenum.yaml',
    `# plenum: POSTGRES_PASSWORD was "$GRAIN_PASSWORD"\n${HUB.replace(/ {2}shop:[^]*?(?= {2}mill)/, '')}`,
  )
  write('compose.yaml', `${BEFORE}  meta: { image: postgres, environment: ["POSTGRES_PASSWORD=$POSTGRES_PASSWORD"] }\n`)
  write('given', 'POSTGRES_PASSWORD=planted-meta\nGRAIN_PASSWORD=planted-grain\n')
  await run('up --from given --port 0')
  expect((await run('show POSTGRES_PASSWORD --reveal')).stdout).toBe('planted-grain\n')
})
