/**
 * Runs each route of the web UI beside its command's operation, with the same token and from the same state. They must
 * have the same result and write the same, or both refuse.
 */
import { devNull } from 'node:os'
import { isDeepStrictEqual } from 'node:util'
import { beforeAll, describe, expect, it } from 'vitest'
import { type OpenHub, sensitive } from '../../../src/api/index.ts'
import { describeFailure } from '../../../src/base/findings/failure.ts'
import { showAccess } from '../../../src/features/access/index.ts'
import { addEntry } from '../../../src/features/entries/add.ts'
import { entryHistory, hubHistory } from '../../../src/features/entries/history.ts'
import {
  explainLookUp,
  removeEntry,
  restoreEntry,
  revealField,
  showEntry,
} from '../../../src/features/entries/index.ts'
import { listEntries } from '../../../src/features/entries/list.ts'
import { setField } from '../../../src/features/entries/set.ts'
import { readStatus } from '../../../src/features/monitor/index.ts'
import { changePerson, listPeople } from '../../../src/features/people/index.ts'
import { compareEnvironments, promote } from '../../../src/features/promote/index.ts'
import { testConnections } from '../../../src/features/test/index.ts'
import { ACTIONS } from '../../../src/features/ui/actions.ts'
import { peopleMount } from '../../../src/hub/index.ts'
import { agreeing } from '../../support/people.helper.ts'
import {
  type Answer,
  BROKER,
  type Browser,
  CANARY,
  connection,
  RETIRED,
  ROLES,
  relay,
  SERVERS,
  saving,
  TEAMS,
  useVisitedHubs,
  VisitedHub,
  type Where,
  writesOf,
} from './visited-hub.helper.ts'

useVisitedHubs()

interface Context {
  readonly hub: VisitedHub
  readonly role: string
}

interface Row {
  readonly route: string
  readonly what: string
  /** The roles that succeed, so that two refusals cannot agree by accident. */
  readonly allowed: RegExp
  /** Default: all. */
  readonly roles?: readonly string[]
  readonly servers?: readonly Where[]
  /** Whether the person `ana` exists beforehand. */
  readonly hasAna?: boolean
  /** Each returns the part of the result that both have, or REFUSED. */
  readonly ui: (browser: Browser, context: Context) => Promise<unknown>
  readonly command: (open: OpenHub, context: Context) => Promise<unknown>
}

const REFUSED = 'refused'
const ALL = /./
const WHOLE_HUB = /^[a-z]+$/
const READERS = /^(?:operator|read|edit)/
const WRITERS = /^(?:operator|replace|edit)/
const EDITORS = /^(?:operator|edit)/
const OPERATOR = /^operator/

const NEW = `${CANARY}-new`
const FRESH = { kind: 'connection', id: 'project_trading_fresh', project: 'trading' } as const
const CEILING = { kind: 'variable', id: 'ceiling', project: 'trading' } as const
const SALARIES = { kind: 'variable', id: 'salaries', project: 'payroll' } as const
const ANA = { kind: 'add', role: 'read', projects: ['trading'] } as const

const nameOf = ({ kind, id }): string => `${kind}:${id}`
const pick = (from: object, ...keys: string[]) => Object.fromEntries(keys.map((key) => [key, from[key] ?? undefined]))
const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value))

function resultOf({ status, text, result }: Answer, shape = (one) => one): unknown {
  expect([200, 403, 404, 422], text).toContain(status)
  return status === 200 ? shape(result) : REFUSED
}

const asking =
  (route: string, body: object, shape?: (result) => unknown): Row['ui'] =>
  async (browser) =>
    resultOf(await browser.ask(route, body), shape)

const changed = (one) => (one.status === REFUSED ? REFUSED : pick(one, 'status', 'version'))

/** The operation's result is that of the only entry. */
const change = (what: string, allowed: RegExp, asked: (context: Context) => object, command: Row['command']): Row => ({
  route: 'change',
  what,
  allowed,
  ui: async (browser, context) => resultOf(await browser.change(asked(context)), ({ entries }) => changed(entries[0])),
  command: async (open, context) => changed(await command(open, context)),
})

const set = (name: string, field?: string, project?: string) => (open: OpenHub) =>
  setField(open, name, { ...agreeing(), field, project, value: sensitive(NEW) })

