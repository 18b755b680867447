/**
 * Lists a hub's connections and variables in Vault and resolves their paths, for `plenum sync`.
 *
 * If teams have their own folders, an entry's path depends on its project. The project is the first of these that
 * applies:
 *
 * - the project that declares the entry
 * - the project whose folder contains the entry
 * - the project that the command-line rules assign to the entry's row
 *
 * An entry that belongs to no declared project is stored in the common folder. A team can write any ID to its own
 * folder, so `model/ownership.ts` validates the resulting path.
 */
import {
  type DeclaredEntry,
  type Hub,
  OBJECT_KINDS,
  objectFolder,
  objectPath,
  pathsOfObject,
  projectNamed,
  teamFolders,
} from '../../hub/index.ts'
import { append } from '../../base/collections/groups.ts'
import { type Assignment, isExplicitRule } from '../../sources/read/index.ts'
import { listAllSecrets, readSecret, type VaultClient } from '../../vault/index.ts'
import type { Ownership } from './model/index.ts'
import { objectOfAddress } from './addresses.ts'

type PlacedObject = Pick<DeclaredEntry, 'kind' | 'id' | 'path' | 'copies'>

export class SyncedObjects {
  readonly #hub: Hub
  /** All entries declared in plenum.yaml, by `kind:id`. */
  readonly declared: ReadonlyMap<string, DeclaredEntry>
  /** The project of each undeclared entry, by `kind:id`. */
  readonly #projects = new Map<string, string | undefined>()
  /** For each `kind:id`, the paths at which it exists in project folders. */
  readonly #stored = new Map<string, { readonly project: string; readonly path: string }[]>()
  readonly #assignments = new Map<string, Assignment>()

  constructor(hub: Hub) {
    this.#hub = hub
    this.declared = new Map(hub.entries.map((entry) => [`${entry.kind}:${entry.id}`, entry]))
  }

  /**
   * Lists every entry in the hub's connection and variable folders in Vault, as `kind:id`.
   * @throws {VaultError}
   */
  async list(client: VaultClient, signal: AbortSignal): Promise<string[]> {
    const { vault } = this.#hub
    const teams = new Set(teamFolders(this.#hub))
    const addresses = new Set<string>()
    this.#stored.clear()
    for (const kind of OBJECT_KINDS) {
      const folder = objectFolder(vault, kind)
      const listed = await listAllSecrets(client, vault.mount, folder, { concurrency: client.pace, signal })
      for (const path of listed) {
        const [first = '', ...rest] = path.split('/')
        const team = rest.length > 0 && teams.has(first) ? first : undefined
        const address = `${kind}:${team === undefined ? path : rest.join('/')}`
        addresses.add(address)
        const project = projectNamed(this.#hub, team)
        if (project !== undefined) append(this.#stored, address, { project, path: `${folder}/${path}` })
        if (teams.size === 0 || this.declared.has(address)) continue
        const known = this.#projects.get(address)
        // Vault still lists the old path of an entry that has moved. If the ID is listed in two teams' folders, prefer
        // the path that has data.
        if (
          known === undefined ||
          (project !== undefined &&
            (await readSecret(client, vault.mount, `${folder}/${path}`, { signal })).kind === 'found')
        )
          this.#projects.set(address, project)
      }
    }
    return [...addresses]
  }

  /**
   * Several teams' folders can contain the same undeclared ID. For each such ID, picks the path that was synced before.
   * Call this after `list`.
   */
  async preferFollowed(isFollowed: (address: string, path: string) => Promise<boolean>): Promise<void> {
    if (this.#hub.teams !== 'apart') return
    for (const [address, stored] of this.#stored) {
      if (stored.length < 2 || this.declared.has(address)) continue
      for (const { project, path } of stored) if (await isFollowed(address, path)) this.#projects.set(address, project)
    }
  }

  /** Returns the evidence about which team owns a row. Returns undefined if the hub does not have `teams: apart`. */
  ownershipOf(address: string): Ownership | undefined {
    if (this.#hub.teams !== 'apart') return undefined
    const declared = this.declared.get(address)
    const project = declared?.project ?? this.#projects.get(address)
    const rivals = (this.#stored.get(address) ?? []).flatMap((one) =>
      one.project === project || declared?.copies?.includes(one.path) === true ? [] : one.path,
    )
    return { isDeclared: declared !== undefined, rules: this.#compareWithRules(address, project), rivals }
  }

  #compareWithRules(address: string, project: string | undefined): Ownership['rules'] {
    const assignment = this.#assignments.get(address)
    if (assignment === undefined || project === undefined) return 'silent'
    const isSame = projectNamed(this.#hub, assignment.project) === project
    if (!this.declared.has(address)) return isSame ? 'agree' : 'disagree'
    // An explicit command-line rule can overrule a declaration in a team's project file, but not one in plenum.yaml. A
    // guessed project never overrules a declaration.
    if (!isExplicitRule(assignment)) return 'silent'
    const isTeams = this.#hub.projects.some(({ name, file }) => name === project && file !== undefined)
    return isSame ? 'agree' : isTeams ? 'disagree' : 'silent'
  }

  /**
   * Assigns a row to a project. A row whose path in Vault is already known keeps its project. Returns false if the row
   * ends up without a team.
   */
  assign(address: string, assignment: Assignment): boolean {
    this.#assignments.set(address, assignment)
    if (!this.#projects.has(address)) this.#projects.set(address, projectNamed(this.#hub, assignment.project))
    return (
      this.declared.has(address) || (this.#projects.get(address) !== undefined && this.pathOf(address) !== undefined)
    )
  }

  /**
   * Returns the entry's path relative to the mount, or undefined if the ID is not valid in a path. For a shared entry,
   * this is the owner's path rather than the path of a copy.
   */
  pathOf(address: string): string | undefined {
    return this.placeOf(address)?.path
  }

  placeOf(address: string): PlacedObject | undefined {
    const hub = this.#hub
    const object = objectOfAddress(address)
    if (object === undefined) return undefined
    const { kind, id } = object
    // Reject IDs such as `trading/x`, where `trading` is a team's folder in Vault. Otherwise, anyone who can write to
    // Airflow's database could plant a variable in any team's folder.
    if (id.includes('/') && teamFolders(hub).some((team) => id.startsWith(`${team}/`))) return undefined
    const project = this.#projects.get(address)
    const paths =
      project === undefined ? { path: objectPath(hub.vault, kind, id) } : pathsOfObject(hub, kind, { id, project })
    return this.declared.get(address) ?? { kind, id, ...paths }
  }
}
