/** Finds an entry by name, first in plenum.yaml and then in the hub's folders in Vault. No values are read. */
import { checkConnectionId, checkVariableKey, nearestWord } from '../../airflow/index.ts'
import { listEnvVars, isEnvVarLike, splitEnvVarName, type ListedEnvVar, ENV_PREFIX } from '../../hub/env-var-name.ts'
import { enableKvMount, unlessDenied } from '../apply/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import {
  entryName,
  objectPath,
  optionKey,
  restoreHint,
  teamFolders,
  type DeclaredEntry,
  type Hub,
  vaultNameOf,
} from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { readMounts, readSecretVersions, type VaultClient } from '../../vault/index.ts'
import type { Job } from '../runtime/connect.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { PreviewOptions } from '../runtime/preview.ts'
import { withVault } from '../runtime/with-vault.ts'
import { declaredEntry, type Entry, isLive, type Kind, KINDS, titleOf, undeclaredEntry } from './entry.ts'
import { readInventory } from './inventory.ts'
import { denied, requireCurrentCheckout } from './refusals.ts'
import { visibleCopy } from './team-copies.ts'
import { entriesWithId, envVarsNamed, envVarName } from '../../hub/pages.ts'
import { addHint } from '../../hub/external.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { ENV_FOLDERS, envNameOf, isEnvVarEntry, isPointer } from '../../hub/env-var-entry.ts'

export interface EntryOptions extends OperationOptions {
  /** True if nothing will be written, so a stopped embedded server does not have to be started. Default: false. */
  readonly isDryRun?: boolean | undefined
  /** With `teams: apart`, several teams may use an ID. It then means the entry that this project's tasks get. */
  readonly team?: string | undefined
}

/** An open hub with a connection to its Vault. */
export interface Session extends OpenHub, EntryOptions {
  readonly endpoint: Endpoint
  readonly client: VaultClient
  readonly mount: string
}

/** Maps each session purpose to its value for the `needsStore` option. */
const NEEDS_STORE = { look: 'unless-new', change: 'always', add: undefined } as const

export function inSession<T>(
  hub: OpenHub,
  { observer, signal, isDryRun, team }: EntryOptions,
  purpose: keyof typeof NEEDS_STORE,
  work: (session: Session) => Promise<T>,
  as?: Job,
): Promise<T> {
  return withVault({
    as,
    hub,
    observer,
    signal,
    needsStore: NEEDS_STORE[purpose],
    readOnly: purpose === 'look' || isDryRun === true,
    // Airflow does not use this server, so pick any free port and leave the default port available.
    port: 0,
    prepare: (client) => ensureMount(client, hub.hub.vault.mount, signal),
    work: (endpoint, client) => work({ ...hub, observer, signal, team, endpoint, client, mount: hub.hub.vault.mount }),
  })
}

/**
 * Runs `work` in a session that can change entries (see `inSession`), and passes `preview` on to `work`. If `preview`
 * is set and the embedded server is stopped, the store is opened read-only.
 */
export function inChangeSession<T>(
  hub: OpenHub,
  { observer, signal, preview }: OperationOptions & PreviewOptions,
  work: (session: Session & PreviewOptions) => Promise<T>,
  as?: Job,
): Promise<T> {
  const options = { observer, signal, isDryRun: preview !== undefined }
  return inSession(hub, options, 'change', (session) => work({ ...session, preview }), as)
}

/** Enables the KV engine if it is missing, for example because `plenum up` has never run. */
async function ensureMount(client: VaultClient, mount: string, signal: AbortSignal): Promise<void> {
  if (!(await readMounts(client, signal)).has(`${mount}/`)) await enableKvMount(client, mount, signal)
}

/**
 * Parses an entry name, which is an ID with an optional kind prefix, such as `variable:id`. The prefix is needed if
 * entries of different kinds have the same ID.
 */
export function parseName(name: string): { readonly kind: Kind | undefined; readonly id: string } {
  const kind = KINDS.find((one) => name.startsWith(`${one}:`))
  return { kind, id: kind === undefined ? name : name.slice(kind.length + 1) }
}

/** Returns the entry's name for use in a suggested command line. */
export function nameOf({ hub }: OpenHub, entry: Pick<Entry, 'kind' | 'id'>): string {
  const declared = entriesWithId(hub, entry.id)
  const own = declared.find(isEnvVarEntry)
  const name = envNameOf(own ?? entry)
  if (name === undefined) return entryName(declared, entry)
  if (own !== undefined) return envVarName(hub, { name, entry: own })
  return `${isEnvVarLike(name) ? '' : ENV_PREFIX}${hub.projects.length > 1 ? `${entry.id.split('/')[0]}/` : ''}${name}`
}

