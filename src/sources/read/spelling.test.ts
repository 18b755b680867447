import { describe, expect, it } from 'vitest'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { readCompose } from './compose/index.ts'
import { findDagSpellings } from './dag-spellings.ts'
import { readEnvFiles } from './env-file/index.ts'
import { connection, envName, reading, variable } from './found.helper.ts'
import type { Reading } from './found.ts'
import { readHelm } from './helm/index.ts'
import { importReport } from './report.ts'
import { selectEntriesToImport } from './select.ts'
import type { SelectOptions, Selection } from './selection.ts'
import type { TextFile } from './text-files.ts'

const ENV = { get: () => undefined }
const file = (shown: string, text: string): TextFile => ({ shown, path: `/hub/${shown}`, bytes: Buffer.from(text) })
const envFile = (text: string): Reading => readEnvFiles([file('.env', text)], { env: ENV })

const ENV_TEXT = 'AIRFLOW_VAR_TIDE_TABLE=north\nAIRFLOW_CONN_PILOT_DB=postgres://pilot:secret@db.example.com/pilots\n'

const OPTIONS: SelectOptions = {
  only: [],
  except: [],
  withDefaults: false,
  rules: { rules: [], map: [], projects: [], mentions: new Map(), holding: 'unassigned' },
  names: 'secrets',
  classes: ['secret'],
  prefer: undefined,
  key: fingerprintKey(Buffer.alloc(32, 1)),
  declared: new Map(),
}

/** Selects the entries to import. `dags` is the content of a Python DAG file. */
function select(readings: readonly Reading[], dags: string, options: Partial<SelectOptions> = {}): Selection {
  const ids = readings.flatMap(({ found }) => found.map(({ id }) => id))
  const asked = findDagSpellings([{ path: 'dags/a.py', text: dags }], ids)
  return selectEntriesToImport(readings, { ...OPTIONS, spelling: { asked, otherwise: 'lower' }, ...options })
}

const ids = ({ entries }: Selection): string[] => entries.map(({ kind, id }) => `${kind} ${id}`)
const notes = ({ entries }: Selection): string[] => entries.flatMap((entry) => entry.notes.map(({ text }) => text))
const external = (project: string): { external: true; project: string } => ({ external: true, project })

