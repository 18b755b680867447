/** Tests `plenum adopt` and `--undo` with a failure, or a look at the files, at each write. */
import fs, { appendFileSync, existsSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import { afterAll, afterEach, expect, it } from 'vitest'
import { undoAdoption } from '../../../src/features/adopt/undo/undo.ts'
import { composeWith, filesOf, project, SMALL, useProjects, work, YES } from '../../support/adopt.helper.ts'
import { adoptAssumingTrial } from '../../support/assumed-trial.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

const disk: { beforeWrite?: (path: string) => void } = {}
const { renameSync } = fs
fs.renameSync = (from, to) => {
  if (/\/project-\w+\//.test(String(to)) && !String(to).includes('/.plenum/')) disk.beforeWrite?.(String(to))
  renameSync(from, to)
}
syncBuiltinESMExports()
afterAll(() => {
  fs.renameSync = renameSync
  syncBuiltinESMExports()
})

useProjects()
afterEach(() => void (disk.beforeWrite = undefined))

/** compose.yaml both gains and loses lines. */
const FILES = {
  ...SMALL,
  '.dockerignore': 'logs\n',
  'compose.yaml': composeWith('PIT_TOKEN: ${PIT_TOKEN}'),
}
const WRITES = 5
const EMBEDDED = { ...YES, vault: 'embedded' } as const

function failAt(isFailing: (write: number) => boolean): void {
  let count = 0
  disk.beforeWrite = () => {
    count += 1
    if (isFailing(count)) throw new Error('disk full')
  }
}

it('leaves Airflow its values at every write of an adoption and of its undo', async () => {
  const folder = project(FILES)
  const states: Record<string, string>[] = []
  disk.beforeWrite = () => void states.push(filesOf(folder))
  await adoptAssumingTrial(folder, EMBEDDED)
  expect(states).toHaveLength(WRITES)
  expect(filesOf(folder)['.env']).not.toContain('kanary')
  await undoAdoption(folder, YES)
  expect(filesOf(folder)).toEqual(FILES)
  for (const { '.env': env, 'compose.yaml': compose, 'plenum.yaml': hub } of states) {
    const isWired = compose.includes('SECRETS__BACKEND') && Boolean(hub)
    const hasVariable = env.includes('kanary-2') && compose.includes('PIT_TOKEN:')
    expect(isWired || env.includes('kanary-1')).toBe(true)
    expect(hasVariable || (isWired && hub.includes('PIT_TOKEN:') && compose.includes('PYTHONPATH'))).toBe(true)
  }
})

it('rolls back whichever write fails, and can then adopt and undo', async () => {
  const folder = project(FILES)
  for (let failing = 1; failing <= WRITES; failing += 1) {
    failAt((write) => write === failing)
    await expect(adoptAssumingTrial(folder, EMBEDDED)).rejects.toThrow('disk full')
    expect([filesOf(folder), existsSync(join(folder, '.plenum'))]).toEqual([FILES, false])
  }
  expect((await adoptAssumingTrial(folder, EMBEDDED)).status).toBe('done')
  await undoAdoption(folder, YES)
  expect(filesOf(folder)).toEqual(FILES)
})

it.each([4, WRITES])('keeps the undo records if write %i and the rollback fail', async (first) => {
  const folder = project(FILES)
  failAt((write) => write >= first)
  await expect(adoptAssumingTrial(folder, EMBEDDED)).rejects.toMatchObject({ code: 'adopt-unfinished' })
  disk.beforeWrite = undefined
  expect((await undoAdoption(folder, YES)).left).toEqual([])
  expect(filesOf(folder)).toEqual(FILES)
})

it.each([4, WRITES])('finishes in a second run after it stopped at write %i', async (first) => {
  const folder = project(FILES)
  failAt((write) => write >= first)
  await expect(adoptAssumingTrial(folder, EMBEDDED)).rejects.toMatchObject({ code: 'adopt-unfinished' })
  disk.beforeWrite = undefined
  expect((await adoptAssumingTrial(folder, EMBEDDED)).adopted).toBe(true)
  expect(filesOf(folder)['.env']).not.toContain('kanary-1')
  expect((await undoAdoption(folder, YES)).left).toEqual([])
  expect(filesOf(folder)).toEqual(FILES)
})

it('keeps an edit that the user saves meanwhile, and rolls back its own', async () => {
  const folder = project(FILES)
  disk.beforeWrite = (path) => {
    if (path.endsWith('plenum.yaml')) appendFileSync(join(folder, '.env'), '# new\n')
  }
  await expect(adoptAssumingTrial(folder, EMBEDDED)).rejects.toMatchObject({ code: 'finish-file-changed' })
  expect(filesOf(folder)).toEqual({ ...FILES, '.env': `${FILES['.env']}# new\n` })
})

it('keeps a replaced value if the undo needs a second run', async () => {
  const folder = project(FILES)
  await adoptAssumingTrial(folder, EMBEDDED)
  await runPlenum(['set', 'gate_token', '--yes'], { cwd: folder, env: { HOME: work }, input: 'kanary-new' })
  failAt((write) => write === 4)
  await expect(undoAdoption(folder, YES)).rejects.toThrow('disk full')
  expect((await undoAdoption(folder, YES)).left).toEqual([])
  expect(filesOf(folder)['.env']).toMatch(/^AIRFLOW_VAR_GATE_TOKEN=.?kanary-new/)
})
