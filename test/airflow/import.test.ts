/**
 * Proves `plenum import airflow-db` with real Airflows. An Airflow fills a database of each kind through its
 * own models, and one command moves everything to Vault. Then the same Airflow reads every object from its database
 * and, with the settings that Plenum wrote, through its VaultBackend: both must be the same. PLENUM_SEED repeats a run.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import type { AirflowLine, Ran } from './airflow.helper.ts'
import { type DatabaseKind, type DatabaseServer, STARTERS } from './database.helper.ts'
import { FERNET_KEY } from './fernet-keys.helper.ts'
import { SEED } from './generators.helper.ts'
import { hubFolder } from './hub.helper.ts'
import { runProgram } from './program.helper.ts'
import { CONNECTION_IDS, LOTS, VARIABLE_KEYS } from './rows.helper.ts'
import { type Comparison, compareObjects, type LookUp, lookUpBoth } from './same-objects.helper.ts'

/**
 * How the import finds its source: by the folder of the installation, or by the database's address and a file with the
 * keys.
 */
type Way = 'home' | 'dsn'

interface Case {
  readonly line: AirflowLine
  readonly kind: DatabaseKind
  readonly way: Way
}

/** With the cases of the `sync` tests, which use the same reader, each line of Airflow is read from each database. */
const CASES: readonly Case[] = [
  { line: '3.3', kind: 'postgres', way: 'dsn' },
  { line: '3.3', kind: 'sqlite', way: 'home' },
  { line: '2.11', kind: 'mariadb', way: 'home' },
]

interface Populated {
  /** Connection types that the installed providers know. */
  readonly types: readonly string[]
  /** Ids of Airflow's own default connections. */
  readonly defaults: readonly string[]
}

interface Moved extends Populated {
  readonly imported: Ran
  readonly lookUps: readonly LookUp[]
  /** What `--check` printed afterwards, and the same import a second time. */
  readonly checked: Ran
  readonly again: Ran
  /** plenum.yaml after the first time and after the second. */
  readonly declared: readonly [string, string]
}

const work = mkdtempSync(join(tmpdir(), 'plenum-import-'))

const say = (message: string): boolean => process.stderr.write(`import (PLENUM_SEED=${SEED}): ${message}\n`)
const seconds = (begin: number): string => `${((performance.now() - begin) / 1000).toFixed(1)} s`

afterAll(() => rmSync(work, { recursive: true, force: true }))

async function move({ line, kind, way }: Case, server: DatabaseServer): Promise<Moved> {
  const folder = join(work, `${line}-${kind}`)
  const [home, keys] = [join(folder, 'airflow'), join(folder, 'fernet-keys')]
  const hub = hubFolder(join(folder, 'hub'))
  writeFileSync(keys, `${FERNET_KEY}\n`, { mode: 0o600 })
  const dsn = await server.makeHome(home, `airflow_${line.replace('.', '_')}`)
  const { types, defaults } = JSON.parse(await runProgram(line, 'populate.py', { lots: LOTS }, { home })) as Populated
  const source: Readonly<Record<Way, readonly string[]>> = {
    home: ['--airflow-home', home],
    dsn: ['--fernet-key-file', keys],
  }
  const imports = (...more: string[]): Promise<Ran> =>
    hub.plenum(
      ['import', 'airflow-db', ...source[way], '--port', '0', ...more],
      way === 'dsn' ? { PLENUM_IMPORT_DSN: dsn } : {},
    )
  const declaration = (): string => readFileSync(join(hub.folder, 'plenum.yaml'), 'utf8')
  const begin = performance.now()
  const imported = await imports('--yes')
  say(`Airflow ${line} on ${kind}: moved in ${seconds(begin)}`)
  if (imported.status !== 0) throw new Error(`plenum import: ${`${imported.out}\n${imported.errors}`.slice(-4000)}`)
  await hub.up()
  try {
    const asked = { connections: [...CONNECTION_IDS, ...defaults], variables: VARIABLE_KEYS }
    const lookUps = await lookUpBoth(line, asked, { home, sourced: hub.settings })
    const first = declaration()
    const checked = await imports('--check')
    const again = await imports('--yes')
    return { types, defaults, imported, lookUps, checked, again, declared: [first, declaration()] }
  } finally {
    await hub.down()
  }
}

describe.each(CASES)('Airflow $line on $kind, by its $way', (one) => {
  const { line, kind } = one

  let moved: Moved | undefined

  beforeAll(async () => {
    const server = await STARTERS[kind]()
    if (server === undefined) say(`no ${kind} on this machine: its tests are skipped`)
    else
      try {
        moved = await move(one, server)
      } finally {
        await server.stop()
      }
  })

  const movedOr = (skip: (note: string) => never): Moved => moved ?? skip(`no ${kind} on this machine`)

  it('is moved by one command', ({ skip }) => {
    const { imported, types, declared } = movedOr(skip)
    expect(imported.status).toBe(0)
    expect(declared[0]).toMatch(new RegExp(`^ +version: "?${line}"?$`, 'm'))
    expect(types.length).toBeGreaterThan(100)
  })

  it('returns the same objects from Vault as from its database', ({ skip }) => {
    const { lookUps, defaults } = movedOr(skip)
    const ours = lookUps.filter(({ kind: what, id }) => what === 'variable' || !defaults.includes(id))
    expect(firstOf(compareObjects(ours, line))).toEqual({
      connections: CONNECTION_IDS.length,
      variables: VARIABLE_KEYS.length,
      compared: CONNECTION_IDS.length * (line === '3.3' ? 2 : 1) + VARIABLE_KEYS.length,
      count: 0,
      first: [],
    })
    expect(Math.min(CONNECTION_IDS.length, VARIABLE_KEYS.length)).toBeGreaterThanOrEqual(500)
  })

  it("leaves Airflow's own default connections where they are", ({ skip }) => {
    const { lookUps, defaults } = movedOr(skip)
    expect(defaults.length).toBeGreaterThan(50)
    const found = lookUps.filter(({ kind: what, id }) => what === 'connection' && defaults.includes(id))
    expect(found.filter((lookUp) => (lookUp.from === 'database') === (lookUp.found === null))).toEqual([])
  })

  it('`--check` still succeeds, and a second import changes nothing', ({ skip }) => {
    const { checked, again, declared } = movedOr(skip)
    expect(checked.status, checked.errors.slice(-2000)).toBe(0)
    expect(again.status, again.errors.slice(-2000)).toBe(0)
    expect(`${again.out}${again.errors}`).not.toMatch(/\b[1-9]\d* (to add|created|updated|changed)\b/)
    expect(declared[1] === declared[0]).toBe(true)
  })
})

/** The counts and the first two differences: few enough to read, and to compare quickly. */
function firstOf({ connections, variables, compared, different }: Comparison): object {
  return { connections, variables, compared, count: different.length, first: different.slice(0, 2) }
}
