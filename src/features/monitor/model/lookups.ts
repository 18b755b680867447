/**
 * Finds Airflow's lookups and logins in audit records. Pure.
 *
 * Airflow ignores any Vault failure and falls back to its environment variables and database. Every lookup that gets no
 * value from Vault therefore counts as a possible fallback. Such a lookup normally counts as a failure too. A "not
 * found" result, however, is a failure only if plenum.yaml declares the entry.
 */
import type { AuditRecord } from '../../../core/audit-log/index.ts'
import {
  type Hub,
  type HubAccess,
  isMeantFor,
  isVaultRole,
  locationOfRole,
  lookupFoldersOf,
  OBJECT_KINDS,
  projectOfRole,
  readersOf,
} from '../../../hub/index.ts'
import { listedAs } from '../../../hub/alerts.ts'
import { NONEXISTENT_ENTRY } from '../../../core/verify/checks.ts'
import { type Sample, sample } from '../../../core/health/metrics.ts'

/** What one audit record shows. A fact is a key, such as "this role has read this entry". */
export interface Observation {
  readonly total?: Sample
  readonly facts?: readonly string[]
  readonly failure?: Failure
}

interface Failure {
  /** The same for every repetition. */
  readonly key: string
  readonly of: 'login' | 'declared' | 'undeclared'
  readonly samples: readonly Sample[]
  /** Any of these facts ends the failure. */
  readonly endedBy: readonly string[]
}

/** `roleOf` identifies the logins of Airflow's Kubernetes and JWT roles. */
export function createLookupClassifier(
  hub: Hub,
  access: HubAccess,
  roleOf?: (record: AuditRecord) => string | undefined,
): (record: AuditRecord) => Observation {
  const { mount } = hub.vault
  const readers = readersOf(access)
  const logins = new Set(readers.filter(isVaultRole).map((role) => `auth/${locationOfRole(role).mount}/login`))
  const declared = new Map(hub.entries.map((entry) => [`${entry.kind}:${entry.id}`, entry]))
  const folders = new Map(
    readers.map((role) => [
      role.name,
      OBJECT_KINDS.flatMap((kind) =>
        lookupFoldersOf(hub, role.purpose, kind).map((folder, index, all) => ({
          kind,
          role: role.name,
          purpose: role.purpose,
          all,
          team: projectOfRole(role),
          start: `${mount}/data/${folder}/`,
          isLast: index === all.length - 1,
        })),
      ),
    ]),
  )
  return (record) => {
    const { who, path, operation, outcome, isProbe, isCheck } = record
    if (logins.has(path)) return observeLogin(record, roleOf?.(record))
    if (operation !== 'read') return observeWrite(record, mount)
    const folder = who.policies.flatMap((name) => folders.get(name) ?? []).find(({ start }) => path.startsWith(start))
    // Ignore a miss in a team's folder, because Airflow tries the shared folder next.
    if (folder === undefined || (outcome === 'empty' && !folder.isLast)) return {}
    const { kind, team, start, purpose, role, all } = folder
    const id = path.slice(start.length)
    const entry = declared.get(`${kind}:${id}`)
    const isExpected = entry !== undefined && isMeantFor(purpose, entry)
    const lookup = `${role} ${kind} ${id}`
    // All undeclared IDs share one fact, because clients can make up any number of them.
    const answered = `answered ${isExpected ? lookup : `${role} ${kind}`}`
    const facts = { ok: [answered, `found ${lookup}`], empty: [answered], denied: [], failed: [] }[outcome]
    // If a team looks up another team's entry and finds nothing, team isolation is working as intended. `plenum verify`
    // also makes such lookups, and may ask for an entry that was just removed. The backend asks for the alerts' entries.
    const isOwn = isCheck || hub.airflow.alerts?.includes(listedAs({ kind, id })) === true
    const isHarmless = outcome === 'empty' && !isExpected && (entry !== undefined || isOwn)
    if (isProbe || isHarmless || id === NONEXISTENT_ENTRY) return { facts }
    const project = team ?? entry?.project ?? ''
    const reason = outcome !== 'empty' ? outcome : isExpected ? 'missing' : 'undeclared'
    const total = sample('plenum_lookups_total', 1, { project, outcome: reason })
    if (reason === 'ok') return { total, facts }
    const notes = [`${kind} ${id.slice(0, 250)}`]
    const failed =
      reason === 'undeclared' ? [] : [sample('plenum_recent_lookup_failures', 1, { project, reason }, notes)]
    const repairs = outcome === 'empty' ? [`found ${lookup}`, ...all.map((one) => `written ${one}/${id}`)] : [answered]
    const failure: Failure = {
      key: `${outcome} ${lookup}`,
      of: isExpected ? 'declared' : 'undeclared',
      samples: [sample('plenum_recent_fallbacks', 1, { project, kind }, notes), ...failed],
      // A lookup from the time when the entry was still declared ends with its removal.
      endedBy: entry === undefined ? [...repairs, `declared ${kind}:${id}`] : repairs,
    }
    return { total, facts, failure }
  }
}

function observeLogin({ who, path, outcome, roleHash, isProbe }: AuditRecord, role: string | undefined): Observation {
  if (isProbe) return {}
  // A task pod's address never comes back, so a login from any address ends the failure of its role.
  const key = `login ${path} ${role ?? `${who.address} ${roleHash}`}`
  if (outcome === 'ok') return (role ?? roleHash) === undefined ? {} : { facts: [key] }
  const samples = [sample('plenum_recent_login_failures', 1, {}, [`a login from ${who.address}`])]
  return { failure: { key, of: 'login', samples, endedBy: [key] } }
}

function observeWrite({ path, operation, outcome }: AuditRecord, mount: string): Observation {
  const start = [`${mount}/data/`, `${mount}/undelete/`].find((one) => path.startsWith(one))
  const isWrite = start !== undefined && outcome === 'ok' && ['create', 'update'].includes(operation)
  return isWrite ? { facts: [`written ${path.slice(start.length)}`] } : {}
}
