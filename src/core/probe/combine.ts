/** Completes each workload's answer with the API server's, which an Airflow 3 task asks last. Pure. */
import type { HubRole } from '../../hub/index.ts'
import type { LookupFinding } from '../verify/findings.ts'
import type { Component, Workload } from '../workloads/workload.ts'
import type { Answered, LookupResult, ProbeAnswer } from './answer.ts'

export interface Probed {
  readonly workload: Workload
  readonly role: HubRole
  /** What the role must read. */
  readonly lookups: readonly LookupFinding[]
  readonly answer: ProbeAnswer
}

/** What a task in the workload gets. A result still has `asksApiServer` if the API server's answer is lacking. */
export interface WorkloadAnswer extends Answered, Pick<Probed, 'lookups'> {
  readonly workload: string
  readonly component: Component
  /** The name of the role whose entries were looked up. */
  readonly role: string
}

export function answersOf(probed: readonly Probed[]): WorkloadAnswer[] {
  const own = probed.flatMap(({ workload: { name, component }, role, lookups, answer }) =>
    answer.kind === 'answered' ? [{ ...answer, workload: name, component, role: role.name, lookups }] : [],
  )
  const server = own.find(({ component }) => component === 'api-server')
  return own.map((answer) => {
    const complete = (subject: string, result: LookupResult): LookupResult => {
      if (!result.asksApiServer) return result
      const served = server?.results.get(subject)
      if (served !== undefined) return { ...served, failure: result.failure ?? served.failure, via: server?.workload }
      // An API server is not meant to have a team's entries, and a scheduler also reads the database itself.
      return { ...result, asksApiServer: server === undefined && answer.component === 'worker' }
    }
    return {
      ...answer,
      results: new Map([...answer.results].map(([subject, one]) => [subject, complete(subject, one)])),
    }
  })
}
