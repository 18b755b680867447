/** Traces one lookup from this machine. If it fails, explains why and how to fix it. */
import { checkConnectionId, checkVariableKey, providerOf } from '../../airflow/index.ts'
import { type FingerprintKey, visible } from '../../base/sensitive/index.ts'
import { unreadablePaths } from '../../core/apply/unreadable.ts'
import { type NamedEnvVar } from '../../core/entries/env-vars.ts'
import { differingFields } from '../../core/verify/digest.ts'
import { type Entry, isLive, type Kind, titleOf } from '../../core/entries/entry.ts'
import { entryMissingError, nameOf, type Session } from '../../core/entries/find.ts'
import { readLoginFacts } from '../../core/reconcile/login-facts.ts'
import { readCredentials } from '../../core/runtime/credential-files.ts'
import { roleFiles } from '../../core/runtime/role-files.ts'
import type { LookupFinding } from '../../core/verify/findings.ts'
import { deniedHint, explainRefusedLogin, type RefusedLogin, refusedTokenHint } from '../../core/verify/index.ts'
import { isLoginError, makeLookup, readAsRole } from '../../core/verify/lookup.ts'
import { valueFindings } from '../../core/verify/values.ts'
import { isEnvVarLike } from '../../hub/env-var-name.ts'
import { envVarsOf } from '../../hub/env-vars.ts'
import { setHint } from '../../hub/external.ts'
import {
  asPlatformLogin,
  type HubRole,
  isMeantFor,
  lookupFoldersOf,
  type ObjectKind,
  problemsOfData,
  splitFieldPath,
  type ValueProblem,
} from '../../hub/index.ts'
import { VaultError } from '../../vault/index.ts'
import { type RoleReader, standInReader } from './as-airflow.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface LookupStep {
  readonly step: string
  readonly status: 'ok' | 'failed' | 'unchecked'
  readonly text: string
}

export interface Verdict {
  /** `unknown` means that the user's token lacks the permissions to check the lookup. */
  readonly outcome: 'found' | 'not-found' | 'unknown'
  readonly reason: string | null
  readonly hint: string | null
}

export const FOUND: Verdict = { outcome: 'found', reason: null, hint: null }

export interface Trace {
  readonly steps: readonly LookupStep[]
  readonly verdict: Verdict
  /** Set if the role's login was rejected. The other fields then come from the user's token. */
  readonly refusal?: Verdict
  /** What Airflow must get. Undefined if the hub has no such entry for the role. */
  readonly lookup: LookupFinding | undefined
}

export interface LookupRequest {
  readonly kind: ObjectKind | 'env'
  readonly id: string
  /** The ID as the user spelled it, if `id` belongs to the marked entry that answers it. */
  readonly spelling?: string | undefined
  /** Set if `kind` is `env`. `entry` then has its value. */
  readonly variable?: NamedEnvVar | undefined
  readonly entry: Entry | undefined
  /** The existing entry with the most similar id. Set if the requested entry does not exist. */
  readonly near: Entry | undefined
  /** Whether the user specified the kind, as in `variable:name`. */
  readonly isKindGiven: boolean
  readonly role: HubRole
  readonly key: FingerprintKey
}

export const storedKind = ({ kind, entry }: LookupRequest): Kind => (kind === 'env' ? (entry?.kind ?? 'secret') : kind)

/** Closes `reader`. @throws {VaultError} */
export async function traceLookup(session: Session, reader: RoleReader, asked: LookupRequest): Promise<Trace> {
  const { kind, id, role } = asked
  const wrong = kind === 'connection' ? checkConnectionId(id) : checkVariableKey(id)
  try {
    if (wrong?.severity === 'error' && asked.entry === undefined) {
      const verdict = asked.near === undefined ? fails(wrong.text, wrong.hint) : whyAbsent(session, asked)
      return { steps: [], verdict, lookup: undefined }
    }
    const { limit } = reader
    return await traceReads(session, reader, asked, {
      step: 'sign in',
      status: limit === undefined ? 'ok' : 'unchecked',
      text:
        limit ??
        `as ${role.name}${session.visitor ? ", with a temporary secret ID: Airflow's own was not checked" : ''}`,
    })
  } catch (error) {
    if (!(error instanceof VaultError) || !isLoginError(error)) throw error
    const why = await explainLogin(session, role, error)
    if (why === undefined) throw error
    const text = `${error.method} ${error.path}: ${error.status ?? ''} ${error.errors.join('; ')} (continuing with your token)`
    const trace = await traceReads(session, await standInReader(session, role, storedKind(asked)), asked, {
      step: 'sign in',
      status: 'failed',
      text,
    })
    return { ...trace, refusal: fails(`role ${role.name} cannot log in from this machine: ${why.text}`, why.hint) }
  } finally {
    await reader.close()
  }
}

