/** Tests how the web UI's server admits, queues, confirms and repeats requests, and what a list costs. */
import { once } from 'node:events'
import { afterEach, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { sensitive } from '../../../src/api/index.ts'
import { setField } from '../../../src/features/entries/set.ts'
import { ACTIONS } from '../../../src/features/ui/actions.ts'
import { agreeing } from '../../support/people.helper.ts'
import {
  answerTo,
  BROKER,
  Browser,
  CANARY,
  type Relayed,
  ROLES,
  relay,
  SERVERS,
  saving,
  useVisitedHubs,
  VisitedHub,
  type Where,
} from './visited-hub.helper.ts'

useVisitedHubs()

const NEW = `${CANARY}-new`
const SAVE = { change: saving(BROKER, 2, { password: NEW }) }

let hub: VisitedHub
beforeAll(async () => {
  hub = await new VisitedHub('apart').start()
})
afterEach(async () => {
  relay.before = undefined
  await hub.reset()
})

const passwords = async () =>
  (await hub.stored(hub.pathOf('connections', 'broker'))).versions.map(({ password }) => password).slice(2)
const isOfBroker = (api: string, { path }: Relayed) =>
  path === `${hub.name}/${api}/${hub.pathOf('connections', 'broker')}`

/** Keeps the matching requests from Vault until `release`. */
function hold(matches: (request: Relayed) => boolean) {
  const { promise, resolve: release } = Promise.withResolvers<undefined>()
  const held: Relayed[] = []
  relay.before = (request) => (matches(request) && held.push(request) > 0 ? promise : undefined)
  onTestFinished(() => release(undefined))
  return { held, release: () => release(undefined) }
}

describe.each(SERVERS)('a %s server', (where) => {
  it('asks Vault only about the token, if that is invalid or was revoked since the last request', async () => {
    const revoked = hub.browser(where, 'edit')
    const confirmation = await revoked.review('change', SAVE)
    await revoked.ask('change', confirmation)
    await hub.target.request('POST', 'auth/token/revoke-self', { token: revoked.token })
    await hub.signIn('edit')
    await hub.reset()
    const bodies = {
      entry: BROKER,
      settings: BROKER,
      reveal: { entry: BROKER, what: { field: 'password' } },
      paste: { text: 'A=b', project: 'trading', secret: '' },
      change: confirmation,
      compare: { tokens: { dev: hub.tokenOf('edit', 'dev') } },
      why: { kind: 'connection', id: 'broker', readsValues: true },
      status: { readsValues: true },
      test: { path: hub.pathOf('connections', 'broker') },
      grant: { of: 'person', name: 'ana', change: { kind: 'remove' } },
    }
    for (const token of ['', 'invalid', revoked.token])
      for (const route of [...ACTIONS.keys()].filter((one) => one !== 'test' || where === 'local')) {
        const { status, text } = await new Browser(hub.served[where], 'prod', token).ask(route, bodies[route])
        expect(status, `${route}: ${text}`).toBe(401)
      }
    expect(new Set(relay.requests.map(({ path }) => path))).toEqual(new Set(['auth/token/lookup-self']))
  })

  it('saves nothing in a review, or with the digest of another review', async () => {
    const browser = hub.browser(where, 'edit-trading')
    const { confirm } = await browser.review('change', { change: saving(BROKER, 2, { login: 'app' }) })
    for (const sent of [SAVE, { ...SAVE, confirm }, { ...SAVE, confirm: { digests: [], attempt: 'a' } }])
      expect((await browser.ask('change', sent)).result.entries).toMatchObject([{ status: 'ready' }])
    expect(hub.written()).toEqual([])
  })

  it.each([
    ['save', SAVE.change, 'refused'],
    ['remove', { action: 'remove', entries: [BROKER] }, 'ready'],
    ['restore', { action: 'restore', entries: [{ ...BROKER, version: 1 }] }, 'ready'],
    ['copy', { action: 'copy', entries: [BROKER], from: 'dev', shareSecrets: true }, 'ready'],
  ])('does not %s if the entry has changed since the review', async (action, change, status) => {
    const browser = hub.browser(where, 'edit-trading')
    const token = action === 'copy' ? { token: hub.tokenOf('edit-trading', 'dev') } : {}
    const confirmation = await browser.review('change', { change: { ...change, ...token } })
    expect(confirmation.confirm.digests).toHaveLength(1)
    await setField(hub.open(), 'broker', { ...agreeing(), field: 'password', value: sensitive(`${CANARY}-other`) })
    expect((await browser.ask('change', confirmation)).result.entries).toMatchObject([{ status }])
    expect(await passwords()).toEqual([`${CANARY}-other`])
  })

  it("does not change a person's access if that has changed since the review", async () => {
    const browser = hub.browser(where, 'operator')
    const asking = (change: object) => ({ of: 'person', name: `ana-${where}`, change })
    await browser.grant(asking({ kind: 'add', role: 'read', projects: ['trading'] }))
    const confirmation = await browser.review('grant', asking({ kind: 'change', role: 'review', projects: 'all' }))
    await browser.grant(asking({ kind: 'change', role: 'edit', projects: ['payroll'] }))
    expect((await browser.ask('grant', confirmation)).result).toMatchObject({ outcome: 'declined' })
  })

  it('writes once for a repeated confirmation, and repeats the reply', async () => {
    const browser = hub.browser(where, 'replace-trading')
    const confirmation = await browser.review('change', SAVE)
    const ask = async () => (await browser.ask('change', confirmation)).result
    const results = [...(await Promise.all([ask(), ask()])), await ask()]
    expect(results).toMatchObject(Array.from({ length: 3 }, () => ({ entries: [{ status: 'saved', version: 3 }] })))
    expect(await passwords()).toEqual([NEW])
  })

  it("does not give one user the reply to another's confirmation", async () => {
    const confirmation = await hub.browser(where, 'edit').review('change', SAVE)
    await hub.browser(where, 'edit').ask('change', confirmation)
    const { result } = await hub.browser(where, 'review').ask('change', confirmation)
    expect(result.entries).toMatchObject([{ status: 'refused', refusal: { status: 403 } }])
  })

  it('finishes a confirmed change after its client disconnects', async () => {
    const browser = hub.browser(where, 'edit-trading')
    const confirmation = await browser.review('change', SAVE)
    const { held, release } = hold((one) => isOfBroker('metadata', one))
    const sent = browser.send('change', confirmation)
    await expect.poll(() => held).toHaveLength(1)
    sent.destroy()
    await once(sent, 'error')
    // The server has seen the disconnection by the time it answers a later request.
    await browser.ask('projects')
    release()
    await expect.poll(passwords).toEqual([NEW])
    expect((await browser.ask('change', confirmation)).result.entries).toMatchObject([
      { status: 'saved', unfinished: [] },
    ])
    expect(await passwords()).toEqual([NEW])
  })
})

describe('the queue', () => {
  const reveal = (role: string) =>
    answerTo(hub.browser('hosted', role).send('reveal', { entry: BROKER, what: { field: 'password' } }))
  const admitted = () => relay.requests.filter(({ path }) => path === 'auth/token/lookup-self').length
  const statuses = async (all: Promise<{ status: number }>[]) => (await Promise.all(all)).map(({ status }) => status)

  it('runs two requests of one user, keeps 32 waiting, refuses more, and lets others pass', async () => {
    const { held, release } = hold((one) => one.token === hub.tokenOf('read') && isOfBroker('data', one))
    const all = Array.from({ length: 35 }, () => reveal('read'))
    expect((await Promise.race(all)).status).toBe(429)
    await expect.poll(() => held).toHaveLength(2)
    expect((await reveal('edit')).status).toBe(200)
    expect(held).toHaveLength(2)
    release()
    expect((await statuses(all)).sort((a, b) => a - b)).toEqual([...Array(34).fill(200), 429])
  })

  it('makes a confirmed change that is sent again after the queue was full', async () => {
    const browser = hub.browser('hosted', 'edit')
    const confirmation = await browser.review('change', SAVE)
    const { release } = hold((one) => isOfBroker('data', one))
    const all = Array.from({ length: 35 }, () => reveal('edit'))
    await Promise.race(all)
    expect((await browser.ask('change', confirmation)).status).toBe(429)
    release()
    await Promise.all(all)
    expect((await browser.ask('change', confirmation)).result?.entries).toMatchObject([{ status: 'saved' }])
  })

  it('runs eight requests at once', async () => {
    const { held, release } = hold((one) => isOfBroker('metadata', one))
    const all = ROLES.map(reveal)
    await expect.poll(() => [held.length, admitted() >= ROLES.length]).toEqual([8, true])
    // A request to the other server takes as many steps as the ninth would.
    await hub.browser('local', 'operator').ask('projects')
    expect(held).toHaveLength(8)
    release()
    expect(new Set(await statuses(all))).toEqual(new Set([200, 403]))
  })
})

describe('a list of more than 100 entries', () => {
  const SIZES = [260, 300]
  const large: VisitedHub[] = []
  beforeAll(async () => {
    for (const size of SIZES) {
      const variables = Object.fromEntries(Array.from({ length: size }, (_, index) => [`day_${index}`, 'monday']))
      large.push(await new VisitedHub('apart').start(variables))
    }
  })

  const withoutBulk = ({ path }: Relayed) => (path.includes('/detailed-metadata/') ? 404 : undefined)

  async function listed(one: VisitedHub, where: Where, role: string, body: object = {}) {
    await one.signIn(role)
    relay.requests.length = 0
    const { result } = await one.browser(where, role).ask('list', body)
    const days = result.entries.filter(({ id, state }) => id.startsWith('day_') && state === 'there')
    return { ...result, days: days.length, requests: relay.requests.length }
  }

  describe.each([
    ['with', undefined],
    ['without', withoutBulk],
  ])('%s bulk metadata', (_, before) => {
    it.each([
      ['local', 'operator'],
      ['hosted', 'operator'],
      ['hosted', 'review'],
      ['local', 'edit-trading'],
      ['hosted', 'edit-trading'],
    ] as const)('takes no more requests for more entries: %s, %s', async (where, role) => {
      relay.before = before
      const [fewer, more] = [await listed(large[0], where, role), await listed(large[1], where, role)]
      expect([fewer.days, more.days]).toEqual(SIZES)
      expect(more.requests).toBe(fewer.requests)
      expect(more.requests).toBeLessThan(60)
      expect(more.asOf !== undefined).toBe(before !== undefined || hub.target.server === 'vault')
    })
  })

  it('shows a change made in the web UI at once, and one made outside Plenum after Refresh', async () => {
    relay.before = withoutBulk
    const [one] = large
    const ceiling = { kind: 'variable', id: 'ceiling', project: 'trading' }
    await one.browser('hosted', 'edit-trading').change(saving(ceiling, 1, { value: NEW }))
    await one.write(one.pathOf('variables', 'day_7'), { value: 'sunday' })
    const versions = async (body: object) => {
      const { entries, asOf } = await listed(one, 'hosted', 'review', body)
      return [...['ceiling', 'day_7'].map((id) => entries.find((entry) => entry.id === id).written.version), asOf]
    }
    expect(await versions({})).toEqual([2, 1, expect.any(Number)])
    expect(await versions({ isLive: true })).toEqual([2, 2, undefined])
  })
})
