import { describe, expect, it } from 'vitest'
import type { JsonObject } from '../../airflow/index.ts'
import { fingerprintKey, type Sensitive } from '../../base/sensitive/index.ts'
import { connection, envName, found, reading, variable } from './found.helper.ts'
import type { Finding, FoundEntry } from './found.ts'
import { selectEntriesToImport } from './select.ts'
import type { LeftOut, NameClass, SelectOptions, Selection } from './selection.ts'

const OPTIONS: SelectOptions = {
  only: [],
  except: [],
  withDefaults: false,
  rules: { rules: [], map: [], projects: ['trading'], mentions: new Map(), holding: 'unassigned' },
  names: 'secrets',
  classes: ['secret'],
  prefer: undefined,
  key: fingerprintKey(Buffer.alloc(32, 1)),
  declared: new Map(),
}

const classify = (name: string): { kind: NameClass; because: string } => ({
  kind: name.endsWith('KEY') ? 'secret' : name.endsWith('HOST') ? 'configuration' : 'unknown',
  because: 'its name',
})

function select(
  all: readonly FoundEntry[],
  options: Partial<SelectOptions> = {},
  findings: readonly Finding[] = [],
): Selection {
  const sources = [...new Set(all.map(({ origin }) => origin.source))]
  const readings = sources.map((source) => reading(all.filter(({ origin }) => origin.source === source)))
  return selectEntriesToImport([...readings, reading([], findings)], { ...OPTIONS, ...options }, classify)
}

const taken = ({ entries }: Selection): string[] =>
  entries.map(({ kind, id, project }) => `${kind} ${id} -> ${project}`)
const left = ({ leftOut }: Selection): string[] => leftOut.map(({ kind, id, reason }) => `${kind} ${id}: ${reason}`)
const codes = ({ findings }: Selection): string[] =>
  findings.map(({ severity, code, id }) => `${severity} ${code} ${id}`)
const clear = (data: Sensitive<JsonObject> | undefined): JsonObject | undefined => data?.reveal()
const only = ({ leftOut: [first] }: Selection): LeftOut | undefined => first

