import { expect, it } from 'vitest'
import { gatherFacts } from './gather.ts'
import { secretWrittenToLog } from './rules/secret-written-to-log.ts'

it.each([
  ['client.get_secret_value(SecretId="a")', 'the answer of a secret store', "a secret store's response"],
  [
    'PostgresHook("a").get_uri()',
    'the address of a connection with its password',
    'a connection URI with its password',
  ],
  ['os.environ["API_TOKEN"]', 'API_TOKEN of the environment', 'the environment variable API_TOKEN'],
])('describes %s without changing the id that baselines depend on', async (code, id, description) => {
  const facts = await gatherFacts({
    paths: ['dags/a.py'],
    read: () => `import os\nfrom airflow.sdk import task\n@task\ndef run():\n    print(${code})\n`,
    isShared: () => true,
  })
  expect([...secretWrittenToLog.check(facts)]).toMatchObject([{ id, text: `print() writes ${description} to the log` }])
})
