/**
 * Lists the connections and variables that a hub has in Vault, and finds the paths of each, for `plenum sync`.
 *
 * Where teams have folders, the paths depend on the project: the one that declares the object, else the one in whose
 * folder it lies, else the one that the rules of the call give its row. An object without a declared project lies in
 * the common folder. A team can write any id into its folder, so `model/ownership.ts` checks the result.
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
  /** All entries of plenum.yaml, by address. */
  readonly declared: ReadonlyMap<string, DeclaredEntry>
  /** The projects of objects that nobody declares, by address. */
  readonly #projects = new Map<string, string | undefined>()
  /** The paths of each address in the folders of projects. */
  readonly #stored = new Map<string, { readonly project: string; readonly path: string }[]>()
  readonly #assignments = new Map<string, Assignment>()

  constructor(hub: Hub) {
    this.#hub = hub
    this.declared = new Map(hub.entries.map((entry) => [`${entry.kind}:${entry.id}`, entry]))
  }

  /** The addresses of all that Vault has in the hub's two folders. @throws {VaultError} */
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
        // A path stays in the list when its object has moved on. Of two teams' folders, the one with data counts.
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

  /** After `list`: of several teams that have an undeclared id, chooses the one whose entry sync has been following. */
  async preferFollowed(isFollowed: (address: string, path: string) => Promise<boolean>): Promise<void> {
    if (this.#hub.teams !== 'apart') return
    for (const [address, stored] of this.#stored) {
      if (stored.length < 2 || this.declared.has(address)) continue
      for (const { project, path } of stored) if (await isFollowed(address, path)) this.#projects.set(address, project)
    }
  }

  /** Undefined unless teams are apart. */
  ownershipOf(address: string): Ownership | undefined {
    if (this.#hub.teams !== 'apart') return undefined
    const declared = this.declared.get(address)
    const project = declared?.project ?? this.#projects.get(address)
    const rivals = (this.#stored.get(address) ?? []).flatMap((one) =>
      one.project === project || declared?.copies?.includes(one.path) === true ? [] : one.path,
    )
    return { isDeclared: declared !== undefined, rules: this.#judge(address, project), rivals }
  }

  #judge(address: string, project: string | undefined): Ownership['rules'] {
    const assignment = this.#assignments.get(address)
    if (assignment === undefined || project === undefined) return 'silent'
    const isSame = projectNamed(this.#hub, assignment.project) === project
    if (!this.declared.has(address)) return isSame ? 'agree' : 'disagree'
    // A declaration counts before a guess, and only one in a team's own file yields to a rule.
    if (!isExplicitRule(assignment)) return 'silent'
    const isTeams = this.#hub.projects.some(({ name, file }) => name === project && file !== undefined)
    return isSame ? 'agree' : isTeams ? 'disagree' : 'silent'
  }

  /** Notes the project of a row, unless its object has a place already. Returns whether a team gets the object. */
  assign(address: string, assignment: Assignment): boolean {
    this.#assignments.set(address, assignment)
    if (!this.#projects.has(address)) this.#projects.set(address, projectNamed(this.#hub, assignment.project))
    return (
      this.declared.has(address) || (this.#projects.get(address) !== undefined && this.pathOf(address) !== undefined)
    )
  }

  /** The path of the original below the mount. Undefined for an address that cannot be a path. */
  pathOf(address: string): string | undefined {
    return this.placeOf(address)?.path
  }

  placeOf(address: string): PlacedObject | undefined {
    const hub = this.#hub
    const object = objectOfAddress(address)
    if (object === undefined) return undefined
    const { kind, id } = object
    // Such a key would let whoever writes a row plant a variable in the folder of any team.
    if (id.includes('/') && teamFolders(hub).some((team) => id.startsWith(`${team}/`))) return undefined
    const project = this.#projects.get(address)
    const paths =
      project === undefined ? { path: objectPath(hub.vault, kind, id) } : pathsOfObject(hub, kind, { id, project })
    return this.declared.get(address) ?? { kind, id, ...paths }
  }
}