describe('selectEntriesToImport', () => {
  it('skips an empty .env value for a variable that compose reads from the shell', () => {
    const blank = { ...variable('a', '', { source: 'env-file' }), environmentName: 'AIRFLOW_VAR_A' }
    const unset: Finding = {
      severity: 'warning',
      code: 'import-compose-variable',
      where: 'compose.yml:4:7',
      id: 'AIRFLOW_VAR_A',
      text: '',
      hint: '',
    }
    expect(left(select([blank], {}, [unset]))).toEqual(['variable a: refused'])
    expect(left(select([blank]))).toEqual([])
  })

  it('applies rules with an upper-case id to an entry from an environment variable', () => {
    const broker = { ...connection('broker_db'), environmentName: 'AIRFLOW_CONN_BROKER_DB' }
    const map = [{ pattern: 'BROKER_DB', project: 'trading' }]
    expect(taken(select([broker], { rules: { ...OPTIONS.rules, map } }))).toEqual(['connection broker_db -> trading'])
    expect(taken(select([connection('broker_db')], { rules: { ...OPTIONS.rules, map } }))).toEqual([
      'connection broker_db -> unassigned',
    ])
  })

  it('warns once per team whose entries all teams will be able to read, unless this is accepted', () => {
    const ofSales = { team: 'sales' }
    const all = [
      connection('a', undefined, ofSales),
      variable('b', 'text', ofSales),
      variable('c'),
      variable('d', 'x', { team: 'ops' }),
    ]
    const texts = (options: Partial<SelectOptions>): string[] => select(all, options).findings.map(({ text }) => text)
    expect(texts({})).toEqual([
      'Airflow restricts these entries to team sales: a, b; after the import, the tasks of every team can read them from Vault',
      'Airflow restricts these entries to team ops: d; after the import, the tasks of every team can read them from Vault',
    ])
    expect(texts({ except: ['a', 'b', 'd'] })).toEqual([])
    expect(texts({ openTeams: true })).toEqual([])
  })

  it('imports everything that is requested, connections first', () => {
    const all = [variable('trading_x'), connection('trading_db'), connection('other_db')]
    const selection = select(all, { except: ['other*'] })
    expect(taken(selection)).toEqual(['connection trading_db -> trading', 'variable trading_x -> trading'])
    expect(left(selection)).toEqual(['connection other_db: not-asked'])
    expect(taken(select(all, { only: ['variable:*', 'other_db'] }))).toEqual([
      'connection other_db -> unassigned',
      'variable trading_x -> trading',
    ])
  })

  it("skips Airflow's default connections, unless they are requested or declared", () => {
    const all = [connection('aws_default', { conn_type: 'aws' })]
    expect(left(select(all))).toEqual(['connection aws_default: default'])
    expect(only(select(all))?.hint).toBe('pass --with-defaults to import it')
    expect(left(select(all, { only: ['aws*'] }))).toEqual(['connection aws_default: default'])
    const declared = new Map([['connection:aws_default', { external: true, project: 'trading' }]])
    for (const options of [{ withDefaults: true }, { only: ['aws_default'] }, { declared }])
      expect(taken(select(all, options))).toHaveLength(1)
  })

  it('skips entries declared with another source, and keeps the project of external entries', () => {
    const declared = new Map([
      ['connection:trading_db', { external: false, project: 'trading' }],
      ['variable:trading_x', { external: true, project: 'research' }],
    ])
    const selection = select([connection('trading_db'), variable('trading_x')], { declared })
    expect(taken(selection)).toEqual(['variable trading_x -> research'])
    expect(selection.entries[0]).toMatchObject({ because: 'declared', reason: 'declared in plenum.yaml' })
    expect(left(selection)).toEqual(['connection trading_db: declared'])
    expect(codes(selection)).toEqual([])
  })

  it('keeps description, team and notes', () => {
    const note = { kind: 'lossy', text: 'no description' } as const
    const one = variable('x', 'v', { description: 'ours', team: 'a', notes: [note] })
    expect(select([one]).entries[0]).toMatchObject({ metadata: { description: 'ours', team: 'a' }, notes: [note] })
  })

  it.each<[FoundEntry, string]>([
    [connection('a/b'), 'import-id'],
    [connection('a b'), 'import-id'],
    [variable('x'.repeat(201)), 'import-id'],
    [variable('__proto__'), 'import-id'],
    [found('secret', 'p/a/b', { x: 'y' }), 'import-id'],
    [found('secret', 'p/..', { x: 'y' }), 'import-id'],
    [found('secret', 'P/a', { x: 'y' }), 'import-project-name'],
    [variable('x', 'v'.repeat(1_000_000)), 'import-too-large'],
  ])('rejects an entry that Vault or Airflow cannot store: %#', (one, code) => {
    const selection = select([one, variable('fine')])
    expect(taken(selection)).toEqual(['variable fine -> unassigned'])
    expect(left(selection)).toEqual([`${one.kind} ${one.id}: refused`])
    expect(codes(selection)).toEqual([`error ${code} ${one.id}`])
    expect(JSON.stringify(selection)).not.toContain('vvvv')
  })

  it('warns about a key that works only in Vault', () => {
    const selection = select([variable('a/b')])
    expect(taken(selection)).toHaveLength(1)
    expect(codes(selection)).toEqual(['warning import-id a/b'])
  })

  it('separates findings about entries that were not requested', () => {
    const finding = (id: string | undefined): Finding => {
      return { severity: 'error', code: 'import-row-key-lost', where: 'row 1', id, text: 'x', hint: undefined }
    }
    const findings = [finding(undefined), finding('x'), finding('y'), finding('AIRFLOW_CONN_Y')]
    const selection = select([variable('y')], { only: ['y'] }, findings)
    expect(selection.findings.map(({ id }) => id)).toEqual([undefined, 'y', 'AIRFLOW_CONN_Y'])
    expect(selection.otherFindings.map(({ id }) => id)).toEqual(['x'])
  })

  it('finds the same value under several names, even if one of them is skipped', () => {
    const all = [connection('c', { conn_type: 'http', password: 'planted-1' }), envName('SOME', 'planted-1')]
    const selection = select(all)
    expect(selection.duplicates).toEqual([{ names: ['connection c: password', 'name SOME'] }])
    expect(JSON.stringify(selection)).not.toContain('planted')
  })
})

