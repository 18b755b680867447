/**
 * Transfers control of a cluster from its root token to an administrator.
 *
 * Invariant: the root token is revoked only after the administrator has logged in and passed a permission check. The
 * administrator must be able to write policies, enable auth methods and generate a new root token.
 */
import { ADMINISTRATORS, DEFAULT_ADMIN, hasDenial, personPolicy, SESSION } from '../../../hub/index.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import {
  capabilitiesSelf,
  enableAuth,
  readPolicy,
  readUserPolicies,
  revokeLogins,
  staticToken,
  type UserPlace,
  writePolicy,
  writeUser,
} from '../../../vault/index.ts'
import { openClient } from '../../../core/runtime/endpoint.ts'
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import { liftHint } from '../../../core/credentials/revocation-guards.ts'
import { loginName } from '../../../core/people/person.ts'
import { readAdministrators } from '../../../core/people/administrators.ts'
import type { AccessStep } from '../../../core/runtime/steps.ts'
import { type Hardening, hasMethod, step } from './harden-steps.ts'
import { checkNewPassword, revokeToken, startPasswordSession, tryPassword } from '../../../core/runtime/new-session.ts'
import { withClient } from '../../../vault/with-client.ts'

const POLICY = ADMINISTRATORS.policy
const RULES = 'path "*" {\n  capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"]\n}\n'
const REQUIRED_ADMIN_PATHS = [
  `sys/policies/acl/${POLICY}`,
  'sys/auth/userpass',
  'sys/generate-root-token/attempt',
  'sys/generate-root/attempt',
]

export interface AdministratorOptions {
  /** The administrator's login name. Default: `admin`. */
  readonly admin?: string | undefined
  /**
   * Returns the administrator's password. Called only when the password is needed. If `isNew` is true, the user may be
   * choosing a new password, so prompt twice to catch typos.
   */
  readonly password: (isNew: boolean) => Promise<Sensitive<string>>
}

export function administrator(name: string = DEFAULT_ADMIN): UserPlace {
  return { mount: ADMINISTRATORS.mount, name: loginName(name) }
}

/**
 * Returns the steps that set up the administrator. Changing an existing administrator, for example to reset a lost
 * password, requires a root token. A revoked or removed administrator is restored only if the user specifies the name
 * explicitly.
 */
export async function administratorSteps(
  at: Hardening,
  root: Sensitive<string> | undefined,
  options: AdministratorOptions,
): Promise<AccessStep[]> {
  const { client, signal } = at
  const user = administrator(options.admin)
  const { mount, name } = user
  const hasMount = hasMethod(at, mount, 'userpass')
  const held = hasMount ? await readUserPolicies(client, user, signal) : undefined
  const own = personPolicy(at.hub.hub, name).name
  const isFormer = held?.includes(own) === true && !held.includes(POLICY)
  if (options.admin === undefined && (held === undefined || isFormer)) {
    const others = await readAdministrators({ ...at, hub: at.hub.hub })
    if (others === 'hidden' || others.length > 0) {
      if (root === undefined) return []
      throw usageError(`this cluster has no administrator named ${name}`, "pass the administrator's name with --admin")
    }
  }
  if (hasDenial(await readPolicy(client, own, signal))) {
    if (options.admin === undefined && root === undefined) return []
    throw new CommandError('revocation-in-force', `${name} is revoked`, {
      hint: `specify another administrator with --admin; ${liftHint(`person:${name}`)}`,
    })
  }
  if (held !== undefined && !isFormer && root === undefined) return []
  const password = await options.password(true)
  const tried = held === undefined || isFormer ? undefined : await tryPassword(at, user, password)
  const login = typeof tried === 'object' ? tried : undefined
  if (login === undefined) checkNewPassword(password)
  else await revokeToken(at, login.token)
  // Give the administrator's token its maximum TTL from the start, because some clients never renew their token.
  const settings = {
    ...SESSION,
    token_ttl: SESSION.token_max_ttl,
    token_policies: [...new Set([...(held ?? []), POLICY])].filter((one) => one !== own),
  }
  const replaces = held !== undefined && login === undefined
  return [
    step(!hasMount, `enable login for administrators at auth/${mount}`, () =>
      enableAuth(client, mount, { type: 'userpass', description: 'administrators' }, signal),
    ),
    step(
      (await readPolicy(client, POLICY, signal)) === undefined,
      `create policy ${POLICY}, which allows everything`,
      () => writePolicy(client, POLICY, RULES, signal),
    ),
    step(
      login?.policies.includes(POLICY) !== true,
      replaces
        ? `make ${name} an administrator with a new password, and revoke their sessions`
        : `make ${name} an administrator`,
      async () => {
        await writeUser(client, user, sensitive({ ...settings, password: password.reveal() }), signal)
        if (replaces) await revokeLogins(client, user, signal)
      },
    ),
    ...(root === undefined
      ? []
      : [
          step(true, `log in as ${name}, then revoke the root token and its child tokens`, () =>
            replaceRootWithAdmin(at, root, user, password),
          ),
        ]),
  ]
}

async function replaceRootWithAdmin(
  at: Hardening,
  root: Sensitive<string>,
  user: UserPlace,
  password: Sensitive<string>,
): Promise<void> {
  const { token } = await startPasswordSession(at, user, password)
  const capabilities = await withClient(openClient(at.endpoint, staticToken(token)), (client) =>
    capabilitiesSelf(client, REQUIRED_ADMIN_PATHS, at.signal),
  )
  const lacking = REQUIRED_ADMIN_PATHS.find((path) =>
    ['update', 'sudo'].some((capability) => capabilities.get(path)?.includes(capability) !== true),
  )
  if (lacking !== undefined)
    throw new CommandError(
      'cluster-not-hardened',
      `${user.name} lacks the update or sudo capability on ${lacking}, so the root token was not revoked`,
      {
        hint: `grant both capabilities in policy ${POLICY}, or delete that policy so that Plenum recreates it; then run this again`,
      },
    )
  await revokeToken(at, root)
}
