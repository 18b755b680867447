/**
 * Tests third-party client libraries, as published in their registries, against the embedded server or the Vault set by
 * PLENUM_TEST_VAULT_ADDR and PLENUM_TEST_VAULT_TOKEN. Each client has a program that runs the cases and reports the
 * results. This file turns each result into a test.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { run } from '../airflow/airflow.helper.ts'
import { openTarget, type Target } from '../support/target.helper.ts'
import { CLIENT_NAMES, EVERY_CLIENT, OWN } from './cases.helper.ts'
import { PREPARE, type Prepared } from './programs.helper.ts'

/** The result of one case, parsed from a line of a client program's output. */
interface Report {
  readonly name: string
  readonly ok: boolean
  /** The reason for a failure. */
  readonly detail: string
}

let target: Target
let folder: string
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'plenum-interop-'))
  target = await openTarget({ auditFolder: folder })
})
afterAll(async () => {
  await target.close()
  rmSync(folder, { recursive: true, force: true })
})

describe.each(CLIENT_NAMES)('%s', (client) => {
  let prepared: Prepared
  let reports: ReadonlyMap<string, Report> = new Map()
  beforeAll(async () => {
    prepared = await PREPARE[client]()
    if (prepared.kind === 'ready') reports = await perform(prepared)
    else process.stderr.write(`skip  interop ${client}: ${prepared.reason}\n`)
  })

  const expected = [...EVERY_CLIENT, ...OWN[client]]
  it.for(expected)('%s', (name, context) => {
    if (prepared.kind === 'unavailable') return context.skip(prepared.reason)
    const report = reports.get(name)
    expect(report, 'the program says nothing of this case').toBeDefined()
    expect(report?.ok, report?.detail).toBe(true)
  })

  it('reports no other case', (context) => {
    if (prepared.kind === 'unavailable') return context.skip(prepared.reason)
    expect([...reports.keys()].filter((name) => !expected.includes(name))).toEqual([])
  })
})

/**
 * Runs a client program and returns its results by case name. The settings are passed on stdin because they contain
 * tokens.
 */
async function perform({ command, args }: Extract<Prepared, { kind: 'ready' }>): Promise<ReadonlyMap<string, Report>> {
  const settings = {
    address: target.address,
    token: target.token,
    run: target.unique('interop'),
    auditFolder: folder,
    embedded: target.embedded,
  }
  const { status, out, errors } = await run(command, args, {
    cwd: folder,
    env: { HOME: folder, PYTHONDONTWRITEBYTECODE: '1' },
    input: JSON.stringify(settings),
    timeoutMs: 180_000,
  })
  expect(status, `${out.slice(-500)}\n${errors.slice(-3000)}`).toBe(0)
  const lines = out.split('\n').filter((line) => line.startsWith('{'))
  const reports = lines.map((line) => JSON.parse(line) as Report)
  expect(new Set(reports.map(({ name }) => name)).size, 'a case is reported twice').toBe(reports.length)
  return new Map(reports.map((report) => [report.name, report]))
}
