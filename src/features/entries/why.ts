/**
 * Traces Airflow's lookup of an id step by step. If the lookup fails, explains why and how to fix it. Never returns
 * secret values.
 */
import {
  checkConnectionId,
  checkVariableKey,
  connectionEnvName,
  nearIds,
  variableEnvName,
} from '../../airflow/index.ts'
import {
  accessOf,
  centralReader,
  lookupFoldersOf,
  type HubRole,
  isMeantFor,
  type ObjectKind,
  readEnvLayers,
  readerOfProject,
  problemsOfData,
  roleOf,
} from '../../hub/index.ts'
import { visible } from '../../base/sensitive/index.ts'
import { VaultError } from '../../vault/index.ts'
import { deniedHint, explainRefusedLogin, type RefusedLogin, refusedTokenHint } from '../../core/verify/index.ts'
import { readLoginFacts } from '../../core/reconcile/login-facts.ts'
import { readCredentials } from '../../core/runtime/credential-files.ts'
import { roleFiles } from '../../core/runtime/role-files.ts'
import { describeFailure, usageError } from '../../base/findings/failure.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { type RoleReader, roleReaderFor, isLoginError } from './as-airflow.ts'
import { lossOf } from '../../core/entries/content.ts'
import { type Entry, isLive, titleOf } from '../../core/entries/entry.ts'
import {
  entryNamed,
  type EntryOptions,
  inSession,
  entryMissingError,
  nameOf,
  parseName,
  type Session,
} from '../../core/entries/find.ts'
import { checkServing } from '../../core/runtime/with-vault.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { projectReading } from '../../core/entries/team-copies.ts'

interface LookupStep {
  readonly step: string
  readonly status: 'ok' | 'failed' | 'unchecked'
  readonly text: string
}

interface Verdict {
  /** `unknown` means that the user's token lacks the permissions to check the lookup. */
  readonly outcome: 'found' | 'not-found' | 'unknown'
  readonly reason: string | null
  readonly mend: string | null
}

export interface ExplainedLookUp extends Verdict {
  readonly kind: ObjectKind
  readonly id: string
  /** The error that a task gets if Airflow also fails to find the id in its environment variables and database. */
  readonly message: string | null
  readonly steps: readonly LookupStep[]
}

export interface LookupOptions extends EntryOptions {
  /** With `teams: apart`, the project whose task performs the lookup. Defaults to the project that owns the entry. */
  readonly project?: string | undefined
}

interface LookupRequest {
  readonly kind: ObjectKind
  readonly id: string
  readonly entry: Entry | undefined
  /** The existing entry with the most similar id. Set if the requested entry does not exist. */
  readonly near: Entry | undefined
  /** Whether the user specified the kind, as in `variable:name`. */
  readonly isKindGiven: boolean
  readonly role: HubRole
}

const RATE_LIMITED: Verdict = {
  outcome: 'unknown',
  reason: "Vault rejected the request because of a rate limit quota, which may also affect Airflow's reads",
  mend: 'try again later, or raise the quota',
}

/**
 * Explains how Airflow looks up an id. Vault failures are reported in the result instead of being thrown.
 * @throws {CommandError} for invalid arguments.
 */