/**
 * With `or-copy`, a user who may not see another team's shared entry gets their own team's copy instead. Only for
 * read-only commands. See `team-copies.ts`.
 */
export type CopyFallback = 'original' | 'or-copy'

/**
 * Returns the entry with this name, or throws an error that suggests a similar name.
 * @throws {CommandError | VaultError}
 */
export async function findEntry(session: Session, name: string, wanted?: CopyFallback): Promise<Entry> {
  const found = await entryNamed(session, name, wanted)
  if (found === undefined) throw await unknownEntryError(session, name)
  return found
}

export async function unknownEntryError(session: Session, name: string): Promise<CommandError> {
  const [variable] = envVarsNamed(session.hub, name)
  if (variable !== undefined)
    return new CommandError('entry-unknown', `${visible(name)} only points to another entry`, {
      hint: `use ${plenum('set')} or \`show\` with it. Its value is the field ${variable.field} of ${nameOf(session, variable.entry)}`,
    })
  const known = (await readInventory(session)).filter((one) => one.declared !== undefined || isLive(one.stored))
  const { id } = parseName(name)
  const ids = [
    ...known.map((one) => envNameOf(one) ?? one.id),
    ...listEnvVars(session.hub.entries).map((one) => one.name),
  ]
  const nearest = nearestWord(id, ids) ?? ids.find((one) => id.length > 2 && one.includes(id))
  return new CommandError('entry-unknown', `entry ${visible(name)} not found in ${session.environment}`, {
    hint: nearest === undefined ? `run ${plenum('list')} to see all entries` : `did you mean ${visible(nearest)}?`,
  })
}

/** @throws {CommandError} if several projects list the name */
export function envVarNamed(hub: Pick<Hub, 'entries'>, name: string): ListedEnvVar<DeclaredEntry> | undefined {
  const found = envVarsNamed(hub, name)
  if (found.length < 2) return found[0]
  throw usageError(
    `${found.length} projects list this environment variable`,
    `specify ${found.map((one) => envVarName(hub, one)).join(' or ')}`,
  )
}

/**
 * Returns the entry with this ID, or else that of the environment variable with this name. Also finds deleted entries,
 * and declared entries that are not in Vault yet.
 * @throws {CommandError | VaultError}
 */
export async function entryNamed(session: Session, name: string, wanted?: CopyFallback): Promise<Entry | undefined> {
  const found = name.startsWith(ENV_PREFIX) ? undefined : await entryWithId(session, name, wanted)
  if (found?.declared !== undefined || isLive(found?.stored)) return found
  const variable = envVarNamed(session.hub, name)
  if (variable !== undefined) return isPointer(variable) ? found : entryWithId(session, `secret:${variable.entry.id}`)
  return found ?? (isEnvVarLike(name) ? unlistedVariable(session, name) : undefined)
}

/** Finds a variable that was removed, or that only another checkout lists. */
async function unlistedVariable(session: Session, given: string): Promise<Entry | undefined> {
  const { hub, client } = session
  const { name, project } = splitEnvVarName(given)
  const ids = hub.projects
    .filter((one) => one.name === (project ?? one.name))
    .flatMap((one) => ENV_FOLDERS.map((folder) => `${one.name}/${folder}/${name}`))
    .filter((id) => entriesWithId(hub, id).length === 0)
  const found = (
    await mapBounded(ids, client.pace, async (id) => (await undeclaredNamed(session, ['secret'], id)) ?? [])
  ).flat()
  return (
    requireUnambiguous(
      session,
      found.filter(({ stored }) => isLive(stored)),
    ) ?? found[0]
  )
}

/** Like `entryNamed`, but never takes the name for an environment variable's. @throws {CommandError | VaultError} */
export async function entryWithId(
  session: Session,
  name: string,
  wanted: CopyFallback = 'original',
): Promise<Entry | undefined> {
  const { hub, client, mount, signal } = session
  const { kind, id } = parseName(name)
  const kinds = kind === undefined ? KINDS : [kind]
  const all = entriesWithId(hub, id).filter((one) => kinds.includes(one.kind))
  const team = hub.teams === 'apart' ? session.team : undefined
  const ofTeam = all.filter(({ project }) => project === (team ?? project))
  if (team !== undefined && ofTeam.length === 0) {
    const own = await undeclaredNamed(session, kinds, id)
    if (isLive(own?.stored)) return own
  }
  const declared = requireUnambiguous(session, ofTeam.length > 0 ? ofTeam : all)
  if (declared !== undefined) {
    const stored = await unlessDenied(() => readSecretVersions(client, mount, declared.path, signal))
    if (stored !== 'hidden') return declaredEntry(declared, stored)
    // The ID may be declared by one team while another team has its own undeclared entry with the same ID.
    const own = hub.teams === 'apart' ? await undeclaredNamed(session, [declared.kind], id) : undefined
    if (own !== undefined && isLive(own.stored)) return own
    await requireCurrentCheckout(session)
    const copy = await visibleCopy(session, declared)
    if (copy === undefined) throw await denied(session, declared, 'see')
    if (wanted === 'or-copy') return copy
    throw new CommandError(
      'entry-denied',
      `${titleOf(declared)} belongs to project ${declared.project}, which shares it read-only`,
      {
        hint: `this command requires a role in project ${declared.project}. To see your team's copy, run ${plenum(`show ${nameOf(session, declared)}`)}`,
      },
    )
  }
  return undeclaredNamed(session, kinds, id)
}

