/**
 * Verifies that a hub's secrets can be read by the clients that need them, and by no one else. Plenum logs in as
 * Airflow and as each project's services, and sends the requests that they would send.
 *
 * Invariant: the requests never write, and only `standIn` uses Plenum's own permissions. Apart from logins, there is
 * one request per role and entry.
 *
 * Verification does not compare values with plenum.yaml (`plenum plan` does), so it has no references to resolve.
 */
import { providerOf } from '../../airflow/index.ts'
import { type ConcurrencyLimit, mapBounded } from '../../base/concurrency/index.ts'
import {
  asPlatformLogin,
  type DeclaredEntry,
  type Hub,
  type HubAccess,
  hubOfProject,
  type HubRole,
  isReader,
  isVaultRole,
  locationOfRole,
  readerOfProject,
  restoreHint,
  roleOf,
} from '../../hub/index.ts'
import { type FingerprintKey, fingerprintKey } from '../../base/sensitive/index.ts'
import { type SecretData, type VaultClient, VaultError } from '../../vault/index.ts'
import { type Check, checksOf, simulateCheck, tryCheck } from './checks.ts'
import { differingFields } from './digest.ts'
import type { IsolationFinding, LookupFinding, ValueFinding, VerifyReport } from './findings.ts'
import { explainRefusedLogin, type LoginFacts, refusedTokenHint } from './refused-login.ts'
import { lookupsOf, makeLookup, type OnRead, outcomeOfError, readAsRole, readingOnce } from './lookup.ts'
import { readThrough, type StandIn, standInFor } from './stand-in.ts'
import { distinctFindings, isOk, valueFindings } from './values.ts'
import { addHint, unsetHint } from '../../hub/external.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface VerifyOptions {
  readonly hub: Hub
  readonly access: HubAccess
  /** Verifies only one project: its entries, the role of its services, and Airflow's role. Default: all projects. */
  readonly project?: string | undefined
  /**
   * Creates a client that logs in as the role, or explains why the role can log in only from another machine. Called
   * once per role. `verifyHub` closes the client.
   */
  readonly clientFor: (role: HubRole) => VaultClient | Elsewhere
  /** The user's own client, which reads for the roles that cannot log in. Default: those roles are skipped. */
  readonly standIn?: VaultClient | undefined
  /** Reads the details that explain a rejected login, if permissions allow. Default: no details are read. */
  readonly factsOf?: ((role: HubRole) => Promise<LoginFacts>) | undefined
  /** The hint to show when a role's credentials are rejected. The default suggests `plenum up`. */
  readonly newCredentialsHint?: string | undefined
  /**
   * Returns the hint to show when Vault rejects a role's Kubernetes token or JWT. The default hint refers to the token
   * file.
   */
  readonly refusedHintOf?: ((role: HubRole) => string | undefined) | undefined
  /** The maximum number of concurrent requests. */
  readonly concurrency: ConcurrencyLimit
  /**
   * The key for computing digests of the values that Airflow reads, so that they can be compared. Default: no digests
   * are computed.
   */
  readonly key?: FingerprintKey | undefined
  readonly onRead?: OnRead | undefined
  readonly onProgress?: ((done: number, total: number) => void) | undefined
  readonly signal?: AbortSignal | undefined
}

/** Why a role cannot log in from this machine, and where to verify it. */
export class Elsewhere {
  readonly text: string
  readonly hint: string
  /** True if the role cannot log in because this machine lacks its Kubernetes token or JWT. */
  readonly lacksToken: boolean

  constructor(text: string, hint: string, lacksToken = false) {
    this.lacksToken = lacksToken
    this.text = text
    this.hint = hint
  }
}

/**
 * The result of a role's first check. If the login succeeded, also contains the role's client and its remaining checks.
 */
interface RoleLoginResult {
  readonly role: HubRole
  readonly first: IsolationFinding
  readonly inside: { readonly client: VaultClient; readonly rest: readonly Check[] } | undefined
  /** If the role cannot log in from this machine, describes where it can. */
  readonly elsewhere?: string
  readonly outside?: { readonly standIn: StandIn; readonly checks: readonly Check[] }
}

