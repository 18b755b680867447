/** Detects that something has changed since Airflow was probed. Reads no entry's value. */
import { createHash } from 'node:crypto'
import { mapBounded } from '../../base/concurrency/index.ts'
import { accessOf, AUTH_MOUNT, readersOf, shortRoleName } from '../../hub/index.ts'
import { MAX_PROBE_AGE_MS } from '../../hub/formats/status-format.ts'
import { listAccessorsOfRole } from '../../vault/approle.ts'
import type { RevocationEvent } from '../backups/revocation-events.ts'
import { readVaultLog } from '../backups/vault-log.ts'
import { unlessRoleGone } from '../credentials/holdings.ts'
import { type Entry, titleOf } from '../entries/entry.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import type { Session } from '../entries/find.ts'
import { readActive } from '../records/active-revocations.ts'
import { mustServe } from '../workloads/serving.ts'
import type { CheckContext } from './context.ts'
import { ifDenied } from './denied.ts'
import type { ProbeBasis, ProbeRun } from './probe-runs.ts'

/** The revocation log's events since Airflow last answered. */
type Events = readonly RevocationEvent[]

export async function readProbeBasis(session: Session): Promise<ProbeBasis> {
  const { hub, target, run, environment, files, client, signal } = session
  const readers = readersOf(accessOf(hub, target))
  const ofFiles = (paths: readonly string[]) => digestOf([...new Set(paths)].map((path) => files.read(path) ?? ''))
  const accessors = await mapBounded(
    readers.filter(({ login }) => login === undefined),
    client.pace,
    ({ name }) => listAccessorsOfRole(client, AUTH_MOUNT, name, signal).catch(unlessRoleGone),
  ).catch(ifDenied)
  return {
    declarations: ofFiles([hub.file, ...hub.projects.flatMap(({ file }) => file ?? [])]),
    files: ofFiles(
      readers
        .map((role) => run.credentials(environment, shortRoleName(role)))
        .flatMap(({ secretId, kwargs, caFile }) => [secretId, kwargs, caFile]),
    ),
    accessors: accessors?.flatMap((all = []) => all.map((one) => digestOf([one]))),
  }
}

/** Returns why a probe that passed no longer counts. */
export async function whyOutdated(context: CheckContext, { at, basis }: ProbeRun): Promise<string | undefined> {
  const { session } = context
  if (Date.now() - at > MAX_PROBE_AGE_MS) return 'the last probe is too old'
  if (context.isStopped === true && session.target.kind === 'embedded' && (await mustServe(session)))
    return 'the embedded server is stopped'
  const now = await readProbeBasis(session)
  if (now.declarations !== basis.declarations) return 'plenum.yaml has changed since the last probe'
  const events = await eventsSince(session, at)
  if ((basis.files ?? now.files) !== now.files || isWithdrawn(session, events, basis, now))
    return 'credentials have changed since the last probe'
  return changeSince(context, at, events, 'the last probe')
}

/** Returns why the hosts' reports from `at` no longer count. Hosts replace their own credentials, so those are ignored. */
export async function whyReportsOutdated(context: CheckContext, at: number): Promise<string | undefined> {
  return changeSince(context, at, await eventsSince(context.session, at), "the hosts' last report")
}

async function changeSince(
  { session, states }: CheckContext,
  at: number,
  events: Events,
  answer: string,
): Promise<string | undefined> {
  if (await isRevokedSince(session, at, events)) return `access was revoked since ${answer}`
  const { live, missing, hidden } = await states()
  const options = new Set(session.hub.airflow.options.values())
  const isProbed = ({ kind, id, declared }: Entry) =>
    declared !== undefined && (kind !== 'secret' || options.has(id) || declared.envVars?.some(isForAirflow) === true)
  const written = live.filter(({ stored }) => (stored?.versions.at(-1)?.createdAt ?? 0) > at)
  const changed = [...missing, ...written].find(isProbed)
  if (changed !== undefined) return `${titleOf(changed)} has changed since ${answer}`
  return hidden.some(isProbed) ? `your token cannot see whether entries have changed since ${answer}` : undefined
}

/** Whether access that Airflow may have used is gone. The log serves a probe whose login could not list secret IDs. */
function isWithdrawn(session: Session, events: Events, then: ProbeBasis, now: ProbeBasis): boolean {
  if (then.accessors?.some((one) => now.accessors?.includes(one) === false)) return true
  const readers = new Set(readersOf(accessOf(session.hub, session.target)).map(({ name }) => name))
  return events.some(({ kind, name }) => kind === 'retired-secret-id' && readers.has(name))
}

/** Only a hub with backups has the log, but it also has the revocations that were lifted. */
async function isRevokedSince(session: Session, at: number, events: Events): Promise<boolean> {
  if (events.some(({ kind }) => kind === 'revoked')) return true
  const active = await readActive(session)
  const policies = new Set(readersOf(accessOf(session.hub, session.target)).flatMap((role) => role.policies))
  return 'blocks' in active && active.blocks.some((one) => one.at > at && policies.has(one.policy))
}

async function eventsSince(session: Session, at: number): Promise<Events> {
  return ((await readVaultLog(session).catch(ifDenied)) ?? []).filter((one) => one.at > at)
}

function digestOf(parts: readonly (string | Uint8Array)[]): string {
  const hash = createHash('sha256')
  for (const part of parts) hash.update(`${part.length}\0`).update(part)
  return hash.digest('hex').slice(0, 16)
}
