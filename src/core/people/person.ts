/**
 * Grants, changes and revokes access for one person. A person is a user of the hub's own userpass method. Removing a
 * person also removes the cluster administrator and any external user with the same name.
 *
 * Only the person sees their password. The initial password is random and is sent only to Vault, which reveals it to
 * the person through a single-use invite link.
 *
 * Every change revokes the person's sessions, because a token keeps the policies that it had at login.
 */
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { hasDenial, peopleMount, personPolicy, SESSION } from '../../hub/index.ts'
import {
  deleteUser,
  enableAuth,
  type JsonRecord,
  listLockedOut,
  lookupSelf,
  readAuthMounts,
  readPolicy,
  readUserPolicies,
  revokeLogins,
  type TokenInfo,
  unlockUser,
  type UserPlace,
  wrapData,
  type Wrapped,
  writeUser,
} from '../../vault/index.ts'
import { isMarkedPolicy, unlessDenied } from '../apply/index.ts'
import { changePolicies, writeUnlessRevoked } from '../apply/write-policy.ts'
import { forgetBlocks, readActive } from '../records/active-revocations.ts'
import { liftHint } from '../credentials/revocation-guards.ts'
import { warn } from '../runtime/observer.ts'
import type { AccessStep } from '../runtime/steps.ts'
import { type Administrator, asAdministrator, notChecked, readAdministrators } from './administrators.ts'
import { type LogRemoval, type PeopleVault, withLog } from './context.ts'
import { requireAdministrator } from './for-administrator.ts'
import {
  type AccessChange,
  accessConflictError,
  decidePolicies,
  describePolicies,
  unknownPersonError,
  foreignResourceError,
  policiesAfter,
} from './grants.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** `link` creates a new single-use link, to reset a forgotten password. */
export type PersonChange = AccessChange | { readonly kind: 'link' }

/** Plans the removal of the administrator called `name`. `all` lists every administrator, including `name`. */
export type AdministratorSteps = (all: readonly Administrator[], name: string) => Promise<AccessStep[]>

export interface PersonSettings {
  readonly isConfined: boolean
  /** The URL of the environment's web UI, such as `https://plenum.example.com/ui/prod`. */
  readonly page: string
  /** How long a link is valid. Default: one day. */
  readonly validMs?: number | undefined
  readonly log: LogRemoval
  readonly administratorSteps: AdministratorSteps
  /** For a removal, the steps that remove external users with the same name. */
  readonly externalSteps?: readonly AccessStep[]
}

export interface PersonOutcome {
  /** The single-use link. The first user to open it sets the person's password. `expiresAt` is in Unix ms. */
  readonly link:
    | { readonly url: Sensitive<string>; readonly expiresAt: number; readonly vaultAddress: string }
    | undefined
  /**
   * `ended`: the person's sessions were revoked. `left`: the caller lacks permission to revoke them, and a warning has
   * said how long they remain valid.
   */
  readonly sessions: 'ended' | 'left' | undefined
}

export interface PersonPlan {
  readonly steps: readonly AccessStep[]
  /** Whether the steps create an invite link. */
  readonly invites: boolean
  /** Returns the result. Call it only after all steps have run. */
  outcome(): PersonOutcome
}

const DAY_MS = 86_400_000

/**
 * Returns the steps that change a person's access, without executing them. `name` must come from `loginName`.
 * @throws {CommandError | VaultError}
 */