export async function explainLookUp(hub: OpenHub, name: string, options: LookupOptions): Promise<ExplainedLookUp> {
  if (options.project !== undefined) requireProject(hub.hub, options.project)
  const { kind: given, id } = parseName(name)
  const declared = given ?? hub.hub.entries.find((one) => one.id === id)?.kind
  if (declared === 'secret')
    throw usageError(
      'Airflow does not look up service secrets',
      'run `plenum verify` to check that the project can read its service secrets',
    )
  let kind = declared ?? 'connection'
  const steps: LookupStep[] = []
  let verdict: Verdict
  await checkServing(hub, options.observer)
  try {
    verdict = await inSession(hub, options, 'look', async (session) => {
      const entry = await entryNamed(session, name, 'or-copy')
      const near = entry === undefined ? await nearestTo(session, id) : undefined
      if (given === undefined && (entry ?? near)?.kind === 'variable') kind = 'variable'
      const project = options.project ?? (entry === undefined ? near?.project : projectReading(hub.hub, entry))
      const access = accessOf(hub.hub, hub.target)
      const role = roleOf(access, project === undefined ? centralReader(hub.hub) : readerOfProject(hub.hub, project))
      const reader = await roleReaderFor(session, access, role)
      try {
        return await replay(session, reader, { kind, id, entry, near, role, isKindGiven: given !== undefined }, steps)
      } finally {
        await reader.close()
      }
    })
  } catch (error) {
    if (!(error instanceof VaultError) || error.code === 'vault-denied' || error.code === 'vault-bad-request')
      throw error
    steps.push({ step: 'ask Vault', status: 'failed', text: error.message })
    verdict =
      error.code === 'vault-rate-limited'
        ? RATE_LIMITED
        : fails(
            "Plenum's request to Vault failed. If the same happens to Airflow, it falls back to its other sources and may get an old value",
            describeFailure(error).problems[0]?.hint,
          )
  }
  const message = kind === 'connection' ? `The conn_id \`${id}\` isn't defined` : `Variable ${id} does not exist`
  return {
    kind,
    id,
    ...verdict,
    message: verdict.outcome === 'not-found' ? message : null,
    steps: verdict.outcome === 'found' ? steps : [...steps, ...laterSteps(hub, kind, id)],
  }
}

async function replay(
  session: Session,
  reader: RoleReader,
  asked: LookupRequest,
  steps: LookupStep[],
): Promise<Verdict> {
  const { kind, id, role } = asked
  const wrong = kind === 'connection' ? checkConnectionId(id) : checkVariableKey(id)
  if (wrong?.severity === 'error' && asked.entry === undefined)
    return asked.near === undefined ? fails(wrong.text, wrong.hint) : whyAbsent(session, asked)
  steps.push({
    step: 'sign in',
    status: reader.limit === undefined ? 'ok' : 'unchecked',
    text: reader.limit ?? `as ${role.name}`,
  })
  try {
    return await readFolders(session, reader, asked, steps)
  } catch (error) {
    if (!(error instanceof VaultError) || !isLoginError(error) || error.code === 'vault-rate-limited') throw error
    const why = await explainLogin(session, role, error)
    steps.shift()
    if (why === undefined) throw error
    const text = `${error.method} ${error.path}: ${error.status ?? ''} ${error.errors.join('; ')}`
    steps.unshift({ step: 'sign in', status: 'failed', text })
    return fails(`role ${role.name} cannot log in from this machine: ${why.text}`, why.hint)
  }
}

/** Explains why Vault rejected the login. Returns undefined if the error was not a rejected login. */
async function explainLogin(session: Session, role: HubRole, error: VaultError): Promise<RefusedLogin | undefined> {
  if (error.code !== 'vault-denied' && error.code !== 'vault-bad-request') return undefined
  if (role.login !== undefined) return { text: "Vault rejected the role's token", hint: refusedTokenHint(role.login) }
  const { endpoint, client, signal } = session
  const files = roleFiles(session, role, endpoint.storeId)
  const stored = files && readCredentials(files)
  return explainRefusedLogin(
    error,
    await readLoginFacts(role, stored, { hub: session, endpoint, operator: () => client, signal }),
  )
}

