/** Reports the pods that exited before Airflow started. Their tasks have no log, so only the pod shows the cause. */
import * as z from 'zod'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { plural } from '../../base/text/plural.ts'
import type { Kubectl } from './kubectl.ts'
import type { DeployedRelease } from './read-release.ts'
import type { ReleaseFinding } from './release-findings.ts'
import { parsed } from './workloads.ts'

const STATE = z.object({
  terminated: z.object({ message: z.string().optional(), finishedAt: z.string().nullish() }).optional(),
})
const CONTAINERS = z.array(z.object({ state: STATE, lastState: STATE, ready: z.boolean() })).default([])
const POD = z.object({
  metadata: z.object({ name: z.string() }),
  status: z.object({ initContainerStatuses: CONTAINERS, containerStatuses: CONTAINERS }),
})

/** The termination message of `plenum_env_vars.py`. Any other may be a container's own output. */
const OWN_MESSAGE = /^plenum: cannot read env_vars from Vault: (.{1,300})$/
const DAY_MS = 86_400_000

export async function failedStarts(
  kubectl: Kubectl,
  { name, namespace }: Pick<DeployedRelease, 'name' | 'namespace'>,
  now: number,
): Promise<ReleaseFinding[]> {
  const own = { severity: 'warning', kind: 'release', name } as const
  const flags = [`--namespace=${namespace}`, `--selector=release=${name}`, '--output=json']
  try {
    const { items } = parsed(z.object({ items: z.array(POD) }), (await kubectl.run(['get', 'pods', ...flags])).reveal())
    const failed = items.flatMap(failureOf).filter(({ time }) => Date.parse(time) > now - DAY_MS)
    const last = failed.toSorted((a, b) => a.time.localeCompare(b.time)).at(-1)
    if (last === undefined) return []
    const message = `in the last day, Airflow did not start in ${plural(failed.length, 'pod')} for lack of its env_vars. The last was ${last.pod} at ${last.time}: ${visible(last.cause)}`
    return [{ ...own, message, hint: 'once Vault works, clear the failed tasks in Airflow, and delete their pods' }]
  } catch (error) {
    if (!(error instanceof CommandError && error.code === 'kubectl-failed')) throw error
    return [{ ...own, message: `pods that failed to start were not checked: ${error.message}`, hint: undefined }]
  }
}

function failureOf({ metadata, status }: z.infer<typeof POD>): { pod: string; cause: string; time: string }[] {
  return [...status.initContainerStatuses, ...status.containerStatuses]
    .flatMap(({ state, lastState, ready }) => {
      const { message = '', finishedAt } = state.terminated ?? lastState.terminated ?? {}
      const cause = ready ? undefined : OWN_MESSAGE.exec(message)?.[1]
      return cause === undefined ? [] : { pod: metadata.name, cause, time: finishedAt ?? '' }
    })
    .slice(0, 1)
}
