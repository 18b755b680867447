/** A checkout of a Compose project that an earlier release wired. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { parse } from 'yaml'
import { project } from '../../support/adopt.helper.ts'
import { unpackSample } from '../../support/older-compose.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

const WIRED = {
  services: {
    scheduler: {
      environment: { AIRFLOW__SECRETS__BACKEND: 'plenum_airflow.backend.VaultBackend', PYTHONPATH: '/run/plenum' },
      volumes: ['./dags:/opt/airflow/dags', { source: './.plenum/compose/airflow', target: '/run/plenum' }],
      depends_on: { openbao: { condition: 'service_healthy' } },
    },
    openbao: { extends: { file: expect.stringContaining('./.plenum/compose/openbao') } },
  },
}

export type Sample = ReturnType<typeof sampleOf>

export function sampleOf(name: string, HOME: string = project({})) {
  const cwd = project({ '.env': '', '.gitignore': '.env\n', 'dags/tides.py': '' })
  unpackSample(name, cwd, HOME)
  const read = (file: string): string => readFileSync(join(cwd, file), 'utf8')
  const plenum = async (line: string, wanted = 0, { input = '', env = {} } = {}): Promise<string> => {
    const { status, stdout, stderr } = await runPlenum(line.split(' '), { cwd, env: { HOME, ...env }, input })
    expect(status, `${line}\n${stdout}${stderr}`).toBe(wanted)
    if (line.includes('--reveal')) return stdout.trim()
    expect(stdout + stderr).not.toContain('kanary')
    return stdout + stderr
  }
  const edit = (file: string, change: (text: string) => string): void =>
    writeFileSync(join(cwd, file), change(read(file)))
  return { cwd, HOME, read, plenum, edit }
}

/** Copies files as `git pull` does. */
export function pull(to: Sample, from: Sample, files = ['plenum.yaml', 'compose.yaml']): void {
  for (const file of files) to.edit(file, () => from.read(file))
}

export async function expectCurrent({ read, plenum }: Sample): Promise<void> {
  expect(parse(read('compose.yaml'))).toMatchObject(WIRED)
  expect(read('compose.yaml') + read('.env')).not.toMatch(/plenum-up|credentials\/|PLENUM_|:\?|-data/)
  const { airflow, environments } = parse(read('plenum.yaml'))
  expect([airflow, environments]).toEqual([
    expect.objectContaining({ backend: 'plenum', compose: true }),
    { dev: { vault: 'service', airflow_location: { compose: { files: ['compose.yaml'] } } } },
  ])
  expect(await plenum('upgrade')).toContain('already up to date')
}
