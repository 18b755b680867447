/**
 * Lets a test act as one of the hub's roles, such as `airflow`, `project-trading`, `ci` or `operator`. For each
 * role, the test can get credentials, a Vault client, or environment variables to pass to a program.
 *
 * Credentials are issued on first use. These setup requests bypass `failNext` and do not appear in `auditEntries`.
 */
import { BACKEND, backendKwargs } from '../airflow/index.ts'
import {
  lookupFoldersOf,
  type Hub,
  type HubAccess,
  type HubRole,
  isReader,
  type RolePurpose,
  shortRoleName,
} from '../hub/index.ts'
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import {
  appRoleToken,
  generateSecretId,
  loginAppRole,
  readRoleId,
  type TokenProvider,
  type VaultClient,
  type VaultClientOptions,
} from '../vault/index.ts'
import { readEnvVars, type TestEnvVars } from './env-vars.ts'
import { TestServerError } from './errors.ts'
import { CONFIG_PATH } from './secrets.ts'

export interface TestCredentials {
  readonly roleId: string
  readonly secretId: Sensitive<string>
}

/**
 * How long a client retries during an outage: `maxRetries` (default 2, with waits of at least one second) and
 * `timeoutMs`.
 */
export type Patience = Pick<VaultClientOptions, 'maxRetries' | 'timeoutMs'>

export interface RolesOptions {
  readonly hub: Hub
  readonly access: HubAccess
  /** An in-process client with the root token. */
  readonly local: VaultClient
  /** Opens a client for the test server. Closing the server also closes the client. */
  readonly open: (tokens: TokenProvider, patience?: Patience) => VaultClient
  readonly address: string
  readonly hasConfigs: boolean
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
}

export class Roles {
  readonly #options: RolesOptions
  readonly #credentials = new Map<string, Promise<TestCredentials>>()

  constructor(options: RolesOptions) {
    this.#options = options
  }

  get all(): readonly HubRole[] {
    return this.#options.access.roles
  }

  /**
   * Returns the role's credentials, which are issued on first use.
   * @throws {TestServerError} 'testing-role'
   */
  async credentials(name: string): Promise<TestCredentials> {
    const role = this.#role(name)
    const known = this.#credentials.get(role.name)
    if (known !== undefined) return known
    const issuing = this.#issue(role)
    this.#credentials.set(role.name, issuing)
    // Credentials cannot be issued while the server is sealed. Remove a failed attempt from the cache, so that the next
    // call tries again.
    issuing.catch(() => this.#credentials.delete(role.name))
    return issuing
  }

  /**
   * Returns a client that logs in as the role on its first request, and again whenever its token has expired.
   * @throws {TestServerError} 'testing-role'
   */
  async clientFor(name: string, patience?: Patience): Promise<VaultClient> {
    const { access, open, now } = this.#options
    const { roleId, secretId } = await this.credentials(name)
    return open(appRoleToken({ mount: access.authMount, roleId: sensitive(roleId), secretId, now }), patience)
  }

  /**
   * Returns the environment variables for a program that runs as the role.
   * @throws {TestServerError} 'testing-role'
   */
  async env(name: string): Promise<Record<string, string>> {
    const { purpose } = this.#role(name)
    const { access, address, local } = this.#options
    const credentials = await this.credentials(name)
    if (isReader(purpose)) return this.#airflowEnv(purpose, credentials)
    const { roleId, secretId } = credentials
    const { token } = await loginAppRole(local, { mount: access.authMount, roleId: sensitive(roleId), secretId })
    return { VAULT_ADDR: address, VAULT_TOKEN: token.reveal() }
  }

  envVars(name: string): Promise<TestEnvVars> {
    return readEnvVars(this.#options.local, this.#options.hub, this.#role(name).purpose)
  }

  #airflowEnv(reader: RolePurpose, { roleId, secretId }: TestCredentials): Record<string, string> {
    const { hub, access, address, hasConfigs } = this.#options
    const kwargs = backendKwargs({
      airflowVersion: hub.airflow.version,
      providerVersion: hub.airflow.provider,
      address,
      mount: hub.vault.mount,
      connectionsPath: lookupFoldersOf(hub, reader, 'connection'),
      variablesPath: lookupFoldersOf(hub, reader, 'variable'),
      authMount: access.authMount,
      configPath: hasConfigs ? CONFIG_PATH : undefined,
      roleId,
      secretId,
    })
    return { AIRFLOW__SECRETS__BACKEND: BACKEND, AIRFLOW__SECRETS__BACKEND_KWARGS: kwargs.reveal().trim() }
  }

  #role(name: string): HubRole {
    const { roles } = this.#options.access
    const role = roles.find((one) => shortRoleName(one) === name || one.name === name)
    if (role !== undefined) return role
    const names = roles.map(shortRoleName).join(', ')
    throw new TestServerError('testing-role', `unknown role ${JSON.stringify(name)}; the hub's roles are: ${names}`)
  }

  async #issue({ name }: HubRole): Promise<TestCredentials> {
    const { access, local } = this.#options
    const roleId = await readRoleId(local, access.authMount, name)
    if (roleId === undefined)
      throw new TestServerError('testing-role', `role ${name} no longer exists on the server: the test removed it`)
    const { secretId } = await generateSecretId(local, access.authMount, name)
    return { roleId, secretId }
  }
}
