/** Determines what a revocation must deny, whose credentials it revokes, and which entries were exposed. Read-only. */
import { unlessDenied } from '../../core/apply/index.ts'
import { policiesOfRole } from '../../core/apply/read-access.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  accessOf,
  ADMINISTRATORS,
  folderOfPolicy,
  isConfined,
  isMarkedFor,
  isReader,
  layoutPolicies,
  objectPath,
  peopleMount,
} from '../../hub/index.ts'
import {
  capabilitiesSelf,
  lookupSelf,
  readPolicy,
  readRole,
  readSecretVersions,
  readUserPolicies,
} from '../../vault/index.ts'
import { copiersOf, type Entry, titleOf } from '../../core/entries/entry.ts'
import { stateOf } from '../../vault/kv2-history.ts'
import type { Session } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { AccessStep } from '../../core/runtime/steps.ts'
import { asAdministrator, notChecked, readAdministrators } from '../../core/people/administrators.ts'
import { uncheckedUsersGap } from '../../core/people/external.ts'
import { checkExternalUser } from '../../core/people/external-user.ts'
import { planLinkRemoval, planAdministratorRevocation } from '../people/index.ts'
import { permissionsIn, type PolicyPermissions } from '../../core/access/unrevoked.ts'
import { type PersonEnding, planPersonEnding } from '../../core/incidents/end-person.ts'
import { dataPaths } from '../../core/incidents/reach.ts'
import { blocksOf, type Policies, readHubPolicies } from './policies.ts'
import {
  externalUsersCalled,
  findSubject,
  isUnreadable,
  isUser,
  labelOf,
  type Login,
  loginsOf,
  type Subject,
} from './subject.ts'
import { servedNamespace } from '../../core/runtime/ignored-namespace.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface PolicyDenial {
  readonly policy: string
  readonly patterns: readonly string[]
  /** The access that tokens with this policy lose. */
  readonly loses: 'everything' | readonly Entry[]
}

export interface Scope extends Pick<Subject, 'of'> {
  /** The hub's policies, as they were when the revocation was planned. */
  readonly policies: Policies
  /** Whether a Vault administrator must add the deny rules, because this token cannot write policies. */
  readonly needsAdministrator: boolean
  readonly denials: readonly PolicyDenial[]
  readonly logins: readonly Login[]
  /** The step that revokes an administrator's access. Undefined unless an administrator is being revoked. */
  readonly administrator: AccessStep | undefined
  /**
   * The step that invalidates unused invite links from the revoked person or role. Undefined if that person or role had
   * no permission to create links.
   */
  readonly links: AccessStep | undefined
  /** The step that ends a person's secret IDs. */
  readonly ending: PersonEnding | undefined
  readonly reach: readonly Entry[]
  /** The entries being revoked directly: the named entry, or the entries of the named project. */
  readonly owned: readonly Entry[]
  /** Like `owned`, but with no readable version. An apply could still recover their values. */
  readonly deleted: readonly Entry[]
  /** Warnings about access that may remain, each with a suggested action. */
  readonly gaps: readonly string[]
}