export async function verifyHub(options: VerifyOptions): Promise<VerifyReport> {
  const { hub, access, project, concurrency, clientFor } = options
  const clients: VaultClient[] = []
  try {
    // Create all clients first, so that a role without credentials fails before any request is sent.
    const roles = [...checksOf(hub, access, project)].map(([role, checks]) => {
      const client = clientFor(role)
      if (!(client instanceof Elsewhere)) clients.push(client)
      return { role, client, checks }
    })
    const entered = await mapBounded(roles, concurrency, async ({ role, client, checks }) => {
      const isElsewhere = client instanceof Elsewhere
      const result = isElsewhere ? skipRole(role, client, checks) : await logInAndCheck(role, client, checks, options)
      if (result.inside !== undefined || options.standIn === undefined) return result
      const standIn = await standInFor(options.standIn, role, options.signal)
      return { ...(isElsewhere ? skipRole(role, client, checks, standIn) : result), outside: { standIn, checks } }
    })
    return await verifyLoggedInRoles(entered, options)
  } finally {
    await Promise.all(clients.map((client) => client.close()))
  }
}

async function verifyLoggedInRoles(entered: readonly RoleLoginResult[], options: VerifyOptions): Promise<VerifyReport> {
  const { hub, project, concurrency, signal } = options
  // If teams are isolated, create a digest key even if the caller passed none. Plenum needs digests to compare each
  // shared entry with the teams' copies.
  const key = options.key ?? (hub.teams === undefined ? undefined : fingerprintKey())
  const { mount } = hub.vault
  const readers = entered
    .filter(({ role }) => isReader(role.purpose))
    .map(({ role, inside, outside, elsewhere }) => {
      const read = inside
        ? readAsRole(inside.client, mount, signal)
        : outside && readThrough(outside.standIn, mount, signal)
      return { role, outside, elsewhere, read: read && readingOnce(read) }
    })
  const part = project === undefined ? hub : hubOfProject(hub, project)
  const declared = readers.flatMap((reader) => lookupsOf(part, reader.role).map((lookup) => ({ reader, lookup })))
  const checks = entered.flatMap(({ inside, outside }) =>
    (inside?.rest ?? outside?.checks ?? []).map((check) => ({ inside, outside, check })),
  )
  const total = declared.length + checks.length
  let done = 0
  const count = <T>(result: T): T => {
    done += 1
    options.onProgress?.(done, total)
    return result
  }

  const values: ValueFinding[] = []
  const checked = new WeakSet<SecretData>()
  const checkValues = (entry: DeclaredEntry, data: SecretData): void => {
    if (!checked.has(data)) values.push(...valueFindings(hub, entry, data))
    checked.add(data)
  }

  /** The paths whose newest version is soft-deleted, each with the number of that version. */
  const deleted = new Map<string, number>()
  const onRead: OnRead = (path, read) => {
    if (read.kind === 'deleted' && !read.destroyed) deleted.set(path, read.version)
    options.onRead?.(path, read)
  }
  const restoreHintOf = (entry: DeclaredEntry | undefined): string | undefined => {
    const newest = entry && deleted.get(entry.path)
    return entry === undefined || newest === undefined ? undefined : restoreHint(hub.entries, entry, newest)
  }

  const { generation, version } = providerOf(hub.airflow.provider)
  const made = await mapBounded(declared, concurrency, async ({ reader, lookup }): Promise<LookupFinding> => {
    const { read, outside, elsewhere } = reader
    const { path: _path, before: _before, entry, ...shown } = lookup
    if (read === undefined) return count({ ...shown, outcome: { kind: 'untried', elsewhere } })
    const onFound = (data: SecretData) => checkValues(entry, data)
    const outcome = await makeLookup(read, lookup, { generation, key, onFound, onRead }).catch(outcomeOfError)
    return count(Object.assign(shown, { outcome }, outside && { isSimulated: true as const }))
  })
  // A `plenum restore` hint needs the source entry's version number, but some roles see only their team's copy. So add
  // the hints last, after a role with access to the source entry has looked it up.
  const lookups = comparedWithOriginals(made, options).map((one, index) => {
    const entry = one.outcome.kind === 'missing' ? declared[index]?.lookup.entry : undefined
    const hint = restoreHintOf(entry)
    if (hint !== undefined) return { ...one, restoreHint: hint }
    // `plenum apply` writes a missing entry that is not external.
    if (one.kind === 'env' && (entry?.external ?? one.outcome.kind === 'lost'))
      return { ...one, addHint: unsetHint(hub, { project: one.project, name: one.id }) }
    return entry?.shape === undefined ? one : { ...one, addHint: addHint(entry) }
  })
  const rest = await mapBounded(checks, concurrency, async ({ inside, outside, check }) => {
    const how = [check, loginPathOf(check.role), signal, checkValues, onRead] as const
    const found = count(
      await (inside ? tryCheck(inside.client, ...how) : outside && simulateCheck(outside.standIn, ...how)),
    )
    if (found === undefined) return []
    const hint = restoreHintOf(check.secret?.entry)
    return hint === undefined || found.problem === undefined ? found : { ...found, problem: { ...found.problem, hint } }
  })
  const isolation = [...entered.map(({ first }) => first), ...rest.flat()]
  const role = readers[0]?.role.name ?? ''
  const report = { provider: version, role, lookups, isolation, values: distinctFindings(values) }
  return { ...report, ok: isOk(report) }
}

