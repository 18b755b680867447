/**
 * Logs in to a hub's Vault with the first available credentials, in this order:
 *
 *   as             1                2                3                4
 *   operator       VAULT_TOKEN      saved session    `auth`
 *   backup         VAULT_TOKEN      its own files    saved session    `auth`
 *   rotate         VAULT_TOKEN      its own files    saved session    `auth`
 *   renew          VAULT_TOKEN      saved session    its own files    `auth`
 *   monitor        its own files    VAULT_TOKEN      saved session    `auth`
 *   a `HubRole`    its own files, or its platform's token: these callers test what the role itself can read
 *
 * In Plenum's pods, `backup`, `rotate` and `monitor` use the service account token instead of their files.
 *
 * "Its own files" are the role's credential files. `auth` means the credentials declared in plenum.yaml, by default
 * the token of `vault login` (token helper or `~/.vault-token`). On the embedded server it means the operator's AppRole,
 * and on the compose service the machine login.
 *
 * An expired session makes an interactive command fail. A job must keep working when a user's session on the same
 * machine expires, so jobs skip expired sessions. They also skip sessions for the embedded server.
 *
 * Invariant: role files, Kubernetes or JWT tokens and `auth` credentials are sent only to a server that passes
 * `requireOwnServer`. A session is used only for the addresses that it was created for. VAULT_TOKEN and the token of
 * `vault login` are sent to any VAULT_ADDR, as with the `vault` command, unless that address is the Vault of another
 * environment.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import {
  AUTH_MOUNT,
  HubReferenceError,
  type HubRole,
  type Reference,
  resolveText,
  type TIMER,
  timerRoleName,
  unsetVariable,
} from '../../hub/index.ts'
import {
  appRoleToken,
  fileToken,
  platformToken,
  readVaultEnvironment,
  staticToken,
  type TokenProvider,
  type VaultClient,
  VaultError,
} from '../../vault/index.ts'
import { redeployHint } from '../../hub/formats/heartbeat-format.ts'
import { ACCOUNT_TOKEN_VARIABLE, DEPLOYMENT_VARIABLE, jobPlatform } from '../../hub/access/job-account.ts'
import { refusalFolderOf } from '../../vault/login-guard.ts'
import { afterCheck, issuedPlatformToken } from '../../vault/token-providers.ts'
import { type CredentialFiles, type Credentials, readCredentials } from './credential-files.ts'
import { type Endpoint, openClient } from './endpoint.ts'
import { type OpenHub, shown } from './open-hub.ts'
import { refuseOtherEnvironment, requireOwnServer, type ServerCheck } from './own-server.ts'
import { envSourceOf, homeOf, type ProcessEnvSource } from './process-env.ts'
import { isReadable, requireCredentials, roleFiles, platformTokenHint } from './role-files.ts'
import { readSession, type SavedSession } from './saved-session.ts'
import { machineCredentials, readSealKey } from './service/login.ts'
import { MACHINE_LOGIN } from './service/names.ts'
import { onConfirmedPort } from './service/running.ts'
import { servicePaths } from './service/store.ts'
import { sessionTokens } from './session-tokens.ts'
import { helperTokens, lastHelperResult } from './token-helper.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

/** A command that can run unattended and has its own role. */
export type Job = keyof typeof TIMER

export interface ConnectOptions {
  readonly as: 'operator' | Job | HubRole
  readonly endpoint: Endpoint
  /**
   * Credentials to use instead of the stored ones. Pass only credentials that this server issued, because the server's
   * identity is then not checked.
   */
  readonly issued?: Credentials | undefined
  /** For a role that uses Kubernetes or JWT auth: the token to use instead of the role's token file. */
  readonly jwt?: Sensitive<string> | undefined
  /** Set to false if Vault knows the role's stored secret ID. Otherwise it is not sent for a while after a rejection. */
  readonly isInDoubt?: boolean | undefined
  /** The environment to read VAULT_TOKEN from. Default: the hub's environment variables. */
  readonly env?: NodeJS.ProcessEnv | undefined
}

/**
 * Returns a client, which the caller must close. Its first request checks the server and logs in.
 * @throws {CommandError} if no credentials are available
 */
export function connect(hub: OpenHub, options: ConnectOptions): VaultClient {
  return openClient(options.endpoint, tokensFor(hub, options))
}

/**
 * Returns the token provider that `connect` uses, for callers that need the token itself or several clients.
 * @throws {CommandError}
 */
