/** One environment of a multi-environment command (`promote` or `compare`): its Vault session and its entries. */
import { append } from '../../base/collections/groups.ts'
import { type Address, addressOf } from '../../core/plan/index.ts'
import { readSecret, type SecretData, VaultError } from '../../vault/index.ts'
import { declaredEntry, type Entry, isLive, versionOf } from '../../core/entries/entry.ts'
import type { EntryOptions, Session } from '../../core/entries/find.ts'
import { type Survey, surveyEntries } from '../../core/entries/inventory.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { openClient } from '../../core/runtime/endpoint.ts'
import { readSession, type SavedSession } from '../../core/runtime/saved-session.ts'
import { sessionTokens } from '../../core/runtime/session-tokens.ts'
import { requireLayoutApplied } from '../../core/reconcile/team-guards.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { isSameVault, variablesFor } from './variables.ts'
import { denied } from '../../core/entries/refusals.ts'
import { translatePath } from '../../hub/index.ts'
import { inEnvironment } from '../../base/system/selection.ts'

export interface Side extends Session {
  /** All entries that the token can see, by path. */
  readonly entries: ReadonlyMap<string, Entry>
  /**
   * The entries that the token can see, keyed by `kind:id`. A key maps to several entries if the path has changed in
   * plenum.yaml but the entry has not been moved in Vault yet.
   */
  readonly byAddress: ReadonlyMap<Address, readonly Entry[]>
  /** The paths in other teams' folders that hold copies of shared entries. */
  readonly copies: ReadonlySet<string>
  /** The declared entries that the token is not allowed to see. */
  readonly hidden: readonly Entry[]
  /** The paths that have metadata but no version, as after an interrupted promotion. */
  readonly unwritten: Survey['stored']
}

export interface SideOptions extends EntryOptions {
  /** Where to read the `VAULT_*` variables from. Defaults to the environment variables that the hub was opened with. */
  readonly env?: NodeJS.ProcessEnv
}

/**
 * Connects to the Vault of `hub` and runs `work` with that Vault's entries. `all` lists every environment that the
 * command uses, including `hub`.
 * @throws {CommandError | VaultError}
 */
export function withSide<T>(
  hub: OpenHub,
  {
    all,
    readOnly,
    observer,
    signal,
    env = hub.env.all(),
  }: SideOptions & { readonly all: readonly OpenHub[]; readonly readOnly: boolean },
  work: (side: Side) => Promise<T>,
): Promise<T> {
  const twin = all.toSpliced(all.indexOf(hub), 1).find((other) => isSameVault(hub, other))
  if (twin !== undefined)
    throw usageError(
      `${hub.environment} and ${twin.environment} use the same Vault and the same paths`,
      'specify environments that use different servers, namespaces or prefixes',
    )
  let saved: SavedSession | undefined
  return inEnvironment(hub.environment, () =>
    withVault({
      hub,
      observer,
      signal,
      readOnly,
      env: hub.visitor
        ? env
        : variablesFor(hub, all, env, (connection) => (saved = readSession(hub, { connection }))?.token),
      enter: (endpoint) => saved && openClient(endpoint, sessionTokens(hub, endpoint, saved)),
      async work(endpoint, client) {
        const session = { ...hub, observer, signal, endpoint, client, mount: hub.hub.vault.mount }
        const survey = await entriesIn(session)
        const unwritten = new Map([...survey.stored].filter(([, one]) => one?.currentVersion === 0))
        const entries = new Map(survey.entries.map((entry) => [entry.path, entry]))
        const hidden = hub.hub.entries
          .filter(({ path }) => !entries.has(path))
          .map((one) => declaredEntry(one, undefined))
        const byAddress = new Map<Address, Entry[]>()
        for (const entry of entries.values()) append(byAddress, addressOfEntry(entry), entry)
        const copies = new Set(hub.hub.entries.flatMap((one) => one.copies ?? []))
        return work({ ...session, entries, byAddress, copies, hidden, unwritten })
      },
    }),
  )
}

async function entriesIn(session: Session): Promise<Pick<Survey, 'entries' | 'stored'>> {
  const { hub, client, signal, environment } = session
  try {
    await requireLayoutApplied(hub, client, signal)
    return await surveyEntries(session)
  } catch (cause) {
    // A new Vault does not have the mount yet.
    if (cause instanceof VaultError && cause.code === 'vault-not-found')
      return { entries: hub.entries.map((one) => declaredEntry(one, undefined)), stored: new Map() }
    if (!(cause instanceof CommandError)) throw cause
    throw namingEnvironment(environment, cause)
  }
}

/**
 * Fails if the token is not allowed to see a requested entry, so that the entry is not wrongly reported as missing.
 * @throws {CommandError}
 */
export async function requireSeen(side: Side, isWanted: (entry: Entry) => boolean): Promise<void> {
  const first = side.hidden.find(isWanted)
  if (first !== undefined)
    throw namingEnvironment(side.environment, await inEnvironment(side.environment, () => denied(side, first, 'see')))
}

function namingEnvironment(environment: string, cause: CommandError): CommandError {
  return new CommandError(cause.code, `${environment}: ${cause.message}`, { hint: cause.hint, cause })
}

/** Returns the path that an entry of `from` has in `to`. The two differ if the environments have different prefixes. */
export function pathIn(to: Side, from: Side, { path }: Pick<Entry, 'path'>): string {
  return translatePath(path, from.hub, to.hub)
}

export function addressOfEntry({ kind, id }: Pick<Entry, 'kind' | 'id'>): Address {
  return addressOf(kind, id)
}

export async function newestData({ client, mount, signal }: Side, entry: Entry): Promise<SecretData | undefined> {
  if (!isLive(entry.stored)) return undefined
  const read = await readSecret(client, mount, entry.path, { version: versionOf(entry), exactNumbers: true, signal })
  return read.kind === 'found' ? read.data : undefined
}