async function undeclaredNamed(session: Session, kinds: readonly Kind[], id: string): Promise<Entry | undefined> {
  const { hub, client, mount, signal } = session
  const readVersions = (path: string) => unlessDenied(() => readSecretVersions(client, mount, path, signal))
  if (id.split('/').some((part) => ['', '.', '..'].includes(part))) return undefined
  const isApart = hub.teams === 'apart' && session.team !== undefined
  const teams = isApart ? [vaultNameOf(hub, session.team)] : [undefined, ...teamFolders(hub)]
  const paths = kinds.flatMap((one) =>
    one === 'secret'
      ? `${hub.vault.projects}/${optionKey(hub, id)}`
      : teams.map((team) => objectPath(hub.vault, one, id, team)),
  )
  const found = await mapBounded(paths, client.pace, async (path) => {
    const stored = await readVersions(path)
    return stored === 'hidden' || stored === undefined
      ? []
      : undeclaredEntry(hub, path, stored).filter((one) => one.id === id)
  })
  const newestFirst = found.flat().sort((a, b) => (b.stored?.updatedAt ?? 0) - (a.stored?.updatedAt ?? 0))
  return (
    requireUnambiguous(
      session,
      newestFirst.filter(({ stored }) => isLive(stored)),
    ) ?? newestFirst[0]
  )
}

/** Returns the error for an entry that has no value in Vault. */
export function entryMissingError(session: Session, entry: Entry): CommandError {
  const { kind, stored, declared } = entry
  const name = nameOf(session, entry)
  const writer =
    declared?.external === false
      ? 'apply'
      : isEnvVarEntry(entry)
        ? `set ${name}`
        : kind === 'secret'
          ? `set ${name} FIELD`
          : `add ${kind} ${entry.id}`
  const isDeleted = stored?.versions.at(-1)?.destroyed === false
  return new CommandError(
    'entry-missing',
    `${titleOf(entry)} ${isDeleted ? 'is deleted' : 'does not exist'} in Vault (environment ${session.environment})`,
    {
      hint: isDeleted
        ? restoreHint(session.hub.entries, entry, stored.currentVersion)
        : ((declared && addHint(declared)) ?? `run ${plenum(writer)} to create it`),
    },
  )
}

/**
 * Checks that no entry with this ID has a value in Vault. An entry can exist without a value, if it was deleted or is
 * only declared. Returns that entry, if there is one.
 * @throws {CommandError} if the ID is invalid, or if an entry with this ID already has a value.
 */
export async function requireFree(session: Session, kind: Kind, id: string): Promise<Entry | undefined> {
  const finding = kind === 'connection' ? checkConnectionId(id) : checkVariableKey(id)
  // Do not use the finding's hint: it repeats the ID, which could be a connection URI passed by mistake.
  if (finding?.severity === 'error') throw usageError(finding.text, 'use letters, digits, "_", "." and "-"')
  const known = await entryNamed(session, `${kind}:${id}`)
  if (known !== undefined && isLive(known.stored)) throw entryExistsError(session, known)
  return known
}

export function entryExistsError(session: Session, entry: Entry): CommandError {
  const hint = isLive(entry.stored)
    ? `run ${plenum(`edit ${nameOf(session, entry)}`)} to change it`
    : entryMissingError(session, entry).hint
  return new CommandError('entry-exists', `${titleOf(entry)} already exists`, {
    hint: `${hint}, or choose a different ID`,
  })
}

function requireUnambiguous<One extends Pick<Entry, 'kind' | 'id'>>(
  { visitor }: Session,
  found: readonly One[],
): One | undefined {
  if (found.length < 2) return found[0]
  const names = [...new Set(found.map(({ kind, id }) => visible(`${kind}:${id}`)))]
  const hint =
    names.length > 1
      ? `specify ${names.join(' or ')}`
      : visitor !== undefined
        ? 'several teams use this ID: choose one under Entries'
        : 'several teams use this ID. To choose one entry, declare it as `external` in its project'
  throw usageError(`ambiguous ID: ${found.length} entries match`, hint)
}