export function tokensFor(hub: OpenHub, options: ConnectOptions): TokenProvider {
  const { as, endpoint, issued, env = hub.env.all() } = options
  if (issued !== undefined) return appRoleTokens(issued)
  if (hub.visitor !== undefined) {
    if (typeof as !== 'object') return staticToken(hub.visitor.token)
    throw new CommandError('credentials-missing', `the web UI does not use this machine's login of role ${as.name}`)
  }
  if (typeof as === 'object') return roleTokens(hub, as, options)
  const own = as === 'operator' ? undefined : jobTokens(hub, as, endpoint, env)
  return own ?? operatorTokens(hub, as, endpoint, env)
}

/** Where the credentials for `as: 'operator'` come from. */
export type LoginSource = 'VAULT_TOKEN' | 'session' | 'embedded' | 'auth' | 'token-helper' | 'token-file'

/** Runs no program, so it reports `token-helper` only after `connect` has got a token from the helper. */
export function loginSource(hub: OpenHub, endpoint: Endpoint, env: NodeJS.ProcessEnv = hub.env.all()): LoginSource {
  if ((hub.visitor ?? readVaultEnvironment(env).token) !== undefined) return 'VAULT_TOKEN'
  if (readSession(hub, endpoint) !== undefined) return 'session'
  if (endpoint.storeId !== undefined) return 'embedded'
  if (hub.target.kind === 'remote' && hub.target.auth.kind !== 'ambient') return 'auth'
  return lastHelperResult(hub.env, endpoint).token === undefined ? 'token-file' : 'token-helper'
}

/**
 * Returns whether the operator logs in with a machine's AppRole rather than with a personal token. An AppRole issues a
 * new token at each login.
 */
export function usesAppRole(hub: OpenHub, endpoint: Endpoint): boolean {
  const source = loginSource(hub, endpoint)
  return (
    source === 'embedded' || (source === 'auth' && hub.target.kind === 'remote' && hub.target.auth.kind === 'approle')
  )
}

/** Returns whether the operator logs in with the OpenBao service's machine credential, which may do everything. */
export function usesMachineLogin(hub: OpenHub, endpoint: Endpoint, env?: NodeJS.ProcessEnv): boolean {
  return endpoint.kind === 'service' && loginSource(hub, endpoint, env) === 'embedded'
}

/** Returns whether `connect` uses the job's own role rather than the operator's credentials. */
export function usesOwnRole(hub: OpenHub, job: Job, endpoint: Endpoint): boolean {
  return jobTokens(hub, job, endpoint, hub.env.all()) !== undefined
}

/**
 * Uses VAULT_TOKEN or, if that is not set, the token saved by `vault login`.
 * @throws {CommandError} if neither exists.
 */
export function ambientTokens(env: NodeJS.ProcessEnv, endpoint: Endpoint): TokenProvider {
  const { token } = readVaultEnvironment(env)
  return token === undefined ? vaultLoginTokens(envSourceOf({ processEnv: env }), endpoint) : staticToken(token)
}

/** Unlike the `vault` command, falls back to `~/.vault-token` if the token helper fails or has no token. */
function vaultLoginTokens(env: ProcessEnvSource, endpoint: Endpoint, hub?: OpenHub): TokenProvider {
  const fromHelper = helperTokens(env, endpoint)
  if (fromHelper !== undefined) return fromHelper
  const { problem } = lastHelperResult(env, endpoint)
  const file = join(homeOf(env.all()), '.vault-token')
  if (existsSync(file))
    return { ...fileToken(file), deniedHint: problem && `~/.vault-token was used, because ${problem}` }
  const why = problem === undefined ? '' : `: ${problem}`
  if (hub === undefined)
    throw new CommandError('token-missing', `no Vault token found${why}`, { hint: 'set VAULT_TOKEN' })
  const hasAdministrators = hub.target.kind === 'remote' && hub.target.maintenance !== undefined
  throw new CommandError('token-missing', `not logged in to ${hub.environment}${why}`, {
    hint: `run ${plenum('login', hub.environment)}${hasAdministrators ? ' (as an administrator, with --admin)' : ''}, set VAULT_TOKEN, or declare \`auth\` for the environment in plenum.yaml`,
  })
}

function jobTokens(hub: OpenHub, job: Job, endpoint: Endpoint, env: NodeJS.ProcessEnv): TokenProvider | undefined {
  if (job !== 'monitor' && readVaultEnvironment(env).token !== undefined) return undefined
  if (job === 'renew' && sessionFor(hub, job, endpoint) !== undefined) return undefined
  return jobRoleTokens(hub, job, endpoint)
}

function sessionFor(hub: OpenHub, as: 'operator' | Job, endpoint: Endpoint): SavedSession | undefined {
  const session = readSession(hub, endpoint)
  if (as === 'operator' || session === undefined) return session
  return endpoint.storeId === undefined && session.expiresAt > Date.now() ? session : undefined
}

