/** Tracks access to prod in the simulation: who has which credential, and which credentials must no longer work. */
import { CANARY, entriesOf, nameAt, SAME_ID, secretAt, TEAMS } from './hub.helper.ts'
import type { Declaration } from './hub.helper.ts'
import type { Contents, Data } from './vault.helper.ts'
import type { Credential, World } from './world.helper.ts'

export const READERS: readonly string[] = ['team-trading', 'team-analytics', 'project-trading', 'airflow']
export const ROLES: readonly string[] = [...READERS, 'ci']

export interface Person {
  readonly name: string
  readonly team: string
  readonly password: string
  readonly token: string
}

/**
 * A person or an administrator. `mount` is omitted for a person, who uses the hub's own auth mount. `orphan` is a token
 * that an administrator created.
 */
type User = Omit<Person, 'team'> & { readonly mount?: string; readonly orphan?: string }

export type Reads = readonly { readonly role: string; readonly path: string }[]

interface Issued extends Credential {
  readonly role: string
  /** A token from a login with this credential. */
  token?: string | undefined
  endedBy?: 'revoke' | 'retire'
  /** The last restore left Vault without it, so `retire` cannot find it. Undoing that restore brings it back. */
  isAbsent?: boolean
}

export class Access {
  /** Users who have accepted their invitation and have not been removed or revoked. */
  readonly people: Map<string, Person> = new Map()
  /** Active revocations, each with the reads that worked before it and are now denied. */
  readonly revoked: Map<string, Reads> = new Map()
  administrator: User | undefined
  formerAdministrator: User | undefined
  readonly #everRevoked = new Set<string>()
  readonly #world: World
  readonly #issued = new Map<string, Issued>()
  readonly #formerPeople: User[] = []
  /** The teams that may read each entry. */
  #teams = new Map<string, readonly string[]>([['crm', ['analytics']]])
  /** The originals that an apply has deleted. */
  readonly #undeclared = new Set<string>()
  #tokens = new Map<string, string | undefined>()

  constructor(world: World) {
    this.#world = world
    this.share(world.alice.declaration, true)
  }