/** Explains why Vault rejected the login. Returns undefined if the error was not a rejected login. */
async function explainLogin(session: Session, role: HubRole, error: VaultError): Promise<RefusedLogin | undefined> {
  if (error.code !== 'vault-denied' && error.code !== 'vault-bad-request') return undefined
  const login = asPlatformLogin(role.login)
  if (login !== undefined) return { text: "Vault rejected the role's token", hint: refusedTokenHint(login) }
  const { endpoint, client, signal } = session
  const files = roleFiles(session, role, endpoint.storeId)
  const stored = files && readCredentials(files)
  return explainRefusedLogin(
    error,
    await readLoginFacts(role, stored, { hub: session, endpoint, operator: () => client, signal }),
  )
}

async function traceReads(
  session: Session,
  reader: RoleReader,
  asked: LookupRequest,
  login: LookupStep,
): Promise<Trace> {
  const { hub, mount } = session
  const { kind, id, role, entry, key, variable } = asked
  const before =
    kind === 'env'
      ? envVarsOf(hub, role.purpose).flatMap((one) =>
          one.name === id && one.entry === variable?.entry ? one.path : [],
        )
      : lookupFoldersOf(hub, role.purpose, kind).map((folder) => `${folder}/${id}`)
  const path = before.pop()
  if (path === undefined)
    return {
      steps: [],
      verdict: fails(`only project ${entry?.project} gets this variable`, undefined),
      lookup: undefined,
    }
  const planned = {
    kind,
    id,
    project: entry?.project ?? '',
    request: `${mount}/data/${path}`,
    ...(hub.teams && { role: role.name }),
    ...(variable && { keys: splitFieldPath(variable.field) }),
  }
  const text = `${visible(id)} is marked as case-insensitive, so Plenum's backend reads it instead`
  const steps: LookupStep[] =
    asked.spelling === undefined ? [login] : [login, { step: 'match the ID', status: 'ok', text }]
  let served: string | undefined
  let malformed: ValueProblem | undefined
  const outcome = await makeLookup(
    reader.read,
    { ...planned, path, before },
    {
      generation: providerOf(hub.airflow.provider).generation,
      key,
      onStep(tried, result) {
        served = tried
        const [status, text] = READ_STATUSES[result]
        steps.push({ step: 'ask Vault', status, text: `GET ${mount}/data/${tried}: ${text}` })
      },
      onFound(data) {
        if (reader.isNamesOnly()) return
        const problems = entry?.declared
          ? valueFindings(hub, entry.declared, data)
          : kind === 'env'
            ? []
            : problemsOfData({ kind, id }, data, hub.airflow)
        malformed = problems.find(({ severity, field }) => severity === 'error' && field === (variable?.field ?? field))
      },
    },
  )
  const isExpected = entry?.declared
    ? isMeantFor(role.purpose, entry.declared)
    : isLive(entry?.stored) && outcome.kind !== 'missing'
  const lookup: LookupFinding = {
    ...planned,
    outcome: reader.isNamesOnly() ? { kind: 'untried' } : outcome,
    ...(reader.limit !== undefined && { isSimulated: true }),
  }
  const end = (verdict: Verdict, ...last: LookupStep[]): Trace => ({
    steps: [...steps, ...last],
    verdict,
    lookup: isExpected || kind === 'env' || outcome.kind === 'resolved' ? lookup : undefined,
  })
  const step = variable === undefined ? `make a ${kind}` : 'take the field'
  const unusable = (text: string): LookupStep => ({ step: 'use it', status: 'failed', text })
  switch (outcome.kind) {
    case 'resolved': {
      const text = reader.isNamesOnly()
        ? 'field names are valid (values were not checked)'
        : (variable?.field ?? `valid for provider ${hub.airflow.provider}`)
      const parsed = { step, status: 'ok', text } as const
      const isCopy = served !== entry?.path && !reader.isNamesOnly()
      const flaw =
        malformed ?? (isCopy ? await differenceFromOriginal(session, asked, lookup, outcome.digests) : undefined)
      return flaw
        ? end({ ...FOUND, reason: flaw.text, hint: flaw.hint }, parsed, unusable(flaw.text))
        : end(FOUND, parsed)
    }
    case 'lost': {
      const text = visible(outcome.reason)
      if (kind === 'env') return end(whyAbsent(session, asked), { step, status: 'failed', text })
      const hint = `fix it with ${plenum(`edit ${nameOf(session, { kind, id })}`)}`
      return end(fails(`the entry exists in Vault, but ${text}`, hint), { step, status: 'failed', text })
    }
    case 'failed':
      return end({ ...FOUND, reason: outcome.text }, unusable(outcome.text))
    case 'denied':
      return end(fails(`role ${role.name} is not allowed to read the entry's path`, deniedHint(role.name)))
    case 'missing':
      return end(whyAbsent(session, asked))
    case 'untried':
      return end(whyHidden(session, asked))
  }
}