describe('the same id in several locations', () => {
  const db = connection('x', { conn_type: 'http', port: 80 }, { where: 'row 1' })
  const env = connection('x', { port: 80, conn_type: 'http' }, { where: '.env:1', source: 'env-file' })
  const other = connection('x', { conn_type: 'http', port: 81 }, { where: '.env:2', source: 'env-file' })

  it('is one entry when the value is the same', () => {
    const selection = select([db, env])
    expect(selection.entries.map(({ origins }) => origins.map(({ where }) => where))).toEqual([['row 1', '.env:1']])
    expect(selection.collisions).toEqual([])
  })

  it('is reported as a collision, with both locations and the fields, when the values differ', () => {
    const selection = select([db, other])
    expect(taken(selection)).toEqual([])
    expect(left(selection)).toEqual(['connection x: collision', 'connection x: collision'])
    expect(codes(selection)).toEqual(['error import-collision x'])
    expect(selection.findings[0]).toMatchObject({
      text: 'has different values (port): row 1, .env:2',
      hint: 'choose a value with --prefer airflow-db or --prefer env-file',
    })
    expect(selection.collisions).toEqual([
      { kind: 'value', object: 'connection', ids: ['x'], where: ['row 1', '.env:2'], decided: undefined },
    ])
  })

  it('gets the preferred value and the locations that have that value', () => {
    const selection = select([db, env, other], { prefer: 'airflow-db' })
    expect(selection.entries[0]?.origins.map(({ where }) => where)).toEqual(['row 1', '.env:1'])
    expect(left(selection)).toEqual(['connection x: not-preferred'])
    expect(codes(selection)).toEqual([])
    expect(selection.collisions).toMatchObject([{ decided: 'airflow-db' }])
  })

  it.each(['env-file', 'helm'] as const)('remains a collision when %s has several values, or none', (prefer) => {
    const selection = select([db, env, other], { prefer })
    expect(taken(selection)).toEqual([])
    expect(codes(selection)).toEqual(['error import-collision x'])
  })

  it('may be a connection and a variable, which are two entries', () => {
    expect(taken(select([connection('x'), variable('x')]))).toHaveLength(2)
  })
})

describe('ids that cannot coexist in plenum.yaml', () => {
  it('are all skipped if they differ only in case', () => {
    const selection = select([connection('Db'), connection('db'), connection('DB'), variable('db'), variable('x')])
    expect(taken(selection)).toEqual(['variable db -> unassigned', 'variable x -> unassigned'])
    expect(codes(selection)).toEqual([
      'error import-case-twins Db',
      'error import-case-twins db',
      'error import-case-twins DB',
    ])
    expect(selection.collisions).toMatchObject([{ kind: 'case', ids: ['Db', 'db', 'DB'] }])
  })

  it('are skipped if they differ only in case from a declared id', () => {
    const declared = new Map([['connection:db', { external: true, project: 'trading' }]])
    const selection = select([connection('Db'), connection('db')], { declared })
    expect(taken(selection)).toEqual(['connection db -> trading'])
    expect(codes(selection)).toEqual(['error import-case-twins Db'])
  })

  it('are skipped if they are nested under another id, which is imported', () => {
    const selection = select([variable('a/b'), variable('a'), variable('a/b/c')])
    expect(taken(selection)).toEqual(['variable a -> unassigned'])
    expect(left(selection)).toEqual(['variable a/b: collision', 'variable a/b/c: collision'])
    const declared = new Map([['variable:a/b', { external: true, project: 'trading' }]])
    expect(taken(select([variable('a')], { declared }))).toEqual([])
  })
})

