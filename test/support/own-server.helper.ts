/**
 * Runs before each test file in the test projects that use real servers. It starts the project's server and sets the
 * variables that point `openTarget` at it. Each file gets its own server, because some suites change server-wide
 * settings: audit devices, quotas and keys.
 */
import { afterAll } from 'vitest'
import { startRealServer } from './real-server.helper.ts'

const { address, token, stop } = await startRealServer(
  process.env['PLENUM_TEST_SERVER'] === 'openbao' ? 'openbao' : 'vault',
)
process.env['PLENUM_TEST_VAULT_ADDR'] = address
process.env['PLENUM_TEST_VAULT_TOKEN'] = token
afterAll(stop)
