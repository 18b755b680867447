import { expect, it } from 'vitest'
import { sensitive } from '../../base/sensitive/index.ts'
import { readHelm } from '../read/helm/index.ts'
import { reachableEntries, reachOf } from './backend-reach.ts'

const vault = { mount: 'kv', connections: 'c', variables: 'v' }
const stored = new Map(['connection:a', 'variable:b'].map((key) => [key, sensitive({})]))
const kwargs = (more: object): string =>
  `'${JSON.stringify({ mount_point: 'kv', connections_path: 'c', variables_path: 'v', ...more })}'`
const config = (more: object): string => `config: { secrets: { backend_kwargs: ${kwargs(more)} } }\n`
const env = (more: object): string => `env: [{ name: AIRFLOW__SECRETS__BACKEND_KWARGS, value: ${kwargs(more)} }]`
const secret = (name: string): string =>
  `${config({})}secret: [{ envName: AIRFLOW__SECRETS__BACKEND_KWARGS, secretName: ${name} }]`

function found(values: string, teams?: 'apart'): string {
  const team = teams === undefined ? '' : 'quay/'
  const entries = [
    { kind: 'connection', id: 'a', path: `c/${team}a` },
    { kind: 'variable', id: 'b', path: `v/${team}b`, copies: teams && ['v/shared/b'] },
  ]
  const { backendArguments = [] } = readHelm([{ path: '/v.yaml', shown: 'v.yaml', bytes: Buffer.from(values) }])
  return [...reachableEntries(stored, { vault, teams, entries }, backendArguments.map(reachOf)).keys()].join(' ')
}

it.each([
  [config({}), 'connection:a variable:b'],
  [config({ variables_path: null }), 'connection:a'],
  [config({ kv_engine_version: 1 }), ''],
  [config({}) + env({ mount_point: 'legacy' }), ''],
  [`${config({})}scheduler: { ${env({ connections_path: 'old' })} }`, 'variable:b'],
  ['config: { secrets: { backend_kwargs_cmd: cat /var/run/plenum/kwargs } }', 'connection:a variable:b'],
  ['config: { secrets: { backend_kwargs_cmd: cat /etc/kwargs } }', ''],
  [secret('other'), ''],
])('with %s the backend finds "%s"', (values, keys) => {
  expect(found(values)).toBe(keys)
})

it('names `plenum upgrade` for kwargs that an earlier release passed as a variable', () => {
  expect(() => found(secret('plenum-airflow'))).toThrow(expect.objectContaining({ code: 'upgrade-needed' }))
})

it('includes the worker sets of isolated teams', () => {
  const central = config({ connections_path: 'c/shared', variables_path: 'v/shared' })
  const own = env({ connections_path: ['c/quay', 'c/shared'], variables_path: ['v/quay', 'v/shared'] })
  expect(found(central, 'apart')).toBe('variable:b')
  expect(found(`${central}workers: { celery: { sets: [{ ${own} }] } }`, 'apart')).toBe('connection:a variable:b')
})