async function readFolders(
  session: Session,
  reader: RoleReader,
  asked: LookupRequest,
  steps: LookupStep[],
): Promise<Verdict> {
  const { kind, id, role } = asked
  let isHidden = false
  for (const path of lookupFoldersOf(session.hub, role.purpose, kind).map((folder) => `${folder}/${id}`)) {
    const answer = await reader.ask({ kind, path })
    const [status, text] = READ_STATUSES[typeof answer === 'object' ? 'found' : (answer ?? 'absent')]
    steps.push({ step: 'ask Vault', status, text: `GET ${session.mount}/data/${path}: ${text}` })
    isHidden ||= answer === 'hidden'
    if (answer === 'refused')
      return fails(`role ${role.name} is not allowed to read the entry's path`, deniedHint(role.name))
    if (typeof answer !== 'object') continue
    const loss = lossOf(session.hub, asked, answer)
    const problems = answer.data === undefined ? [] : problemsOfData(asked, answer.data)
    const malformed = loss === undefined ? problems.find(({ severity }) => severity === 'error') : undefined
    const fine =
      answer.data === undefined
        ? 'field names are valid (values were not checked)'
        : `valid for provider ${session.hub.airflow.provider}`
    steps.push({ step: `make a ${kind}`, status: loss === undefined ? 'ok' : 'failed', text: loss ?? fine })
    if (malformed !== undefined) {
      steps.push({ step: 'use it', status: 'failed', text: malformed.text })
      return { outcome: 'found', reason: malformed.text, mend: malformed.hint }
    }
    return loss === undefined
      ? { outcome: 'found', reason: null, mend: null }
      : fails(`the entry exists in Vault, but ${loss}`, `fix it with \`plenum edit ${nameOf(session, asked)}\``)
  }
  if (!isHidden || (asked.entry !== undefined && !isLive(asked.entry.stored))) return whyAbsent(session, asked)
  if (asked.near !== undefined) return { ...whyAbsent(session, asked), outcome: 'unknown' }
  return {
    outcome: 'unknown',
    reason: 'your token cannot access all the paths that Airflow checks',
    mend: `ask someone with the \`operator\` role to check the entry, or run \`plenum add ${kind} ${id}\` if it does not exist yet`,
  }
}

const READ_STATUSES = {
  found: ['ok', '200'],
  absent: ['failed', '404'],
  refused: ['failed', '403'],
  hidden: ['unchecked', 'not visible to your token'],
} as const

function whyAbsent(session: Session, { kind, id, entry, near, role, isKindGiven }: LookupRequest): Verdict {
  if (near?.id === id) return fails(`this id belongs to a ${near.kind}`, `read it as a ${near.kind} in the DAG`)
  if (near !== undefined)
    return fails(
      `${titleOf(near)} has a similar id, but Vault requires an exact match`,
      `use the id ${visible(near.id)} in the DAG`,
    )
  if (entry === undefined && !isKindGiven)
    return fails(
      'the hub has no such connection or variable',
      `run \`plenum add connection ${id}\` or \`plenum add variable ${id}\``,
    )
  if (entry === undefined) return fails(`the hub has no such ${kind}`, `run \`plenum add ${kind} ${id}\` to add it`)
  if (!isLive(entry.stored)) {
    const { message, hint } = entryMissingError(session, entry)
    return fails(message, hint)
  }
  if (entry.declared === undefined)
    return fails(
      `the entry is stored at ${entry.path}, but Airflow (role ${role.name}) does not search that path`,
      'declare the entry as external in a project, then run `plenum apply`',
    )
  if (isMeantFor(role.purpose, entry.declared))
    return fails(
      'the entry is shared, but the copy that other projects read is missing from Vault',
      'run `plenum apply` to write the copy',
    )
  const sharing = 'project' in role.purpose ? `share_with: [${role.purpose.project}]` : 'shared: true'
  return fails(
    `the entry belongs to project ${entry.project}, which does not share it`,
    `add \`${sharing}\` to the entry's declaration, then run \`plenum apply\``,
  )
}

async function nearestTo(session: Session, id: string): Promise<Entry | undefined> {
  const known = (await readInventory(session)).filter(
    ({ kind, declared, stored }) => kind !== 'secret' && (declared !== undefined || isLive(stored)),
  )
  const [nearest] = nearIds(
    id,
    known.map((one) => one.id),
  )
  return known.find((one) => one.id === id) ?? known.find((one) => one.id === nearest?.id)
}

function laterSteps({ hub, env, files }: OpenHub, kind: ObjectKind, id: string): LookupStep[] {
  const name = kind === 'connection' ? connectionEnvName(id) : variableEnvName(id)
  const here = readEnvLayers(hub.envFiles, env, files).get(name) === undefined ? '' : ' (it is set on this machine)'
  return [
    {
      step: 'environment',
      status: 'unchecked',
      text: `cannot check whether ${name} is set in Airflow's environment${here}`,
    },
    { step: 'database', status: 'unchecked', text: "Airflow's database cannot be checked from here" },
  ]
}

function fails(reason: string, mend: string | undefined): Verdict {
  return { outcome: 'not-found', reason, mend: mend ?? null }
}