export async function planPerson(
  at: PeopleVault,
  name: string,
  change: PersonChange,
  { isConfined, page, validMs = DAY_MS, log, administratorSteps, externalSteps = [] }: PersonSettings,
): Promise<PersonPlan> {
  if (isConfined) await requireAdministrator(at, name, change)
  const person = new PersonSteps(at, name, Math.ceil(validMs / 1000))
  const logRemoval = () => log({ kind: 'removed-person', name })
  const steps = await person.decide(change, administratorSteps, externalSteps).catch(async (error: unknown) => {
    // Log the removal even if the person does not exist in Vault. The person may still exist in a backup, and restoring
    // that backup would bring them back.
    const isUnknown = error instanceof CommandError && error.code === 'people-unknown'
    if (isUnknown && change.kind === 'remove') await logRemoval()
    throw error
  })
  return {
    steps: change.kind === 'remove' ? withLog(steps, logRemoval) : steps,
    invites: person.invites,
    outcome() {
      const { wrapped, sessions } = person
      if (wrapped === undefined) return { sessions, link: undefined }
      const url = wrapped.token.map((token) => `${page}/welcome#wrap=${encodeURIComponent(token)}&user=${name}`)
      return { sessions, link: { url, expiresAt: wrapped.expiresAt, vaultAddress: at.client.address } }
    },
  }
}

/**
 * Returns the steps that remove a person, without logging the removal. Use it when the removal is already in the
 * revocation log.
 * @throws {CommandError | VaultError}
 */
export function planLoggedRemoval(
  at: PeopleVault,
  name: string,
  administratorSteps: AdministratorSteps,
  externalSteps: readonly AccessStep[],
): Promise<AccessStep[]> {
  return new PersonSteps(at, loginName(name), 0).decide({ kind: 'remove' }, administratorSteps, externalSteps)
}

/**
 * Returns a function that checks whether the current token belongs to a given person. The token may be the person's
 * session token, or a child token that `plenum ui` created from the session token.
 */
export async function readOwnName({ hub, client, signal }: PeopleVault): Promise<(name: string) => boolean> {
  const own = await unlessDenied(() => lookupSelf(client, signal))
  return (name) => own !== 'hidden' && isSessionOf(own, { mount: peopleMount(hub), name })
}

/** Whether a token is the user's session, or a child of that session. */
export function isSessionOf({ path, displayName }: TokenInfo, { mount, name }: UserPlace): boolean {
  // Vault prefixes a child token's display name with `token-`, and replaces characters outside `[a-z0-9-]` with `-`.
  const ofChild = `token-${mount}-${name}`.replaceAll(/[^a-z0-9-]/g, '-')
  return path.toLowerCase() === `auth/${mount}/login/${name}` || displayName.toLowerCase() === ofChild
}

/** Generates a password from 32 random bytes, encoded as base64url. */
function randomPassword(): string {
  return crypto.getRandomValues(new Uint8Array(32)).toBase64({ alphabet: 'base64url', omitPadding: true })
}

/** Validates a user name and returns it in lower case, as Vault stores it. @throws {CommandError} */
export function loginName(name: string): string {
  if (/^[A-Za-z0-9](?:[\w.-]{0,62}[A-Za-z0-9])?$/.test(name)) return name.toLowerCase()
  throw usageError(
    `invalid user name ${JSON.stringify(name)}`,
    'use up to 64 letters and digits, optionally separated by ".", "_" or "-". For an e-mail address, use the part before the @',
  )
}

export function passwordSignInStep({ hub, client, signal }: PeopleVault): AccessStep {
  const mount = peopleMount(hub)
  return {
    says: [`enable password login at auth/${mount}`],
    take: () => enableAuth(client, mount, { type: 'userpass', description: `people of hub ${hub.name}` }, signal),
  }
}

function revokedError(name: string): CommandError {
  return new CommandError('revocation-in-force', `the access of ${name} is revoked`, {
    hint: liftHint(`person:${name}`),
  })
}

/** Plans the steps for one person, and records their results when they run. */
class PersonSteps {
  invites = false
  wrapped: Wrapped | undefined
  sessions: PersonOutcome['sessions']
  readonly #at: PeopleVault
  readonly #user: UserPlace
  readonly #validSeconds: number

  constructor(at: PeopleVault, name: string, validSeconds: number) {
    this.#at = at
    this.#user = { mount: peopleMount(at.hub), name }
    this.#validSeconds = validSeconds
  }