const pasting = (text: string) => ({ action: 'paste', text, project: 'trading', secret: '' })

function why(id: string, readsValues: boolean): Row {
  const verdict = (found) => ({ ...pick(found, 'ok', 'outcome', 'reason'), entry: found.entry?.id })
  return {
    route: 'why',
    what: `${id}, ${readsValues ? 'with its value' : 'by its names'}`,
    allowed: ALL,
    ui: asking('why', { kind: 'connection', id, readsValues }, verdict),
    command: async (open) =>
      verdict(await explainLookUp(open, `connection:${id}`, { ...agreeing(), namesOnly: !readsValues })),
  }
}

function grant(what: string, asked: object, hasAna: boolean): Row {
  const outcome = (result) => ({ ...pick(result, 'outcome', 'steps'), hasLink: result.link !== undefined })
  return {
    route: 'grant',
    what,
    allowed: OPERATOR,
    hasAna,
    ui: async (browser) => resultOf(await browser.grant({ of: 'person', name: 'ana', change: asked }), outcome),
    command: async (open) => outcome(await changePerson(open, 'ana', asked, agreeing())),
  }
}

/** For a further case of a route or a change that another row runs with every role. */
const variant = (row: Row): Row => ({ ...row, roles: ['operator', 'replace-trading', 'edit-trading'] })
const problems = ({ sections }) => sections.flatMap(({ name, state }) => (state === 'problem' ? name : []))
const listed = (one, version: number | undefined, hasProblem: boolean): string =>
  JSON.stringify({ name: nameOf(one), isDeclared: one.isDeclared, version, hasProblem })
const recent = (changes) => changes.map((one) => `${one.action} ${nameOf(one)} ${new Date(one.at).getTime()}`).sort()

