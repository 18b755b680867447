import { expect, it } from 'vitest'
import { refusedReader, sharingFor } from './chart-sharing.ts'

const ENTRY = { kind: 'connection', id: 'db', project: 'cranes' } as const
const DAG = 'with DAG("load"):\n  pass\n'

function code(file, text = DAG, use = {}, more = {}) {
  return {
    teams: ['cranes', 'ships'],
    files: [
      { path: file, text },
      { path: 'dags/cranes/main.py', text: DAG.replace('load', 'main') },
    ],
    uses: [{ kind: 'connection', id: 'db', how: 'read', atParseTime: false, file, line: 2, dags: [], ...use }],
    config: '{}',
    ...more,
  }
}

it.each([
  ["its owner's task", code('dags/cranes/a.py'), undefined],
  ["a file with its owner's name", code('repo/dags/team_cranes.py'), undefined],
  ["an operator's argument", code('dags/cranes/a.py', DAG, { how: 'named', atParseTime: true }), undefined],
  ["a module of its owner's DAG", code('plugins/db.py', '', { dags: ['main'] }), undefined],
  ["another team's task", code('dags/ships/a.py'), ['ships']],
  ["a computed id in another team's DAG", code('dags/ships/a.py', DAG, { id: 'd*' }), ['ships']],
  ["another team's queue", code('dags/cranes/a.py', `${DAG}queue="ships"`), ['ships']],
  ['a queue that belongs to no team', code('dags/cranes/a.py', `${DAG}queue="gpu"`), 'all'],
  ['top-level code', code('dags/cranes/a.py', DAG, { atParseTime: true }), 'all'],
  ['a deferred task', code('dags/cranes/a.py', `${DAG}deferrable=True`), 'all'],
  ["a DAG's callback", code('dags/cranes/a.py', 'with DAG("a", on_failure_callback=f) as dag:'), 'all'],
  ['a DAG that belongs to no team', code('dags/a.py'), 'all'],
  ["a DAG folder inside the team's folder", code('dags/cranes/a.py', DAG, {}, { dagFolder: 'dags/cranes' }), 'all'],
  ['a plugin', code('plugins/db.py', ''), 'all'],
  ['remote logging', code('dags/cranes/a.py', DAG, {}, { config: '{"remote_log_conn_id":"db"}' }), 'all'],
])('shares the entry as required for %s', (_, given, sharedWith) => {
  expect(sharingFor(ENTRY, given)).toEqual(sharedWith)
  expect(refusedReader({ ...ENTRY, sharedWith }, given)).toBeUndefined()
  expect(refusedReader(ENTRY, given) === undefined).toBe(sharedWith === undefined)
})

it("shares the connections of a task's alerts, which the DAG processor sends if the task is killed", () => {
  const at = { file: 'dags/cranes/a.py', line: 1 }
  const alerts = [
    { kind: 'connection', id: 'pager', ...at },
    { kind: 'email', id: '*', ...at },
  ]
  const given = code('dags/cranes/a.py', DAG, {}, { alerts })
  const sharing = ['pager', 'smtp_default', 'db'].map((id) => sharingFor({ ...ENTRY, id }, given))
  expect(sharing).toEqual(['all', 'all', undefined])
})
