/** Drops what this machine's probes found in processes and containers that have since ended or restarted. */
import { notChecked } from '../probe/verdict.ts'
import { locationOf } from '../workloads/location.ts'
import type { CheckContext } from './context.ts'
import type { ProbeRun } from './probe-runs.ts'
import { hasRunSince } from '../workloads/local-processes.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function withoutEnded(context: CheckContext, run: ProbeRun): Promise<ProbeRun> {
  const isLocal = context.session.endpoint.kind !== 'remote'
  // Only this machine's runs have `files`.
  if (!isLocal && run.basis.files === undefined) return run
  const ended = new Set<string>()
  for (const name of [...run.answered, ...run.results.flatMap(({ workloads = [] }) => workloads)])
    if (await hasEnded(context, name, run.at)) ended.add(name)
  const results = run.results
    .filter(({ workloads = [] }) => workloads.length === 0 || workloads.some((name) => !ended.has(name)))
    // The checks of entries and values know whether this is still so.
    .filter(({ cause }) => !(isLocal && context.comparesValues && cause === 'no-entry'))
  if (ended.size === 0) return { ...run, results }
  const gone = notChecked('it has stopped or restarted since the last probe', `run ${plenum('verify')} while it runs`)
  return { ...run, passed: false, results: [gone, ...results] }
}

/** False if that cannot be told, as for a pod. */
async function hasEnded({ session, isStopped, containers }: CheckContext, name: string, at: number): Promise<boolean> {
  const [kind, id = ''] = name.split(' ')
  if (name.startsWith('process ')) return !hasRunSince(Number(id), at)
  if (kind === 'interpreter') return isStopped === true
  if (kind !== 'container' || locationOf(session)?.compose === undefined) return false
  const all = await containers()
  if ('cause' in all) return false
  return all
    .filter(({ project, service, number }) =>
      [service, `${project.name}-${service}`].some((one) => id === one || id === `${one}-${number}`),
    )
    .every(({ status, startedAt }) => status !== 'restarting' && (status === 'exited' || startedAt > at))
}
