/** What `plenum import backend` does before it asks Airflow, and what leads to it. test/connections has the rest. */
import { chmodSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { composeWith, plenumIn, project, SMALL, useProjects, YES } from '../../support/adopt.helper.ts'

useProjects()

it.each([
  ['without consent', ['db', '--yes'], 1, false],
  ['in a dry run', ['db', '--trust', '--dry-run'], 0, false],
  ['with a pattern', ['db_*', '--trust'], 2, false],
  ['without any id', ['--trust'], 2, false],
  ['if Python gives no answer', ['db', '--trust', '--yes'], 1, true],
])('imports nothing %s', async (_, args, status, isStarted) => {
  const folder = project({ python: '#!/bin/sh\ntouch "$0.ran"\ncat >/dev/null\n' })
  chmodSync(join(folder, 'python'), 0o700)
  const ran = await plenumIn(folder, 'import', 'backend', '--airflow', './python', '--airflow-home', '.', ...args)
  expect(ran.status, ran.text).toBe(status)
  expect(['python.ran', 'plenum.yaml'].map((name) => existsSync(join(folder, name)))).toEqual([isStarted, false])
})

it.each<[string, Record<string, string>, NodeJS.ProcessEnv?]>([
  ['a compose file', { 'compose.yaml': composeWith('AIRFLOW__SECRETS__BACKEND: own.Backend') }],
  ['.env', { '.env': 'AIRFLOW__WORKERS__SECRETS_BACKEND=own.Backend\n' }],
  ['airflow.cfg', { 'config/airflow.cfg': '[workers]\nsecrets_backend = own.Backend\n' }],
  [
    'a Dockerfile',
    {
      'compose.yaml': 'services:\n  scheduler:\n    build: .\n    command: scheduler\n',
      Dockerfile: 'FROM apache/airflow:3.3.2\nENV AIRFLOW__WORKERS__SECRETS_BACKEND=own.Backend\n',
    },
  ],
  [
    'the shell',
    { 'compose.yaml': composeWith('AIRFLOW__SECRETS__BACKEND:') },
    { AIRFLOW__SECRETS__BACKEND: 'own.Backend' },
  ],
])('adopt leaves a backend from %s in place, and advises the import', async (_, files, env) => {
  const options = { ...YES, dryRun: true, processEnv: { ...process.env, ...env } }
  const planned = await adopt(project({ ...SMALL, ...files }), options)
  expect(planned.left[0]?.commands[0]).toBe('plenum import backend')
  expect(planned.files.map(({ path }) => path)).not.toContain('compose.yaml')
})
