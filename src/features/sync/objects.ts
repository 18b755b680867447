/**
 * Lists the connections and variables that a hub has in Vault, and finds the paths of each, for `plenum sync`.
 *
 * Where teams have folders, the paths depend on the project: the one that declares the object, else the one in whose
 * folder it lies, else the one that the rules of the call give its row. An object without a declared project lies in
 * the common folder.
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
import { listAllSecrets, readSecret, type VaultClient } from '../../vault/index.ts'
import { objectOfAddress } from './addresses.ts'

type PlacedObject = Pick<DeclaredEntry, 'kind' | 'id' | 'path' | 'copies'>

export class SyncedObjects {
  readonly #hub: Hub
  /** All entries of plenum.yaml, by address. */
  readonly declared: ReadonlyMap<string, DeclaredEntry>
  /** The projects of objects that nobody declares, by address. */
  readonly #projects = new Map<string, string | undefined>()

  constructor(hub: Hub) {
    this.#hub = hub
    this.declared = new Map(hub.entries.map((entry) => [`${entry.kind}:${entry.id}`, entry]))
  }

  /** The addresses of all that Vault has in the hub's two folders. @throws {VaultError} */
  async list(client: VaultClient, signal: AbortSignal): Promise<string[]> {
    const { vault } = this.#hub
    const teams = new Set(teamFolders(this.#hub))
    const addresses = new Set<string>()
    for (const kind of OBJECT_KINDS) {
      const folder = objectFolder(vault, kind)
      const listed = await listAllSecrets(client, vault.mount, folder, { concurrency: client.pace, signal })
      for (const path of listed) {
        const [first = '', ...rest] = path.split('/')
        const team = rest.length > 0 && teams.has(first) ? first : undefined
        const address = `${kind}:${team === undefined ? path : rest.join('/')}`
        addresses.add(address)
        if (teams.size === 0 || this.declared.has(address)) continue
        const project = projectNamed(this.#hub, team)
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

  /** Notes the project of a row, unless its object has a place already. Returns whether a team gets the object. */
  assign(address: string, project: string): boolean {
    if (!this.#projects.has(address)) this.#projects.set(address, projectNamed(this.#hub, project))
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