describe('environment variables', () => {
  const all = [
    envName('TRADING_KEY', 'planted-1', { where: '.env:1' }),
    envName('OTHER_KEY', 'planted-2'),
    envName('X_KEY', 'planted-3'),
    envName('DB_HOST'),
    envName('THING'),
  ]

  it('of the selected classes become one secret per project', () => {
    const selection = select(all)
    expect(taken(selection)).toEqual(['secret trading/env -> trading', 'secret unassigned/env -> unassigned'])
    expect(selection.entries.map(({ data }) => clear(data))).toEqual([
      { TRADING_KEY: 'planted-1' },
      { OTHER_KEY: 'planted-2', X_KEY: 'planted-3' },
    ])
    expect(selection.entries[1]?.origins).toHaveLength(2)
    expect(selection.leftOut).toMatchObject([
      {
        id: 'DB_HOST',
        reason: 'name-class',
        text: 'looks like configuration (its name)',
        hint: 'pass --class configuration to import it',
      },
      { id: 'THING', reason: 'name-class', hint: 'pass --class unknown to import it' },
    ])
  })

  it('can become variables with lower-case keys', () => {
    expect(taken(select(all, { names: 'variables', classes: ['secret', 'configuration'] }))).toEqual([
      'variable trading_key -> trading',
      'variable other_key -> unassigned',
      'variable x_key -> unassigned',
      'variable db_host -> unassigned',
    ])
  })

  it('that become variables are compared with variables of the same key', () => {
    const same = [variable('a_key', 'one'), envName('A_KEY', 'one')]
    expect(select(same, { names: 'variables' }).entries).toHaveLength(1)
    const different = [variable('a_key', 'one'), envName('A_KEY', 'two')]
    expect(codes(select(different, { names: 'variables' }))).toEqual(['error import-collision a_key'])
  })

  it('are all skipped with --names none', () => {
    const selection = select(all, { names: 'none' })
    expect(taken(selection)).toEqual([])
    expect(new Set(selection.leftOut.map(({ hint }) => hint))).toEqual(
      new Set(['pass --names secrets or --names variables to import it']),
    )
  })

  it('with several values are skipped, but the rest of their secret is imported', () => {
    const selection = select([...all, envName('X_KEY', 'planted-4')])
    expect(clear(selection.entries[1]?.data)).toEqual({ OTHER_KEY: 'planted-2' })
    expect(codes(selection)).toEqual(['error import-collision X_KEY'])
  })

  it('with different values in several services are skipped without an error', () => {
    const own = ['planted-4', 'planted-5'].map((value) => envName('X_KEY', value, { source: 'compose' }))
    const selection = select([envName('A_KEY', 'planted-6', { source: 'compose' }), ...own])
    expect(selection.entries.map(({ data }) => clear(data))).toEqual([{ A_KEY: 'planted-6' }])
    expect(left(selection)).toEqual(['name X_KEY: by-service', 'name X_KEY: by-service'])
    expect([selection.findings, selection.collisions]).toEqual([[], []])
    // The value in the project's own .env is not specific to one service, so it is imported.
    expect(clear(select([envName('X_KEY', 'planted-4'), ...own]).entries[0]?.data)).toEqual({ X_KEY: 'planted-4' })
    const objects = own.map(({ data, origin }) => ({ ...variable('x'), data, origin }))
    expect(codes(select(objects))).toEqual(['error import-collision x'])
  })

  it('collide with a secret of the same name that has other fields', () => {
    const vault = found('secret', 'trading/env', { TRADING_KEY: 'else' }, { source: 'vault' })
    const selection = select([vault, ...all])
    expect(taken(selection)).toEqual(['secret unassigned/env -> unassigned'])
    expect(codes(selection)).toEqual(['error import-collision trading/env'])
    expect(clear(select([vault, ...all], { prefer: 'vault' }).entries[0]?.data)).toEqual({ TRADING_KEY: 'else' })
    const same = found('secret', 'trading/env', { TRADING_KEY: 'planted-1' }, { source: 'vault' })
    expect(select([same, ...all]).entries[0]?.origins).toHaveLength(2)
  })

  it('are all rejected if their secret would be too large', () => {
    const large = ['A_KEY', 'B_KEY'].map((name) => envName(name, 'v'.repeat(600_000)))
    const selection = select(large)
    expect(left(selection)).toEqual(['name A_KEY: refused', 'name B_KEY: refused'])
    expect(codes(selection)).toEqual(['error import-too-large A_KEY', 'error import-too-large B_KEY'])
  })

  it('have their name as a prefix in each of their notes', () => {
    const notes = [{ kind: 'dialect', text: 'docker reads the quotes too' }] as const
    expect(select([envName('A_KEY', 'v', { notes })]).entries[0]?.notes).toEqual([
      { kind: 'dialect', text: 'A_KEY: docker reads the quotes too' },
    ])
  })
})

describe('secrets', () => {
  it('keep the project from the source, unless a rule or the map specifies another', () => {
    const all = [found('secret', 'research/api', { x: 'y' }), found('secret', 'trading_api', { x: 'y' })]
    const selection = select(all)
    expect(taken(selection)).toEqual(['secret research/api -> research', 'secret trading/trading_api -> trading'])
    expect(selection.entries.map(({ because }) => because)).toEqual(['source', 'name'])
    const rules = { ...OPTIONS.rules, rules: [{ pattern: 'secret:research/*', project: 'new' }] }
    expect(taken(select(all, { rules }))[0]).toBe('secret new/api -> new')
  })
})
