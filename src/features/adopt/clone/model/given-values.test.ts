import { expect, it } from 'vitest'
import { sensitive } from '../../../../base/sensitive/index.ts'
import { givenValue, namesToSet, unusedValues, type Wanted } from './given-values.ts'

function entry(kind: Wanted['kind'], id: string, ...fields: string[]): Wanted {
  const shape = { type: 'generic', fields: fields.map((name) => ({ name, kind: 'text' as const })) }
  return { kind, id, project: 'quay', shape }
}

function valueOf(wanted: Wanted, ...layers: Record<string, string>[]): unknown {
  const sources = layers.map((values, index) => ({
    where: `source ${index}`,
    get: (name: string) => (name in values ? sensitive(values[name] ?? '') : undefined),
  }))
  const given = givenValue(wanted, [wanted], sources)
  return given !== undefined && 'entry' in given ? given.entry.data.reveal() : given
}

const PG = entry('connection', 'pg', 'port', 'login', 'password')

it('takes a value from the first source, under any of its names', () => {
  const token = entry('variable', 'pit_token')
  expect(valueOf(token, {}, { PIT_TOKEN: 'new' }, { AIRFLOW_VAR_PIT_TOKEN: 'old' })).toEqual({ value: 'new' })
})

it("does not mistake the shell's own variables for values", () => {
  const shell = { USER: 'root', user: 'root' }
  expect(valueOf(entry('variable', 'user'), shell)).toBeUndefined()
  expect(valueOf(entry('secret', 'quay/mail', 'user'), shell)).toBeUndefined()
})

it('builds a connection only if every field has a variable', () => {
  const file = { PG_PORT: '5432', PG_USERNAME: 'clerk' }
  expect(valueOf(PG, file)).toBeUndefined()
  expect(valueOf(PG, { PG_PASSWORD: 'new' }, { ...file, PG_PASSWORD: 'old' })).toEqual({
    conn_type: 'generic',
    port: 5432,
    login: 'clerk',
    password: 'new',
  })
})

it.each([{ AIRFLOW_CONN_PG: '{"password": "kanary' }, { PG_PORT: 'kanary', PG_USER: 'a', PG_PASS: 'b' }])(
  'reports an invalid value without quoting it or using an older one',
  (first) => {
    expect(valueOf(PG, first, { AIRFLOW_CONN_PG: 'ftp://old' })).toEqual({
      problem: expect.not.stringContaining('kanary'),
    })
  },
)

it('names variables that a shell can set, unless another entry has that name', () => {
  const dashed = entry('connection', 'my-db')
  expect(namesToSet(dashed, [dashed])).toEqual(['AIRFLOW_CONN_MY_DB'])
  expect(namesToSet(dashed, [dashed, entry('connection', 'my_db')])).toEqual(['AIRFLOW_CONN_MY-DB'])
  expect(namesToSet(entry('secret', 'quay/env', 'API_KEY'), [])).toEqual(['API_KEY'])
  expect(namesToSet(entry('secret', 'quay/mail', 'user'), [])).toEqual(['QUAY_MAIL_USER'])
})

it('calls only the listed variables unused that differ from a stored value', () => {
  const envVars = ['SAME', 'EMPTY', 'OTHER'].map((name) => ({ name, field: name, isFile: false }))
  const held = {
    entry: { ...entry('secret', 'quay/keys'), envVars },
    data: sensitive({ SAME: 'a', EMPTY: '', OTHER: 'b' }),
  }
  expect(unusedValues(held, [], [{ where: '.env', get: () => sensitive('a') }])).toEqual([
    expect.stringMatching(/^OTHER in .env was not used/),
  ])
})