/** @throws {CommandError | VaultError} */
export async function readScope(session: Session, name: string, auditLogs?: readonly string[]): Promise<Scope> {
  const policies = await readHubPolicies(session)
  const administrators = await readAdministrators(session)
  const external = await externalUsersCalled(session, name)
  const { of, cut, owns } = await findSubject(session, policies, administrators, external, name)
  const all = loginsOf(session, policies, administrators, external.holders)
  const logins = all.filter(({ policy }) => cut.includes(policy))
  const admin = logins.find(({ kind }) => kind === 'administrator')
  const adminRevocation =
    admin && administrators !== 'hidden'
      ? await planAdministratorRevocation(session, administrators, admin.name, auditLogs)
      : undefined
  const gaps = [...(adminRevocation?.gaps ?? [])]
  if (administrators === 'hidden' && of.startsWith('person:')) gaps.push(`${notChecked(of)}; ${asAdministrator()}`)
  if (of.startsWith('person:')) {
    gaps.push(...uncheckedUsersGap(external))
    for (const user of external.holders) gaps.push(...(await checkExternalUser(session, user)))
  }
  const permissions = new Map<string, PolicyPermissions>()
  for (const policy of cut) permissions.set(policy, await combinedRightsOf(session, policy, logins, gaps))
  const could = (capability: 'read' | 'update', path: string) =>
    [...permissions.values()].some((one) => one.may(capability, path))
  const issuable = all.filter(
    (other) =>
      other.kind === 'approle' &&
      !logins.includes(other) &&
      could('update', `auth/${other.mount}/role/${other.name}/secret-id`),
  )
  // Skip this warning for a person, because the report lists the affected secret IDs instead.
  if (!logins.some(isUser))
    for (const other of issuable)
      gaps.push(
        `the revoked role was able to issue credentials for another role: consider running ${plenum(`revoke ${labelOf(session, other)}`)}`,
      )

  const [login] = logins
  const links =
    login !== undefined && could('update', `auth/${peopleMount(session.hub)}/users/any-name`)
      ? await planLinkRemoval(
          session,
          {
            kind: isUser(login) ? 'person' : 'role',
            name: login.name,
            namespace: await servedNamespace(session.endpoint),
          },
          auditLogs,
        )
      : undefined
  gaps.push(...(links?.gaps ?? []))

  // Include entries whose latest version is deleted, because their older versions can still be read.
  const inventory = await readInventory(session)
  const entries = inventory.filter(({ stored }) => stored?.versions.some((one) => stateOf(one) === 'kept'))
  const named = cut.length === 0 ? await withStoredPaths(session, policies, inventory.filter(owns)) : []
  const isOwned = (entry: Entry): boolean => owns(entry) || named.some(({ copies }) => copies?.includes(entry.path))
  const owned = entries.filter(isOwned)
  const couldRead = (entry: Entry): boolean => dataPaths(session, entry).some((path) => could('read', path))
  // The `operator` role cannot see administrators, so its revocation of this name left that login open.
  const isActiveAdministrator =
    administrators !== 'hidden' && administrators.some((one) => one.name === admin?.name && one.canSignIn)
  const ending = of.startsWith('person:')
    ? await planPersonEnding(session, {
        of,
        isAdministrator: admin !== undefined,
        couldIssue: issuable.length > 0,
        hadAccess:
          isActiveAdministrator || blocksOf(policies).every((one) => one.of !== of || one.safeAt === undefined),
        entries,
        couldRead,
        auditLogs,
      })
    : undefined
  if (cut.length === 0)
    for (const { entry } of owned.flatMap((one) => copiersOf(session.hub, one)))
      gaps.push(`${titleOf(entry)} gets a value from the revoked entry, so it must be revoked too`)
  const denials = [
    ...[...permissions].map(
      ([policy, { patterns }]): PolicyDenial => ({
        policy,
        patterns: [...patterns, 'auth/token/renew-self'],
        loses: 'everything',
      }),
    ),
    ...entryDenials(session, policies, cut, cut.length === 0 ? named : owned, gaps),
  ]
  await refuseOwnPolicy(session, denials)
  return {
    of,
    policies,
    needsAdministrator: await needsAdministrator(
      session,
      denials.map(({ policy }) => policy),
    ),
    denials,
    logins,
    administrator: adminRevocation,
    links,
    ending,
    reach: ending?.reach ?? entries.filter((entry) => isOwned(entry) || couldRead(entry)),
    owned,
    deleted: inventory.filter(
      (one) => owns(one) && one.stored?.versions.every((version) => stateOf(version) !== 'kept'),
    ),
    gaps,
  }
}

/**
 * Returns the combined permissions of `policy` and the other policies of the same users and roles. The other policies
 * matter because Vault applies the most specific rule, which could override a deny rule in `policy`.
 */
async function combinedRightsOf(
  session: Session,
  policy: string,
  logins: readonly Login[],
  gaps: string[],
): Promise<PolicyPermissions> {
  const { client, signal } = session
  const names = new Set([policy])
  for (const login of logins.filter((one) => one.policy === policy && !isUnreadable(session, one))) {
    const held = isUser(login)
      ? await readUserPolicies(client, login, signal)
      : policiesOfRole((await readRole(client, login.mount, login.name, signal)) ?? {})
    for (const name of held ?? []) if (name !== 'default') names.add(name)
    // An earlier `plenum revoke` may have removed the administrators' policy from this user. Include the policy anyway,
    // so that every run reports the same exposed entries.
    if (login.kind === 'administrator') names.add(ADMINISTRATORS.policy)
  }
  const texts = []
  for (const name of names) {
    const text = await unlessDenied(() => readPolicy(client, name, signal))
    if (text === 'hidden')
      gaps.push(
        `could not block the access granted by policy ${name}, because this token cannot read the policy: ask an administrator to run this command`,
      )
    else if (text !== undefined) texts.push(text)
  }
  return permissionsIn(texts)
}

