/** `plenum run` and `exec` deliver the variables under `env_vars`. */
import { existsSync } from 'node:fs'
import { expect, it } from 'vitest'
import { filesOf, project, useProjects, whileUp } from '../../support/adopt.helper.ts'

useProjects()

const FILES = {
  '.env': 'TOKEN=kanary-token\nPASSWORD=kanary-password\nKEY={"private_key":"kanary-key"}\n',
  'plenum.yaml': `version: 1
hub: tides
airflow: { version: "3.3", provider: "4.8" }
env_files: [.env]
projects:
  tides:
    connections:
      warehouse: { conn_type: postgres, host: db, password: { env: PASSWORD } }
    secrets:
      buoy: { BUOY_TOKEN: { env: TOKEN }, gcp: { env: KEY } }
    env_vars:
      BUOY_TOKEN: { secret: buoy }
      GOOGLE_APPLICATION_CREDENTIALS: { secret: buoy, field: gcp, as: file }
      DBT_PASSWORD: { connection: warehouse, field: password }
      DATABASE_URL: { connection: warehouse }
`,
  'show.sh':
    'f=$GOOGLE_APPLICATION_CREDENTIALS\necho "got $BUOY_TOKEN $DBT_PASSWORD $(cat $f) $(stat -c %a $f) $DATABASE_URL at $f"\n',
}

it.each(['run', 'exec'])('%s sets the names, and removes the private key file afterwards', async (command) => {
  const text = await whileUp(project(FILES), `${command} -- sh show.sh`)
  const [, got, file] = /got (.*) at (.*)/.exec(text) ?? []
  expect(got, text).toMatch(
    /^kanary-token kanary-password \{"private_key":"kanary-key"\} [46]00 postgresql:\/\/:kanary-password@db$/,
  )
  expect(existsSync(file)).toBe(false)
})

it('changes a URL only through its connection, and names the restart', async () => {
  const folder = project(FILES)
  await whileUp(folder, 'apply --yes')
  expect(await whileUp(folder, 'show DATABASE_URL --reveal')).toContain('postgresql://:kanary-password@db')
  expect(await whileUp(folder, 'set DATABASE_URL --from-file show.sh --yes')).toContain('plenum set warehouse FIELD')
  expect(await whileUp(folder, 'set warehouse host --unset --dry-run')).toContain('keep the old DATABASE_URL')
})

it('refuses a whole connection as AIRFLOW_CONN_, which would outlive its entry', async () => {
  const text = FILES['plenum.yaml'].replace('DATABASE_URL', 'AIRFLOW_CONN_WAREHOUSE')
  expect(await whileUp(project({ ...FILES, 'plenum.yaml': text }), 'plan')).toContain('plenum add alert')
})

it('refuses to remove an entry that a variable needs', async () => {
  const folder = project(FILES)
  expect(await whileUp(folder, 'remove warehouse --yes')).toContain('DBT_PASSWORD')
  expect(filesOf(folder)['plenum.yaml']).toBe(FILES['plenum.yaml'])
})
