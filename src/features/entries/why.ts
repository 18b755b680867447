/** Makes one look-up step by step as Airflow does, and says why it fails and what mends it. No value leaves here. */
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
  foldersAsked,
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
import { describeFailure, wrongCall } from '../../base/findings/failure.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import { type Asker, askerFor, isOfLogin } from './as-airflow.ts'
import { lossOf } from '../../core/entries/content.ts'
import { type Entry, isLive, titleOf } from '../../core/entries/entry.ts'
import {
  entryNamed,
  type EntryOptions,
  inSession,
  missing,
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
  /** `unknown`: this token may not see enough to tell. */
  readonly outcome: 'found' | 'not-found' | 'unknown'
  readonly reason: string | null
  readonly mend: string | null
}

export interface ExplainedLookUp extends Verdict {
  readonly kind: ObjectKind
  readonly id: string
  /** What a task is told, unless its environment or Airflow's database has the id. */
  readonly message: string | null
  readonly steps: readonly LookupStep[]
}

export interface LookupOptions extends EntryOptions {
  /** Where teams are apart: the project whose task asks. Default: the one that has the entry. */
  readonly project?: string | undefined
}

interface Asked {
  readonly kind: ObjectKind
  readonly id: string
  readonly entry: Entry | undefined
  /** What was probably meant, if there is no such entry. */
  readonly near: Entry | undefined
  readonly role: HubRole
}

const RATE_LIMITED: Verdict = {
  outcome: 'unknown',
  reason: "a rate limit quota refused the request; Airflow's reads may be refused in the same way",
  mend: 'try again later, or raise the quota',
}