const ROWS: readonly Row[] = [
  {
    route: 'projects',
    what: 'those with a listed entry of their own',
    allowed: ALL,
    ui: asking('projects', {}, ({ projects }) => new Set(projects.map(({ name }) => name))),
    async command(open) {
      const own = (await listEntries(open, agreeing())).filter(({ id }) => id !== 'lake')
      return new Set(own.map(({ project }) => project))
    },
  },
  {
    route: 'list',
    what: 'versions and problems',
    allowed: ALL,
    ui: asking('list', {}, ({ entries }) =>
      entries.map((one) => listed(one, one.written?.version, one.issue !== undefined)).sort(),
    ),
    command: async (open) =>
      (await listEntries(open, agreeing()))
        .map((one) => listed(one, one.version ?? undefined, one.problem !== null))
        .sort(),
  },
  {
    route: 'changes',
    what: 'the whole history',
    allowed: ALL,
    ui: asking('changes', {}, recent),
    command: async (open) => recent((await hubHistory(open, { ...agreeing(), limit: 500 })).changes),
  },
  ...[BROKER, SALARIES].flatMap((entry): Row[] => {
    const [name, isOwn, field] = [nameOf(entry), entry === BROKER, entry === BROKER ? 'password' : 'value']
    const versions = (all) => all.map((one) => pick(one, 'version', 'state'))
    return [
      {
        route: 'entry',
        what: entry.id,
        allowed: isOwn ? ALL : WHOLE_HUB,
        ui: asking('entry', entry, ({ path, fields, history }) => [
          path,
          fields.map((one) => one.name).sort(),
          versions(history),
        ]),
        async command(open) {
          const { path, fields } = await showEntry(open, name, agreeing())
          return [path, fields.map((one) => one.name).sort(), versions(await entryHistory(open, name, agreeing()))]
        },
      },
      {
        route: 'settings',
        what: entry.id,
        allowed: isOwn ? ALL : WHOLE_HUB,
        ui: asking('settings', entry, Object.entries),
        command: async (open) =>
          (await showEntry(open, name, agreeing())).fields.flatMap((one) =>
            one.value === null ? [] : [[one.name, one.value]],
          ),
      },
      {
        route: 'reveal',
        what: entry.id,
        allowed: isOwn ? READERS : /^(?:operator|read|edit)$/,
        ui: asking('reveal', { entry, what: { field } }),
        command: async (open) => (await revealField(open, name, field, agreeing())).reveal(),
      },
    ].map((row) => (isOwn ? row : variant(row)))
  }),
  {
    route: 'reveal',
    what: 'an entry that another team shares',
    allowed: READERS,
    ui: asking('reveal', { entry: { kind: 'connection', id: 'lake' }, what: { field: 'password' } }),
    command: async (open) => (await revealField(open, 'lake', 'password', agreeing())).reveal(),
  },
  {
    route: 'paste',
    what: 'the entry that a name means',
    allowed: ALL,
    ui: asking('paste', pasting(`AIRFLOW_VAR_CEILING=${NEW}`), ([{ entry }]) => entry),
    command: async (open) => pick(await showEntry(open, 'ceiling', agreeing()), 'kind', 'id', 'project'),
  },
  {
    route: 'compare',
    what: 'one project',
    allowed: READERS,
    async ui(browser, { hub, role }) {
      const ofTrading = ({ id }) => !/lake|warehouse|ledger|salaries|payroll/.test(id)
      const answer = await browser.ask('compare', { tokens: { dev: hub.tokenOf(role, 'dev') } })
      return resultOf(answer, ({ entries, sharedSecrets }) => [
        entries.filter(ofTrading),
        sharedSecrets.filter((places) => places.every(ofTrading)),
      ])
    },
    async command(open, { hub, role }) {
      const both = [open, hub.open(role, 'dev')]
      const { entries, sharedSecrets } = await compareEnvironments(both, { ...agreeing(), project: 'trading' })
      return [entries, sharedSecrets]
    },
  },
  variant(why('broker', false)),
  why('broker', true),
  variant(why('brokre', true)),
  {
    route: 'status',
    what: 'the sections with a problem',
    allowed: ALL,
    ui: asking('status', { readsValues: true }, problems),
    command: async (open) => problems(await readStatus(open, agreeing())),
  },
  {
    route: 'test',
    what: 'a connection',
    allowed: ALL,
    servers: ['local'],
    ui: async (browser, { hub }) =>
      resultOf(await browser.ask('test', { path: hub.pathOf('connections', 'broker') }), (one) =>
        pick(one, 'status', 'method', 'message'),
      ),
    async command(open) {
      const options = { ...agreeing(), ids: ['broker'], python: false, timeoutMs: 10_000 } as const
      return pick((await testConnections(open, options)).results[0], 'status', 'method', 'message')
    },
  },
  {
    route: 'access',
    what: 'the holders of an entry',
    allowed: WHOLE_HUB,
    ui: asking('access', { entry: 'broker' }, ({ holders }) => holders?.map(({ name }) => name) ?? REFUSED),
    command: async (open) => (await showAccess(open, 'broker', agreeing())).holders.map(({ name }) => name),
  },
  {
    route: 'people',
    what: 'everyone',
    allowed: WHOLE_HUB,
    hasAna: true,
    ui: asking('people', {}, ({ people }) => people?.holders ?? REFUSED),
    command: async (open) => asJson((await listPeople(open, agreeing())).holders),
  },
  change(
    'add a connection',
    WRITERS,
    () => saving(FRESH, 0, connection(NEW)),
    (open) => addEntry(open, { ...FRESH, value: sensitive(JSON.stringify(connection(NEW))) }, agreeing()),
  ),
  change('save a password', WRITERS, () => saving(BROKER, 2, { password: NEW }), set('broker', 'password')),
  variant(change('save a shared variable', WRITERS, () => saving(CEILING, 1, { value: NEW }), set('ceiling'))),
  variant(
    change(
      "save another team's variable",
      /^(?:operator|replace|edit)$/,
      () => saving(SALARIES, 1, { value: NEW }),
      set('salaries'),
    ),
  ),
  variant(
    change(
      'save a connection without a type',
      /^$/,
      () => saving(BROKER, 2, { conn_type: '' }),
      (open) => setField(open, 'broker', { ...agreeing(), field: 'conn_type', value: sensitive('') }),
    ),
  ),
  change('paste a variable', WRITERS, () => pasting(`AIRFLOW_VAR_CEILING=${NEW}`), set('ceiling')),
  variant(
    change(
      'paste a new environment variable',
      WRITERS,
      () => pasting(`MAPS_KEY=${NEW}`),
      set('MAPS_KEY', undefined, 'trading'),
    ),
  ),
  change(
    'remove a shared variable',
    WRITERS,
    () => ({ action: 'remove', entries: [CEILING] }),
    (open) => removeEntry(open, 'ceiling', agreeing()),
  ),
  change(
    'restore an older version',
    EDITORS,
    () => ({ action: 'restore', entries: [{ ...BROKER, version: 1 }] }),
    (open) => restoreEntry(open, 'broker', 1, agreeing()),
  ),
  variant(
    change(
      'restore a deleted variable',
      WRITERS,
      () => ({ action: 'restore', entries: [{ ...RETIRED, version: 1 }] }),
      (open) => restoreEntry(open, 'retired', 1, agreeing()),
    ),
  ),
  change(
    'copy a connection',
    EDITORS,
    ({ hub, role }) => ({
      action: 'copy',
      entries: [BROKER],
      from: 'dev',
      token: hub.tokenOf(role, 'dev'),
      shareSecrets: true,
    }),
    async (open, { hub, role }) => {
      const options = { ...agreeing(), ids: ['broker'], newest: true, overwrite: true, shareSecrets: true }
      const { verified } = await promote(hub.open(role, 'dev'), open, options)
      return verified.length === 1 ? { status: 'saved', version: 3 } : { status: REFUSED }
    },
  ),
  grant('add a person', ANA, false),
  variant(grant('change a role', { kind: 'change', role: 'review', projects: 'all' }, true)),
  variant(grant('remove a person', { kind: 'remove' }, true)),
]

