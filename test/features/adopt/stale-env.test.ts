import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { silent } from '../../../src/core/runtime/observer.ts'
import { openHub } from '../../../src/core/runtime/open-hub.ts'
import { warnOfFallbacks } from '../../../src/features/adopt/clone/clone-files.ts'
import { projectOf } from '../../../src/features/adopt/project/project-of.ts'
import { newPlace, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const HUB = `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments: { dev: { vault: embedded } }
projects:
  cranes:
    secrets: { keys: { external: true } }
    env_vars: { DB_PASSWORD: { secret: keys } }
`

const WIRED = `AIRFLOW__SECRETS__BACKEND: airflow.providers.hashicorp.secrets.vault.VaultBackend, AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: cat /run/plenum/backend_kwargs.json`

it.each([
  ['restart: no', [], ''],
  ['restart: always', [expect.stringMatching(/\.env$/)]],
  ['environment: { POSTGRES_PASSWORD: $DB_PASSWORD }', []],
  ['env_file: .env', [expect.stringContaining('unless db reads')]],
])('advises deleting a line of .env only if no other service needs it (%s)', (setting, expected, wiring = WIRED) => {
  const { hub: folder } = newPlace()
  const compose = `services:
  scheduler: { image: "apache/airflow:3.3.2", command: scheduler, environment: { ${wiring} } }
  db: { image: postgres, ${setting} }
`
  for (const [name, text] of Object.entries({ 'plenum.yaml': HUB, 'compose.yaml': compose, '.env': 'DB_PASSWORD=a\n' }))
    writeFileSync(join(folder, name), text)
  const hub = openHub({ hub: folder, environment: 'dev' }, silent, 'unchecked')
  const hints = []
  warnOfFallbacks(hub, projectOf(hub), new Set(), { tell: ({ hint }) => hints.push(hint) })
  expect(hints).toEqual(expected)
})

it.each([
  ['env_file: .env', [expect.stringContaining('AIRFLOW__API_AUTH__JWT_SECRET, so Airflow ignores Vault')]],
  ['restart: no', []],
])("warns of an empty line that overrides one of Airflow's keys (%s)", (setting, expected) => {
  const { hub: folder } = newPlace()
  const files = {
    'plenum.yaml': HUB.replace('"4.8"', '"4.8", options: { api_auth.jwt_secret: cranes/keys }'),
    'compose.yaml': `services:\n  scheduler: { image: "apache/airflow:3.3.2", command: scheduler, environment: { ${WIRED}, AIRFLOW__API_AUTH__JWT_SECRET_SECRET: a }, ${setting} }\n`,
    '.env': 'AIRFLOW__API_AUTH__JWT_SECRET=\n',
  }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  const hub = openHub({ hub: folder, environment: 'dev' }, silent, 'unchecked')
  const texts = []
  warnOfFallbacks(hub, projectOf(hub), new Set(), { tell: ({ text }) => texts.push(text) })
  expect(texts).toEqual(expected)
})
