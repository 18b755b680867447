/** What adopt learns only from the engine: how a prebuilt image starts, and what Compose gives the other services. */
import { randomBytes } from 'node:crypto'
import { expect, it, onTestFinished } from 'vitest'
import { project, useProjects } from '../support/adopt.helper.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { userWith } from './user.helper.ts'

useProjects('real')

it("keeps what an image's entry point needs without running it, and reverts if another service would differ", async ({
  skip,
}) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const name = `plenum-test-${randomBytes(4).toString('hex')}`
  const kept = 'AIRFLOW__API__SECRET_KEY=kanary-1\nSTART_TOKEN=kanary-2\n'
  const user = userWith(
    project({
      '.env': `${kept}BUOY_TOKEN=kanary-3\n`,
      'image/Dockerfile': 'FROM apache/airflow:3.4.1\nCOPY begin.sh /\nENTRYPOINT ["bash", "/begin.sh"]\n',
      'image/begin.sh': 'touch /out/ran; test "$START_TOKEN" && exec airflow "$@"\n',
      'compose.yaml': `services:
  scheduler: { image: ${name}, command: scheduler, env_file: .env, volumes: ["./out:/out", "./dags:/opt/airflow/dags"] }
  db:
    image: postgres
    environment: ["BUOY_TOKEN=\${BUOY_TOKEN}"]
`,
    }),
    name,
  )
  onTestFinished(() => user.remove())
  await user.run(`docker build -qt ${name} image; rm -r image; mkdir -m 777 out dags`)
  await expect(user.run('COMPOSE_DISABLE_ENV_FILE=1 plenum adopt --yes --skip database')).rejects.toMatchObject({
    stderr: expect.stringContaining('db would not get the same BUOY_TOKEN'),
  })
  await user.run('plenum adopt --yes --skip database')
  const { stdout } = await user.run('ls out; cat .env; docker compose run --rm -T --no-deps db printenv BUOY_TOKEN')
  expect(stdout).toBe(`${kept}kanary-3\n`)
})

it("asks Airflow although it cannot read its airflow.cfg, which root's airflow-init wrote", async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const user = userWith(
    project({
      '.env': 'BUOY_TOKEN=kanary-1\n',
      'compose.yaml': `services:
  scheduler:
    image: apache/airflow:3.4.1
    command: scheduler
    env_file: .env
    environment: { AIRFLOW_CONFIG: /opt/airflow/config/airflow.cfg }
    volumes: ["./config:/opt/airflow/config", "./dags:/opt/airflow/dags"]
`,
    }),
    `plenum-test-${randomBytes(4).toString('hex')}`,
  )
  onTestFinished(() => user.remove())
  await user.run(`mkdir -m 777 config dags
    docker compose run --rm -T --user 0 --entrypoint sh scheduler -c 'umask 077; echo "[core]" >$AIRFLOW_CONFIG'`)
  await user.run('plenum adopt --yes --skip database')
  expect((await user.run('cat .env')).stdout).toBe('')
})
