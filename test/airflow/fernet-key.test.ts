/** Checks that a real Airflow reads a generated Fernet key from Vault, and accepts the same keys as Plenum. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { Fernet, fernetKeyProblems } from '../../src/airflow/index.ts'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { newPlace, plenum, UP, usePlaces } from '../support/hub-place.helper.ts'
import { AIRFLOW_LINES, type AirflowLine, environmentOf, pythonOf, run } from './airflow.helper.ts'
import { FERNET_KEY, OLD_KEY } from './fernet-keys.helper.ts'

usePlaces()

const place = newPlace()
const CANDIDATES = [
  FERNET_KEY,
  `${OLD_KEY}, ${OLD_KEY}\n`,
  `"${OLD_KEY}"`,
  Buffer.alloc(32, 0xfb).toString('base64'),
  `${OLD_KEY},`,
  `b'${OLD_KEY}'`,
  OLD_KEY.slice(0, -1),
  'a'.repeat(32),
  'a'.repeat(44),
]

beforeAll(async () => {
  writeFileSync(
    join(place.hub, 'plenum.yaml'),
    `version: 1
hub: demo
airflow: { version: "2.11", provider: "4.7", backend: provider, options: { core.fernet_key: platform/fernet } }
projects:
  platform: { secrets: { fernet: { value: { generate: {} } } } }
`,
  )
  const up = await plenum(place, [...UP, '--detach'])
  expect(up.status, up.stderr).toBe(0)
})
afterAll(() => plenum(place, ['down']))

/** Checks the generated key with this Airflow, and returns whether it accepts each candidate. */
async function tryKeys(line: AirflowLine): Promise<boolean[]> {
  const program = [pythonOf(line), join(import.meta.dirname, 'fernet_key.py')]
  const { status, out, errors } = await run(
    'sh',
    ['-c', 'set -a; . "$0"; set +a; exec "$@"', join(place.run, 'airflow.env'), ...program],
    { env: environmentOf(join(place.home, line)), input: JSON.stringify(CANDIDATES) },
  )
  expect(status, errors).toBe(0)
  const { token, plain, accepted } = JSON.parse(out.trim().split('\n').at(-1) ?? '')
  const key = (await plenum(place, ['show', 'platform/fernet', '--reveal', 'value'])).stdout.trim()
  expect([plain, new Fernet(sensitive(key)).decrypt(token).reveal()]).toEqual(['round trip', 'round trip'])
  return accepted
}

// The two environments have cryptography 50 and 51, which accept different keys.
it('generates a key that each Airflow uses, and warns about a key that only one accepts', async () => {
  const answers = await Promise.all(AIRFLOW_LINES.map(tryKeys))
  const expected = CANDIDATES.map((_, index) => {
    if (answers.every((accepted) => accepted[index])) return undefined
    return answers.some((accepted) => accepted[index]) ? 'warning' : 'error'
  })
  expect(CANDIDATES.map((one) => fernetKeyProblems([], sensitive(one))[0]?.severity)).toEqual(expected)
})
