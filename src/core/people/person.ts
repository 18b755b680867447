/**
 * Gives, changes and takes the access of one person, who is a user of the hub's own userpass method. A removal also
 * covers the cluster's administrator of that name.
 *
 * Nobody else learns a password: the first one is random, and is sent only to Vault, which keeps it behind
 * the one-time link. A token keeps the policies of its login, so every change ends the person's sessions.
 */
import { CommandError, wrongCall } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { hasDenial, peopleMount, personPolicy, SESSION } from '../../hub/index.ts'
import {
  deletePolicy,
  deleteUser,
  enableAuth,
  type JsonRecord,
  lookupSelf,
  readAuthMounts,
  readPolicy,
  readUserPolicies,
  revokeLogins,
  type UserPlace,
  wrapData,
  type Wrapped,
  writePolicy,
  writeUser,
} from '../../vault/index.ts'
import { isMarkedPolicy, unlessDenied } from '../apply/index.ts'
import { liftHint } from '../credentials/revocation-guards.ts'
import { warn } from '../runtime/observer.ts'
import type { AccessStep } from '../runtime/steps.ts'
import { type Administrator, AS_ADMINISTRATOR, notChecked, readAdministrators } from './administrators.ts'
import { type LogRemoval, type PeopleVault, withLog } from './context.ts'
import { requireAdministrator } from './for-administrator.ts'
import {
  type AccessChange,
  changedMeanwhile,
  decidePolicies,
  describePolicies,
  nobodyNamed,
  notPlenums,
  policiesAfter,
} from './grants.ts'

/** `link` replaces a forgotten password. */
export type PersonChange = AccessChange | { readonly kind: 'link' }

/** Plans the removal of the administrator who has the person's name. `all` includes that one. */
export type AdministratorSteps = (all: readonly Administrator[], name: string) => Promise<AccessStep[]>

export interface PersonSettings {
  readonly isConfined: boolean
  /** The web UI of the environment, such as `https://plenum.example.com/ui/prod`. */
  readonly page: string
  /** How long a link is valid. Default: a day. */
  readonly validMs?: number | undefined
  readonly log: LogRemoval
  readonly administratorSteps: AdministratorSteps
}

export interface PersonOutcome {
  /** Whoever opens it first sets the person's password. `expiresAt` is in Unix ms. */
  readonly link:
    | { readonly url: Sensitive<string>; readonly expiresAt: number; readonly vaultAddress: string }
    | undefined
  /** `left`: the token may not revoke them, and a warning has said how long they last. */
  readonly sessions: 'ended' | 'left' | undefined
}

export interface PersonPlan {
  readonly steps: readonly AccessStep[]
  /** Whether the steps end in a link. */
  readonly invites: boolean
  /** Valid once all steps are taken. */
  outcome(): PersonOutcome
}

const DAY_MS = 86_400_000

/** Changes nobody's access. `name` is from `loginName`. @throws {CommandError | VaultError} */
export async function planPerson(
  at: PeopleVault,
  name: string,
  change: PersonChange,
  { isConfined, page, validMs = DAY_MS, log, administratorSteps }: PersonSettings,
): Promise<PersonPlan> {
  if (isConfined) await requireAdministrator(at, name, change)
  const person = new PersonSteps(at, name, Math.ceil(validMs / 1000))
  const logRemoval = () => log({ kind: 'removed-person', name })
  const steps = await person.decide(change, administratorSteps).catch(async (error: unknown) => {
    // After the restore of an old backup, a later one may still have this person.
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
      const url = wrapped.token.map((token) => `${page}/welcome#wrap=${encodeURIComponent(token)}`)
      return { sessions, link: { url, expiresAt: wrapped.expiresAt, vaultAddress: at.client.address } }
    },
  }
}

/** The steps of a removal that is in the revocation log already. @throws {CommandError | VaultError} */
export function planLoggedRemoval(
  at: PeopleVault,
  name: string,
  administratorSteps: AdministratorSteps,
): Promise<AccessStep[]> {
  return new PersonSteps(at, loginName(name), 0).decide({ kind: 'remove' }, administratorSteps)
}

