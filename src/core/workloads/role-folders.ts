/** Tells which checkout, environment and team a process belongs to, from the credential folders that it uses. Pure. */

/** Set by `plenum run`, whose temporary settings do not name a role's folder. */
export const ROLE_FOLDER_VARIABLE = 'PLENUM_ROLE_FOLDER'

export interface RoleFolder {
  /** The text before `/.plenum`. It ends with the hub's folder, unless the path is relative. */
  readonly prefix: string
  /** Undefined for `.plenum/compose/ROLE`, which leads to the folder's environment. */
  readonly environment: string | undefined
  /** The short name of the role. */
  readonly role: string
}

/** The hub and environment whose Airflow is wanted. */
export interface Owner {
  /** The hub's folder, as given and with symbolic links resolved. */
  readonly folders: readonly string[]
  readonly environment: string
  /** The environment that `.plenum/compose` leads to. Default: `environment`. */
  readonly served?: string | undefined
  /** The project of each team's role, by short role name. */
  readonly teams: ReadonlyMap<string, string>
}

/** Finds role folders in mount sources or settings. */
export function roleFoldersIn(texts: readonly string[]): RoleFolder[] {
  return texts.flatMap((text) => {
    const match = /\/\.plenum\/(?:credentials\/([\w.-]+)|compose)\/([\w.-]+)/.exec(text)
    const [, environment, role = ''] = match ?? []
    return match === null ? [] : { prefix: text.slice(0, match.index), environment, role }
  })
}

export function isOfOwner(one: RoleFolder, owner: Owner): boolean {
  const { prefix } = one
  // The path may follow a command such as `cat`.
  const endsWithPath = (folder: string): boolean =>
    prefix.endsWith(folder) && /(?:^|[\s'"=])$/.test(prefix.slice(0, -folder.length))
  return isOfEnvironment(one, owner) && owner.folders.some(endsWithPath)
}

export function isOfOtherEnvironment(folders: readonly RoleFolder[], owner: Owner): boolean {
  return folders.length > 0 && folders.every((one) => !isOfEnvironment(one, owner))
}

function isOfEnvironment(one: RoleFolder, { environment, served = environment }: Owner): boolean {
  return (one.environment ?? served) === environment
}

/** Returns the team that a process serves. Its queue comes first, so that a worker with the wrong role is noticed. */
export function teamOf(command: string, folders: readonly RoleFolder[], { teams }: Owner): string | undefined {
  const queue = /\s(?:-q|--queues|--bundle-name)[\s=]+["']?([\w.,-]+)/.exec(command)?.[1]
  return [...teams.values()].find((team) => team === queue) ?? folders.flatMap(({ role }) => teams.get(role) ?? [])[0]
}
