/**
 * The checks of what each role can and cannot reach in Vault, as data (pure), and the one function that makes a check.
 *
 * Only reading and listing are checked: a write that is wrongly allowed would change something.
 */
import {
  type CustomMetadata,
  type DeclaredEntry,
  foldersAsked,
  type Hub,
  type HubAccess,
  hubOfProject,
  type HubRole,
  isBroughtIn,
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
import { catalogPath } from '../../hub/catalog-format.ts'
import { encodePath, readSecret, type SecretData, type VaultClient, VaultError } from '../../vault/index.ts'
import type { IsolationFinding } from './findings.ts'
import { deniedHint, missingHint } from './hints.ts'
import type { OnRead } from './lookup.ts'

/**
 * A name that nobody declares. Vault must answer it with a 404. After a 403 Airflow's backend raises an error instead,
 * and Airflow does not get secrets that it would find elsewhere.
 */
export const NO_SUCH = 'plenum-verify-no-such-entry'

export interface Check {
  readonly role: HubRole
  readonly subject: IsolationFinding['subject']
  readonly expected: Exclude<IsolationFinding['expected'], 'login'>
  readonly method: 'GET' | 'LIST'
  /** With the mount and `data/` or `metadata/`. */
  readonly path: string
  /** The service secret that should be found. */
  readonly secret: { readonly mount: string; readonly entry: DeclaredEntry } | undefined
  /** The path is in the role's own folder, where its team may keep an entry that only has the same id as another's. */
  readonly own?: { readonly mount: string; readonly path: string }
}

/**
 * The checks of each role. A role's first check also logs it in. With `only`, they are those that concern this project:
 * its roles, and whether a role that all tasks share is kept out of its secrets.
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
    else if (purpose.kind === 'team-ci' && only === undefined)
      checks.set(role, pipelineChecks(hub, role, purpose.project))
  }
  return checks
}

function readerChecks(hub: Hub, role: HubRole): Check[] {
  const { mount } = hub.vault
  const check = checkOf(role)
  return [
    ...OBJECT_KINDS.flatMap((kind) => foldersAsked(hub, role.purpose, kind)).flatMap((prefix) => [
      check('miss', 'GET', `${mount}/data/${prefix}/${NO_SUCH}`),
      check('refused', 'LIST', `${mount}/metadata/${prefix}`),
      check('refused', 'GET', `${mount}/metadata/${prefix}/${NO_SUCH}`),
    ]),
    ...hub.projects.map(({ name }) => check('refused', 'GET', `${mount}/data/${projectFolder(hub, name)}/${NO_SUCH}`)),
  ]
}

/** The role is kept out of the folders of others, and finds their objects neither there nor in the folders it asks. */
function isolationChecks(hub: Hub, role: HubRole): Check[] {
  const { purpose } = role
  const get = (expected: Check['expected'], path: string): Check =>
    checkOf(role)(expected, 'GET', `${hub.vault.mount}/data/${path}`)
  const open = 'project' in purpose ? [SHARED, vaultNameOf(hub, purpose.project)] : [SHARED]
  const foreign = hub.entries.filter((entry) => entry.kind !== 'secret' && !isMeantFor(purpose, entry))
  return [
    ...foldersBut(hub, open).map((folder) => get('refused', `${folder}/${NO_SUCH}`)),
    ...sampleOf(foreign).flatMap(({ kind, id, path }) => [
      get('refused', path),
      ...(kind === 'secret' ? [] : foldersAsked(hub, purpose, kind)).map((folder, index): Check => {
        const own = { mount: hub.vault.mount, path: `${folder}/${id}` }
        return { ...get('gone', own.path), ...(purpose.kind === 'team' && index === 0 ? { own } : {}) }
      }),
    ]),
  ]
}

/** A pipeline may see whether the role that read for all teams still has its policy, so that is checked here too. */
function pipelineChecks(hub: Hub, role: HubRole, project: string): Check[] {
  const check = checkOf(role)
  const secrets = hub.projects.flatMap(({ name }) => (name === project ? [] : projectFolder(hub, name)))
  return [
    check('gone', 'GET', `sys/policies/acl/${layoutPolicies(hub)[0]}`),
    ...[...foldersBut(hub, [vaultNameOf(hub, project)]), ...secrets].map((folder) =>
      check('refused', 'GET', `${hub.vault.mount}/data/${folder}/${NO_SUCH}`),
    ),
  ]
}

/** The common folders, and those of all teams but these. */
function foldersBut(hub: Hub, teams: readonly string[]): string[] {
  const others = [undefined, ...teamFolders(hub).filter((team) => !teams.includes(team))]
  return others.flatMap((team) => OBJECT_KINDS.map((kind) => objectFolder(hub.vault, kind, team)))
}

/** How many objects of others a role tries. All of them would be 1.5 million requests for 50 teams with 200 objects each. */
const MAX_FOREIGN = 200

function sampleOf(entries: readonly DeclaredEntry[]): DeclaredEntry[] {
  const step = Math.ceil(entries.length / MAX_FOREIGN)
  return entries.filter((_, index) => index % step === 0)
}

function projectChecks(hub: Hub, role: HubRole, project: string): Check[] {
  const { mount, connections, variables, projects } = hub.vault
  const check = checkOf(role)
  const own = hub.entries.filter((entry) => entry.kind === 'secret' && entry.project === project)
  const others = hub.projects.filter(({ name }) => name !== project)
  return [
    ...[connections, variables].map((prefix) => check('refused', 'GET', `${mount}/data/${prefix}/${NO_SUCH}`)),
    check('refused', 'LIST', `${mount}/metadata/${projects}`),
    ...others.map(({ name }) => check('refused', 'GET', `${mount}/data/${projectFolder(hub, name)}/${NO_SUCH}`)),
    ...own.map((entry) => check('found', 'GET', `${mount}/data/${entry.path}`, { mount, entry })),
  ]
}

function pageChecks(hub: Hub, role: HubRole): Check[] {
  const { mount, connections, variables } = hub.vault
  const check = checkOf(role)
  const withValues = [
    ...foldersBut(hub, []).map((folder) => `${folder}/${NO_SUCH}`),
    ...hub.projects.flatMap(({ name, vaultName = name }) => [
      `${projectFolder(hub, name)}/${NO_SUCH}`,
      catalogPath(hub.name, vaultName),
    ]),
  ]
  return [
    ...[connections, variables].map((folder) => check('miss', 'LIST', `${mount}/metadata/${folder}`)),
    ...withValues.map((path) => check('refused', 'GET', `${mount}/data/${path}`)),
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

/** @throws {VaultError} when the role cannot log in, and whatever the signal's reason is. */
export async function tryCheck(
  client: VaultClient,
  check: Check,
  loginPath: string,
  signal?: AbortSignal,
  onFound?: (entry: DeclaredEntry, data: SecretData) => void,
  onRead?: OnRead,
): Promise<IsolationFinding> {
  const { role, subject, expected, method, path } = check
  const answer = await answerTo(client, check, loginPath, signal, onRead)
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
      const read = await readSecret(client, secret.mount, secret.entry.path, { signal })
      onRead?.(secret.entry.path, read)
      return read.kind === 'found' ? { kind: 'found', data: read.data } : { kind: 'absent' }
    }
    if (own !== undefined) {
      const read = await readSecret(client, own.mount, own.path, { signal })
      return { kind: read.kind === 'found' && isPlacedByApply(read.customMetadata) ? 'found' : 'absent' }
    }
    const { status } = await client.request(method, encodePath(path), { signal })
    return { kind: status === 404 ? 'absent' : 'found' }
  } catch (error) {
    if (!(error instanceof VaultError) || error.path === loginPath) throw error
    return error.code === 'vault-denied' ? { kind: 'denied' } : { kind: 'failed', text: error.message }
  }
}

/** A copy, or an original that was declared and has not moved to its new owner. */
function isPlacedByApply(marks: CustomMetadata): boolean {
  return isMarked(marks) && !isBroughtIn(marks)
}

type Judge = (answer: Exclude<Answer, { kind: 'failed' }>, check: Check) => IsolationFinding['problem']

const PROBLEMS: Readonly<Record<Check['expected'], Judge>> = {
  found: (answer, { path, role, secret }) => {
    if (answer.kind === 'found') return undefined
    return answer.kind === 'denied'
      ? { text: `403 on ${path} as role ${role.name}`, hint: deniedHint(role.name) }
      : { text: `404 on ${path}`, hint: missingHint(secret?.entry.external === true) }
  },
  miss: (answer, { path, role }) => {
    if (answer.kind === 'absent' || answer.kind === 'found') return undefined
    if (role.purpose.kind === 'page')
      return { text: `403 on ${path} as role ${role.name}`, hint: deniedHint(role.name) }
    return {
      text: `403 and not 404 for what is not there (${path} as role ${role.name})`,
      hint: `Airflow then raises instead of looking further; ${deniedHint(role.name)}`,
    }
  },
  gone: (answer, { path, role }) => {
    if (answer.kind === 'denied') return { text: `403 on ${path} as role ${role.name}`, hint: deniedHint(role.name) }
    if (answer.kind === 'absent') return undefined
    return {
      text: `${path} is there, and opens to a team what is not shared with it`,
      hint: '`plenum apply` of the whole hub removes it, or says what is in the way',
    }
  },
  refused: (answer, { method, path, role }) => {
    if (answer.kind === 'denied') return undefined
    return {
      text: `${method} ${path} is allowed as role ${role.name}`,
      hint: `the role can do more than it needs: \`plenum plan\` shows what was changed in policy or role ${role.name}`,
    }
  },
}
