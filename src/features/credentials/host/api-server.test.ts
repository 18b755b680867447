import { expect, it } from 'vitest'
import { requireOnlyApiServer } from './api-server.ts'

const [SERVER, AIRFLOW] = [
  { name: 'web', uid: 2 },
  { name: 'airflow', uid: 1 },
]
const units = (...commands: string[]) => commands.map((command, at) => ({ unit: `unit-${at}.service`, command }))
const API = '/opt/venv/bin/airflow api-server --port 8080'

it('accepts a user that runs only API servers', () => {
  expect(() => requireOnlyApiServer(SERVER, AIRFLOW, units(API, 'airflow webserver'))).not.toThrow()
})

it.each([
  ["Airflow's own user", AIRFLOW, units(API), 'also runs DAG code'],
  ['a scheduler', SERVER, units(API, 'airflow scheduler'), 'unit-1.service runs as user web'],
  ['standalone', SERVER, units('airflow standalone'), 'may run DAG code'],
  ['a script', SERVER, units('/opt/start.sh'), 'may run DAG code'],
  ['no service', SERVER, [], 'no systemd service'],
])('refuses %s', (_, server, services, reason) => {
  expect(() => requireOnlyApiServer(server, AIRFLOW, services)).toThrow(reason)
})
