/**
 * Decides who owns an entry that team B declares, but that is stored in team A's folder.
 *
 * The entry moves to team B if team A removes its declaration, or if a user with the `operator` role requests the move.
 *
 * Team A could abuse such a move to plant a value in team B's folder. Team A would store an entry under an id that B is
 * about to declare, and then fake an earlier declaration of its own. It can do so by forging the entry's custom
 * metadata or A's catalog (its entry list in Vault). Plenum therefore trusts the metadata and the catalog only if the
 * `operator` role runs and confirms the plan, or if no trusted copy of the catalog exists yet (see applied-catalog.ts).
 *
 * On a shared Vault, an entry outside the team folders may belong to an unrelated user. An entry counts as unrelated if
 * it lacks this hub's metadata and was never declared at its path. Such an entry moves only if the `operator` role
 * requests the move.
 */
import {
  type CatalogEntry,
  excludedCopies,
  grantedCopies,
  type Hub,
  isImportedOrSynced,
  isCopy,
  isMarked,
  layoutPolicies,
  namePrefix,
  PROJECT,
  projectNamed,
  teamCiName,
  vaultNameOf,
  isUnchangedCopy,
} from '../../hub/index.ts'
import type { VaultClient } from '../../vault/index.ts'
import { type ActualEntry, type ActualSettings, addressOf, type DesiredEntry, idOf } from '../plan/index.ts'
import { type DeclaredPaths, readAppliedCatalog, readCatalog, readDeclaredPaths } from './applied-catalog.ts'
import type { ReadActualOptions } from './read-options.ts'
import { capabilitiesOn } from './unreadable.ts'

type Options = Pick<ReadActualOptions, 'hub' | 'undeclared' | 'handOver' | 'signal'>
type Declared = ReadonlySet<string> | undefined

export class EntryOwners {
  readonly #client: VaultClient
  readonly #options: Options
  /** The rules of the hub's policies as stored in Vault, by policy name. */
  readonly #policies: ReadonlyMap<string, string>
  readonly #catalogs = new Map<string, Promise<[applied: Declared, own: Declared]>>()
  readonly #granted = new Map<string, ReadonlySet<string>>()
  #closed: ReadonlySet<string> | undefined
  #declaredPaths: Promise<DeclaredPaths> | undefined
  #isOperator: Promise<boolean> | undefined

