/**
 * Checks and sets up the auth methods that pods use to log in to Vault. The setup is needed once per cluster.
 *
 * Invariant: a configured method is changed only with `reconfigure`, because another cluster may be using it.
 */
import { createPublicKey } from 'node:crypto'
import * as z from 'zod'
import { CommandError } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/index.ts'
import { type Json, type Sensitive, sensitive, visible } from '../../base/sensitive/index.ts'
import { accessOf, type HubRole, platformMethods, readersOf, serviceAccountsOf } from '../../hub/index.ts'
import {
  enableAuth,
  isAuthConfigured,
  readAuthConfig,
  type VaultClient,
  VaultError,
  writeAuthConfig,
} from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import { authAt } from '../apply/find-auth-method.ts'
import { capabilitiesOn } from '../apply/unreadable.ts'
import { connect } from '../runtime/connect.ts'
import { type Endpoint, endpointOf, isLoopback } from '../runtime/endpoint.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { PreviewOptions } from '../runtime/preview.ts'
import {
  type AuthMethod,
  type AuthSetupOptions,
  INSIDE_HOST,
  manifestOf,
  PINNED_KEYS,
  REVIEWER,
  REVIEWER_CLUSTER_OBJECTS,
  REVIEWER_OBJECTS,
  runsInside,
  SERVER_OF_CONTEXT,
  setupScript,
  WAIT_FOR_TOKEN,
} from './auth-script.ts'
import type { Kubectl } from './kubectl.ts'
import { readData } from './workloads.ts'
import { checkVault } from '../runtime/with-vault.ts'

export interface MethodState extends AuthMethod {
  /** `ready` means that the method is configured, but not necessarily for this cluster. */
  readonly state: 'ready' | 'not-enabled' | 'not-configured' | 'other-type' | 'unknown'
  /** The state as a sentence. */
  readonly text: string
}

export interface AuthReadiness {
  readonly methods: readonly MethodState[]
  /** Whether all methods are ready. Also true if no role logs in with a service account. */
  readonly isReady: boolean
  /** The setup script for Vault's administrator. Undefined if there is no auth method for the script to set up. */
  readonly script: string | undefined
}

export interface CheckAuthOptions extends AuthSetupOptions {
  /** The roles whose auth methods to check. Default: all roles that Airflow uses. */
  readonly roles?: readonly HubRole[] | undefined
  readonly signal: AbortSignal
}

/**
 * Reads the state of each auth method with the user's credentials, and changes nothing. The state is `unknown` if there
 * are no credentials or the request fails.
 */
export async function checkAuthMethods(hub: OpenHub, options: CheckAuthOptions): Promise<AuthReadiness> {
  const methods: MethodState[] = []
  for (const method of methodsOf(hub, options)) {
    try {
      const client = connect(hub, { as: 'operator', endpoint: await endpointOf(hub) })
      methods.push(await withClient(client, () => stateOf(client, method, options.signal)))
    } catch (error) {
      options.signal.throwIfAborted()
      if (!(error instanceof CommandError || error instanceof VaultError)) throw error
      methods.push({
        ...method,
        state: 'unknown',
        text: `could not check whether auth/${method.mount} is set up: ${error.message}`,
      })
    }
  }
  const open = methods.filter(
    ({ state }) => state !== 'other-type' && (state !== 'ready' || options.reconfigure === true),
  )
  const script = open.length === 0 ? undefined : setupScript(hub, open, options)
  return { methods, isReady: methods.every(({ state }) => state === 'ready'), script }
}

function methodsOf(hub: OpenHub, { roles = readersOf(accessOf(hub.hub, hub.target)) }: CheckAuthOptions): AuthMethod[] {
  const ofPods = roles.filter(({ login }) => login !== undefined && serviceAccountsOf(login).length > 0)
  return platformMethods({ roles: ofPods, pipelineRoles: [] })
}

