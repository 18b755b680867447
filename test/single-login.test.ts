/**
 * Only `connect` may log in with stored credentials, and only `processEnvOf` may read the process's environment
 * variables. Each rule lists its exceptions with their reasons. An exception that is no longer needed also fails the
 * test.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { expect, it } from 'vitest'

const src = resolve(import.meta.dirname, '../src')
const withoutComments = (text) => text.replaceAll(/^\s*(?:\/\*[\s\S]*?\*\/|\/\/.*)/gm, '')
const CODE = readdirSync(src, { recursive: true })
  .filter((file) => file.endsWith('.ts') && !/\.(?:test|case|helper)\.ts$/.test(file))
  .map((file) => [file, withoutComments(readFileSync(join(src, file), 'utf8'))])

const filesUsing = (pattern, where) =>
  CODE.flatMap(([file, code]) => (where.test(file) && pattern.test(code) ? file : [])).sort((a, b) => (a < b ? -1 : 1))

/** Matches a login function, a login path, or a client that is passed a secret ID as an option. */
const LOGS_IN =
  /\b(?:appRoleToken|platformToken|issuedPlatformToken|loginAppRole|loginPlatform|serviceClient)\b|\.login\(\s*[`']auth\/|new VaultClient\(\{[^)]*\bsecretId\b/

const LOGINS = {
  'api/client.ts': 'publishes a token provider',
  'core/hosts/session.ts': "has a host's login and no hub, and uses only the invitation's addresses and CA",
  'core/runtime/connect.ts': 'is `connect`',
  'features/agent/model/login.ts': 'has a credential folder and no hub, and ignores VAULT_ADDR',
  'features/ci/sign-in.ts':
    "logs in once with the job's own variables after `requireOwnServer`, or at a runner's invited address",
  'features/credentials/host/project-env.ts': 'a host has no hub, and uses the Vault of its invitation',
  'testing/roles.ts': 'logs in to the test server that has just issued the credentials',
  'vault/credentials.ts': 'is the published client, whose caller supplies address and credentials',
  'vault/index.ts': 'exports the login functions',
  'vault/login-guard.ts': 'is the login of `appRoleToken`',
  'vault/login.ts': 'defines the login requests',
  'vault/service-folder.ts': 'has a credential folder and no hub, and compares cluster IDs itself',
  'vault/service.ts': 'calls service-folder.ts',
  'vault/token-providers.ts': 'defines the token providers',
}

/** The files allowed to look up a secret ID, and why. Like a login, a lookup sends the secret ID to the server. */
const LOOKUPS = {
  'core/credentials/credentials.ts': 'only at a declared address, or where the role ID matches',
  'core/credentials/holdings.ts': 'after `requireOwnServer`',
  'core/health/role-files.ts': 'after `requireOwnServer`',
  'core/hosts/renew.ts': "only where the host's own login has worked",
  'core/reconcile/login-facts.ts': 'only after `connect` has tried to log in there',
  'core/runtime/other-credentials.ts': 'asks a copy of the embedded store in this process',
}

it('only connect and the listed exceptions log in as a role', () => {
  expect(filesUsing(LOGS_IN, /^(?!server\/)/)).toEqual(Object.keys(LOGINS))
})

it('only the listed files look up a stored secret ID', () => {
  expect(filesUsing(/\blookupSecretId\b/, /^(?!vault\/|server\/)/)).toEqual(Object.keys(LOOKUPS))
})

const READS_PROCESS = /\bprocess\s*(?:\.env\b|\[)|\benv\b[^=\n]*\} = process\b(?!\.)|'(?:node:)?process'|\bhomedir\b/

it('only process-env.ts reads the process environment in core and features', () => {
  expect(filesUsing(READS_PROCESS, /^(?:core|features)\/(?!.*\bcli\/)/)).toEqual([
    // Only the fallback for an unset HOME.
    'core/runtime/config-folder.ts',
    'core/runtime/process-env.ts',
  ])
})

it.each([
  [LOGS_IN, "import { appRoleToken as logIn } from '../../vault/index.ts'"],
  [LOGS_IN, "client.login('auth/approle/login', body)"],
  [LOGS_IN, 'new VaultClient({\n  address,\n  roleId,\n  secretId,\n})'],
  [READS_PROCESS, "process.env['HOME']"],
  [READS_PROCESS, 'const { env } = process'],
  [READS_PROCESS, "import { env } from 'node:process'"],
])('%s matches %j', (pattern, code) => {
  expect(code).toMatch(pattern)
})
