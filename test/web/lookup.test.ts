/** The Lookup and Access screens, which say what `plenum why` and `plenum access` say. */
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { openHub, silent } from '../../src/api/index.ts'
import { showAccess } from '../../src/features/access/index.ts'
import { explainLookUp, headlineOf } from '../../src/features/entries/index.ts'
import { changePerson } from '../../src/features/people/people.ts'
import { startBetween } from '../support/between.helper.ts'
import { foldersOf, newPlace, plenum, UP, usePlaces } from '../support/hub-place.helper.ts'
import { tokenOf } from '../support/people.helper.ts'
import { embeddedOnly } from '../support/target.helper.ts'
import { TeamsHub, useTeamsTarget } from '../support/teams.helper.ts'
import {
  AGREEING,
  CANARY,
  serve,
  useBrowser,
  visit,
  type Visitor,
  SERVERS,
  signInAt,
  useServer,
} from './visitor.helper.ts'

useTeamsTarget()
useBrowser()
usePlaces()

const PROJECTS = `
trading:
  connections:
    broker: { conn_type: http, host: broker, password: { generate: {} } }
    region: { conn_type: http, host: region }
  variables: { symbols: AAPL }
analytics:
  variables: { region: north }`

describe.for(SERVERS)('on a %s server', (server) => {
  let hub: TeamsHub
  let address: string

  const as = async (policy: string, path: string) =>
    signInAt(server, await visit(`${address}/ui/${path}`), await tokenOf(hub, `plenum-${hub.name}-${policy}`))

  beforeAll(async () => {
    hub = await new TeamsHub().declare({ teams: 'together', projects: PROJECTS }).up()
    for (const project of ['trading', 'analytics'])
      await changePerson(hub.open(), `of-${project}`, { kind: 'add', role: 'read', projects: [project] }, AGREEING)
    ;({ address } = await serve(hub.open()))
  })

  it.for(['operator', 'read-trading'])('gives %s the causes that plenum why gives', async (policy) => {
    const person = await as(policy, 'dev/look-up')
    for (const [id, cause, next] of [
      ['symbols', 'this id belongs to a variable', 'Look up the variable'],
      ['broker ', 'connection broker has a similar id, but Vault requires an exact match', 'Look up broker'],
    ] as const) {
      const token = await tokenOf(hub, `plenum-${hub.name}-${policy}`)
      const why = await hub.withToken(token, () => explainLookUp(hub.open(), `connection:${id}`, AGREEING))
      expect(why.reason).toBe(cause)
      await person.press('Lookup')
      await person.enter('conn_id', id)
      await person.inspects(cause)
      // The web UI cannot use this machine's login for Airflow, and a role in one project may not see that path.
      const isHidden = policy === 'read-trading' && id === 'symbols'
      await person.sees(isHidden ? 'Cannot determine whether' : headlineOf(why).text.replaceAll('`', ''))
      await person.press(next)
      await person.sees('Checked without reading a value')
      await person.sees('was found from this machine')
    }
    expect(person.reads).toHaveLength(2)
  })

  it("says that the task fails while Vault hangs, with Plenum's backend", async () => {
    const { promise: released, resolve: release } = Promise.withResolvers<void>()
    let hangs = false
    const between = await startBetween(hub.target.address, () => (hangs ? released : undefined))
    onTestFinished(async () => {
      release()
      await between.close()
    })
    const airflow = { version: '3.3', provider: '4.8', backend: 'plenum' }
    const hanging = new TeamsHub().declare({ projects: PROJECTS, airflow, vault: { address: between.address } })
    await hanging.apply()
    const { address: origin } = await serve(hanging.open())
    const token = await tokenOf(hanging, `plenum-${hanging.name}-read`)
    const person = await signInAt(server, await visit(`${origin}/ui/dev/look-up`), token)
    await person.sees('For example')
    hangs = true
    await person.enter('conn_id', 'broker')
    await person.inspects('If Airflow cannot reach Vault either, the task fails')
    expect(await person.page.innerText('main')).not.toContain('old value')
  })

  const SEARCH = 'Search by name, or by an entry’s id or path'
  const rowOf = ({ page }: Visitor, name: string) =>
    page.getByRole('row').filter({ has: page.getByRole('rowheader', { name, exact: true }) })

  it('lists the readers of a connection that a teammate added in the web UI', async () => {
    const id = 'project_trading_fresh'
    const writer = await as('edit-trading', 'entries')
    await writer.press('New entry')
    await writer.type('Name', id)
    await writer.enter('URI or JSON', `mysql://app:${CANARY}@fresh.internal`)
    await writer.sees('Database')
    await writer.key('Control+Enter')
    await writer.save(1)

    const person = await as('review', 'dev/access')
    await person.type(SEARCH, id)
    await person.inspects(`connection ${id}`)
    const shown = await person.page.getByRole('region', { name: 'Roles' }).getByRole('rowheader').allInnerTexts()
    expect(shown).toEqual((await showAccess(hub.open(), id, AGREEING)).holders.map(({ name }) => name))
    expect(shown.filter((name) => name.startsWith('of-'))).toEqual(['of-trading'])
  })

  it('has two columns for an ID that is both a connection and a variable', async () => {
    const person = await as('review', 'dev/access')
    await person.type(SEARCH, 'region')
    await person.inspects('variable region')
    const rolesOf = (name: string) =>
      Promise.all(
        ['connection', 'variable'].map((kind) =>
          rowOf(person, name).locator(`[data-title="${kind} region"]`).innerText(),
        ),
      )
    expect([await rolesOf('of-trading'), await rolesOf('of-analytics')]).toEqual([
      ['read', ''],
      ['', 'read'],
    ])
  })
})

embeddedOnly(() => {
  it.for(SERVERS)('reports the stopped server after plenum down (%s)', async (server) => {
    const place = newPlace()
    onTestFinished(async () => void (await plenum(place, ['down'])))
    expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0 })
    const ui = await serve(openHub({ hub: place.hub, environment: 'dev', processEnv: foldersOf(place) }, silent))
    const person = await visit((await ui.handOver())?.link.reveal() ?? '')
    await person.sees('Sign out')
    await useServer(server, person)
    await person.press('Lookup', 'Variable')
    await person.enter('Key', 'project_trading_symbols')
    await person.sees('was found from this machine')

    expect(await plenum(place, ['down'])).toMatchObject({ status: 0 })
    const why = await plenum(place, ['why', 'project_trading_symbols'])
    expect(why.stdout + why.stderr).toContain('is not running')
    await person.press('Look up')
    await person.inspects('is not running')
    expect(await person.page.innerText('main')).toMatch(/^(?!.*was found).*plenum up/s)
  })
})
