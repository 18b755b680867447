/** Compares `show` and `status` for `vault: service` with `vault kv get` on the same OpenBao container. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { tokensFor } from '../dist/core/runtime/connect.js'
import { endpointOf, openClient } from '../dist/core/runtime/endpoint.js'
import { silent } from '../dist/core/runtime/observer.js'
import { openHub } from '../dist/core/runtime/open-hub.js'
import { COMPOSE_SERVICE_FILE, VAULT_SERVICE } from '../dist/core/runtime/service/names.js'
import { OPENBAO_IMAGE } from '../dist/vault/server-hcl.js'
import { withClient } from '../dist/vault/with-client.js'
import { BUILDS, generatedHub, mediansInTurn, ms } from './generated-hub.mjs'

const ENTRIES = 50
const ROUNDS = 31

/** What the benchmark needs, and a command that fails without it. */
const NEEDS = [
  [`a Docker engine with the image ${OPENBAO_IMAGE}`, 'docker', 'image', 'inspect', OPENBAO_IMAGE],
  ['Docker Compose', 'docker', 'compose', 'version'],
  ['`vault` on PATH', 'vault', 'version'],
]

export async function service({ quick, print, note }) {
  const [missing] = NEEDS.find(([, program, ...args]) => spawnSync(program, args).status !== 0) ?? []
  if (missing !== undefined) return note(`service: skipped, because it needs ${missing}`)
  const hub = generatedHub({}, ENTRIES, { projectCount: 1, environment: '{ vault: service }' })
  const declaration = join(hub.folder, 'plenum.yaml')
  writeFileSync(declaration, readFileSync(declaration, 'utf8').replace('airflow: {', '$& compose: true,'))
  const name = basename(dirname(hub.folder)).toLowerCase()
  const vault = { extends: { file: `.plenum/compose/${COMPOSE_SERVICE_FILE}`, service: VAULT_SERVICE } }
  writeFileSync(join(hub.folder, 'compose.yaml'), JSON.stringify({ name, services: { [VAULT_SERVICE]: vault } }))
  try {
    note(`commands on ${ENTRIES} entries in the OpenBao service ...`)
    await hub.plenum('up', '--yes')
    const login = await loginOf(hub)
    const get = () => hub.runWith(login, 'vault', 'kv', 'get', '-mount=secret', 'airflow/connections/p0_c0')
    print('\n| Command | Build | ms | `vault kv get`, ms | Ratio |\n|---|---|---|---|---|')
    for (const args of [['show', 'p0_c0'], ['status']]) {
      // Each build has its own cache, because they would replace each other's entries.
      const run = ([build, file]) =>
        hub.runWith({ XDG_CACHE_HOME: join(hub.env.HOME, build) }, process.execPath, file, ...args)
      const [peer, ...times] = await mediansInTurn(quick ? 5 : ROUNDS, [get, ...BUILDS.map((one) => () => run(one))])
      for (const [at, own] of times.entries())
        print(`| \`${args[0]}\` | ${BUILDS[at][0]} | ${ms(own)} | ${ms(peer)} | ${(own / peer).toFixed(2)} |`)
    }
  } finally {
    await hub.run('docker', 'compose', '--project-name', name, 'down')
    hub.remove()
  }
  return undefined
}

/** Returns the variables with which `vault` uses a token of Plenum's machine login. */
async function loginOf({ folder, env }) {
  const hub = openHub({ hub: folder, environment: 'dev', processEnv: env }, silent)
  const endpoint = await endpointOf(hub)
  const tokens = tokensFor(hub, { as: 'operator', endpoint })
  const token = await withClient(openClient(endpoint, tokens), (client) => tokens.token(client))
  return { VAULT_ADDR: endpoint.address, VAULT_TOKEN: token.reveal() }
}