async function stateOf(client: VaultClient, method: AuthMethod, signal: AbortSignal): Promise<MethodState> {
  const { kind, mount } = method
  const is = (state: MethodState['state'], text: string): MethodState => ({
    kind,
    mount,
    state,
    text: `auth/${mount} ${text}`,
  })
  const found = await authAt(client, mount, signal)
  if (found === undefined) return is('not-enabled', 'is not enabled')
  if ((found.type === 'oidc' ? 'jwt' : found.type) !== kind)
    return is('other-type', `has type ${found.type}, expected ${kind}`)
  const config = await readAuthConfig(client, mount, signal)
  if (config === undefined) return is('not-configured', 'is not configured')
  const cluster = ['kubernetes_host', 'bound_issuer', 'oidc_discovery_url', 'jwks_url']
    .map((key) => config[key])
    .find(Boolean)
  return is('ready', `is already configured${typeof cluster === 'string' ? ` for ${visible(cluster)}` : ''}`)
}

interface SetUpOptions extends AuthSetupOptions, OperationOptions, PreviewOptions {
  /**
   * Opens kubectl on demand. Setting up the Kubernetes auth method needs no kubectl if Vault runs inside the cluster.
   */
  readonly kubectl: () => Promise<Kubectl>
}

/**
 * Enables and configures an auth method that `checkAuthMethods` reported as not configured. With `reconfigure`, also
 * replaces an existing configuration. Permissions are checked before the first change. Returns a description of the new
 * configuration.
 * @throws {CommandError | VaultError}
 */
export async function setUpAuthMethod(hub: OpenHub, method: MethodState, options: SetUpOptions): Promise<string> {
  const { kind, mount, state } = method
  const { observer, signal, preview } = options
  const replaces = state === 'ready' && options.reconfigure === true
  if (state !== 'not-enabled' && state !== 'not-configured' && !replaces) throw refused(method.text)
  const endpoint = await endpointOf(hub)
  return withClient(connect(hub, { as: 'operator', endpoint }), async (client) => {
    await checkVault({ ...hub, endpoint, client, observer, signal }, 'write')
    await requirePermissions(client, method, signal)
    const { about, config, fallback } =
      kind === 'jwt' ? await jwtConfig(await options.kubectl()) : await kubernetesConfig(hub, endpoint, options)
    if (preview !== undefined) {
      if (state === 'not-enabled') preview(`enable auth/${mount} with type ${kind}`)
      preview(`${replaces ? 'reconfigure' : 'configure'} auth/${mount} for ${about}`)
      return about
    }
    if (state === 'not-enabled') await enableAuth(client, mount, { type: kind }, signal)
    // Vault has no check-and-set for auth configuration, so check again right before writing.
    if (!replaces && (await isAuthConfigured(client, mount, signal)))
      throw refused(`another user has just configured auth/${mount}, so Plenum left it unchanged`)
    try {
      await writeAuthConfig(client, mount, config, signal)
    } catch (error) {
      if (!(error instanceof VaultError) || error.code !== 'vault-bad-request') throw error
      if (fallback === undefined)
        throw refused(
          `Vault rejected the configuration for ${about}`,
          runsInside(hub, options)
            ? 'if Vault does not run in a pod of this cluster, add --vault-runs outside'
            : undefined,
        )
      await writeAuthConfig(client, mount, fallback, signal)
      warn(observer, PINNED_KEYS)
    }
    return about
  })
}

async function requirePermissions(
  client: VaultClient,
  { mount, state }: MethodState,
  signal: AbortSignal,
): Promise<void> {
  const [enable, config] = [`sys/auth/${mount}`, `auth/${mount}/config`]
  const needed = [
    ...(state === 'not-enabled'
      ? ([
          [enable, 'sudo'],
          [enable, 'update'],
        ] as const)
      : []),
    [config, 'read'],
    [config, 'update'],
  ] as const
  const may = await capabilitiesOn(client, [enable, config], signal)
  const lacking = needed.filter(([path, capability]) => may(path, capability) !== true)
  if (lacking.length > 0)
    throw refused(`your token lacks ${lacking.map(([path, capability]) => `${capability} on ${path}`).join(', ')}`)
}

