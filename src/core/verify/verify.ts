/**
 * Verifies a hub: its secrets reach those who need them, and nobody else. This is proved by the same requests that
 * Airflow and the projects' services will make, with their own credentials.
 *
 * Invariant: the requests use no rights of Plenum's own and write nothing. Apart from logins there is one request for
 * each look-up, as VaultBackend makes it.
 *
 * Values are not compared with plenum.yaml, which `plan` does. So none of the references in that file is needed.
 */
import { providerOf } from '../../airflow/index.ts'
import { type Bound, mapBounded } from '../../base/concurrency/index.ts'
import {
  type DeclaredEntry,
  type Hub,
  type HubAccess,
  hubOfProject,
  type HubRole,
  isReader,
  placeOfRole,
  readerOfProject,
  restoreHint,
  roleOf,
} from '../../hub/index.ts'
import { type FingerprintKey, fingerprintKey } from '../../base/sensitive/index.ts'
import { type SecretData, type VaultClient, VaultError } from '../../vault/index.ts'
import { type Check, checksOf, tryCheck } from './checks.ts'
import { differingFields } from './digest.ts'
import type { IsolationFinding, LookupFinding, ValueFinding, VerifyReport } from './findings.ts'
import { explainRefusedLogin, type LoginFacts, refusedTokenHint } from './refused-login.ts'
import { lookupsOf, makeLookup, type OnRead } from './lookup.ts'
import { distinctFindings, isOk, valueFindings } from './values.ts'

export interface VerifyOptions {
  readonly hub: Hub
  readonly access: HubAccess
  /** Only this project's look-ups are made, and only its services' role is checked beside Airflow's. Default: all. */
  readonly project?: string | undefined
  /**
   * Makes a client that logs in as this role, or says why only another machine can. Called once for each role; the
   * client is closed here.
   */
  readonly clientFor: (role: HubRole) => VaultClient | Elsewhere
  /** Reads what explains a refused login, where that may be read. Default: nothing is read. */
  readonly factsOf?: ((role: HubRole) => Promise<LoginFacts>) | undefined
  /** The hint when a role's credentials are refused. Default: `plenum up`. */
  readonly newCredentialsHint?: string | undefined
  /** The hint when a role refuses its platform's token. Default: one about the token file. */
  readonly refusedHintOf?: ((role: HubRole) => string | undefined) | undefined
  /** Requests under way at once. */
  readonly concurrency: Bound
  /** The key for digests of what Airflow gets, which can then be compared. Default: no digests are made. */
  readonly key?: FingerprintKey | undefined
  readonly onRead?: OnRead | undefined
  readonly onProgress?: ((done: number, total: number) => void) | undefined
  readonly signal?: AbortSignal | undefined
}

/** Why a role cannot log in from this machine, and where to verify it. */
export class Elsewhere {
  readonly text: string
  readonly hint: string
  /** The reason is that there is no token of the role's platform here. */
  readonly lacksToken: boolean

  constructor(text: string, hint: string, lacksToken = false) {
    this.lacksToken = lacksToken
    this.text = text
    this.hint = hint
  }
}

/** A role, what came of its first check, and what is left to do when it could log in. */
interface Entered {
  readonly role: HubRole
  readonly first: IsolationFinding
  readonly inside: { readonly client: VaultClient; readonly rest: readonly Check[] } | undefined
  /** Where it can log in, when that is not here. */
  readonly elsewhere?: string
}

export async function verifyHub(options: VerifyOptions): Promise<VerifyReport> {
  const { hub, access, project, concurrency, clientFor } = options
  const clients: VaultClient[] = []
  try {
    // All clients first: a role without credentials stops everything before a request is made.
    const roles = [...checksOf(hub, access, project)].map(([role, checks]) => {
      const client = clientFor(role)
      if (!(client instanceof Elsewhere)) clients.push(client)
      return { role, client, checks }
    })
    const entered = await mapBounded(roles, concurrency, async ({ role, client, checks }) =>
      client instanceof Elsewhere ? leaveOut(role, client, checks) : enter(role, client, checks, options),
    )
    return await verifyEntered(entered, options)
  } finally {
    await Promise.all(clients.map((client) => client.close()))
  }
}

