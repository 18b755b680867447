/**
 * Defines checks of what each role can and cannot access in Vault. The checks are plain data, and `tryCheck` runs one
 * of them.
 * Only reads and lists are checked, because a write that is wrongly allowed would change data.
 */
import {
  type CustomMetadata,
  type DeclaredEntry,
  lookupFoldersOf,
  type Hub,
  type HubAccess,
  hubOfProject,
  type HubRole,
  isImportedOrSynced,
  isMarked,
  isMeantFor,
  isReader,
  layoutPolicies,
  OBJECT_KINDS,
  objectFolder,
  projectFolder,
  projectOfRole,
  SHARED,
  teamFolders,
  vaultNameOf,
} from '../../hub/index.ts'
import { catalogPath } from '../../hub/formats/catalog-format.ts'
import { encodePath, readSecret, type SecretData, type VaultClient, VaultError } from '../../vault/index.ts'
import type { IsolationFinding } from './findings.ts'
import { deniedHint, missingHint } from './hints.ts'
import type { OnRead } from './lookup.ts'
import type { StandIn } from './stand-in.ts'
import { entriesOfProject } from '../../hub/entry-groups.ts'
import { addHint } from '../../hub/external.ts'
import { CHECK } from '../audit-log/record.ts'
import { isAdmin } from '../../hub/rotation-admins.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * The name of an entry that never exists, used to check that Vault returns 404 for missing entries. On a 403, Airflow's
 * backend raises an error, and Airflow misses the secrets in its other sources.
 */
export const NONEXISTENT_ENTRY = 'plenum-verify-no-such-entry'

export interface Check {
  readonly role: HubRole
  readonly subject: IsolationFinding['subject']
  readonly expected: Exclude<IsolationFinding['expected'], 'login'>
  readonly method: 'GET' | 'LIST'
  /** The request path, including the mount and `data/` or `metadata/`. */
  readonly path: string
  /** The service secret that should be found. */
  readonly secret: { readonly mount: string; readonly entry: DeclaredEntry } | undefined
  /**
   * Set if a team's role is reading from that team's own folder. An entry found there is not necessarily a leak,
   * because two teams can have unrelated entries with the same ID.
   */
  readonly own?: { readonly mount: string; readonly path: string }
}

/**
 * Returns the checks for each role. The role logs in during its first check.
 *
 * If `only` names a project, the result covers that project's roles and the `airflow` role. All tasks share the
 * `airflow` role, so it must be unable to read the project's service secrets.
 */
export function checksOf(hub: Hub, access: HubAccess, only?: string): ReadonlyMap<HubRole, readonly Check[]> {
  const checks = new Map<HubRole, readonly Check[]>()
  for (const role of access.roles) {
    const { purpose } = role
    if (purpose.kind === 'airflow')
      checks.set(role, readerChecks(only === undefined ? hub : hubOfProject(hub, only), role))
    else if (only !== undefined && projectOfRole(role) !== only) continue
    else if (isReader(purpose)) checks.set(role, [...readerChecks(hub, role), ...isolationChecks(hub, role)])
    else if (purpose.kind === 'project') checks.set(role, projectChecks(hub, role, purpose.project))
    else if (purpose.kind === 'page') checks.set(role, pageChecks(hub, role))
    else if (purpose.kind === 'writer') checks.set(role, writerChecks(hub, role, purpose.hasVariables === true))
    else if (purpose.kind === 'team-ci' && only === undefined)
      checks.set(role, pipelineChecks(hub, role, purpose.project))
  }
  return checks
}

function readerChecks(hub: Hub, role: HubRole): Check[] {
  const { mount } = hub.vault
  const check = checkOf(role)
  return [
    ...OBJECT_KINDS.flatMap((kind) => lookupFoldersOf(hub, role.purpose, kind)).flatMap((prefix) => [
      check('miss', 'GET', `${mount}/data/${prefix}/${NONEXISTENT_ENTRY}`),
      check('refused', 'LIST', `${mount}/metadata/${prefix}`),
      check('refused', 'GET', `${mount}/metadata/${prefix}/${NONEXISTENT_ENTRY}`),
    ]),
    ...hub.projects.map(({ name }) =>
      check('refused', 'GET', `${mount}/data/${projectFolder(hub, name)}/${NONEXISTENT_ENTRY}`),
    ),
  ]
}

/**
 * Returns the team isolation checks for a role. The role must be unable to read other teams' folders. The folders that
 * the role searches must not contain other teams' entries.
 */
function isolationChecks(hub: Hub, role: HubRole): Check[] {
  const { purpose } = role
  const get = (expected: Check['expected'], path: string): Check =>
    checkOf(role)(expected, 'GET', `${hub.vault.mount}/data/${path}`)
  const open = 'project' in purpose ? [SHARED, vaultNameOf(hub, purpose.project)] : [SHARED]
  const foreign = hub.entries.filter((entry) => entry.kind !== 'secret' && !isMeantFor(purpose, entry))
  return [
    ...foldersExcept(hub, open).map((folder) => get('refused', `${folder}/${NONEXISTENT_ENTRY}`)),
    ...sampleOf(foreign).flatMap(({ kind, id, path }) => [
      get('refused', path),
      ...(kind === 'secret' ? [] : lookupFoldersOf(hub, purpose, kind)).map((folder, index): Check => {
        const own = { mount: hub.vault.mount, path: `${folder}/${id}` }
        return { ...get('gone', own.path), ...(purpose.kind === 'team' && index === 0 ? { own } : {}) }
      }),
    ]),
  ]
}