interface MethodConfig {
  readonly about: string
  readonly config: Sensitive<Json>
  /** The configuration to write if Vault rejects `config`. */
  readonly fallback?: Sensitive<Json>
}

async function kubernetesConfig(hub: OpenHub, { address }: Endpoint, options: SetUpOptions): Promise<MethodConfig> {
  if (runsInside(hub, options)) {
    const { kubernetesHost = INSIDE_HOST } = options
    return {
      about: `${kubernetesHost}, using Vault's own service account`,
      config: sensitive({ kubernetes_host: kubernetesHost }),
    }
  }
  const kubectl = await options.kubectl()
  const host = options.kubernetesHost ?? (await kubectl.run(SERVER_OF_CONTEXT)).reveal().trim()
  if (!URL.canParse(host) || (options.kubernetesHost === undefined && isLoopback(host) && !isLoopback(address)))
    throw refused(
      `Vault cannot reach the Kubernetes API address of context ${kubectl.context}`,
      'pass an API address that Vault can reach with --kubernetes-host',
    )
  // Check the user's permissions with a dry run. It includes only cluster-scoped objects, because the namespace may not
  // exist yet. A user who may bind a cluster role can usually create the namespaced objects too.
  await kubectl.run(['apply', '--filename=-', '--dry-run=server'], { public: manifestOf(REVIEWER_CLUSTER_OBJECTS) })
  const about = `${host}, using service account ${REVIEWER.namespace}/${REVIEWER.name} in context ${kubectl.context}`
  if (options.preview !== undefined) {
    options.preview(
      `create or update the namespace ${REVIEWER.namespace}, the service account ${REVIEWER.name}, and the account's token Secret and ClusterRoleBinding (context ${kubectl.context})`,
    )
    // The configuration needs the token reviewer JWT from the Secret. A dry run does not create the Secret, so return
    // an empty configuration.
    return { about, config: sensitive({}) }
  }
  await kubectl.run(['apply', '--filename=-'], { public: manifestOf(REVIEWER_OBJECTS) })
  await kubectl.run(WAIT_FOR_TOKEN)
  const data = await readData(kubectl, REVIEWER.namespace, 'secret', REVIEWER.name)
  return {
    about,
    config: data.map(({ token, 'ca.crt': ca }) => {
      if (!token || !ca)
        throw refused(`the token or the CA is missing from the Secret ${REVIEWER.namespace}/${REVIEWER.name}`)
      return {
        kubernetes_host: host,
        kubernetes_ca_cert: ca.trimEnd(),
        token_reviewer_jwt: token,
        disable_local_ca_jwt: true,
      }
    }),
  }
}

const DISCOVERY = z.object({ issuer: z.string().min(1) })
const KEYS = z.object({ keys: z.array(z.looseObject({ kty: z.string() })).min(1) })

/**
 * Returns the JWT method's configuration. OIDC discovery is preferred to static keys, because it keeps working when the
 * cluster rotates its keys.
 */
async function jwtConfig(kubectl: Kubectl): Promise<MethodConfig> {
  const get = async (path: string) => parseRecord((await kubectl.run(['get', `--raw=${path}`])).reveal())
  const issuer = DISCOVERY.safeParse(await get('/.well-known/openid-configuration')).data?.issuer
  const keys = KEYS.safeParse(await get('/openid/v1/jwks')).data?.keys
  if (issuer === undefined || keys === undefined)
    throw refused(`the cluster of context ${kubectl.context} does not publish an OIDC issuer and signing keys`)
  const pems = keys.map((key) => createPublicKey({ key, format: 'jwk' }).export({ type: 'spki', format: 'pem' }))
  return {
    about: `the issuer ${issuer} of context ${kubectl.context}`,
    config: sensitive({ oidc_discovery_url: issuer, bound_issuer: issuer }),
    fallback: sensitive({ jwt_validation_pubkeys: pems, bound_issuer: issuer }),
  }
}

function refused(text: string, hint?: string): CommandError {
  return new CommandError('auth-setup-refused', text, hint === undefined ? {} : { hint })
}
