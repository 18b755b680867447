/** `plenum airflow dag`. test/airflow/probe-dag.test.ts runs the DAG. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { usePlaces } from '../../support/hub-place.helper.ts'
import { RIGHT_ONE, TestedHub } from '../../support/tested-hub.helper.ts'

usePlaces()

const orders = { conn_type: 'http', host: 'api', password: RIGHT_ONE }

it('gives each team a task with what it may read, on its queue if it needs workers', async () => {
  const projects = {
    etl: { connections: { orders } },
    base: { variables: { region: { value: 'north', shared: true } } },
  }
  const { stdout } = await new TestedHub()
    .declare({}, { teams: 'apart', projects })
    .run(['airflow', 'dag', '--every', 'hour'])
  const text = stdout.replaceAll(/\n */g, '')
  expect(text).toContain('("etl", {"queue": "etl"}, [("connection", "orders"),("variable", "region"),])')
  expect(text).toContain('("base", {}, [("variable", "region"),])')
  expect(text).toContain('schedule="17 * * * *"')
})

it('prints no DAG that would check nothing', async () => {
  const hub = new TestedHub().declare({}, { projects: { etl: {} } })
  expect(await hub.run(['airflow', 'dag'])).toMatchObject({
    status: 1,
    stdout: '',
    stderr: expect.stringContaining('[entry-unknown]'),
  })
})

it('changes nothing that uses and doctor report', async () => {
  const hub = new TestedHub().declare({ orders })
  const dags = join(hub.place.hub, 'dags')
  mkdirSync(dags)
  writeFileSync(
    join(dags, 'load.py'),
    'from airflow.sdk import DAG\n\nDAG("load", params={"a": "{{ var.value.region }}"})\n',
  )
  const reports = async () => (await hub.run(['uses', '--offline'])).stdout + (await hub.run(['doctor'])).stdout
  const before = await reports()
  expect(before).toContain('orders')
  writeFileSync(join(dags, 'plenum_check.py'), (await hub.run(['airflow', 'dag'])).stdout)
  expect(await reports()).toBe(before)
})