it('has a row for every route', () => {
  expect(new Set(ROWS.map(({ route }) => route))).toEqual(new Set(ACTIONS.keys()))
})

function refusedUnlessBug(error: unknown): string {
  if (describeFailure(error).problems.some(({ code }) => code === 'internal' || code === 'system')) throw error
  return REFUSED
}

describe.each(TEAMS)('with teams %s', (teams) => {
  let hub: VisitedHub
  let ana: string
  beforeAll(async () => {
    hub = await new VisitedHub(teams).start()
    ana = `auth/${peopleMount(hub.open().hub)}/users/ana`
  })

  async function resetAna({ hasAna }: Row): Promise<void> {
    await hub.target.request('DELETE', ana)
    if (hasAna) await changePerson(hub.open(), 'ana', ANA, agreeing())
  }

  /** Returns the entries that have changed, with the marks that say whose they are. */
  async function changedEntries(): Promise<Record<string, unknown>> {
    const changes: Record<string, unknown> = {}
    for (const path of hub.written().filter((one) => !one.startsWith('plenum/'))) {
      const stored = await hub.stored(path)
      if (isDeepStrictEqual(stored, hub.remembered(path))) continue
      changes[path] = { versions: stored?.versions, ...pick(stored?.marks ?? {}, 'managed-by', 'hub', 'project') }
    }
    return changes
  }

  async function outcomeOf(row: Row, run: () => Promise<unknown>) {
    const from = relay.requests.length
    const result = await run()
    const requests = relay.requests.slice(from)
    expect(requests.filter(({ token }) => token === hub.tokenOf('root'))).toEqual([])
    const changes = await changedEntries()
    if (writesOf(requests).some((path) => path.startsWith(ana))) {
      changes[ana] = (await hub.target.request('GET', ana)).json.data?.token_policies ?? 'removed'
      await resetAna(row)
    }
    await hub.reset()
    return { result, changes }
  }

  it.each(ROWS)('$route agrees with its command: $what', async (row) => {
    await resetAna(row)
    for (const role of row.roles ?? ROLES) {
      const context = { hub, role }
      const command = await outcomeOf(row, () => row.command(hub.open(role), context).catch(refusedUnlessBug))
      let said = role
      for (const where of row.servers ?? SERVERS) {
        const browser = hub.browser(where, role)
        const route = await outcomeOf(row, () => row.ui(browser, context))
        expect(browser.replies.at(-1)?.answer.text).not.toContain(devNull)
        said = `${role}, ${where}: ${browser.replies.at(-1)?.answer.text}`
        expect(route, said).toEqual(command)
      }
      expect(command.result !== REFUSED, said).toBe(row.allowed.test(role))
    }
  })
})
