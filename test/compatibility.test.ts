import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { PROMISES, promisesOf } from './health/contract/promises.helper.ts'
import { chartInPods } from './health/set-ups/chart.helper.ts'
import { COMPOSE_WITH_REMOTE_VAULT, COMPOSE_WITH_SERVICE } from './health/set-ups/compose.helper.ts'
import { JOINED_HOST } from './health/set-ups/host.helper.ts'
import { plenumRun } from './health/set-ups/run.helper.ts'

const SET_UPS = [plenumRun('3.4'), COMPOSE_WITH_SERVICE, COMPOSE_WITH_REMOTE_VAULT, JOINED_HOST, chartInPods({})]

it("shows the contract's promises on the compatibility page", () => {
  const page = readFileSync(join(import.meta.dirname, '../docs/reference/compatibility.md'), 'utf8')
  const rows = [
    ['Promise', ...SET_UPS.map(({ name }) => name)],
    ...Object.values(PROMISES).map((promise) => [
      promise.title,
      ...SET_UPS.map((setUp) => (promisesOf(setUp).includes(promise) ? 'yes' : 'does not apply')),
    ]),
  ]
  const [table] = /^\| Promise \|[^]*?(?=\n\n)/m.exec(page)
  expect(table.replace(/\n\|---.*/, '')).toBe(rows.map((cells) => `| ${cells.join(' | ')} |`).join('\n'))
})
