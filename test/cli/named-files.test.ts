/** A message about a missing or empty file must identify the file and the setting that refers to it. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { newPlace, type Place, plenum, usePlaces } from '../support/hub-place.helper.ts'

usePlaces()

function hubWith(vault: string): Place {
  const place = newPlace()
  const text = `version: 1
hub: named
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: ${vault} }
projects:
  p:
    variables: { a: b }
`
  writeFileSync(join(place.hub, 'plenum.yaml'), text)
  return place
}

it('a missing ca_cert is attributed to plenum.yaml, not to an unset environment variable', async () => {
  const place = hubWith('{ address: "https://127.0.0.1:9", ca_cert: none.pem }')
  const { stderr } = await plenum(place, ['plan'], { env: { VAULT_TOKEN: 'unused' } })
  expect(stderr).toMatch(/environments\.dev\.vault\.ca_cert: .*none\.pem cannot be read/)
  expect(stderr).not.toContain('VAULT_CACERT')
})

it('an empty CA folder is attributed to VAULT_CAPATH', async () => {
  const place = hubWith('{ address: "https://127.0.0.1:9" }')
  const folder = join(place.hub, 'ca-certs')
  mkdirSync(folder)
  const { stderr } = await plenum(place, ['plan'], { env: { VAULT_TOKEN: 'unused', VAULT_CAPATH: folder } })
  expect(stderr).toMatch(/VAULT_CAPATH.*ca-certs contains no files/)
})

it('an empty project map causes a warning', async () => {
  const place = hubWith('embedded')
  writeFileSync(join(place.hub, 'more.env'), 'AIRFLOW_VAR_C=d\n')
  writeFileSync(join(place.hub, 'map.yaml'), '')
  const { stderr } = await plenum(place, ['import', 'env-file', 'more.env', '--project-map', 'map.yaml', '--dry-run'])
  expect(stderr).toContain('map.yaml contains no rules')
})
