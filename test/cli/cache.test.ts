/** Tests that the built command prints the same with a cache that is missing, current, stale or damaged. */
import { mkdirSync, readdirSync, readFileSync, statSync, truncateSync, utimesSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { newPlace, plenum, UP, usePlaces } from '../support/hub-place.helper.ts'

usePlaces()

function withCache() {
  const place = newPlace()
  const cache = join(place.home, 'cache')
  return {
    place,
    records: () =>
      readdirSync(cache, { recursive: true })
        .map((name) => join(cache, name))
        .filter((path) => statSync(path).isFile()),
    async run(...args) {
      const { status, stdout } = await plenum(place, args, { env: { XDG_CACHE_HOME: cache } })
      expect(await plenum(place, args, { env: { PLENUM_NO_CACHE: '1' } })).toMatchObject({ status, stdout })
      return stdout
    },
  }
}

it.each(['plan', 'doctor'])('%s', async (command) => {
  const { place, records, run } = withCache()
  const [dag, hub] = ['dag.py', 'plenum.yaml'].map((name) => join(place.hub, name))
  onTestFinished(() => plenum(place, ['down']))
  expect(await plenum(place, [...UP, '--detach'])).toMatchObject({ status: 0 })
  writeFileSync(hub, readFileSync(hub, 'utf8').replace('AAPL', 'IBM'))
  writeFileSync(dag, 'DAG("a", schedule=Variable.get("project_trading_symbols"))')
  const first = await run(command)
  expect(first).toContain('project_trading_symbols')
  const written = records().map((path) => readFileSync(path))
  expect(written).not.toEqual([])
  expect(await run(command)).toBe(first)
  expect(records().map((path) => readFileSync(path))).toEqual(written)

  for (const path of records()) truncateSync(path, 40)
  expect(await run(command)).toBe(first)

  // The files keep their size and their time.
  for (const path of [dag, hub]) {
    const { atime, mtime } = statSync(path)
    writeFileSync(path, readFileSync(path, 'utf8').replace('symbols', 'markets'))
    utimesSync(path, atime, mtime)
  }
  expect(await run(command)).toContain('project_trading_markets')
})

it('show warns while a file differs from Vault, so that its output is not mistaken for a stale cache', async () => {
  const { place } = withCache()
  const hub = join(place.hub, 'plenum.yaml')
  const show = () => plenum(place, ['show', 'project_trading_symbols'])
  onTestFinished(() => plenum(place, ['down']))
  await plenum(place, [...UP, '--detach'])
  expect(await show()).toMatchObject({ status: 0, stderr: '' })
  writeFileSync(hub, readFileSync(hub, 'utf8').replace('AAPL', 'IBM'))
  expect(await show()).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('value in Vault differs from plenum.yaml'),
  })
})

it('finds an ID in a module that the second thread did not receive', async () => {
  const { place, run } = withCache()
  mkdirSync(join(place.hub, 'settings'))
  writeFileSync(join(place.hub, 'settings/keys.py'), 'CRON = "cron"')
  for (let n = 0; n < 600; n += 1)
    writeFileSync(join(place.hub, `d${n}.py`), `import settings\nDAG("d", schedule=Variable.get(settings.keys.CRON))`)
  expect((await run('uses', 'cron', '--offline')).match(/\.py:2:/g)).toHaveLength(600)
})
