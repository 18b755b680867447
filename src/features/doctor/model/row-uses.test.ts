import { expect, it } from 'vitest'
import { gatherFacts } from './gather.ts'
import { rowUsesOf } from './row-uses.ts'

async function usesIn(files: Record<string, string>): Promise<string[]> {
  const facts = await gatherFacts({ paths: Object.keys(files), read: (path) => files[path], isShared: () => true })
  return rowUsesOf(facts).map(({ where, how, kind, id }) => `${where} ${how} ${kind} ${id}`)
}

const service = (command: string): string => `services:\n  init:\n    image: apache/airflow\n    command: ${command}\n`

it.each([
  ['init.sh', 'airflow connections add \\\n  --conn-password "$P" pg || true', '1 command connection pg'],
  ['init.sh', 'airflow connections add --conn-password two words pg', '1 command connection *'],
  ['init.sh', './airflow.sh variables set --json limits "{}"', '1 command variable limits'],
  ['init.sh', 'for name in a b; do airflow variables set "$name" 1; done', '1 command variable *'],
  ['init.sh', 'airflow variables import /mnt/missing.json', '1 command variable *'],
  ['compose.yaml', service('variables set a 1'), '4 command variable a'],
  ['compose.yaml', service('["airflow", "connections", "add", "pg"]'), '4 command connection pg'],
  ['compose.yaml', service('bash -c "airflow db migrate && airflow variables set a 1"'), '4 command variable a'],
  ['Dockerfile', 'FROM apache/airflow\nCMD ["airflow","variables","set","a","1"]', '2 command variable a'],
  ['values.yaml', 'createUserJob:\n  args: ["bash", "-c", "airflow connections add pg"]', '2 command connection pg'],
  ['dags/a.py', 'Variable.setdefault("a", 1)', '1 defaulted variable a'],
  ['dags/a.py', 'Variable.delete("a")', '1 deleted variable a'],
  ['dags/feeds.sql', '-- all\nSELECT key FROM variable', '2 listed variable *'],
])('finds the use in %s: %s', async (path, text, use) => {
  expect(await usesIn({ [path]: text })).toEqual([`${path}:${use}`])
})

it('lists the IDs of an imported file', async () => {
  const files = {
    'init.sh': 'airflow variables import -a skip /opt/airflow/dev.json',
    'config/dev.json': '{"a": 1, "b": {}}',
  }
  expect(await usesIn(files)).toEqual(['init.sh:1 command variable a', 'init.sh:1 command variable b'])
})

it('ignores comments, tests, lookups and other programs', async () => {
  const files = {
    'init.sh': '# airflow variables set a 1\nairflow variables get a\nrailway variables set b 1',
    'tests/seed.sh': 'airflow variables set a 1',
    'dags/a.py': 'Variable.get("a")',
  }
  expect(await usesIn(files)).toEqual([])
})