/**
 * Returns the checks for a team's pipeline role. One check confirms that the legacy policy, which all teams used to
 * share, has been deleted. The pipeline role runs this check because it has permission to read that policy.
 */
function pipelineChecks(hub: Hub, role: HubRole, project: string): Check[] {
  const check = checkOf(role)
  const secrets = hub.projects.flatMap(({ name }) => (name === project ? [] : projectFolder(hub, name)))
  return [
    check('gone', 'GET', `sys/policies/acl/${layoutPolicies(hub)[0]}`),
    ...[...foldersExcept(hub, [vaultNameOf(hub, project)]), ...secrets].map((folder) =>
      check('refused', 'GET', `${hub.vault.mount}/data/${folder}/${NONEXISTENT_ENTRY}`),
    ),
  ]
}

/** Returns the common folders and the folders of all teams except `teams`. */
function foldersExcept(hub: Hub, teams: readonly string[]): string[] {
  const others = [undefined, ...teamFolders(hub).filter((team) => !teams.includes(team))]
  return others.flatMap((team) => OBJECT_KINDS.map((kind) => objectFolder(hub.vault, kind, team)))
}

/**
 * The maximum number of other teams' entries to test per role. Testing all of them would take 1.5 million requests for
 * 50 teams with 200 entries each.
 */
const MAX_FOREIGN = 200

function sampleOf(entries: readonly DeclaredEntry[]): DeclaredEntry[] {
  const step = Math.ceil(entries.length / MAX_FOREIGN)
  return entries.filter((_, index) => index % step === 0)
}

function projectChecks(hub: Hub, role: HubRole, project: string): Check[] {
  const { mount, connections, variables, projects } = hub.vault
  const check = checkOf(role)
  const own = entriesOfProject(hub.entries, project).filter(({ kind }) => kind === 'secret')
  const others = hub.projects.filter(({ name }) => name !== project)
  return [
    ...[connections, variables].map((prefix) =>
      check('refused', 'GET', `${mount}/data/${prefix}/${NONEXISTENT_ENTRY}`),
    ),
    check('refused', 'LIST', `${mount}/metadata/${projects}`),
    ...others.map(({ name }) =>
      check('refused', 'GET', `${mount}/data/${projectFolder(hub, name)}/${NONEXISTENT_ENTRY}`),
    ),
    ...own.map((entry) =>
      isAdmin(hub, entry)
        ? check('refused', 'GET', `${mount}/data/${entry.path}`)
        : check('found', 'GET', `${mount}/data/${entry.path}`, { mount, entry }),
    ),
  ]
}

function pageChecks(hub: Hub, role: HubRole): Check[] {
  const { mount, connections, variables } = hub.vault
  const check = checkOf(role)
  const withValues = [
    ...foldersExcept(hub, []).map((folder) => `${folder}/${NONEXISTENT_ENTRY}`),
    ...hub.projects.flatMap(({ name, vaultName = name }) => [
      `${projectFolder(hub, name)}/${NONEXISTENT_ENTRY}`,
      catalogPath(hub.name, vaultName),
    ]),
  ]
  return [
    ...[connections, variables].map((folder) => check('miss', 'LIST', `${mount}/metadata/${folder}`)),
    ...withValues.map((path) => check('refused', 'GET', `${mount}/data/${path}`)),
  ]
}

function writerChecks(hub: Hub, role: HubRole, hasVariables: boolean): Check[] {
  const { mount, connections, variables } = hub.vault
  const check = checkOf(role)
  const own = hasVariables ? [connections, variables] : [connections]
  const others = [...(hasVariables ? [] : [variables]), ...hub.projects.map(({ name }) => projectFolder(hub, name))]
  return [
    ...own.flatMap((folder) =>
      ['data', 'metadata'].map((api) => check('miss', 'GET', `${mount}/${api}/${folder}/${NONEXISTENT_ENTRY}`)),
    ),
    ...others.map((folder) => check('refused', 'GET', `${mount}/data/${folder}/${NONEXISTENT_ENTRY}`)),
  ]
}

function checkOf(role: HubRole) {
  return (expected: Check['expected'], method: Check['method'], path: string, secret?: Check['secret']): Check => ({
    role,
    subject: role.purpose,
    expected,
    method,
    path,
    secret,
  })
}

/** Runs one check. Throws the signal's reason if aborted. @throws {VaultError} if the role cannot log in. */
export async function tryCheck(
  client: VaultClient,
  check: Check,
  loginPath: string,
  signal?: AbortSignal,
  onFound?: OnFound,
  onRead?: OnRead,
): Promise<IsolationFinding> {
  return findingOf(check, await answerTo(client, check, loginPath, signal, onRead), onFound)
}

