/**
 * Tests `plenum import airflow-db` against real Airflow installations. Airflow populates each kind of database through
 * its own models, and one command imports everything into Vault. The same Airflow then reads every entry from its
 * database and, using the settings that Plenum wrote, through its VaultBackend. The results must match. Set PLENUM_SEED
 * to repeat a run.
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

/** How the import finds its source: from AIRFLOW_HOME, or from the database address and a key file. */
type Way = 'home' | 'dsn'

interface Case {
  readonly line: AirflowLine
  readonly kind: DatabaseKind
  readonly way: Way
}

const CASES: readonly Case[] = [
  { line: '3.4', kind: 'postgres', way: 'dsn' },
  { line: '3.4', kind: 'sqlite', way: 'home' },
  { line: '2.11', kind: 'mariadb', way: 'home' },
  { line: '2.11', kind: 'postgres', way: 'home' },
]

interface Populated {
  /** The connection types that the installed providers support. */
  readonly types: readonly string[]
  /** Ids of Airflow's own default connections. */
  readonly defaults: readonly string[]
}

interface Moved extends Populated {
  readonly imported: Ran
  readonly lookUps: readonly LookUp[]
  /** The results of running `import check` after the import, and of repeating the import. */
  readonly checked: Ran
  readonly again: Ran
  /** The contents of plenum.yaml after the first and second import. */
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
  const imports = (command: string, ...more: string[]): Promise<Ran> =>
    hub.plenum(
      [...command.split(' '), 'airflow-db', ...source[way], '--port', '0', ...more],
      way === 'dsn' ? { PLENUM_IMPORT_DSN: dsn } : {},
    )
  const declaration = (): string => readFileSync(join(hub.folder, 'plenum.yaml'), 'utf8')
  const begin = performance.now()
  const imported = await imports('import', '--yes')
  say(`Airflow ${line} on ${kind}: moved in ${seconds(begin)}`)
  if (imported.status !== 0) throw new Error(`plenum import: ${`${imported.out}\n${imported.errors}`.slice(-4000)}`)
  await hub.up()
  try {
    const asked = { connections: [...CONNECTION_IDS, ...defaults], variables: VARIABLE_KEYS }
    const lookUps = await lookUpBoth(line, asked, { home, sourced: hub.settings })
    const first = declaration()
    const checked = await imports('import check')
    const again = await imports('import', '--yes')
    return { types, defaults, imported, lookUps, checked, again, declared: [first, declaration()] }
  } finally {
    await hub.down()
  }
}

describe.each(CASES)('Airflow $line on $kind, located by $way', (one) => {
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

  it('is imported with one command', ({ skip }) => {
    const { imported, types, declared } = movedOr(skip)
    expect(imported.status).toBe(0)
    expect(declared[0]).toMatch(new RegExp(`^ +version: "?${line}"?$`, 'm'))
    expect(types.length).toBeGreaterThan(100)
  })

  it('returns the same entries from Vault as from its database', ({ skip }) => {
    const { lookUps, defaults } = movedOr(skip)
    const ours = lookUps.filter(({ kind: what, id }) => what === 'variable' || !defaults.includes(id))
    expect(firstOf(compareObjects(ours, line))).toEqual({
      connections: CONNECTION_IDS.length,
      variables: VARIABLE_KEYS.length,
      compared: CONNECTION_IDS.length * (line === '3.4' ? 2 : 1) + VARIABLE_KEYS.length,
      count: 0,
      first: [],
    })
    expect(Math.min(CONNECTION_IDS.length, VARIABLE_KEYS.length)).toBeGreaterThanOrEqual(500)
  })

  it("does not import Airflow's default connections", ({ skip }) => {
    const { lookUps, defaults } = movedOr(skip)
    expect(defaults.length).toBeGreaterThan(50)
    const found = lookUps.filter(({ kind: what, id }) => what === 'connection' && defaults.includes(id))
    expect(found.filter((lookUp) => (lookUp.from === 'database') === (lookUp.found === null))).toEqual([])
  })

  it('`import check` still succeeds, and a second import changes nothing', ({ skip }) => {
    const { checked, again, declared } = movedOr(skip)
    expect(checked.status, checked.errors.slice(-2000)).toBe(0)
    expect(again.status, again.errors.slice(-2000)).toBe(0)
    expect(`${again.out}${again.errors}`).not.toMatch(/\b[1-9]\d* (to add|created|updated|changed)\b/)
    expect(declared[1] === declared[0]).toBe(true)
  })
})

/** Returns the counts and the first two differences, to keep failures readable and comparisons fast. */
function firstOf({ connections, variables, compared, different }: Comparison): object {
  return { connections, variables, compared, count: different.length, first: different.slice(0, 2) }
}