  /** Logs in as each role, using Alice's credential files, or a colleague's if she has none. */
  async refresh(): Promise<void> {
    this.#tokens = new Map()
    for (const role of [...ROLES, 'monitor']) {
      const credential = this.#world.credential(role)
      if (credential === undefined) continue
      // After a killed `revoke`, `up` pairs the old secret ID with the new role ID. Both pairs must end together.
      const key = `${credential.role_id} ${credential.secret_id}`
      const earlier = [...this.#issued.values()].find(({ secret_id }) => secret_id === credential.secret_id)
      const issued = this.#issued.get(key) ?? { ...earlier, role, ...credential }
      this.#issued.set(key, issued)
      const token = await this.#logIn(issued)
      if (issued.endedBy === undefined) issued.token = token ?? issued.token
      this.#tokens.set(role, token)
    }
  }

  token(role: string): string | undefined {
    return this.#tokens.get(role)
  }

  secretIds(): string[] {
    return [...this.#issued.values()].map(({ secret_id }) => secret_id)
  }

  /** Marks a role's credentials as revoked or retired. Retiring leaves the current secret ID and all tokens valid. */
  end(role: string, by: 'revoke' | 'retire'): void {
    const kept = by === 'retire' ? this.#world.credential(role)?.secret_id : undefined
    for (const issued of this.#issued.values()) {
      if (by === 'retire' && issued.isAbsent === true) continue
      if (issued.role === role && issued.secret_id !== kept && issued.endedBy !== 'revoke') issued.endedBy = by
    }
  }

  /**
   * Marks a role's old secret IDs as retired. Plenum has no record of a secret ID that a restore brought back, so such
   * an ID may stay valid if the output of `retire` lists it.
   */
  async retire(role: string, output: string): Promise<void> {
    const named = []
    for (const issued of output.includes('[credentials-remaining]') ? this.#issued.values() : []) {
      if (issued.role !== role || issued.endedBy !== undefined) continue
      if (output.includes(`--accessor ${await this.#accessorOf(issued)}`)) named.push(issued)
    }
    this.end(role, 'retire')
    for (const issued of named) issued.endedBy = undefined
  }

  async #accessorOf({ role, secret_id }: Issued): Promise<string | undefined> {
    const { vaults, hub } = this.#world
    const path = `auth/approle/role/plenum-${hub}-${role}`
    if ((await vaults.prod.request('GET', path)).status === 404) return undefined
    return (await vaults.prod.request('POST', `${path}/secret-id/lookup`, { secret_id })).body?.data?.secret_id_accessor
  }

  revoke(name: string, reads: Reads): void {
    this.#everRevoked.add(name)
    this.revoked.set(name, [...reads, ...(this.revoked.get(name) ?? [])])
  }

  wasRevoked(entry: string): boolean {
    return [...this.#everRevoked].some((id) => nameAt(id) === entry)
  }

  /** Returns whether a command refused a value of an entry that was revoked at some time. */
  isRefusal(output: string): boolean {
    const refusals = output.match(
      /^.*(?:this (?:value|version) .* was revoked|revoked value|secret that was revoked).*/gm,
    )
    return [...this.#everRevoked].some((id) => refusals?.some((line) => line.includes(nameAt(id))))
  }

  /** Expects every past revocation to be active again, because a restore repeats all revocations, even lifted ones. */
  expectRevokedAgain(): void {
    for (const name of this.#everRevoked) this.revoke(name, [])
  }

  /**
   * Stops expecting denials for roles and copies that a restore removed. They are recreated later, and a revocation
   * does not cover roles or copies created after it (docs/operate/incidents.md).
   */
  async forgetMissing(contents: Contents): Promise<void> {
    const { vaults, hub } = this.#world
    for (const issued of this.#issued.values()) issued.isAbsent = (await this.#accessorOf(issued)) === undefined
    const roles: string[] = []
    for (const role of READERS)
      if ((await vaults.prod.request('GET', `sys/policies/acl/plenum-${hub}-${role}`)).status === 200) roles.push(role)
    for (const [name, reads] of this.revoked)
      this.revoked.set(
        name,
        reads.filter(({ role, path }) => roles.includes(role) && contents.get(path)?.live !== undefined),
      )
  }

  /**
   * Stops checking a role's tokens. After `--lift --at-once`, a stolen token works for the rest of its hour
   * (docs/operate/incidents.md).
   */
  forgetTokens(role: string): void {
    for (const issued of this.#issued.values()) if (issued.role === role) issued.token = undefined
  }

  endPerson(name: string): void {
    const person = this.people.get(name)
    if (person !== undefined) this.#formerPeople.push(person)
    this.people.delete(name)
  }

  endAdministrator(): void {
    if (this.administrator === undefined) return
    this.#formerPeople.push(this.administrator)
    this.formerAdministrator = this.administrator
    this.administrator = undefined
  }

  /**
   * Records which teams may read each entry. Until an apply has finished, both the old and the new declaration count.
   */
  share(declaration: Declaration, isFinished: boolean): void {
    for (const { name, teams } of entriesOf(declaration))
      this.#teams.set(name, isFinished ? teams : [...teams, ...(this.#teams.get(name) ?? [])])
  }

  /** Saves the current sharing rules. Returns a function to call after a full restore, which reinstates them. */
  saveSharing(): () => void {
    const saved = new Map(this.#teams)
    return () => {
      for (const [name, teams] of saved) this.#teams.set(name, [...teams, ...(this.#teams.get(name) ?? [])])
    }
  }

  /**
   * Records the originals that an apply deleted. A team can still read older versions of its own entry after the entry
   * is no longer declared (docs/guides/team-isolation.md).
   */
  noteDeletions(before: Contents, after: Contents): void {
    for (const [path, { live, marks }] of after)
      if (live === undefined && before.get(path)?.live !== undefined && !('plenum-copy-of' in marks))
        this.#undeclared.add(path)
  }

  /** Returns the roles and paths through which an entry can currently be read. */
  async readsOf(id: string, contents: Contents): Promise<Reads> {
    const reads = []
    for (const role of READERS)
      for (const path of contents.keys())
        if (path.endsWith(`/${id}`) && (await this.#reads(this.token(role), path))) reads.push({ role, path })
    return reads
  }

  /**
   * Returns a description of each revoked credential that still works. Password logins are slow, so `withPasswords` is
   * set only after a step that could change their result.
   */
  async revokedThatWork(contents: Contents, withPasswords: boolean): Promise<string[]> {
    const found: string[] = []
    for (const issued of this.#issued.values()) {
      const { role, endedBy, token } = issued
      if (endedBy === undefined) continue
      if (await this.#readsAny(await this.#logIn(issued), contents))
        found.push(`a secret ID of ${role} works after ${endedBy}`)
      if (endedBy === 'revoke' && (await this.#readsAny(token, contents)))
        found.push(`a revoked token of ${role} works`)
    }
    for (const { name, password, token, mount, orphan } of this.#formerPeople) {
      if (await this.#readsAny(orphan, contents)) found.push(`a token that ${name} created works`)
      if (await this.#readsAny(token, contents)) found.push(`the session of ${name} works`)
      if (withPasswords && (await this.#readsAny(await this.logInPerson(name, password, mount), contents)))
        found.push(`the password of ${name} works`)
    }
    for (const [id, reads] of this.revoked)
      for (const { role, path } of reads)
        if (await this.#reads(this.token(role), path)) found.push(`${role} reads the revoked ${id} at ${path}`)
    return found
  }

  async foreignReads(contents: Contents): Promise<string[]> {
    const readers = [
      ...TEAMS.map((team) => ({ name: `team-${team}`, team, token: this.token(`team-${team}`) })),
      { name: 'project-trading', team: 'trading', token: this.token('project-trading') },
      ...this.people.values(),
    ]
    const found: string[] = []
    for (const { name, team, token } of readers)
      for (const [path, { live, versions }] of contents) {
        if (live === undefined && this.#undeclared.has(path) && path.includes(`/${team}/`)) continue
        const readable = versions.findLast(({ isDeleted }) => !isDeleted)
        if (readable === undefined || this.#isFor(team, path, readable.data)) continue
        if (await this.#reads(token, `${path}?version=${readable.number}`))
          found.push(`${name} reads version ${readable.number} of ${path}`)
      }
    return found
  }

  async logInPerson(name: string, password: string, mount = `plenum-${this.#world.hub}`): Promise<string | undefined> {
    const { body } = await this.#world.vaults.prod.request('POST', `auth/${mount}/login/${name}`, { password }, '')
    return body.auth?.client_token
  }

  /**
   * Returns whether a team may read the data at a path. Under the ID that both teams use, trading's values are canaries
   * and analytics' values are generated.
   */
  #isFor(team: string, path: string, data: Data | undefined): boolean {
    if (nameAt(path) === SAME_ID) return team === 'trading' || secretAt(path, data)?.startsWith(CANARY) !== true
    return this.#teams.get(nameAt(path))?.includes(team) === true
  }

  /**
   * Logs in and returns the token. Looks up the secret ID first, because a real server locks a role out after five
   * failed logins.
   */
  async #logIn({ role, role_id, secret_id }: Issued): Promise<string | undefined> {
    const { vaults, hub } = this.#world
    const path = `auth/approle/role/plenum-${hub}-${role}`
    if ((await vaults.prod.request('GET', path)).status !== 200) return undefined
    const known = await vaults.prod.request('POST', `${path}/secret-id/lookup`, { secret_id })
    if (known.status !== 200) return undefined
    return (await vaults.prod.request('POST', 'auth/approle/login', { role_id, secret_id }, '')).body.auth?.client_token
  }

  async #reads(token: string | undefined, path: string): Promise<boolean> {
    return token !== undefined && (await this.#world.vaults.prod.read(this.#world.hub, path, token)) !== undefined
  }

  async #readsAny(token: string | undefined, contents: Contents): Promise<boolean> {
    if (token === undefined) return false
    const { status } = await this.#world.vaults.prod.request('GET', 'auth/token/lookup-self', undefined, token)
    if (status !== 200) return false
    for (const path of contents.keys()) if (await this.#reads(token, path)) return true
    return false
  }
}