async function verifyEntered(entered: readonly Entered[], options: VerifyOptions): Promise<VerifyReport> {
  const { hub, project, concurrency, signal } = options
  // Copies are compared with their originals by digests.
  const key = options.key ?? (hub.teams === undefined ? undefined : fingerprintKey())
  const readers = entered.filter(({ role }) => isReader(role.purpose))
  const part = project === undefined ? hub : hubOfProject(hub, project)
  const declared = readers.flatMap((reader) => lookupsOf(part, reader.role).map((lookup) => ({ reader, lookup })))
  const checks = entered.flatMap(({ inside }) =>
    inside === undefined ? [] : inside.rest.map((check) => ({ client: inside.client, check })),
  )
  const total = declared.length + checks.length
  let done = 0
  const count = <T>(result: T): T => {
    done += 1
    options.onProgress?.(done, total)
    return result
  }

  const values: ValueFinding[] = []
  const checkValues = (entry: DeclaredEntry, data: SecretData) => void values.push(...valueFindings(entry, data))

  /** The newest version at each path where it is deleted, but not destroyed. */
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
    const { inside, elsewhere } = reader
    const { path: _path, before: _before, entry, ...shown } = lookup
    if (inside === undefined) return count({ ...shown, outcome: { kind: 'untried', elsewhere } })
    const onFound = (data: SecretData) => checkValues(entry, data)
    const outcome = await makeLookup(inside.client, lookup, {
      mount: hub.vault.mount,
      generation,
      key,
      signal,
      onFound,
      onRead,
    })
    return count({ ...shown, outcome })
  })
  // After all lookups, because the reader of a copy does not see the version of the original.
  const lookups = comparedWithOriginals(made, options).map((one, index) => {
    const hint = one.outcome.kind === 'missing' ? restoreHintOf(declared[index]?.lookup.entry) : undefined
    return hint === undefined ? one : { ...one, restoreHint: hint }
  })
  const rest = await mapBounded(checks, concurrency, async ({ client, check }) => {
    const found = count(await tryCheck(client, check, loginPathOf(check.role), signal, checkValues, onRead))
    const hint = restoreHintOf(check.secret?.entry)
    return hint === undefined || found.problem === undefined ? found : { ...found, problem: { ...found.problem, hint } }
  })
  const isolation = [...entered.map(({ first }) => first), ...rest]
  const role = readers[0]?.role.name ?? ''
  const report = { provider: version, role, lookups, isolation, values: distinctFindings(values) }
  return { ...report, ok: isOk(report) }
}

/** A look-up that gives something else than the original has failed: its copy is old, or another entry hides it. */
function comparedWithOriginals(
  lookups: readonly LookupFinding[],
  { hub, access }: VerifyOptions,
): readonly LookupFinding[] {
  if (hub.teams === undefined) return lookups
  const owners = new Map(hub.projects.map(({ name }) => [name, roleOf(access, readerOfProject(hub, name)).name]))
  const originals = new Map(
    lookups.flatMap((one) => (one.role === owners.get(one.project) ? [[`${one.kind}:${one.id}`, one.outcome]] : [])),
  )
  return lookups.map((one) => {
    const original = originals.get(`${one.kind}:${one.id}`)
    if (one.outcome.kind !== 'resolved' || original?.kind !== 'resolved') return one
    const fields = differingFields(original.digests, one.outcome.digests)
    const { hiddenBy } = one.outcome
    const advice =
      hiddenBy === undefined
        ? '`plenum apply` renews an old copy, and says what to do about one that somebody else wrote'
        : `its team has an entry of its own at ${hiddenBy}. Save that under another id, then delete it in the web UI or with \`vault kv delete -mount=${hub.vault.mount} ${hiddenBy}\``
    const text = `role ${one.role} gets another ${fields.join(', ')} than the original has: ${advice}`
    return fields.length === 0 ? one : { ...one, outcome: { kind: 'failed', text } }
  })
}

/**
 * Makes the first check of a role, which also logs in. If the login fails, the other checks of the role are not made.
 */
async function enter(
  role: HubRole,
  client: VaultClient,
  [first, ...rest]: readonly Check[],
  { factsOf, newCredentialsHint, refusedHintOf, signal }: VerifyOptions,
): Promise<Entered> {
  const loginPath = loginPathOf(role)
  if (first === undefined) throw new Error(`no checks for role ${role.name}`)
  try {
    return { role, first: await tryCheck(client, first, loginPath, signal), inside: { client, rest } }
  } catch (error) {
    if (!(error instanceof VaultError)) throw error
    const isRefused = error.code === 'vault-denied' || error.code === 'vault-bad-request'
    if (role.login !== undefined) {
      const hint = isRefused ? (refusedHintOf?.(role) ?? refusedTokenHint(role.login)) : undefined
      const problem = { text: `cannot log in: ${error.message}`, hint }
      return { role, first: loginFinding(role, first, problem), inside: undefined }
    }
    const why = explainRefusedLogin(error, isRefused ? await factsOf?.(role) : undefined, newCredentialsHint)
    const problem = {
      text: `cannot log in: ${why === undefined ? error.message : `${why.text} (Vault says ${error.status ?? ''})`}`,
      hint: why?.hint,
    }
    return { role, first: loginFinding(role, first, problem), inside: undefined }
  }
}

function leaveOut(role: HubRole, { text, hint, lacksToken }: Elsewhere, [first]: readonly Check[]): Entered {
  if (first === undefined) throw new Error(`no checks for role ${role.name}`)
  const problem = { text: `its rights were not tried from this machine: ${text}`, hint }
  const finding = { ...loginFinding(role, first, problem), isUntried: true as const, ...(lacksToken && { lacksToken }) }
  return { role, first: finding, inside: undefined, elsewhere: hint }
}

function loginFinding(role: HubRole, { subject }: Check, problem: IsolationFinding['problem']): IsolationFinding {
  return { role: role.name, subject, expected: 'login', request: `POST ${loginPathOf(role)}`, problem }
}

function loginPathOf(role: HubRole): string {
  return `auth/${placeOfRole(role).mount}/login`
}