/**
 * Logs in with the job's own role, ignoring any other credentials. Returns undefined if the role's files are not on
 * this machine.
 */
export function jobRoleTokens(hub: OpenHub, job: Job, endpoint: Endpoint): TokenProvider | undefined {
  // Backups of a store on this machine use its key, so they need no role.
  if (job === 'backup' && hub.target.kind !== 'remote') return undefined
  const tokenFile = hub.env.get(ACCOUNT_TOKEN_VARIABLE)
  const mount = jobPlatform(hub.target, job)?.mount
  if (tokenFile && mount !== undefined) {
    const role = timerRoleName(hub.hub, job)
    const fix = hub.env.get(DEPLOYMENT_VARIABLE)
      ? redeployHint()
      : 'schedule the job again with `--schedule kubernetes` for this namespace, then apply the manifests'
    const hint = `the role ${role} was moved, revoked or deleted: ${fix}\nif Airflow's logins also fail, run \`${commandLine('verify', hub.environment)} --kubectl\` to check auth/${mount}`
    const isRefusal = ({ code }: VaultError): boolean => code === 'vault-denied' || code === 'vault-bad-request'
    return guarded(hub, endpoint, withHint(platformToken({ mount, role, tokenFile, now: Date.now }), isRefusal, hint))
  }
  const files = hub.run.credentials(hub.environment, job)
  const held = readCredentials(files)
  if (held === undefined) return undefined
  const name = timerRoleName(hub.hub, job)
  // Reread the files on each login, so that a new secret ID works without a restart. Fall back to the credentials read
  // at startup, because the files may be empty while they are being copied.
  const current = (): Credentials => readCredentials(files) ?? held
  const tokens = appRoleToken({
    mount: AUTH_MOUNT,
    now: Date.now,
    refusalFolder: refusalFolderFor(hub, job),
    get roleId() {
      return sensitive(current().roleId)
    },
    get secretId() {
      return current().secretId
    },
  })
  const check = { role: { name, files }, acceptUnknown: false }
  return guarded(hub, endpoint, asOutage(onConfirmedPort(hub, endpoint, fromFiles(hub, files, tokens))), check)
}

/** Reports a stopped service or Docker as an unreachable Vault, because a job waits for that instead of exiting. */
function asOutage(tokens: TokenProvider): TokenProvider {
  return {
    invalidate: (used) => tokens.invalidate(used),
    token: (transport) =>
      tokens.token(transport).catch((cause: unknown) => {
        if (!(cause instanceof CommandError && ['service-not-running', 'service-unavailable'].includes(cause.code)))
          throw cause
        const call = { method: 'POST', path: `auth/${AUTH_MOUNT}/login`, address: transport.address } as const
        throw Object.assign(new VaultError('vault-unreachable', cause.message, call, { cause }), { hint: cause.hint })
      }),
  }
}

/**
 * Returns the folder in which a job records a rejected login. The record makes later runs wait before retrying, because
 * repeated failures would make Vault lock the role.
 *
 * Only `monitor` needs this, because it runs every few minutes. The other jobs run at most hourly, and Vault
 * resets its count of failed logins between their runs.
 */
function refusalFolderFor({ env }: OpenHub, as: 'operator' | Job): string | undefined {
  return as === 'monitor' ? refusalFolderOf(env.all()) : undefined
}

function roleTokens(hub: OpenHub, role: HubRole, { endpoint, jwt, isInDoubt = true }: ConnectOptions): TokenProvider {
  const { name, login } = role
  if (login === undefined) {
    const files = roleFiles(hub, role, endpoint.storeId)
    const folder = isInDoubt && endpoint.kind === 'remote' ? refusalFolderOf(hub.env.all()) : undefined
    const tokens = appRoleTokens(requireCredentials(hub, role, endpoint.storeId), folder)
    return guarded(hub, endpoint, files ? fromFiles(hub, files, tokens) : tokens, { role: files && { name, files } })
  }
  if (login.kind === 'external')
    throw new CommandError('platform-token-missing', 'Plenum cannot log in as Airflow, whose login is external', {
      hint: platformTokenHint(hub, login),
    })
  const { mount, tokenFile } = login
  if (jwt !== undefined) return guarded(hub, endpoint, issuedPlatformToken({ mount, role: name, jwt }, Date.now))
  if (!isReadable(tokenFile))
    throw new CommandError(
      'platform-token-missing',
      `cannot read ${tokenFile}, the token that role ${name} logs in with`,
      {
        hint: platformTokenHint(hub, login),
      },
    )
  return guarded(hub, endpoint, platformToken({ mount, role: name, tokenFile, now: Date.now }))
}

