/** Finds out whether any Airflow still reads its variables from an earlier release's shared secret. */
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import type { Session } from '../../../core/entries/find.ts'
import { readAirflowHosts } from '../../../core/health/host-reports.ts'
import { runProbe } from '../../../core/probe/run.ts'
import { findWorkloads } from '../../../core/workloads/find.ts'
import { inviteCommand } from '../../../hub/access/host-roles.ts'
import { isForAirflow } from '../../../hub/env-var-entry.ts'
import type { Move } from './copy.ts'

export interface Readers {
  /** Those that would start without their variables, each with the step that updates it. */
  readonly old: readonly { readonly name: string; readonly step: string }[]
  /** False if no host reports, and no part of Airflow could be asked. */
  readonly isKnown: boolean
}

/** @throws {VaultError} */
export async function findOldReaders(session: Session, moves: readonly Move[]): Promise<Readers> {
  const { environment, target, signal } = session
  const hosts = (await readAirflowHosts(session)).filter(({ isRevoked }) => !isRevoked)
  const old = hosts.flatMap(({ host, report }) => {
    const invite = inviteCommand({ purpose: 'airflow', host, environment })
    const step = `upgrade Plenum on ${host}, join with the invitation from \`${invite}\`, and wait for its report`
    return report?.lists === undefined ? { name: `host ${host}`, step } : []
  })
  if (target.airflowLocation?.kubernetes === undefined) return { old, isKnown: hosts.length > 0 }
  const lookups = moves
    .flatMap(({ entry }) => entry.envVars?.filter(isForAirflow) ?? [])
    .map(({ name }) => ({ kind: 'env' as const, id: name }))
  const { workloads, obstacles } = await findWorkloads(session, session)
  let isKnown = workloads.length > 0 && obstacles.length === 0
  for (const workload of workloads) {
    const answer = await runProbe(workload, { key: fingerprintKey(), lookups }, { signal })
    isKnown &&= answer.kind === 'answered'
    const paths = answer.kind === 'answered' ? [...answer.results.values()].map(({ read }) => read?.path) : []
    if (moves.some(({ holder }) => paths.some((path) => path?.endsWith(`/data/${holder.path}`))))
      old.push({ name: workload.name, step: `commit ${target.chartValues}, and upgrade the release` })
  }
  return { old, isKnown }
}