  async decide(
    change: PersonChange,
    administratorSteps: AdministratorSteps,
    externalSteps: readonly AccessStep[],
  ): Promise<AccessStep[]> {
    const { hub, client, observer, signal } = this.#at
    const { mount, name } = this.#user
    const method = (await readAuthMounts(client, signal)).get(`${mount}/`)
    if (method !== undefined && method.type !== 'userpass') throw foreignResourceError(`the auth method ${mount}`)
    const present = method === undefined ? undefined : await readUserPolicies(client, this.#user, signal)
    const own = personPolicy(hub, name)
    const ownText = await readPolicy(client, own.name, signal)
    const hasOwn = ownText !== undefined && isMarkedPolicy(hub, ownText)
    const administrators = await readAdministrators(this.#at)
    const isAdministrator = administrators !== 'hidden' && administrators.some((one) => one.name === name)
    const isExternal = externalSteps.length > 0
    const isKnown = present !== undefined || isExternal || (hasOwn && change.kind === 'remove')
    if (administrators === 'hidden' && !isKnown && change.kind !== 'add')
      throw new CommandError('people-needs-administrator', notChecked(name), {
        hint: `the hub has no user with this name. To check the administrators too, ${asAdministrator()}`,
      })
    if (administrators === 'hidden' && (change.kind === 'remove' || change.kind === 'change'))
      warn(observer, notChecked(name), asAdministrator(), 'people-needs-administrator')
    if (change.kind === 'remove') {
      if (!isKnown && !isAdministrator) throw unknownPersonError(name)
      const taken = describePolicies(hub, name, { given: [], taken: (present ?? []).filter((one) => one !== own.name) })
      const isPerson = present !== undefined || (method !== undefined && !isAdministrator && !isExternal)
      const says = isPerson ? [...taken, `remove the user ${name}`] : []
      return [
        ...(isAdministrator ? await administratorSteps(administrators, name) : []),
        ...externalSteps,
        await this.#endingSessions(says, () => deleteUser(client, this.#user, signal)),
        { says: hasOwn ? [`remove policy ${own.name}`] : [], take: () => this.#removePolicy(own.name) },
      ]
    }
    if (hasDenial(ownText)) throw revokedError(name)
    if (present === undefined && change.kind !== 'add')
      throw isAdministrator
        ? usageError(
            `${name} is a cluster administrator, not a user of this hub`,
            `run ${plenum(`people remove ${name}`)} to remove an administrator, or ${plenum(`cluster harden --admin ${name}`)} to add one`,
          )
        : unknownPersonError(name)
    if (isAdministrator && administrators.some((one) => one.name === name && one.canSignIn))
      warn(observer, `${name} is also an administrator, and keeps access to everything`)
    if (ownText !== undefined && !hasOwn) throw foreignResourceError(`policy ${own.name}`)
    return [
      ...(method === undefined ? [passwordSignInStep(this.#at)] : []),
      {
        says: ownText?.trim() === own.text.trim() ? [] : [`let ${name} set their own password (policy ${own.name})`],
        take: async () => {
          if (!(await writeUnlessRevoked(this.#at, own.name, own.text))) throw revokedError(name)
        },
      },
      await this.#userStep(change, present, own.name, method?.accessor),
    ]
  }

  /** Also ends the person's revocation. If the token cannot update the record, it stays listed until it is lifted. */
  async #removePolicy(name: string): Promise<void> {
    const active = await readActive(this.#at)
    const blocks = active instanceof Error ? [] : active.blocks.filter(({ policy }) => policy === name)
    if (blocks.length > 0) await unlessDenied(() => forgetBlocks(this.#at, blocks, 'unrecorded'))
    await changePolicies(this.#at, (edit) => edit(name, () => undefined))
  }

  /** `accessor` is undefined if the auth method is not enabled yet. */
  async #userStep(
    change: PersonChange,
    present: readonly string[] | undefined,
    own: string,
    accessor: string | undefined,
  ): Promise<AccessStep> {
    const { hub, client, signal } = this.#at
    const { name } = this.#user
    const policies =
      change.kind === 'link' ? { given: [], taken: [] } : await decidePolicies(this.#at, present ?? [], change)
    const permissions = describePolicies(hub, name, policies)
    // Read the user's policies again, in case they changed while the confirmation prompt was open. Vault has no
    // check-and-set for users.
    const settings = async (): Promise<JsonRecord> => {
      const now = await readUserPolicies(client, this.#user, signal)
      if (now?.join() !== present?.join()) throw accessConflictError(name)
      return { ...SESSION, token_policies: policiesAfter([own, ...(now ?? [])], policies) }
    }
    const invite = async (): Promise<void> => this.#invite(await settings(), accessor)
    this.invites = present === undefined || change.kind === 'link'
    if (present === undefined)
      return { says: [`add the user ${name} and create a single-use invite link`, ...permissions], take: invite }
    if (change.kind === 'link')
      return this.#endingSessions(
        [`invalidate the password and any earlier invite link for ${name}, and create a new single-use link`],
        invite,
      )
    return this.#endingSessions(permissions, async () =>
      writeUser(client, this.#user, sensitive(await settings()), signal),
    )
  }

  /**
   * Creates the link before changing the password, so that the old password still works if Vault refuses to create the
   * link.
   */
  async #invite(settings: JsonRecord, accessor: string | undefined): Promise<void> {
    const { client, signal } = this.#at
    const password = randomPassword()
    this.wrapped = await wrapData(
      client,
      sensitive({ username: this.#user.name, password }),
      this.#validSeconds,
      signal,
    )
    if (accessor !== undefined) await this.#unlock(accessor)
    await writeUser(client, this.#user, sensitive({ ...settings, password }), signal)
  }

  /** A lockout outlasts both a new password and the user's removal, and would waste the link. */
  async #unlock(accessor: string): Promise<void> {
    const { client, observer, signal } = this.#at
    const { name } = this.#user
    if ((await unlessDenied(() => unlockUser(client, accessor, name, signal))) !== 'hidden') return
    const locked = await unlessDenied(() => listLockedOut(client, accessor, signal))
    if (locked === 'hidden' || !locked.includes(name)) return
    warn(
      observer,
      `Vault lists ${name} as locked out, and this token may not unlock users: using the link during the lockout wastes it`,
      `wait until the lockout ends (15 minutes by default), or ask an administrator to run \`vault write -f sys/locked-users/${accessor}/unlock/${name}\``,
    )
  }

  /**
   * Returns a step that revokes the person's sessions both before and after `write`. The first revocation prevents an
   * existing session from changing the password back. The second ends any session that started in between.
   */
  async #endingSessions(says: readonly string[], write: () => Promise<void>): Promise<AccessStep> {
    const { client, observer, signal } = this.#at
    const { mount, name } = this.#user
    if (says.length > 0 && (await readOwnName(this.#at))(name))
      throw new CommandError(
        'revocation-of-self',
        `you are logged in as ${name}, so this change would lock you out before it completes`,
        {
          hint: 'ask another administrator, or log in with the `operator` role',
        },
      )
    const end = () => unlessDenied(() => revokeLogins(client, this.#user, signal))
    return {
      says: says.length === 0 ? [] : [...says, `revoke the sessions of ${name}`],
      take: async () => {
        await end()
        await write()
        this.sessions = (await end()) === 'hidden' ? 'left' : 'ended'
        if (this.sessions === 'ended') return
        warn(
          observer,
          `this token may not revoke the sessions of ${name}: existing sessions keep their roles for up to ${SESSION.token_max_ttl / 3600} hours after login`,
          `ask an administrator to run \`vault lease revoke -prefix auth/${mount}/login\`, which logs out all of the hub's users`,
          'people-sessions-left',
        )
      },
    }
  }
}
