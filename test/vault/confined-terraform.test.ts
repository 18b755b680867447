/**
 * Tests `plenum admin terraform`. The test downloads nothing, so the module is applied only if
 * `PLENUM_TEST_TERRAFORM_PLUGINS` points to a folder that contains the hashicorp/vault provider.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { findProgramOutside } from '../../src/base/system/programs.ts'
import { readPolicy, readRole } from '../../src/vault/index.ts'
import { usePlaces, work } from '../support/hub-place.helper.ts'
import { field, openTarget, type Target } from '../support/target.helper.ts'
import { ConfinedHub, HOSTILE, hostileLogin } from './confined.helper.ts'
import { makeIssuer } from './platform.helper.ts'

usePlaces()
vi.setConfig({ testTimeout: 300_000 })

const NO_TERRAFORM = findProgramOutside('terraform', work, process.env) === undefined
const PLUGINS = process.env['PLENUM_TEST_TERRAFORM_PLUGINS']
const YARD = { variables: { limit: '5' } }
let vault: Target
let hub: ConfinedHub
let more: object

beforeAll(async () => {
  vault = await openTarget()
  more = { airflow_auth: await hostileLogin(vault, makeIssuer().publicKey) }
  hub = new ConfinedHub(vault, 'quay').declare({ yard: YARD, 'a.b': { variables: { x: '1' } } }, { more })
})
afterAll(() => vault.close())

async function print(flags = ''): Promise<void> {
  writeFileSync(join(hub.place.home, 'main.tf'), await hub.ok(`admin terraform${flags}`))
}

function terraform(line: string): void {
  const { status, stdout, stderr } = hub.administer('terraform', [...line.split(' '), '-no-color'])
  expect(status, stdout + stderr).toBe(0)
}

it('passes `terraform fmt -check`', async ({ skip }) => {
  skip(NO_TERRAFORM, 'Terraform is not installed')
  await print(' --offline --with-people --with-backup')
  expect(hub.administer('terraform', ['fmt', '-check', '-diff'])).toMatchObject({ status: 0, stdout: '' })
})

it('sets up the hub, preserves a revocation, and removes a project', async ({ skip }) => {
  skip(
    NO_TERRAFORM || PLUGINS === undefined,
    'needs Terraform, and its Vault provider in PLENUM_TEST_TERRAFORM_PLUGINS',
  )
  const variables = '-var=create_kv_mount=true -var=create_approle=true'
  await print(' --offline --with-monitor')
  terraform(`init -plugin-dir=${PLUGINS}`)
  terraform(`apply -auto-approve ${variables}`)
  terraform(`plan -detailed-exitcode ${variables}`)
  expect(field(await vault.request('GET', 'sys/auth/approle/tune'), 'data')).toMatchObject({
    max_lease_ttl: 90 * 86_400,
    user_lockout_disable: true,
  })
  expect(await readRole(vault.client, 'jwt', 'plenum-quay-airflow')).toMatchObject({
    bound_claims: { team: [HOSTILE] },
  })
  await hub.signIn()
  await hub.ok('apply --yes')
  await hub.ok('monitor setup')

  hub.execute((await hub.run('revoke role:airflow --yes')).stdout)
  terraform(`apply -auto-approve ${variables}`)
  expect(await readPolicy(vault.client, 'plenum-quay-airflow')).toContain('revoked by plenum')

  hub.declare({ yard: YARD }, { more })
  await print()
  terraform(`apply -auto-approve ${variables}`)
  expect(await readRole(vault.client, 'approle', 'plenum-quay-project-a.b')).toBeUndefined()
  expect(await readPolicy(vault.client, 'plenum-quay-airflow')).toContain('revoked by plenum')
  await hub.ok('apply --yes')
})