/** Compares a team's copy with the shared entry, if the user's token may read that. */
async function differenceFromOriginal(
  { hub, client, mount, signal }: Session,
  { entry, role, key }: LookupRequest,
  lookup: LookupFinding,
  digests: Readonly<Record<string, string>>,
): Promise<Pick<ValueProblem, 'text' | 'hint'> | undefined> {
  if (entry?.declared === undefined || !isMeantFor(role.purpose, entry.declared)) return undefined
  if ((await unreadablePaths(client, hub, [entry.path], signal)).size > 0) return undefined
  const { generation } = providerOf(hub.airflow.provider)
  const original = await makeLookup(
    readAsRole(client, mount, signal),
    { ...lookup, path: entry.path },
    { generation, key },
  )
  if (original.kind === 'missing')
    return {
      text: `role ${role.name} reads a leftover copy, because ${entry.path} is missing`,
      hint: `run ${plenum('verify')} to see how to restore the entry`,
    }
  const fields = original.kind === 'resolved' ? differingFields(original.digests, digests) : []
  const text = `role ${role.name} reads a value for ${fields.join(', ')} that differs from the shared entry`
  return fields.length === 0 ? undefined : { text, hint: `run ${plenum('apply')} to update the team's copy` }
}

function whyHidden(session: Session, asked: LookupRequest): Verdict {
  const { kind, id, entry } = asked
  if (entry !== undefined && !isLive(entry.stored)) return whyAbsent(session, asked)
  if (asked.near !== undefined) return { ...whyAbsent(session, asked), outcome: 'unknown' }
  return {
    outcome: 'unknown',
    reason: 'your token cannot access all the paths that Airflow checks',
    hint: `ask someone with the \`operator\` role to check the entry, or run ${plenum(`add ${kind} ${id}`)} if it does not exist yet`,
  }
}

const READ_STATUSES = {
  found: ['ok', '200'],
  absent: ['failed', '404'],
  deleted: ['failed', '404'],
  denied: ['failed', '403'],
  hidden: ['unchecked', 'not visible to your token'],
} as const

function whyAbsent(session: Session, { kind, id, entry, near, role, isKindGiven, variable }: LookupRequest): Verdict {
  if (variable !== undefined) return fails(`it has no value in ${session.environment}`, setHint(session.hub, variable))
  if (near?.id === id) return fails(`this id belongs to a ${near.kind}`, `read it as a ${near.kind} in the DAG`)
  if (near !== undefined)
    return fails(
      `${titleOf(near)} has a similar id, but Vault requires an exact match`,
      `use the id ${visible(near.id)} in the DAG`,
    )
  if (entry === undefined && !isKindGiven && isEnvVarLike(id))
    return fails(
      'the hub has no such environment variable, connection or variable',
      `run ${plenum(`set ${id}`)} for an environment variable, or ${plenum(`add variable ${id}`)} for Airflow's Variable.get`,
    )
  if (entry === undefined && !isKindGiven)
    return fails(
      'the hub has no such connection or variable',
      `run ${plenum(`add connection ${id}`)} or ${plenum(`add variable ${id}`)}`,
    )
  if (entry === undefined) return fails(`the hub has no such ${kind}`, `run ${plenum(`add ${kind} ${id}`)} to add it`)
  if (!isLive(entry.stored)) {
    const { message, hint } = entryMissingError(session, entry)
    return fails(message, hint)
  }
  if (entry.declared === undefined)
    return fails(
      `the entry is stored at ${entry.path}, but Airflow (role ${role.name}) does not search that path`,
      `declare the entry as external in a project, then run ${plenum('apply')}`,
    )
  if (isMeantFor(role.purpose, entry.declared))
    return fails(
      'the entry is shared, but the copy that other projects read is missing from Vault',
      `run ${plenum('apply')} to write the copy`,
    )
  const sharing = 'project' in role.purpose ? `share_with: [${role.purpose.project}]` : 'shared: true'
  return fails(
    `the entry belongs to project ${entry.project}, which does not share it`,
    `add \`${sharing}\` to the entry's declaration, then run ${plenum('apply')}`,
  )
}

export function fails(reason: string, hint: string | undefined): Verdict {
  return { outcome: 'not-found', reason, hint: hint ?? null }
}
