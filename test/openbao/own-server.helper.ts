/**
 * Runs before each test file of the project `openbao`. It starts an OpenBao for the file and sets the variables in
 * which `openTarget` looks for another server than Plenum's. Each file has its own server, because some suites change
 * what holds for a whole server: audit devices, quotas, keys.
 */
import { afterAll } from 'vitest'
import { startOpenBao } from './node.helper.ts'

const { address, token, stop } = await startOpenBao()
process.env['PLENUM_TEST_VAULT_ADDR'] = address
process.env['PLENUM_TEST_VAULT_TOKEN'] = token
afterAll(stop)