/** @throws {CommandError} for a wrong call. A Vault that fails is an answer. */
export async function explainLookUp(hub: OpenHub, name: string, options: LookupOptions): Promise<ExplainedLookUp> {
  if (options.project !== undefined) requireProject(hub.hub, options.project)
  const { kind: given, id } = parseName(name)
  const declared = given ?? hub.hub.entries.find((one) => one.id === id)?.kind
  if (declared === 'secret')
    throw wrongCall(
      "Airflow does not look up a project's own secrets",
      '`plenum verify` checks that the project reads them',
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
      const asker = await askerFor(session, access, role)
      try {
        return await replay(session, asker, { kind, id, entry, near, role }, steps)
      } finally {
        await asker.close()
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
            'Vault fails here; if it fails for Airflow too, Airflow goes on, perhaps to an old value',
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

async function replay(session: Session, asker: Asker, asked: Asked, steps: LookupStep[]): Promise<Verdict> {
  const { kind, id, role } = asked
  const wrong = kind === 'connection' ? checkConnectionId(id) : checkVariableKey(id)
  if (wrong?.severity === 'error' && asked.entry === undefined)
    return asked.near === undefined ? fails(wrong.text, wrong.hint) : whyAbsent(session, asked)
  steps.push({
    step: 'sign in',
    status: asker.limit === undefined ? 'ok' : 'unchecked',
    text: asker.limit ?? `as ${role.name}`,
  })
  try {
    return await askFolders(session, asker, asked, steps)
  } catch (error) {
    if (!(error instanceof VaultError) || !isOfLogin(error) || error.code === 'vault-rate-limited') throw error
    const why = await explainLogin(session, role, error)
    steps.shift()
    if (why === undefined) throw error
    const text = `${error.method} ${error.path}: ${error.status ?? ''} ${error.errors.join('; ')}`
    steps.unshift({ step: 'sign in', status: 'failed', text })
    return fails(`${role.name} cannot log in from this machine: ${why.text}`, why.hint)
  }
}

/** Undefined if Vault failed, and did not refuse the login. */
async function explainLogin(session: Session, role: HubRole, error: VaultError): Promise<RefusedLogin | undefined> {
  if (error.code !== 'vault-denied' && error.code !== 'vault-bad-request') return undefined
  if (role.login !== undefined) return { text: 'its token is refused', hint: refusedTokenHint(role.login) }
  const { endpoint, client, signal } = session
  const files = roleFiles(session, role, endpoint.storeId)
  const stored = files && readCredentials(files)
  return explainRefusedLogin(
    error,
    await readLoginFacts(role, stored, { hub: session, endpoint, operator: () => client, signal }),
  )
}

async function askFolders(session: Session, asker: Asker, asked: Asked, steps: LookupStep[]): Promise<Verdict> {
  const { kind, id, role } = asked
  let isHidden = false
  for (const path of foldersAsked(session.hub, role.purpose, kind).map((folder) => `${folder}/${id}`)) {
    const answer = await asker.ask({ kind, path })
    const [status, text] = ANSWERS[typeof answer === 'object' ? 'found' : (answer ?? 'absent')]
    steps.push({ step: 'ask Vault', status, text: `GET ${session.mount}/data/${path}: ${text}` })
    isHidden ||= answer === 'hidden'
    if (answer === 'refused') return fails(`${role.name} may not read its path`, deniedHint(role.name))
    if (typeof answer !== 'object') continue
    const loss = lossOf(session.hub, asked, answer)
    const problems = answer.data === undefined ? [] : problemsOfData(asked, answer.data)
    const malformed = loss === undefined ? problems.find(({ severity }) => severity === 'error') : undefined
    const fine =
      answer.data === undefined
        ? 'the names of its fields are right; its values were not checked'
        : `provider ${session.hub.airflow.provider} takes it`
    steps.push({ step: `make a ${kind}`, status: loss === undefined ? 'ok' : 'failed', text: loss ?? fine })
    if (malformed !== undefined) {
      steps.push({ step: 'use it', status: 'failed', text: malformed.text })
      return { outcome: 'found', reason: malformed.text, mend: malformed.hint }
    }
    return loss === undefined
      ? { outcome: 'found', reason: null, mend: null }
      : fails(`Vault has it, but ${loss}`, `correct that with \`plenum edit ${nameOf(session, asked)}\``)
  }
  if (!isHidden || (asked.entry !== undefined && !isLive(asked.entry.stored))) return whyAbsent(session, asked)
  if (asked.near !== undefined) return { ...whyAbsent(session, asked), outcome: 'unknown' }
  return {
    outcome: 'unknown',
    reason: 'this token may not see every path that Airflow asks',
    mend: `ask the hub's operator to look it up; if it is new, \`plenum add ${kind} ${id}\` adds it`,
  }
}

const ANSWERS = {
  found: ['ok', '200'],
  absent: ['failed', '404'],
  refused: ['failed', '403'],
  hidden: ['unchecked', 'this token may not see it'],
} as const

function whyAbsent(session: Session, { kind, id, entry, near, role }: Asked): Verdict {
  if (near?.id === id) return fails(`this is the id of a ${near.kind}`, `ask for a ${near.kind} in the DAG`)
  if (near !== undefined)
    return fails(
      `the hub has ${titleOf(near)}, and Vault takes an id letter by letter`,
      `write ${visible(near.id)} in the DAG`,
    )
  if (entry === undefined) return fails(`the hub has no such ${kind}`, `\`plenum add ${kind} ${id}\` adds it`)
  if (!isLive(entry.stored)) {
    const { message, hint } = missing(session, entry)
    return fails(message, hint)
  }
  if (entry.declared === undefined)
    return fails(
      `it lies at ${entry.path}, where ${role.name} does not look`,
      'declare it in a project as external, and run `plenum apply`',
    )
  if (isMeantFor(role.purpose, entry.declared))
    return fails('it is shared, but its copy is missing', '`plenum apply` writes it')
  const sharing = 'project' in role.purpose ? `share_with: [${role.purpose.project}]` : 'shared: true'
  return fails(
    `it belongs to project ${entry.project}, which does not share it`,
    `add  ${sharing}  to its declaration, and run \`plenum apply\``,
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
  const here = readEnvLayers(hub.envFiles, env, files).get(name) === undefined ? '' : '; on this machine it is set'
  return [
    { step: 'environment', status: 'unchecked', text: `Airflow's ${name} cannot be seen from here${here}` },
    { step: 'database', status: 'unchecked', text: "Airflow's own table cannot be seen from here" },
  ]
}

function fails(reason: string, mend: string | undefined): Verdict {
  return { outcome: 'not-found', reason, mend: mend ?? null }
}