/** The result tells whether the token is a session of a person, or the child of one that `plenum ui` made. */
export async function readOwnName({ hub, client, signal }: PeopleVault): Promise<(name: string) => boolean> {
  const own = await unlessDenied(() => lookupSelf(client, signal))
  const mount = peopleMount(hub)
  // Vault puts `token-` before the display name of a child, and keeps only these characters.
  const ofChild = (name: string): string => `token-${mount}-${name}`.replaceAll(/[^a-z0-9-]/g, '-')
  return (name) =>
    own !== 'hidden' &&
    (own.path.toLowerCase() === `auth/${mount}/login/${name}` || own.displayName.toLowerCase() === ofChild(name))
}

/** A password that nobody knows. */
function randomPassword(): string {
  const base64 = btoa(String.fromCodePoint(...crypto.getRandomValues(new Uint8Array(32))))
  return base64.replaceAll('+', '-').replaceAll('/', '_').replace('=', '')
}

/** The name as Vault keeps it. @throws {CommandError} */
export function loginName(name: string): string {
  if (/^[A-Za-z0-9](?:[\w.-]{0,62}[A-Za-z0-9])?$/.test(name)) return name.toLowerCase()
  throw wrongCall(
    `${JSON.stringify(name)} cannot be the name of a person in Vault`,
    'use up to 64 letters and digits, with . _ - between them; of an e-mail address take the part before the @',
  )
}

export function passwordSignInStep({ hub, client, signal }: PeopleVault): AccessStep {
  const mount = peopleMount(hub)
  return {
    says: [`enable sign-in by password at auth/${mount}`],
    take: () => enableAuth(client, mount, { type: 'userpass', description: `people of hub ${hub.name}` }, signal),
  }
}