/**
 * Searches Vault for other paths that hold an entry with the same id, and adds those paths to the entry's `copies`. The
 * local plenum.yaml may miss some paths, because it can differ from the version that was last applied.
 */
function withStoredPaths(
  { hub, client, mount, signal }: Session,
  policies: Policies,
  owned: readonly Entry[],
): Promise<Entry[]> {
  const folders = [undefined, ...[...policies.keys()].flatMap((name) => folderOfPolicy(hub, name) ?? [])]
  return mapBounded(owned, client.pace, async (entry) => {
    const { kind, id, path, copies = [], declared } = entry
    // Match only entries that Plenum manages. Unmanaged entries of different teams can have the same id and still be
    // unrelated.
    const isOurs = (stored: Entry['stored']): boolean =>
      declared !== undefined || isMarkedFor(stored?.customMetadata ?? {}, hub.name)
    if (kind === 'secret' || !isOurs(entry.stored)) return entry
    const others: string[] = []
    for (const other of folders.map((folder) => objectPath(hub.vault, kind, id, folder))) {
      if (other === path || copies.includes(other)) continue
      const stored = await unlessDenied(() => readSecretVersions(client, mount, other, signal))
      if (stored !== 'hidden' && isOurs(stored) && stored?.versions.some((one) => stateOf(one) === 'kept') === true)
        others.push(other)
    }
    return { ...entry, copies: [...copies, ...others] }
  })
}

/**
 * Returns the deny rules that stop Airflow and the services from reading the revoked entries. Roles that manage the
 * entries keep their access, so that they can replace the values.
 */
function entryDenials(
  session: Session,
  policies: Policies,
  cut: readonly string[],
  owned: readonly Entry[],
  gaps: string[],
): PolicyDenial[] {
  const isLiteral = ({ path }: Entry): boolean => !/\*|\{\{|\$\{|\/\+(?:\/|$)/.test(path)
  for (const entry of owned)
    if (!isLiteral(entry))
      gaps.push(
        `cannot block access to ${titleOf(entry)}, because no policy rule can match its path exactly: remove the entry instead`,
      )
  const { hub, target } = session
  const declared = accessOf(hub, target).roles.flatMap(({ name, purpose }) =>
    isReader(purpose) || purpose.kind === 'project' || purpose.kind === 'writer' ? name : [],
  )
  const stored = [...policies.keys()].filter(
    (name) => layoutPolicies(hub).includes(name) || folderOfPolicy(hub, name) !== undefined,
  )
  return [...new Set([...declared, ...stored])].flatMap((policy) => {
    const text = policies.get(policy)
    if (text === undefined || cut.includes(policy)) return []
    const permissions = permissionsIn([text])
    const open = (entry: Entry) => dataPaths(session, entry).filter((path) => permissions.may('read', path))
    const loses = owned.filter((entry) => isLiteral(entry) && open(entry).length > 0)
    return loses.length === 0 ? [] : { policy, patterns: loses.flatMap(open), loses }
  })
}

async function refuseOwnPolicy(session: Session, denials: readonly PolicyDenial[]): Promise<void> {
  const { policies: own } = await lookupSelf(session.client, session.signal)
  const held = denials.find(({ policy }) => own.includes(policy))
  if (held !== undefined)
    throw new CommandError(
      'revocation-of-self',
      `this revocation would lock you out, because your own token has policy ${held.policy}`,
      {
        hint: "run this command with an administrator's token in VAULT_TOKEN; see docs/operate/incidents.md for how to get one",
      },
    )
}

/**
 * Returns true if this token cannot write the policies, so a Vault administrator must write them.
 * @throws {CommandError} instead of returning true, unless the environment has `confined: true` in plenum.yaml
 */
export async function needsAdministrator(session: Session, policies: readonly string[]): Promise<boolean> {
  const [closed] = await notWritable(
    session,
    policies.map((policy) => `sys/policies/acl/${policy}`),
  )
  if (closed === undefined || isConfined(session.target)) return closed !== undefined
  throw new CommandError('revocation-denied', `this token is not allowed to write ${closed}`, {
    hint: "run this command as the hub's operator",
  })
}

export async function notWritable({ client, signal }: Session, paths: readonly string[]): Promise<string[]> {
  const permissions = await capabilitiesSelf(client, paths, signal)
  return paths.filter((path) => !permissions.get(path)?.some((right) => right === 'update' || right === 'root'))
}
