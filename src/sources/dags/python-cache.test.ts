import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { memoryCache } from '../../base/system/cache.helper.ts'
import { readDagCode } from './read.ts'

const filesOf = (texts) => Object.entries(texts).flatMap(([path, text]) => (text === undefined ? [] : { path, text }))

async function read(texts, cache) {
  let parsed = 0
  const facts = await readDagCode(filesOf(texts), { cache, onProgress: (done) => (parsed = done) })
  return { facts, parsed, ids: facts.uses.map(({ id }) => id) }
}

const WRAPPER =
  'from airflow.sdk import Variable\nfrom keys import PREFIX\ndef get(key):\n    return Variable.get(PREFIX + key)'
const PROJECT = {
  'dags/a.py': 'from common import get\nDAG("a", schedule=get("a"))',
  'dags/b.py': 'from common import get\nDAG("b", schedule=get("b"))',
  'dags/alone.py': 'DAG("plain", schedule=Variable.get("plain"))',
  'dags/common.py': WRAPPER,
  'include/keys.py': 'PREFIX = "one_"',
}

it('parses nothing the second time, and only the group of the edited file after an edit', async () => {
  const cache = memoryCache()
  const first = await read(PROJECT, cache)
  expect(first).toMatchObject({ parsed: 5, ids: expect.arrayContaining(['one_a', 'one_b', 'plain']) })
  cache.writes = 0
  expect(await read(PROJECT, cache)).toEqual({ ...first, parsed: 0 })
  expect(cache.writes).toBe(0)
  expect(
    await read({ ...PROJECT, 'dags/alone.py': 'DAG("plain", schedule=Variable.get("new"))' }, cache),
  ).toMatchObject({ parsed: 1, ids: expect.arrayContaining(['one_a', 'new']) })
})

it.each([
  ['a module that is imported indirectly changes', { 'include/keys.py': 'PREFIX = "two_"' }],
  ['a new module hides another', { 'dags/keys.py': 'PREFIX = "two_"' }],
])('parses an unchanged DAG again if %s', async (_, change) => {
  const cache = memoryCache()
  await read(PROJECT, cache)
  expect((await read({ ...PROJECT, ...change }, cache)).ids).toEqual(expect.arrayContaining(['two_a', 'two_b']))
})

it('gives the result of a fresh run after any sequence of edits and lost records', async () => {
  const paths = fc.constantFrom(...Object.keys(PROJECT), 'dags/keys.py', 'common.py', 'setup_db.py', 'dags/pkg/keys.py')
  const texts = fc.constantFrom(
    undefined,
    ...Object.values(PROJECT),
    'PREFIX = "two_"',
    'from pkg.keys import *',
    'from keys import *\nfrom common import *',
    'import pkg\nDAG("c", schedule=Variable.get(pkg.keys.PREFIX))',
    'from airflow.sdk import Variable\nfrom keys import PREFIX\nVariable.set(PREFIX, 1)',
    'def (',
  )
  const edits = fc.array(fc.tuple(paths, texts, fc.nat(20)), { minLength: 8, maxLength: 8 })
  await fc.assert(
    fc.property(edits, async (all) => {
      const [cache, project] = [memoryCache(), { ...PROJECT }]
      await read(project, cache)
      for (const [path, text, lost] of all) {
        project[path] = text
        cache.stored.delete([...cache.stored.keys()][lost])
        expect((await read(project, cache)).facts).toEqual((await read(project)).facts)
      }
    }),
    { numRuns: 60 },
  )
})

it('stores nothing if a file is edited during the run', async () => {
  const cache = memoryCache()
  const texts = ['Variable.get("old")', 'Variable.get("new")']
  const file = Object.defineProperty({ path: 'dags/a.py' }, 'text', { get: () => texts.shift() })
  await readDagCode([file], { cache })
  expect((await read({ 'dags/a.py': 'Variable.get("old")' }, cache)).ids).toEqual(['old'])
})

it('stores no value from the code', async () => {
  const cache = memoryCache()
  const text = 'KEY = "canary"\nConnection(conn_id="db", password="canary")\nprint(Variable.get("token", KEY))'
  expect((await read({ 'dags/a.py': text }, cache)).ids).toEqual(['db', 'token'])
  expect([...cache.stored.values()].map(({ bytes }) => bytes.includes('canary'))).toEqual([false])
})
