/** Tests what the web UI's routes must never tell or change, whoever asks and whatever they send. */
import { createHash } from 'node:crypto'
import { lstatSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { devNull, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { inspect } from 'node:util'
import { afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { bringUpHere, openHub, silent } from '../../../src/api/index.ts'
import { entryHistory } from '../../../src/features/entries/history.ts'
import { ACTIONS } from '../../../src/features/ui/actions.ts'
import { serveUi } from '../../../src/features/ui/serve.ts'
import { catalogPath } from '../../../src/hub/index.ts'
import { filesBelow, searchFor } from '../../support/canary.helper.ts'
import { agreeing, smallPage } from '../../support/people.helper.ts'
import { embeddedOnly } from '../../support/target.helper.ts'
import {
  answerTo,
  BROKER,
  Browser,
  CANARY,
  connection,
  POLICIES,
  RETIRED,
  relay,
  SERVERS,
  saving,
  send,
  TEAMS,
  useVisitedHubs,
  VisitedHub,
  writesOf,
} from './visited-hub.helper.ts'

useVisitedHubs()

const NEW = `${CANARY}-new`
const FRESH = { kind: 'connection', id: 'project_trading_fresh', project: 'trading' } as const
const pasting = (text: string, project = 'trading', secret = '') => ({ text, project, secret })

const hubs: Record<string, VisitedHub> = {}
beforeAll(async () => {
  for (const teams of TEAMS) hubs[teams] = await new VisitedHub(teams).start()
})

/** Sends every request that does not name an entry. */
async function browse(browser: Browser, devToken: string): Promise<void> {
  for (const route of ['projects', 'list', 'changes', 'access', 'people']) await browser.ask(route)
  await browser.ask('list', { isLive: true })
  await browser.ask('status', { readsValues: true })
  await browser.ask('compare', { tokens: { dev: devToken } })
  await browser.grant({ of: 'person', name: 'ana', change: { kind: 'add', role: 'read', projects: ['nobody'] } })
}

/** Sends every request that names an entry, and confirms no change. */
async function askAbout(browser: Browser, entry, path: string, devToken: string): Promise<void> {
  const { kind, id, project } = entry
  const field = { connection: 'password', variable: 'value', secret: 'key' }[kind]
  const changes = [
    saving(entry, 0, kind === 'connection' ? connection(NEW) : { [field]: NEW }),
    { action: 'remove', entries: [entry] },
    { action: 'restore', entries: [{ ...entry, version: 1 }] },
    { action: 'copy', entries: [entry], from: 'dev', token: devToken, shareSecrets: false },
  ]
  const requests: [string, object][] = [
    ['entry', entry],
    ['settings', entry],
    ['reveal', { entry, what: { field } }],
    ['compare', { entry, tokens: { dev: devToken } }],
    ['why', { kind: kind === 'secret' ? 'variable' : kind, id, project, readsValues: true }],
    ['access', { entry: id }],
    ['test', { path }],
    ...changes.map((change): [string, object] => ['change', { change }]),
  ]
  await Promise.all(requests.map((one) => browser.ask(...one)))
}

/** Makes one change of each kind in `trading`, and expects each to be saved. */
async function changeEverything(browser: Browser, devToken?: string): Promise<void> {
  const pasted = `MAPS_KEY=${NEW}\nAIRFLOW_VAR_PROJECT_TRADING_DAY=${NEW}`
  for (const change of [
    saving(FRESH, 0, connection(NEW)),
    saving(FRESH, 1, { password: `${NEW}-2` }),
    { action: 'restore', entries: [{ ...FRESH, version: 1 }] },
    { action: 'paste', ...pasting(pasted) },
    { action: 'paste', ...pasting(`KEY=${NEW}`, 'trading', 'maps') },
    { action: 'remove', entries: [FRESH] },
    { action: 'restore', entries: [{ ...FRESH, version: 3 }] },
    ...(devToken === undefined
      ? []
      : [
          { action: 'copy', entries: [BROKER], from: 'dev', token: devToken, shareSecrets: true },
          { action: 'restore', entries: [{ ...RETIRED, version: 1 }] },
          { action: 'remove', entries: [RETIRED] },
        ]),
  ]) {
    const { result, text } = await browser.change(change)
    expect(new Set(result?.entries.map(({ status }) => status)), text).toEqual(new Set(['saved']))
  }
}

async function changePeople(browser: Browser): Promise<void> {
  for (const change of [
    { kind: 'add', role: 'read', projects: ['trading'] },
    { kind: 'change', role: 'edit', projects: 'all' },
    { kind: 'link' },
    { kind: 'remove' },
  ]) {
    const { result, text } = await browser.grant({ of: 'person', name: 'ana', change })
    expect(result?.outcome, text).toBe('changed')
  }
}

function snapshot(folder: string): Record<string, string> {
  const describeFile = (file: string): string => {
    const stats = lstatSync(file)
    return `${stats.mtimeMs} ${stats.isFile() && createHash('sha256').update(readFileSync(file)).digest('hex')}`
  }
  return Object.fromEntries(filesBelow(folder).map((file) => [file, describeFile(file)]))
}

describe.each(TEAMS)('with teams %s', (teams) => {
  let hub: VisitedHub
  beforeAll(() => void (hub = hubs[teams]))
  afterEach(() => hub.reset())

  it.each(SERVERS)('only reveal returns a secret, and nothing returns or logs a token: %s', async (where) => {
    const printed = [
      ...(['log', 'warn', 'error'] as const).map((name) => vi.spyOn(console, name)),
      ...[process.stdout, process.stderr].map((stream) => vi.spyOn(stream, 'write')),
    ]
    onTestFinished(() => void vi.restoreAllMocks())
    const [browser, devToken] = [hub.browser(where, 'operator'), hub.tokenOf('operator', 'dev')]
    await browse(browser, devToken)
    for (const entry of [BROKER, { ...BROKER, id: 'prices' }, { kind: 'secret', id: 'trading/exchange' }])
      await askAbout(browser, entry, hub.pathOf('connections', entry.id), devToken)
    for (const fields of [
      { port: NEW },
      { extra: `{"key": "${NEW}` },
      { conn_uri: `jdbc:postgresql://app:${NEW}@127.0.0.1/db` },
      { conn_uri: `http://app:${NEW}@127.0.0.1:${NEW}` },
      { 'password.below': NEW },
    ])
      await browser.ask('change', { change: saving(BROKER, 2, fields) })
    const lines = [
      `AIRFLOW_CONN_A={"password": "${NEW}`,
      `AIRFLOW_CONN_B=${NEW}`,
      `AIRFLOW_CONN_C={"conn_type": "http", "port": "${NEW}"}`,
      `AIRFLOW_VAR_SYMBOLS=${NEW}`,
      `PRICES=${NEW}`,
      NEW,
      `${NEW} and=more`,
      `OPEN="${NEW}`,
      `NEXT="${NEW}"`,
    ]
    await browser.ask('paste', pasting(lines.join('\n')))
    await browser.ask('change', { change: { action: 'paste', ...pasting(lines.join('\n')) } })
    await browser.ask('reveal', { entry: BROKER, what: { field: NEW } })
    await browser.ask('compare', { tokens: { dev: NEW } })
    await browser.ask('compare', { tokens: { dev: `${NEW}\n` } })
    await browser.ask('compare', { tokens: { [devToken]: 'dev' } })
    for (const route of ACTIONS.keys())
      for (const body of [`{"text": "${NEW}`, `"${NEW}"`, { [NEW]: NEW }, { change: { action: NEW, token: devToken } }])
        expect((await browser.ask(route, body)).status).toBe(route === 'test' && where === 'hosted' ? 404 : 400)
    await changeEverything(browser, devToken)

    const [tokens, values] = [searchFor(hub.tokens), searchFor([CANARY])]
    const found = browser.replies.flatMap(({ route, answer: { status, text } }) => [
      ...tokens(text, text),
      ...(route === 'reveal' && status === 200 ? [] : values(text, text)),
      ...(status === 500 || text.includes(devNull) ? [`${route}: ${text} ${inspect(hub.told)}`] : []),
    ])
    const logged = inspect([hub.told, printed.map(({ mock }) => mock.calls)], { depth: null, maxStringLength: null })
    expect([...found, ...tokens('the log', logged), ...values('the log', logged)]).toEqual([])
    expect(browser.replies.find(({ route }) => route === 'reveal').answer.text).toContain(CANARY)
  })

  describe.each(SERVERS)('tells a visitor of one project nothing about another: %s', (where) => {
    /** `analytics` shares `lake`, so its name is known. */
    const OTHERS = /payroll|paymaster|ledger|salaries|banking|wages|warehouse/gi

    function leaksTo({ replies }: Browser): string[] {
      return replies.flatMap(({ route, sent, answer: { status, text } }) => {
        const asked = JSON.stringify(sent)
        const isLeak = (text.match(OTHERS) ?? []).some((word) => !asked.toLowerCase().includes(word.toLowerCase()))
        return isLeak || status === 500 || text.includes(devNull) ? `${route} ${asked}: ${text}` : []
      })
    }

    it.each(['review-trading', 'edit-trading'])('whatever %s guesses', async (role) => {
      const [browser, devToken] = [hub.browser(where, role), hub.tokenOf(role, 'dev')]
      await browse(browser, devToken)
      for (const entry of [
        { kind: 'connection', id: 'ledger' },
        { kind: 'connection', id: 'ledgr', project: 'trading' },
        { kind: 'connection', id: 'warehouse', project: 'analytics' },
        { kind: 'connection', id: 'lake' },
        { kind: 'variable', id: 'salaries', project: 'trading' },
        { kind: 'variable', id: 'salarie', project: 'payrol' },
        { kind: 'variable', id: 'WAGES_TOKEN' },
        { kind: 'secret', id: 'payroll/bankin' },
      ])
        await askAbout(browser, entry, hub.pathOf('connections', entry.id, entry.project), devToken)
      for (const project of ['trading', 'payrol', 'payroll']) {
        for (const id of ['WAGES_TOKEN', 'WAGE_TOKEN']) await browser.ask('entry', { kind: 'env', id, project })
        for (const name of ['WAGES_TOKEN', 'LEDGER', 'AIRFLOW_VAR_SALARIES']) {
          await browser.ask('paste', pasting(`${name}=${NEW}`, project))
          await browser.change({ action: 'paste', ...pasting(`${name}=${NEW}`, project) })
        }
      }
      expect(leaksTo(browser)).toEqual([])
    })

    it('in the replies to their own changes', async () => {
      const [browser, devToken] = [hub.browser(where, 'edit-trading'), hub.tokenOf('edit-trading', 'dev')]
      await changeEverything(browser, devToken)
      await browse(browser, devToken)
      expect(leaksTo(browser)).toEqual([])
    })

    it.each([
      ['has an error', (text: string) => text.replace('owner: paymaster', 'ownr: paymaster')],
      ['is no YAML', (text: string) => text.replace('salaries:', 'salaries: [')],
    ])('if plenum.yaml %s', async (_, damage) => {
      writeFileSync(hub.file, damage(readFileSync(hub.file, 'utf8')))
      const browser = hub.browser(where, 'edit-trading')
      await browse(browser, hub.tokenOf('edit-trading', 'dev'))
      const { result } = await browser.change(saving(FRESH, 0, connection(NEW)))
      expect(result).toMatchObject({ entries: [{ status: 'saved' }], declaration: { command: expect.any(String) } })
      expect(leaksTo(browser)).toEqual([])
    })
  })

  it('a hosted server changes no file and no policy for an entry, and never names its own user', async () => {
    const before = snapshot(hub.home)
    const browser = hub.browser('hosted', 'operator')
    await changeEverything(browser, hub.tokenOf('operator', 'dev'))
    expect(writesOf(relay.requests).filter((path) => path.includes(POLICIES) || /\/catalog\/\w+$/.test(path))).toEqual(
      [],
    )
    await changePeople(browser)
    expect(snapshot(hub.home)).toEqual(before)
    const authors = (await entryHistory(hub.open(), FRESH.id, agreeing())).map(({ reported }) => reported)
    expect(authors.map(({ via, user, machine }) => ({ via, user, machine }))).toEqual(
      Array.from({ length: 3 }, () => ({ via: 'ui' })),
    )
    const stored = JSON.stringify(await Promise.all(hub.written().map((path) => hub.stored(path))))
    const records = stored.replaceAll('\\', '').match(/"via":"ui"[^}]*/g)
    expect(records.filter((one) => /"(?:user|machine)":/.test(one))).toEqual([])
  })

  it.each(SERVERS)('refuses to change a field that comes from a file: %s', async (where) => {
    const before = snapshot(dirname(hub.file))
    const browser = hub.browser(where, 'operator')
    for (const fields of [{ password: NEW }, { host: 'localhost' }, { login: 'app' }]) {
      const { result } = await browser.change(saving({ ...BROKER, id: 'prices' }, 1, fields))
      expect(result.entries).toMatchObject([{ refusal: { text: expect.stringContaining('comes from') } }])
    }
    expect([hub.written(), snapshot(dirname(hub.file))]).toEqual([[], before])
  })

  it("a forged catalog cannot make a hosted server's operator write to another team's entries", async () => {
    const ofPayroll = (folder: 'connections' | 'variables', id: string) => hub.pathOf(folder, id, 'payroll')
    const own = (id: string, more: object) => ({
      kind: 'variable',
      id,
      path: hub.pathOf('variables', id),
      external: true,
      fields: {},
      ...more,
    })
    const copying = (id: string, copy = id) =>
      own(id, { sharedWith: ['payroll'], copies: [ofPayroll('variables', copy)] })
    const forged = [
      own('elsewhere', { path: ofPayroll('variables', 'salaries') }),
      own('../payroll/salaries', {}),
      own('payroll/banking', { kind: 'secret', path: 'projects/payroll/banking' }),
      copying('ceiling'),
      copying('retired'),
      copying('planted'),
      copying('renamed', 'salaries'),
      // With one folder for all teams, only the operator writes the catalogs, and this ID is the other team's entry.
      ...(teams === 'apart' ? [copying('salaries')] : []),
    ]
    const path = catalogPath(hub.name, 'trading')
    const json = JSON.stringify({ ...JSON.parse(hub.remembered(path).versions.at(-1).json), entries: forged })
    await hub.write(path, { json })
    await hub.signIn('operator')
    const [browser, token] = [hub.browser('hosted', 'operator'), hub.tokenOf('operator', 'dev')]
    const saved = new Set<string>()
    for (const { kind, id } of forged) {
      const entry = { kind, id: id.replace('payroll/banking', 'trading/banking'), project: 'trading' }
      const version = (await browser.ask('entry', entry)).result?.written?.version ?? 0
      for (const change of [
        { action: 'restore', entries: [{ ...entry, version: 1 }] },
        saving(entry, version, { value: NEW }),
        { action: 'paste', ...pasting(`AIRFLOW_VAR_${entry.id.toUpperCase()}=${NEW}-pasted`) },
        { action: 'copy', entries: [entry], from: 'dev', token, shareSecrets: true },
        { action: 'remove', entries: [entry] },
        { action: 'restore', entries: [{ ...entry, version: version + 2 }] },
      ])
        if ((await browser.change(change)).result?.entries[0]?.status === 'saved') saved.add(id)
    }
    await hub.signIn('operator')
    const theirs = hub.written().filter((one) => !one.startsWith('plenum/') && !one.includes('/trading/'))
    expect(theirs.filter((one) => /payroll|salaries/.test(one))).toEqual([])
    expect([...saved]).toEqual(expect.arrayContaining(['ceiling', 'retired', 'planted']))
  })
})

embeddedOnly(() => {
  it("a hosted server of an embedded Vault changes only that Vault's store", async () => {
    const home = mkdtempSync(join(tmpdir(), 'plenum-hosted-'))
    onTestFinished(() => rmSync(home, { recursive: true }))
    const projects = '{ trading: { variables: { day: monday }, env_vars: { REGION: { generate: {} } } } }'
    const yaml = `version: 1\nhub: shop\nairflow: { version: "3.3", provider: "4.8" }\nprojects: ${projects}\n`
    writeFileSync(join(home, 'plenum.yaml'), yaml)
    const open = openHub({ hub: home, environment: 'dev', processEnv: { HOME: home } }, silent)
    const started = await bringUpHere(open, 0, agreeing())
    onTestFinished(() => started.close())
    const options = { ...agreeing(), port: 0, folder: smallPage(home) }
    const local = await serveUi(open, options)
    onTestFinished(() => local.close())
    const wrapped = /#wrap=([^&]+)/.exec((await local.handOver()).link.reveal())[1]
    const unwrapped = await answerTo(send(local, '/v1/sys/wrapping/unwrap', wrapped, ''))
    const hosted = await serveUi(open, { ...options, url: 'https://plenum.example.com' })
    onTestFinished(() => hosted.close())

    const outsideStore = () => Object.entries(snapshot(home)).filter(([file]) => !file.startsWith(open.run.home))
    const before = outsideStore()
    const browser = new Browser(hosted, 'dev', JSON.parse(unwrapped.text).data.token)
    await changeEverything(browser)
    await changePeople(browser)
    await browser.ask('status', { readsValues: true })
    expect(outsideStore()).toEqual(before)
    expect(before.map(([file]) => file).join()).toContain('.plenum/credentials')
  })
})