  constructor(client: VaultClient, policies: readonly ActualSettings[], options: Options) {
    this.#client = client
    this.#options = options
    this.#policies = new Map(
      policies.map(({ address, settings: { rules } }) => [idOf(address), typeof rules === 'string' ? rules : '']),
    )
  }

  /**
   * Checks whether a single-project run must avoid copying a shared entry to `path`. This is the case if another team's
   * entry was at `path` when `plenum apply` last ran for all projects.
   */
  isClosed({ team }: DesiredEntry, path: string): boolean {
    if (team === undefined || typeof this.#options.undeclared !== 'object') return false
    this.#closed ??= new Set(excludedCopies(this.#policies.get(teamCiName(this.#options.hub, team)) ?? ''))
    return this.#closed.has(path)
  }

  /**
   * Checks whether `found` belongs to a different team than the one that declares `entry`, and returns the owning team
   * if so. `folder` is the name of the team folder that contains `found`.
   * @throws {VaultError}
   */
  async of(entry: DesiredEntry, found: ActualEntry, folder: string | undefined): Promise<ActualEntry['keptBy']> {
    const { hub, handOver } = this.#options
    if (hub.teams === undefined || entry.kind === 'secret' || found.path === entry.path) return undefined
    const owner = vaultNameOf(hub, entry.metadata[PROJECT] ?? '')
    const team = folder ?? this.#teamInCommonFolder(found)
    if (handOver?.has(entry.address) === true) return undefined
    const { metadata, deleted, version, managed } = found
    // The entry's only version is deleted, so nothing readable is left.
    if (deleted && version === 1) return undefined
    if (team === undefined || team === owner)
      return folder === undefined && !managed ? this.#outsider(found) : undefined
    const isForCopy = entry.copies?.includes(found.path) === true
    const isOpen = isForCopy && this.#mayWrite(owner, found.path)
    // Metadata that says "copy" does not prove that the stored entry is a copy. The metadata stays on the path after
    // sharing ends, and the team may since have written its own entry there.
    if (isCopy(metadata) && (!isForCopy || isOpen || isUnchangedCopy(metadata, version))) return undefined
    const kept = { team, mayBeCopy: isOpen && !isMarked(metadata), mayBeGivenUp: false }
    if (typeof this.#options.undeclared === 'object') return kept
    const [applied, own] = await this.#declaredBy(team)
    if (applied?.has(entry.address) === true) return undefined
    const wasDeclared =
      (managed && !isCopy(metadata) && !isImportedOrSynced(metadata)) || own?.has(entry.address) === true
    if (!wasDeclared || (deleted && isForCopy)) return kept
    return applied === undefined || (await this.#runsAsOperator()) ? undefined : { ...kept, mayBeGivenUp: true }
  }

  /**
   * Checks whether `old`, which is stored under a former ID of `entry`, belongs to another team or application. Any
   * project's file can name any former ID, so only the `operator` role can move such an entry.
   * @throws {VaultError}
   */
  async isForeign(entry: DesiredEntry, old: ActualEntry): Promise<boolean> {
    const { hub, handOver } = this.#options
    if (handOver?.has(entry.address) === true) return false
    const folder = old.kind === 'secret' ? idOf(old.address).split('/')[0] : old.team
    const team = folder ?? this.#teamInCommonFolder(old)
    if (team !== undefined && team !== vaultNameOf(hub, entry.metadata[PROJECT] ?? '')) return true
    return folder === undefined && !old.managed && (await this.#outsider(old)) !== undefined
  }

  /** Decides who owns an entry that is stored outside the team folders and has none of this hub's custom metadata. */
  async #outsider({ path }: ActualEntry): Promise<ActualEntry['keptBy']> {
    const { hub, signal } = this.#options
    const hasCommon = this.#policies.has(layoutPolicies(hub)[0])
    this.#declaredPaths ??= readDeclaredPaths(this.#client, hub, signal)
    const { paths, hasAppliedCatalog } = await this.#declaredPaths
    // `paths` comes from the teams' entry lists in Vault. These lists can be trusted until `teams: apart` is applied,
    // because before then a team has no Vault role with which to forge its list.
    if (paths.has(path) && (hasCommon || !hasAppliedCatalog || (await this.#runsAsOperator()))) return undefined
    return { team: '', mayBeCopy: false, mayBeGivenUp: true, isOutsider: true }
  }

  /**
   * Returns the owning team, if any, of an entry that is stored outside the current team folders. With `teams: apart`,
   * the owner is the project that the entry's custom metadata names. Failing that, the entry may be in a removed team's
   * folder. Its id then looks like `team/key`, and the first segment names the owner.
   */
  #teamInCommonFolder({ address, metadata }: ActualEntry): string | undefined {
    const { hub } = this.#options
    const [common, shared] = layoutPolicies(hub)
    if (hub.teams !== 'apart' || this.#policies.has(common) || !this.#policies.has(shared)) return undefined
    const project = projectNamed(hub, metadata[PROJECT])
    if (project !== undefined) return vaultNameOf(hub, project)
    const [first, ...rest] = idOf(address).split('/')
    return rest.length > 0 && (!isMarked(metadata) || metadata[PROJECT] === first) ? first : undefined
  }

  /**
   * Checks whether the current policies let a team's pipeline write `path`. Until `teams: apart` is applied, the
   * pipeline has no role of its own to restrict it, so the result is true.
   */
  #mayWrite(team: string, path: string): boolean {
    const { hub } = this.#options
    const rules = this.#policies.get(teamCiName(hub, team))
    if (rules === undefined) return hub.teams !== 'apart' || this.#policies.has(layoutPolicies(hub)[0])
    const granted = this.#granted.get(team) ?? grantedCopies(hub, rules)
    this.#granted.set(team, granted)
    return granted.has(path)
  }

  #declaredBy(team: string): Promise<[applied: Declared, own: Declared]> {
    const { hub, signal } = this.#options
    const reading =
      this.#catalogs.get(team) ??
      Promise.all([
        readAppliedCatalog(this.#client, hub, team, signal).then(addressesOf),
        readCatalog(this.#client, hub, team, signal).then(addressesOf),
      ])
    this.#catalogs.set(team, reading)
    return reading
  }

  #runsAsOperator(): Promise<boolean> {
    this.#isOperator ??= isOperator(this.#client, this.#options.hub, this.#options.signal)
    return this.#isOperator
  }
}

function addressesOf(entries: readonly CatalogEntry[] | undefined): Declared {
  return entries && new Set(entries.map(({ kind, id }) => addressOf(kind, id)))
}

/**
 * Checks whether the token belongs to the `operator` role rather than to CI. The check looks for either of two
 * permissions that CI lacks: writing CI's policy, or issuing CI's secret IDs. With `confined: true`, the `operator`
 * role has only the second.
 */
async function isOperator(client: VaultClient, hub: Hub, signal: AbortSignal | undefined): Promise<boolean> {
  const paths = [`sys/policies/acl/${namePrefix(hub)}ci`, `auth/approle/role/${namePrefix(hub)}ci/secret-id`]
  const may = await capabilitiesOn(client, paths, signal)
  return paths.some((path) => may(path, 'update') === true)
}
