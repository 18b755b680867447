/** The main path of `plenum admin`. `test/vault/confined.test.ts` runs its scripts with the real `vault` command. */
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { field, openTarget } from '../../support/target.helper.ts'

usePlaces()

const HUB = `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: { address: "https://127.0.0.1:1", confined: true } }
projects:
  cranes: { variables: { tide: planted } }
`
/** Saves each policy and role in a file. */
const VAULT = `vault() {
  case "$1 $2" in 'policy write') cat >"$3.hcl" ;; 'write auth/approle/role/'*) cat >"\${2##*/}.json" ;; esac
}`

it("prints a script without values, whose role for Airflow can only read Airflow's entries", async () => {
  const place = newPlace()
  writeFileSync(join(place.hub, 'plenum.yaml'), HUB)
  const { status, stdout, stderr } = await plenum(place, ['admin', '--offline'])
  expect(status, stderr).toBe(0)
  expect(stdout).not.toContain('planted')
  execFileSync('sh', ['-c', `${VAULT}\n${stdout}`], { cwd: place.hub })
  const saved = (name: string) => readFileSync(join(place.hub, name), 'utf8')

  const target = await openTarget()
  onTestFinished(() => target.close())
  const post = (path: string, body: object) => target.request('POST', path, { body })
  const policies = JSON.parse(saved('plenum-quay-airflow.json')).token_policies
  for (const name of policies) await post(`sys/policies/acl/${name}`, { policy: saved(`${name}.hcl`) })
  const token = field(await post('auth/token/create', { policies }), 'auth', 'client_token')
  const allowed = { 'secret/data/airflow/variables/tide': ['read'], 'secret/data/projects/cranes/env': ['deny'] }
  expect(field(await post('sys/capabilities', { token, paths: Object.keys(allowed) }), 'data')).toEqual(allowed)
})
