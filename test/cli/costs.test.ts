/** Counts the work of everyday commands, which unlike their time is the same on every machine. */
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, it } from 'vitest'
import { programsOnPath } from '../../src/base/system/programs.ts'
import { startTestServer } from '../../src/api/testing.ts'
import { newPlace, plenum, usePlaces } from '../support/hub-place.helper.ts'

usePlaces()

/** Most hubs serve Compose, and have environment variables. Those are on the last page of the cache. */
const hubOf = (entries, address) => `version: 1
hub: costs
airflow: { version: "3.4", provider: "4.8", backend: plenum, compose: true }
environments:
  dev: { vault: { address: "${address}" } }
projects:
  main:
    variables:
${Array.from({ length: entries - 1 }, (_, n) => `      v${n}: text`).join('\n')}
    secrets:
      api: { key: { generate: { length: 32 } } }
    env_vars:
      FEED_TOKEN: { secret: api, field: key }
`

describe.each([50, 2000])('with %i entries', (entries) => {
  const pages = Math.ceil(entries / 250)
  let costsOf

  beforeAll(async () => {
    const place = newPlace()
    const server = await startTestServer()
    const [bin, file] = [join(place.home, 'bin'), join(place.home, 'costs.json')]
    mkdirSync(bin)
    for (const name of ['git', 'true']) symlinkSync(programsOnPath(name, process.env)[0], join(bin, name))
    writeFileSync(join(place.hub, 'plenum.yaml'), hubOf(entries, server.address))
    const login = { PATH: bin, VAULT_ADDR: server.address, VAULT_TOKEN: server.rootToken.reveal() }
    const up = await plenum(place, ['up', '--yes', '--switch'], { env: login, isOwnProcess: true })
    expect(up, up.stderr).toMatchObject({ status: 0 })
    const preload = JSON.stringify(join(import.meta.dirname, './count-costs.cjs'))
    const env = { ...login, COSTS_FILE: file, NODE_OPTIONS: `--require ${preload}` }
    costsOf = async (command) => {
      const ran = await plenum(place, command.split(' '), { env, isOwnProcess: true })
      expect(ran, ran.stdout + ran.stderr).toMatchObject({ status: 0 })
      return JSON.parse(readFileSync(file, 'utf8'))
    }
    await costsOf('show v0')
    return () => server.close()
  })

  // The limits on modules leave a tenth for growth. Before you raise a number, compare `npm run bench -- commands`.
  it.each([
    ['show v0', 170, { pages: 1, requests: 3, processes: 0 }],
    ['show v0 --reveal', 170, { pages: 1, requests: 3, processes: 0 }],
    ['show FEED_TOKEN', 170, { pages: 1, requests: 6, processes: 0 }],
    ['history v0', 155, { pages: 1, requests: 2, processes: 0 }],
    ['exec -- true', 127, { pages: 0, requests: 3, processes: 1 }],
    ['run -- true', 200, { pages: 1, requests: 4, processes: 1 }],
    // The check for drift opens the hub again, and reads every value.
    ['status', 425, { pages: 2 * pages, requests: entries + 64, processes: 0 }],
  ])('%s', async (command, maxModules, expected) => {
    const { modules, ...counts } = await costsOf(command)
    expect(counts).toEqual(expected)
    expect(modules).toBeGreaterThan(maxModules / 2)
    expect(modules).toBeLessThanOrEqual(maxModules)
  })
})
