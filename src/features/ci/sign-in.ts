/** Logs a CI job in to Vault. The token stays in this process and is never exposed to a later step, file or log. */
import {
  AUTH_MOUNT,
  boundClaims,
  type DeclaredPipeline,
  type PipelineJob,
  pipelineName,
  pipelineRole,
  pipelinesOf,
} from '../../hub/index.ts'
import { claimMismatches } from './model/claims.ts'
import { APPROLE_VARIABLES } from './model/files.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { loginAppRole, noToken, revokeSelf, staticToken, type VaultClient, VaultError } from '../../vault/index.ts'
import { loginPlatform } from '../../vault/login.ts'
import { type Endpoint, endpointOf, openClient } from '../../core/runtime/endpoint.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Observer, type OperationOptions, warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { identityToken, jobVariable, refuseFork } from './runner.ts'
import { requireOwnServer } from '../../core/runtime/own-server.ts'
import { withClient } from '../../vault/with-client.ts'
import type { HostVault } from '../../core/hosts/login-file.ts'
import { readRunnerLogin } from '../../core/hosts/runner.ts'
import { hostConnection } from '../../core/hosts/session.ts'
import type { Credentials } from '../../core/runtime/credential-files.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface JobOptions extends OperationOptions {
  /** Default: the whole hub. */
  readonly project?: string | undefined
  /** Log in with PLENUM_ROLE_ID and PLENUM_SECRET_ID, or else as a joined runner. Default: use the job's OIDC token. */
  readonly approle?: boolean | undefined
}

export function declaredPipeline({ target }: OpenHub, project: string | undefined): DeclaredPipeline | undefined {
  return pipelinesOf(target).find((one) => one.project === project)
}

/**
 * Logs in and runs `work`. `work` can call `enter` to open Vault clients, and must close them.
 * @throws {CommandError | VaultError}
 */
export async function signedIn<T>(
  hub: OpenHub,
  job: PipelineJob,
  options: JobOptions,
  work: (enter: () => VaultClient) => Promise<T>,
): Promise<T> {
  refuseFork(hub.env)
  const usesHost = options.approle === true && APPROLE_VARIABLES.every((name) => !hub.env.get(name))
  const joined = usesHost ? readRunnerLogin(hub.hub.name, hub.environment) : undefined
  const endpoint = pinned(await endpointOf(hub), joined?.vault)
  await requireOwnServer(hub, endpoint, { acceptUnknown: true })
  const token = await withClient(openClient(endpoint, noToken), (loginClient) =>
    options.approle === true
      ? withAppRole(loginClient, joined ?? fromVariables(hub))
      : withIdentity(loginClient, hub, job, options),
  )
  const enter = (): VaultClient => openClient(endpoint, staticToken(token))
  try {
    return await work(enter)
  } finally {
    // Revoke only the apply job's token. The plan job has a batch token, which cannot be revoked and simply expires.
    if (job === 'apply') await withClient(enter(), (client) => signOut(client, options.observer))
  }
}

/** A runner's credentials and token go only to the Vault of its invitation, whatever a commit or the job's variables say. */
function pinned(endpoint: Endpoint, vault: HostVault | undefined): Endpoint {
  if (vault === undefined) return endpoint
  if (vault.addresses.includes(endpoint.address) && vault.namespace === endpoint.namespace)
    return { ...endpoint, connection: { ...hostConnection(vault), pace: endpoint.connection.pace } }
  throw new CommandError(
    'pipeline-refused',
    `this runner's credentials are only for ${vault.addresses[0]}, so they were not sent`,
    {
      hint: 'check the address and namespace in plenum.yaml and VAULT_ADDR; if Vault has moved, invite the runner again',
    },
  )
}

function fromVariables({ env }: OpenHub): Credentials {
  const hint = `set it in the pipeline's CI environment, or set neither variable and connect your own runner with ${plenum('credentials invite ci')}`
  const read = (name: string) => jobVariable(env, name, hint).trim()
  const [role, secret] = APPROLE_VARIABLES
  return { roleId: read(role), secretId: sensitive(read(secret)) }
}

async function withAppRole(loginClient: VaultClient, { roleId, secretId }: Credentials): Promise<Sensitive<string>> {
  return (await loginAppRole(loginClient, { mount: AUTH_MOUNT, roleId: sensitive(roleId), secretId })).token
}

async function withIdentity(
  loginClient: VaultClient,
  hub: OpenHub,
  job: PipelineJob,
  { project, signal }: JobOptions,
): Promise<Sensitive<string>> {
  const pipeline = declaredPipeline(hub, project)
  if (pipeline === undefined)
    throw new CommandError(
      'pipeline-setup',
      `environment ${hub.environment} has no pipeline for ${project ?? 'the whole hub'}`,
      {
        hint: `run ${plenum('ci github')} or ${plenum('ci gitlab')} to declare one`,
      },
    )
  const { system, repository, branch, mount = system } = pipeline
  const role = pipelineRole(hub.hub, pipeline, job).name
  const jwt = await identityToken(hub.env, pipelineName(hub.hub, pipeline), signal)
  try {
    return (await loginPlatform(loginClient, { mount, role, jwt })).token
  } catch (cause) {
    if (!(cause instanceof VaultError) || !['vault-bad-request', 'vault-denied'].includes(cause.code)) throw cause
    const admitted = job === 'plan' ? 'pull requests within' : `the protected branch ${branch} of`
    const mismatches = claimMismatches(jwt, boundClaims(hub.hub, pipeline, job), cause.message)
    const text = [`Vault rejected this job's login as ${role}: ${cause.message}`, ...mismatches].join('; ')
    throw new CommandError('pipeline-refused', text, {
      hint: `this role accepts only jobs from ${admitted} ${repository}; to create or update the role, run ${plenum('apply')} with an \`operator\` token\nVault compares claims exactly: check the letter case of \`repository\` and \`branch\` in plenum.yaml`,
      cause,
    })
  }
}

async function signOut(client: VaultClient, observer: Observer): Promise<void> {
  try {
    await revokeSelf(client)
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    warn(observer, `the job's token was not revoked: ${error.message}`, 'the token expires within 15 minutes')
  }
}