function operatorTokens(hub: OpenHub, as: 'operator' | Job, endpoint: Endpoint, env: NodeJS.ProcessEnv): TokenProvider {
  const own = (tokens: TokenProvider) => afterCheck(() => refuseOtherEnvironment(hub, endpoint), tokens)
  const { token } = readVaultEnvironment(env)
  if (token !== undefined) return own(staticToken(token))
  const session = sessionFor(hub, as, endpoint)
  if (session !== undefined) return own(sessionTokens(hub, endpoint, session))
  const { kind, storeId } = endpoint
  if (storeId !== undefined)
    return kind === 'service'
      ? onConfirmedPort(hub, endpoint, machineTokens(readSealKey(servicePaths(hub.config, storeId))))
      : embeddedTokens(hub, storeId)
  const { target } = hub
  if (target.kind !== 'remote' || target.auth.kind === 'ambient') return own(vaultLoginTokens(hub.env, endpoint, hub))
  const { auth } = target
  if (auth.kind === 'token') return guarded(hub, endpoint, staticToken(credential(hub, 'token', auth.token)))
  const roleId = credential(hub, 'approle.role_id', auth.roleId)
  const secretId = credential(hub, 'approle.secret_id', auth.secretId)
  const refusalFolder = refusalFolderFor(hub, as)
  return guarded(hub, endpoint, appRoleToken({ mount: auth.mount, roleId, secretId, now: Date.now, refusalFolder }))
}

function guarded(hub: OpenHub, endpoint: Endpoint, tokens: TokenProvider, check: ServerCheck = {}): TokenProvider {
  return afterCheck(() => requireOwnServer(hub, endpoint, { acceptUnknown: true, ...check }), tokens)
}

/**
 * Adds a hint to the error for a rejected login. The hint says where the credentials are stored and how to replace
 * them.
 */
function fromFiles(
  hub: OpenHub,
  { folder }: CredentialFiles,
  tokens: TokenProvider,
  fix = `run ${plenum('credentials renew', hub.environment)}`,
): TokenProvider {
  const isInvalid = ({ errors }: VaultError): boolean => errors.some((text) => /invalid (?:role|secret)/i.test(text))
  return withHint(tokens, isInvalid, `the credentials in ${shown(folder)} no longer work: ${fix}`)
}

function withHint(tokens: TokenProvider, applies: (error: VaultError) => boolean, hint: string): TokenProvider {
  return {
    invalidate: (used) => tokens.invalidate(used),
    token: (login) =>
      tokens.token(login).catch((error: unknown) => {
        if (error instanceof VaultError && applies(error)) error.hint = hint
        throw error
      }),
  }
}

function appRoleTokens({ roleId, secretId }: Credentials, refusalFolder?: string): TokenProvider {
  return appRoleToken({ mount: AUTH_MOUNT, roleId: sensitive(roleId), secretId, now: Date.now, refusalFolder })
}

/** Logs in to a compose service's store. Use it only on a server that this command has started. */
export function machineTokens(sealKey: Sensitive<string>): TokenProvider {
  return appRoleToken({ mount: MACHINE_LOGIN, ...machineCredentials(sealKey), now: Date.now })
}

function embeddedTokens(hub: OpenHub, storeId: string): TokenProvider {
  const files = hub.config.operator(storeId)
  const credentials = readCredentials(files)
  if (credentials === undefined) {
    throw new CommandError('operator-credentials-missing', `no operator credentials in ${files.folder}`, {
      hint: existsSync(hub.config.unsealKey(storeId))
        ? `run ${plenum('down')}, then ${plenum('up')} to issue new credentials, or set VAULT_TOKEN`
        : `this server belongs to another user: run ${plenum('login')}`,
    })
  }
  return fromFiles(
    hub,
    files,
    appRoleTokens(credentials),
    `run ${plenum('down')}, then ${plenum('up')} to issue new credentials`,
  )
}

/**
 * Resolves a single reference in this environment's `auth`. No other reference is resolved, because the values that
 * other environments refer to may be unavailable on this machine.
 */
function credential(hub: OpenHub, field: string, reference: Reference): Sensitive<string> {
  try {
    return resolveText(reference, hub)
  } catch (cause) {
    const [missing] = cause instanceof HubReferenceError ? cause.missing : []
    if (missing === undefined) throw cause
    const absent =
      missing.kind === 'env' ? `${unsetVariable(missing.name)} is not set` : 'cannot read the referenced file'
    const what = missing.reason ?? absent
    throw new CommandError(
      'environment-auth',
      `${shown(hub.hub.file)}: environments.${hub.environment}.vault.auth.${field}: ${what}`,
      {
        hint: `${missing.kind === 'env' ? 'set the variable' : "check the file's path and permissions"}, or log in as yourself with ${plenum('login')}`,
        cause,
      },
    )
  }
}