/** Runs one check without the role's login. Returns undefined if the user's token cannot tell the result. */
export async function simulateCheck(
  { client, allows, isComplete }: StandIn,
  check: Check,
  loginPath: string,
  signal?: AbortSignal,
  onFound?: OnFound,
  onRead?: OnRead,
): Promise<IsolationFinding | undefined> {
  if (check.expected === 'refused' && !isComplete) return undefined
  const isAllowed = check.method === 'LIST' ? allows?.('list', `${check.path}/`) : allows?.('read', check.path)
  if (isAllowed === false) return findingOf(check, { kind: 'denied' })
  if (check.expected === 'miss' || check.expected === 'refused')
    return isAllowed && findingOf(check, { kind: 'absent' })
  const answer = await answerTo(client, check, loginPath, signal, onRead)
  return answer.kind === 'denied' ? undefined : findingOf(check, answer, onFound)
}

type OnFound = (entry: DeclaredEntry, data: SecretData) => void

function findingOf(check: Check, answer: Answer, onFound?: OnFound): IsolationFinding {
  const { role, subject, expected, method, path } = check
  if (answer.kind === 'found' && answer.data !== undefined && check.secret !== undefined)
    onFound?.(check.secret.entry, answer.data)
  const problem = answer.kind === 'failed' ? { text: answer.text, hint: undefined } : PROBLEMS[expected](answer, check)
  return { role: role.name, subject, expected, request: `${method} ${path}`, problem }
}

type Answer =
  | { readonly kind: 'found' | 'absent' | 'denied'; readonly data?: SecretData }
  | { readonly kind: 'failed'; readonly text: string }

async function answerTo(
  client: VaultClient,
  { method, path, secret, own }: Check,
  loginPath: string,
  signal: AbortSignal | undefined,
  onRead: OnRead | undefined,
): Promise<Answer> {
  try {
    if (secret !== undefined) {
      const read = await readSecret(client, secret.mount, secret.entry.path, { mark: CHECK, signal })
      onRead?.(secret.entry.path, read)
      return read.kind === 'found' ? { kind: 'found', data: read.data } : { kind: 'absent' }
    }
    if (own !== undefined) {
      const read = await readSecret(client, own.mount, own.path, { mark: CHECK, signal })
      return { kind: read.kind === 'found' && isPlacedByApply(read.customMetadata) ? 'found' : 'absent' }
    }
    const { status } = await client.request(method, encodePath(path), { signal })
    return { kind: status === 404 ? 'absent' : 'found' }
  } catch (error) {
    if (!(error instanceof VaultError) || error.path === loginPath) throw error
    return error.code === 'vault-denied' ? { kind: 'denied' } : { kind: 'failed', text: error.message }
  }
}

/**
 * Returns whether `plenum apply` wrote an entry that was found in another team's folder. If so, the entry is either a
 * copy of a shared entry, or is waiting to be moved to its new owner's folder.
 */
function isPlacedByApply(marks: CustomMetadata): boolean {
  return isMarked(marks) && !isImportedOrSynced(marks)
}

type ResponseCheck = (answer: Exclude<Answer, { kind: 'failed' }>, check: Check) => IsolationFinding['problem']

const PROBLEMS: Readonly<Record<Check['expected'], ResponseCheck>> = {
  found: (answer, { path, role, secret }) => {
    if (answer.kind === 'found') return undefined
    return answer.kind === 'denied'
      ? { text: `403 on ${path} as role ${role.name}`, hint: deniedHint(role.name) }
      : {
          text: `404 on ${path}`,
          hint: (secret && addHint(secret.entry)) ?? missingHint(secret?.entry.external === true),
        }
  },
  miss: (answer, { path, role }) => {
    if (answer.kind === 'absent' || answer.kind === 'found') return undefined
    if (!isReader(role.purpose)) return { text: `403 on ${path} as role ${role.name}`, hint: deniedHint(role.name) }
    return {
      text: `Vault returned 403 instead of 404 for a missing entry (${path} as role ${role.name})`,
      hint: `a 403 makes Airflow raise an error instead of trying its other sources; ${deniedHint(role.name)}`,
    }
  },
  gone: (answer, { path, role }) => {
    if (answer.kind === 'denied') return { text: `403 on ${path} as role ${role.name}`, hint: deniedHint(role.name) }
    if (answer.kind === 'absent') return undefined
    return {
      text: `${path} exists and lets a team access entries that are not shared with that team`,
      hint: `run ${plenum('apply')} for the whole hub to remove it, or to see why it cannot be removed`,
    }
  },
  refused: (answer, { method, path, role }) => {
    if (answer.kind === 'denied') return undefined
    return {
      text: `role ${role.name} is unexpectedly allowed to ${method} ${path}`,
      hint: `the role has more permissions than it needs: run ${plenum('plan')} to see what changed in role ${role.name} or its policy`,
    }
  },
}
