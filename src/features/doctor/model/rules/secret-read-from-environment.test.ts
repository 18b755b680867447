import { expect, it } from 'vitest'
import { gatherFacts } from '../gather.ts'
import { secretReadFromEnvironment } from './secret-read-from-environment.ts'

async function hintsFor(airflow: string, text: string, path = 'dags/a.py'): Promise<(string | undefined)[]> {
  const files: Record<string, string> = { 'requirements.txt': `apache-airflow==${airflow}\n`, [path]: text }
  const facts = await gatherFacts({ paths: Object.keys(files), read: (one) => files[one], isShared: () => true })
  return Array.from(secretReadFromEnvironment.check(facts), ({ hint }) => hint)
}

const PIT = 'os.environ["PIT_HOST"], os.environ["PIT_PASSWORD"]'

it.each([
  ['3.3.2', 'os.environ["BUOY_TOKEN"]', 'Variable.get("buoy_token")', 'airflow.sdk import Variable'],
  ['2.11.2', 'os.getenv("BUOY_TOKEN", "CANARY")', 'Variable.get("buoy_token")', 'airflow.models import Variable'],
  ['3.3.2', 'os.environ["AIRFLOW_VAR_PIN"]', 'Variable.get("pin")', 'airflow.sdk import Variable'],
  ['3.3.2', 'os.environ["AIRFLOW_CONN_PIT"]', 'Connection.get("pit")', 'airflow.sdk import Connection'],
  ['3.3.2', PIT, 'Connection.get("pit").password', 'airflow.sdk import Connection'],
  ['2.11.2', PIT, 'BaseHook.get_connection("pit").password', 'airflow.hooks.base import BaseHook'],
  ['3.3.2', 'os.environ["PIT_PASSWORD"]', 'Variable.get("pit_password")', 'airflow.sdk import Variable'],
])('on Airflow %s, replaces %s with %s', async (airflow, read, code, imported) => {
  const [hint] = await hintsFor(airflow, `@task\ndef run():\n    post(${read})\n`)
  expect(hint).toContain(`\`${code}\` (\`from ${imported}\`)`)
  expect(hint).not.toMatch(/into a task|CANARY/)
})

it('says that a read at parse time must move', async () => {
  expect(await hintsFor('3.3.2', 'TOKEN = os.environ["BUOY_TOKEN"]')).toEqual([expect.stringContaining('into a task')])
})

it('suggests a template in a YAML DAG', async () => {
  const dag = 'sea:\n  tasks:\n    one:\n      operator: a.B\n      token: $BUOY_TOKEN\n'
  expect(await hintsFor('3.3.2', dag, 'dags/sea.yml')).toEqual([expect.stringContaining('{{ var.value.buoy_token }}')])
})

it('suggests no code for a computed name', async () => {
  expect(await hintsFor('3.3.2', 'os.environ[f"{name}_TOKEN"]')).toEqual([undefined])
})
