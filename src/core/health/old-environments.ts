/**
 * Finds the processes that have a rotated entry's old value in their environment.
 *
 * Invariant: until that value is retired, a process counts as having it unless a later report or probe shows otherwise.
 */
import { containersOf, envFileName, isForAirflow } from '../../hub/env-vars.ts'
import type { DeclaredEntry } from '../../hub/index.ts'
import { readSecretVersions } from '../../vault/index.ts'
import type { Session } from '../entries/find.ts'
import { traceOfWrite } from '../entries/writers.ts'
import { mayHaveChanged } from '../../hub/formats/change-records.ts'
import type { Rotation } from '../rotation/list.ts'
import { ifDenied } from './denied.ts'
import type { KnownHost } from './host-findings.ts'
import { readAirflowHosts } from './host-reports.ts'
import { readPublished } from './published.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface Holder {
  readonly who: string
  /** `unreported`: the host's last report is from before the rotation, so its next one will tell. */
  readonly state: 'old' | 'new' | 'unreported' | 'unknown'
}

/** Returns one sentence for each process and variable. @throws {VaultError} */
export async function oldEnvironments(
  session: Session,
  { path, project, envVars }: DeclaredEntry,
  { rotatedAt, stage }: Rotation,
): Promise<string[]> {
  if (envVars === undefined || rotatedAt === null) return []
  const since = Date.parse(rotatedAt)
  const stored = await readSecretVersions(session.client, session.mount, path, session.signal)
  const written = stored?.versions.find(({ createdAt }) => createdAt === since)
  const change = stored && written && traceOfWrite(stored, written).record
  const hosts = (await readAirflowHosts(session)).filter(({ isRevoked }) => !isRevoked)
  const probes = (await readPublished(session).catch(ifDenied))?.probes ?? []
  const isVerified = probes.some(({ at, scope, passed }) => passed && scope === null && at > since)
  return envVars
    .filter(({ field }) => mayHaveChanged(change, field))
    .flatMap((variable) => {
      const { name } = variable
      const holders = containersOf(variable).flatMap((service) => inService(hosts, { project, service, name }, since))
      if (isForAirflow(variable))
        holders.push(...inAirflow(hosts, name, since).filter(({ state }) => state === 'old' || !isVerified))
      if (variable.to?.length === 0) holders.push({ who: `what ${plenum('exec')} started`, state: 'unknown' })
      return holders
        .filter(({ state }) => (state === 'unknown' ? stage === 'wait' : state !== 'new'))
        .map(({ who, state }) => `${who} ${state === 'old' ? 'lacks' : 'may lack'} the new ${name}`)
    })
}

function inAirflow(hosts: readonly KnownHost[], name: string, since: number): Holder[] {
  const subject = `env:${name}`
  const found = hosts.flatMap(({ host, report }): Holder[] => {
    if (report?.listed.includes(subject) === false) return []
    const who = `Airflow on ${host}`
    const { answeredAt = 0, findings = [] } = report ?? {}
    if (findings.some(({ subjects }) => subjects?.includes(subject))) return [{ who, state: 'old' }]
    if (report !== undefined && report.at <= since) return [{ who, state: 'unreported' }]
    const isComplete = findings.every(({ state, subjects }) => state === 'note' || subjects !== undefined)
    return [{ who, state: isComplete && answeredAt > since ? 'new' : 'unknown' }]
  })
  return found.length > 0 ? found : [{ who: 'Airflow', state: 'unknown' }]
}

function inService(
  hosts: readonly KnownHost[],
  { project, service, name }: Readonly<Record<'project' | 'service' | 'name', string>>,
  since: number,
): Holder[] {
  const found = hosts.flatMap(({ host, report }): Holder[] => {
    const who = `container ${service} on ${host}`
    if (report?.oldInContainers === undefined) return [{ who, state: 'unknown' }]
    const old = report.oldInContainers[envFileName(project, service)]
    if (old === undefined) return []
    if (report.at <= since) return [{ who, state: 'unreported' }]
    return [{ who, state: old.includes(name) ? 'old' : 'new' }]
  })
  return found.length > 0 ? found : [{ who: `container ${service}`, state: 'unknown' }]
}