describe('an id from the name of an environment variable', () => {
  it.each<[string, Reading]>([
    ['an .env file', envFile(ENV_TEXT)],
    [
      'a compose file',
      readCompose(
        [
          file(
            'compose.yaml',
            'services:\n  a:\n    environment:\n      AIRFLOW_VAR_TIDE_TABLE: north\n      AIRFLOW_CONN_PILOT_DB: postgres://pilot:secret@db.example.com/pilots\n',
          ),
        ],
        { env: ENV, files: { read: () => undefined } },
      ),
    ],
    [
      'chart values',
      readHelm([
        file(
          'values.yaml',
          'env:\n  - { name: AIRFLOW_VAR_TIDE_TABLE, value: north }\n  - { name: AIRFLOW_CONN_PILOT_DB, value: "postgres://pilot:secret@db.example.com/pilots" }\n',
        ),
      ]),
    ],
  ])('in %s uses the same spelling as the DAGs', (_, source) => {
    const selection = select([source], 'Variable.get("TIDE_TABLE"), Connection.get("Pilot_DB")')
    expect(ids(selection)).toEqual(['connection Pilot_DB', 'variable TIDE_TABLE'])
    expect(selection.entries[1]?.data.reveal()).toEqual({ value: 'north' })
    expect(notes(selection)).toContain('AIRFLOW_VAR_TIDE_TABLE is imported as TIDE_TABLE: dags/a.py uses this spelling')
  })

  it('becomes one entry for each spelling that the DAGs use', () => {
    const source = envFile('AIRFLOW_VAR_TIDE_TABLE=north\n')
    const selection = select([source], 'Variable.get("TIDE_TABLE"), Variable.get("tide_table")')
    expect(ids(selection)).toEqual(['variable TIDE_TABLE', 'variable tide_table'])
    const [one, other] = selection.entries
    expect(one?.origins).toEqual([source.found[0]?.origin])
    expect(other?.origins).toEqual(one?.origins)
    expect(other?.data).toEqual(one?.data)
    expect([selection.findings, selection.collisions, selection.duplicates, selection.leftOut]).toEqual([
      [],
      [],
      [],
      [],
    ])
    expect(importReport([source], selection).counts).toMatchObject({ found: 1, taken: 1, entries: 2 })
  })

  it('defaults to lower case, with a note, if no spelling is known and none is specified', () => {
    const lower = select([envFile(ENV_TEXT)], '')
    expect(ids(lower)).toEqual(['connection pilot_db', 'variable tide_table'])
    expect(notes(lower)).toContain(
      "AIRFLOW_VAR_TIDE_TABLE is imported as tide_table: cannot determine the id's capitalization, so lower case is assumed; pass --spelling upper to import it as TIDE_TABLE",
    )
    const upper = select([envFile(ENV_TEXT)], '', { spelling: { asked: new Map(), otherwise: 'upper' } })
    expect(ids(upper)).toEqual(['connection PILOT_DB', 'variable TIDE_TABLE'])
  })

  it('uses the spelling in plenum.yaml, and gets a second entry if the DAGs use another spelling', () => {
    const declared = new Map([['variable:Tide_Table', external('harbour')]])
    const source = envFile('AIRFLOW_VAR_TIDE_TABLE=north\n')
    const spelling = { asked: new Map(), otherwise: 'upper' } as const
    expect(ids(select([source], '', { declared, spelling }))).toEqual(['variable Tide_Table'])
    const both = select([source], 'Variable.get("TIDE_TABLE")', { declared })
    expect(both.entries.map(({ id, project }) => [id, project])).toEqual([
      ['Tide_Table', 'harbour'],
      ['TIDE_TABLE', 'unassigned'],
    ])
    expect(both.findings).toEqual([])
  })

  it('is skipped in every spelling if plenum.yaml defines a value for one of them', () => {
    const declared = new Map([['variable:tide_table', { external: false, project: 'harbour' }]])
    const selection = select([envFile('AIRFLOW_VAR_TIDE_TABLE=north\n')], 'Variable.get("TIDE_TABLE")', { declared })
    expect(ids(selection)).toEqual([])
    expect(selection.leftOut.map(({ id, reason }) => [id, reason])).toEqual([['tide_table', 'declared']])
  })

  it('uses the spelling of another source that preserves case', () => {
    const rows = reading([variable('Tide_Table', 'north', { where: 'variable row 1' })])
    const selection = select([rows, envFile('AIRFLOW_VAR_TIDE_TABLE=north\n')], '')
    expect(ids(selection)).toEqual(['variable Tide_Table'])
    expect(selection.entries[0]?.origins).toHaveLength(2)
  })

  it('is imported in all spellings or none if another source has a different value for one', () => {
    const rows = reading([variable('tide_table', 'south')])
    const all = [rows, envFile('AIRFLOW_VAR_TIDE_TABLE=north\n')]
    const dags = 'Variable.get("TIDE_TABLE"), Variable.get("tide_table")'
    const selection = select(all, dags)
    expect(ids(selection)).toEqual([])
    expect(selection.findings.map(({ code }) => code)).toEqual(['import-collision'])
    const preferred = select(all, dags, { prefer: 'env-file' })
    expect(preferred.entries.map(({ id, data }) => [id, data.reveal()['value']])).toEqual([
      ['tide_table', 'north'],
      ['TIDE_TABLE', 'north'],
    ])
  })

  it('becomes one entry per declared spelling, merged with the database rows', () => {
    const rows = reading([variable('TIDE_TABLE', 'north'), variable('tide_table', 'north')])
    const declared = new Map([
      ['variable:TIDE_TABLE', external('harbour')],
      ['variable:tide_table', external('harbour')],
    ])
    const selection = select([rows, envFile('AIRFLOW_VAR_TIDE_TABLE=north\n')], '', { declared })
    expect(ids(selection)).toEqual(['variable TIDE_TABLE', 'variable tide_table'])
    expect(selection.entries.map(({ origins }) => origins.length)).toEqual([2, 2])
  })

  it('matches lower-case patterns and patterns with its final spelling', () => {
    const dags = 'Variable.get("TIDE_TABLE")'
    const source = envFile(ENV_TEXT)
    for (const pattern of ['tide_*', 'TIDE_*', 'variable:TIDE_TABLE']) {
      expect(ids(select([source], dags, { only: [pattern] }))).toEqual(['variable TIDE_TABLE'])
      expect(ids(select([source], dags, { except: [pattern] }))).toEqual(['connection pilot_db'])
      const rules = [
        { pattern, project: 'harbour' },
        { pattern: '*', project: 'rest' },
      ]
      const { entries } = select([source], dags, { rules: { ...OPTIONS.rules, rules } })
      expect(entries.map(({ project }) => project)).toEqual(['rest', 'harbour'])
    }
    const broken = envFile('AIRFLOW_CONN_PILOT_DB=http://u:pa#ss@h/x\n')
    expect(select([broken], '', { only: ['PILOT_DB'] }).findings).toHaveLength(1)
  })

  it('may also come from a plain name that becomes a variable', () => {
    const all = [reading([envName('CHART_KEY', 'one')])]
    const capitals = select(all, 'Variable.get("CHART_KEY")', { names: 'variables' })
    expect(ids(capitals)).toEqual(['variable CHART_KEY'])
    expect(notes(capitals)).toEqual(['CHART_KEY is imported under the same name: dags/a.py uses this spelling'])
    expect(ids(select(all, 'os.environ["CHART_KEY"]', { names: 'variables' }))).toEqual(['variable chart_key'])
  })

  it('is unchanged if its source preserves case', () => {
    const all = [reading([connection('Pilot_DB')])]
    expect(ids(select(all, 'Connection.get("pilot_db")'))).toEqual(['connection Pilot_DB'])
  })
})