/** The steps for one person, and what came of them once they are taken. */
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

  async decide(change: PersonChange, administratorSteps: AdministratorSteps): Promise<AccessStep[]> {
    const { hub, client, observer, signal } = this.#at
    const { mount, name } = this.#user
    const method = (await readAuthMounts(client, signal)).get(`${mount}/`)
    if (method !== undefined && method.type !== 'userpass') throw notPlenums(`the auth method ${mount}`)
    const present = method === undefined ? undefined : await readUserPolicies(client, this.#user, signal)
    const own = personPolicy(hub, name)
    const ownText = await readPolicy(client, own.name, signal)
    const hasOwn = ownText !== undefined && isMarkedPolicy(hub, ownText)
    const administrators = await readAdministrators(this.#at)
    const isAdministrator = administrators !== 'hidden' && administrators.some((one) => one.name === name)
    const isKnown = present !== undefined || (hasOwn && change.kind === 'remove')
    if (administrators === 'hidden' && !isKnown && change.kind !== 'add')
      throw new CommandError('people-needs-administrator', notChecked(name), {
        hint: `the hub has no person of this name; ${AS_ADMINISTRATOR}`,
      })
    if (administrators === 'hidden' && (change.kind === 'remove' || change.kind === 'change'))
      warn(observer, notChecked(name), AS_ADMINISTRATOR, 'people-needs-administrator')
    if (change.kind === 'remove') {
      if (!isKnown && !isAdministrator) throw nobodyNamed(name)
      const taken = describePolicies(hub, name, { given: [], taken: (present ?? []).filter((one) => one !== own.name) })
      const isPerson = present !== undefined || (method !== undefined && !isAdministrator)
      const says = isPerson ? [...taken, `remove the user ${name}`] : []
      return [
        ...(isAdministrator ? await administratorSteps(administrators, name) : []),
        await this.#endingSessions(says, () => deleteUser(client, this.#user, signal)),
        { says: hasOwn ? [`remove policy ${own.name}`] : [], take: () => deletePolicy(client, own.name, signal) },
      ]
    }
    if (hasDenial(ownText))
      throw new CommandError('revocation-in-force', `${name} is revoked`, { hint: liftHint(`person:${name}`) })
    if (present === undefined && change.kind !== 'add')
      throw isAdministrator
        ? wrongCall(
            `${name} is an administrator, and has no user among the hub's people`,
            `\`plenum people remove ${name}\` removes an administrator, and \`plenum cluster harden --admin ${name}\` adds one`,
          )
        : nobodyNamed(name)
    if (isAdministrator && administrators.some((one) => one.name === name && one.canSignIn))
      warn(observer, `${name} is also an administrator, and keeps access to everything`)
    if (ownText !== undefined && !hasOwn) throw notPlenums(`policy ${own.name}`)
    return [
      ...(method === undefined ? [passwordSignInStep(this.#at)] : []),
      {
        says: ownText?.trim() === own.text.trim() ? [] : [`let ${name} set their own password (policy ${own.name})`],
        take: () => writePolicy(client, own.name, own.text, signal),
      },
      await this.#userStep(change, present, own.name),
    ]
  }

  async #userStep(change: PersonChange, present: readonly string[] | undefined, own: string): Promise<AccessStep> {
    const { hub, client, signal } = this.#at
    const { name } = this.#user
    const policies =
      change.kind === 'link' ? { given: [], taken: [] } : await decidePolicies(this.#at, present ?? [], change)
    const rights = describePolicies(hub, name, policies)
    // Vault has no check-and-set for users, and the question may have been open for long.
    const settings = async (): Promise<JsonRecord> => {
      const now = await readUserPolicies(client, this.#user, signal)
      if (now?.join() !== present?.join()) throw changedMeanwhile(name)
      return { ...SESSION, token_policies: policiesAfter([own, ...(now ?? [])], policies) }
    }
    const invite = async (): Promise<void> => this.#invite(await settings())
    this.invites = present === undefined || change.kind === 'link'
    if (present === undefined) return { says: [`add the user ${name}, with a one-time link`, ...rights], take: invite }
    if (change.kind === 'link')
      return this.#endingSessions([`replace the password of ${name}, and any earlier link, by a one-time link`], invite)
    return this.#endingSessions(rights, async () => writeUser(client, this.#user, sensitive(await settings()), signal))
  }

  /** The link is made first: if Vault refuses it, the old password still works. */
  async #invite(settings: JsonRecord): Promise<void> {
    const { client, signal } = this.#at
    const password = randomPassword()
    this.wrapped = await wrapData(
      client,
      sensitive({ username: this.#user.name, password }),
      this.#validSeconds,
      signal,
    )
    await writeUser(client, this.#user, sensitive({ ...settings, password }), signal)
  }

  /** Sessions end before the write, because one could set the password back, and after it, for a login in between. */
  async #endingSessions(says: readonly string[], write: () => Promise<void>): Promise<AccessStep> {
    const { client, observer, signal } = this.#at
    const { mount, name } = this.#user
    if (says.length > 0 && (await readOwnName(this.#at))(name))
      throw new CommandError('revocation-of-self', `you are signed in as ${name}, and would be locked out halfway`, {
        hint: 'ask another administrator, or sign in with the `operator` role',
      })
    const end = () => unlessDenied(() => revokeLogins(client, this.#user, signal))
    return {
      says: says.length === 0 ? [] : [...says, `end the sessions of ${name}`],
      take: async () => {
        await end()
        await write()
        this.sessions = (await end()) === 'hidden' ? 'left' : 'ended'
        if (this.sessions === 'ended') return
        warn(
          observer,
          `this token may not end the sessions of ${name}: each keeps its roles until ${SESSION.token_max_ttl / 3600} hours after its sign-in at most`,
          `an administrator ends them with \`vault lease revoke -prefix auth/${mount}/login\`, which signs out all of the hub's people`,
          'people-sessions-left',
        )
      },
    }
  }
}