/**
 * Fails a team's lookup of a shared entry if the value differs from the source entry's value. This happens if the
 * team's copy is outdated, or if another entry hides the copy from Airflow.
 */
function comparedWithOriginals(
  lookups: readonly LookupFinding[],
  { hub, access }: VerifyOptions,
): readonly LookupFinding[] {
  if (hub.teams === undefined) return lookups
  const owners = new Map(hub.projects.map(({ name }) => [name, roleOf(access, readerOfProject(hub, name)).name]))
  // Two teams may list the same environment variable.
  const keyOf = ({ project, kind, id }: LookupFinding): string => `${project} ${kind}:${id}`
  const originals = new Map(
    lookups.flatMap((one) => (one.role === owners.get(one.project) ? [[keyOf(one), one.outcome]] : [])),
  )
  return lookups.map((one) => {
    const original = originals.get(keyOf(one))
    if (one.outcome.kind !== 'resolved' || original?.kind !== 'resolved') return one
    const fields = differingFields(original.digests, one.outcome.digests)
    const { hiddenBy } = one.outcome
    const advice =
      hiddenBy === undefined
        ? `run ${plenum('apply')} to update the team's copy. If the copy was changed outside Plenum, ${plenum('apply')} explains what to do`
        : `the role's team has its own entry at ${hiddenBy}. Save that entry under another ID, then delete the original in the web UI or with \`vault kv delete -mount=${hub.vault.mount} ${hiddenBy}\``
    const text = `role ${one.role} reads a value for ${fields.join(', ')} that differs from the shared entry: ${advice}`
    return fields.length === 0 ? one : { ...one, outcome: { kind: 'failed', text } }
  })
}

/** Runs a role's first check, which also logs it in. If the login fails, the role's other checks are skipped. */
async function logInAndCheck(
  role: HubRole,
  client: VaultClient,
  [first, ...rest]: readonly Check[],
  { factsOf, newCredentialsHint, refusedHintOf, signal }: VerifyOptions,
): Promise<RoleLoginResult> {
  const loginPath = loginPathOf(role)
  if (first === undefined) throw new Error(`no checks for role ${role.name}`)
  try {
    return { role, first: await tryCheck(client, first, loginPath, signal), inside: { client, rest } }
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    const isRefused = error.code === 'vault-denied' || error.code === 'vault-bad-request'
    const login = asPlatformLogin(role.login)
    if (login !== undefined) {
      const hint = isRefused ? (refusedHintOf?.(role) ?? refusedTokenHint(login)) : undefined
      const problem = { text: `cannot log in: ${error.message}`, hint }
      return { role, first: loginFinding(role, first, problem), inside: undefined }
    }
    const why = explainRefusedLogin(error, isRefused ? await factsOf?.(role) : undefined, newCredentialsHint)
    const problem = {
      text: `cannot log in: ${why === undefined ? error.message : `${why.text} (Vault returned ${error.status ?? ''})`}`,
      hint: why?.hint,
    }
    return { role, first: loginFinding(role, first, problem), inside: undefined }
  }
}

function skipRole(
  role: HubRole,
  { text, hint, lacksToken }: Elsewhere,
  [first]: readonly Check[],
  standIn?: StandIn,
): RoleLoginResult {
  if (first === undefined) throw new Error(`no checks for role ${role.name}`)
  const untested = standIn?.isComplete ? 'its policy was checked, but its login was' : 'permissions were'
  const problem = { text: `${untested} not tested from this machine: ${text}`, hint }
  const finding = { ...loginFinding(role, first, problem), isUntried: true as const, ...(lacksToken && { lacksToken }) }
  return { role, first: finding, inside: undefined, elsewhere: hint }
}

function loginFinding(role: HubRole, { subject }: Check, problem: IsolationFinding['problem']): IsolationFinding {
  return { role: role.name, subject, expected: 'login', request: `POST ${loginPathOf(role)}`, problem }
}

function loginPathOf(role: HubRole): string {
  return `auth/${isVaultRole(role) ? locationOfRole(role).mount : '*'}/login`
}
