/** Tests that Compose accepts the Vault service that adopt adds, and that the undo leaves nothing of it behind. */
import { randomBytes } from 'node:crypto'
import { expect, it, onTestFinished } from 'vitest'
import { freePort } from '../ports.helper.ts'
import { project, useProjects } from '../support/adopt.helper.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { userWith } from './user.helper.ts'

useProjects('real')

const FILES = {
  '.env': 'AIRFLOW_VAR_GATE_TOKEN=kanary-1\n',
  'compose.yaml': 'include: [parts/airflow.yaml]\n',
  'parts/airflow.yaml': `services:
  scheduler:
    image: apache/airflow:3.4.1
    command: scheduler
    profiles: [airflow]
    env_file: ../.env
    networks: [back]
    depends_on:
      - openbao
  openbao:
    image: openbao/openbao:2.7.2
networks:
  back: { internal: true }
`,
}

const ADOPT = 'plenum adopt --yes --skip database --skip proof --json'

it('replaces a dev server in an included file, on an internal network', async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const user = userWith(project(FILES), `plenum-test-${randomBytes(4).toString('hex')}`)
  onTestFinished(() => user.remove())
  const output = async (line: string) => (await user.run(line)).stdout
  const port = await freePort()

  expect(JSON.parse(await output(ADOPT)).next).toEqual(['docker compose up -d --build'])
  await user.run(`plenum up --port ${port}`)
  expect(await output('cat .env *.yaml parts/*')).not.toMatch(new RegExp(`${port}|kanary`))
  await user.run('docker compose run --rm --entrypoint getent scheduler hosts openbao')
  expect(await output('docker compose ps openbao')).toMatch(new RegExp(`\\(healthy.*127.0.0.1:${port}`))
  expect(JSON.parse(await output(ADOPT)).status).toBe('unchanged')

  await user.run('cp -R . ../adopted; plenum adopt --undo --yes')
  expect(await output(`cat ${Object.keys(FILES).join(' ')}`)).toBe(Object.values(FILES).join(''))
  expect(await output('docker compose ps --all --quiet')).toBe('')
  // Only the adopted files name every network.
  await user.run('docker compose -p "${PWD##*/}" -f ../adopted/compose.yaml down')
})
