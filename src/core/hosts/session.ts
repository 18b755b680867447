/** Connects a host to Vault, and issues secret IDs with the host's login. */
import { randomUUID } from 'node:crypto'
import { CommandError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { inviteCommand } from '../../hub/access/host-roles.ts'
import { AUTH_MOUNT, denialsIn } from '../../hub/index.ts'
import { destroySecretIdByValue, registerSecretId } from '../../vault/approle.ts'
import {
  appRoleToken,
  Cluster,
  lookupSelf,
  readPolicy,
  readRoleId,
  revokeSelf,
  VaultClient,
  type VaultClientOptions,
  VaultError,
} from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import type { Credentials } from '../runtime/credential-files.ts'
import { type HostLogin, type HostRole, type HostVault } from './login-file.ts'
import { hostMetadata } from './policy.ts'
import { plenum } from '../../base/findings/command-line.ts'

export function hostConnection({ addresses, ...rest }: HostVault): Omit<VaultClientOptions, 'tokens'> {
  const [address, ...otherAddresses] = addresses
  return { address, otherAddresses, ...rest, addressFrom: "the invitation's address", cluster: new Cluster() }
}

export interface HostSession {
  readonly client: VaultClient
  /** The login's secret ID that Vault accepted. */
  readonly secretId: Sensitive<string>
  readonly signal: AbortSignal
}

/** A rejected secret ID is recorded in `refusalFolder` and not tried again for a while, to avoid a lockout. */
export async function asHost<T>(
  login: HostLogin,
  { signal, refusalFolder }: { readonly signal: AbortSignal; readonly refusalFolder?: string },
  work: (session: HostSession) => Promise<T>,
): Promise<T> {
  let cause: unknown
  for (const secretId of [login.secretId, login.previousSecretId ?? []].flat()) {
    const roleId = sensitive(login.roleId)
    const tokens = appRoleToken({ mount: AUTH_MOUNT, roleId, secretId, now: Date.now, refusalFolder })
    const done = await withClient(new VaultClient({ ...hostConnection(login.vault), tokens }), async (client) => {
      try {
        await lookupSelf(client, signal)
      } catch (error) {
        if (!(error instanceof VaultError) || error.status !== 400) throw error
        cause ??= error
        return undefined
      }
      // After a failure, the token expires within minutes.
      const result = await work({ client, secretId, signal })
      await revokeSelf(client, signal)
      return { result }
    })
    if (done !== undefined) return done.result
  }
  throw new CommandError('host-login', `Vault rejects the login of host ${login.host}: it expired or was revoked`, {
    hint: `invite the host again with \`${inviteCommand(login)}\``,
    cause,
  })
}

export const newSecretId = (): Sensitive<string> => sensitive(randomUUID())

export function register(
  { client, signal }: HostSession,
  login: HostLogin,
  role: string,
  secretId: Sensitive<string>,
): Promise<void> {
  return registerSecretId(client, AUTH_MOUNT, role, { secretId, metadata: hostMetadata(login), signal })
}

/** Returns a role's ID, or why the role gets no secret ID. Fails if the policy cannot be read. */
export async function readIssuable(
  { client, signal }: Pick<HostSession, 'client' | 'signal'>,
  { name, short }: HostRole,
): Promise<string | CommandError> {
  if (denialsIn(await readPolicy(client, name, signal)).some(({ isWhole }) => isWhole))
    return new CommandError('revocation-in-force', `role ${short} is revoked, so it gets no new secret ID`, {
      hint: `run ${plenum('revoke')} to see when the revocation can be lifted`,
    })
  return (
    (await readRoleId(client, AUTH_MOUNT, name, signal)) ??
    new CommandError('role-missing', `role ${name} not found in Vault`, { hint: `run ${plenum('up')} to create it` })
  )
}

/** Issues a role's first credentials. `renewHost` takes them over from the role's folder. @throws {CommandError | VaultError} */
export function issueRoleCredentials(login: HostLogin, role: HostRole, signal: AbortSignal): Promise<Credentials> {
  return asHost(login, { signal }, async (session) => {
    const roleId = await readIssuable(session, role)
    if (roleId instanceof CommandError) throw roleId
    const secretId = newSecretId()
    await register(session, login, role.name, secretId)
    return { roleId, secretId }
  })
}

/** Destroys credentials from `issueRoleCredentials` that could not be installed. The keys are short role names. */
export async function withdrawRoleCredentials(
  login: HostLogin,
  issued: ReadonlyMap<string, Credentials>,
): Promise<void> {
  if (issued.size === 0) return
  // Its own signal, because Ctrl-C may be why the installation failed.
  await asHost(login, { signal: AbortSignal.timeout(30_000) }, async ({ client, signal }) => {
    for (const { name, short } of login.roles) {
      const secretId = issued.get(short)?.secretId
      if (secretId !== undefined) await destroySecretIdByValue(client, AUTH_MOUNT, name, secretId, signal)
    }
  })
}
