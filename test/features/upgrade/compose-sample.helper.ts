/** A checkout of a Compose project that an earlier release wired. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { parse } from 'yaml'
import { project, work } from '../../support/adopt.helper.ts'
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

export class Sample {
  readonly cwd = project({ '.env': '', '.gitignore': '.env\n', 'dags/tides.py': '' })

  constructor(name: string) {
    unpackSample(name, this.cwd, work)
  }

  async plenum(line: string, wanted = 0, { input = '', env = {} } = {}): Promise<string> {
    const { status, stdout, stderr } = await runPlenum(line.split(' '), {
      cwd: this.cwd,
      env: { HOME: work, ...env },
      input,
    })
    expect(status, `${line}\n${stdout}${stderr}`).toBe(wanted)
    if (!line.includes('--reveal')) expect(stdout + stderr).not.toContain('kanary')
    return wanted === 0 && line.includes('--reveal') ? stdout.trim() : stdout + stderr
  }

  read = (name: string): string => readFileSync(join(this.cwd, name), 'utf8')
  edit = (name: string, change: (text: string) => string): void =>
    writeFileSync(join(this.cwd, name), change(this.read(name)))

  /** As `git pull` does. */
  take(other: Sample, names = ['plenum.yaml', 'compose.yaml']): void {
    for (const name of names) writeFileSync(join(this.cwd, name), other.read(name))
  }

  async expectCurrent(): Promise<void> {
    expect(parse(this.read('compose.yaml'))).toMatchObject(WIRED)
    expect(this.read('compose.yaml') + this.read('.env')).not.toMatch(
      /plenum-up|extra_hosts|credentials\/|PLENUM_|:\?|-data/,
    )
    const { airflow, environments } = parse(this.read('plenum.yaml'))
    expect([airflow, environments]).toEqual([
      expect.objectContaining({ backend: 'plenum', compose: true }),
      { dev: { vault: 'service', airflow_location: { compose: { files: ['compose.yaml'] } } } },
    ])
    expect(await this.plenum('upgrade')).toContain('already up to date')
  }
}
