/** Reads the state of pods: whose they are, whether a container runs, and if not, why. */
import * as z from 'zod'
import { groupBy } from '../../base/collections/groups.ts'
import type { Kubectl } from './kubectl.ts'
import { parsed } from './workloads.ts'

const REASON = z.object({ reason: z.string().optional(), message: z.string().optional() })
const CONTAINERS = z
  .array(
    z.object({
      name: z.string(),
      ready: z.boolean(),
      restartCount: z.number().default(0),
      state: z
        .object({
          running: z.object({ startedAt: z.string().nullish() }),
          waiting: REASON,
          // The termination message is omitted, because it can be the container's own output.
          terminated: z.object({ reason: z.string().default('Error'), exitCode: z.number() }),
        })
        .partial(),
    }),
  )
  .default([])
const POD = z.object({
  metadata: z.object({
    name: z.string(),
    labels: z.record(z.string(), z.string()).default({}),
    deletionTimestamp: z.string().optional(),
    ownerReferences: z.array(z.object({ kind: z.string(), name: z.string() })).default([]),
  }),
  status: REASON.extend({
    phase: z.string(),
    conditions: z.array(REASON).default([]),
    initContainerStatuses: CONTAINERS,
    containerStatuses: CONTAINERS,
  }),
})

export interface PodStatus {
  readonly name: string
  /** The Deployment or StatefulSet, as `Kind/name`. */
  readonly controller: string | undefined
  readonly revision: string
  /** Whether the pod is terminating or has finished. */
  readonly isOver: boolean
  /** The running containers, by name. */
  readonly running: ReadonlyMap<
    string,
    { readonly since: string; readonly isReady: boolean; readonly restarts: number }
  >
  /** The most specific description of the pod's state. */
  readonly state: string
  /** Whether the pod is unlikely to start without a change. */
  readonly isStuck: boolean
}

const STARTING = /^(?:ContainerCreating|PodInitializing)$/

/** Lists the pods in a namespace that match a field selector. @throws {CommandError} */
export async function readPods(kubectl: Kubectl, namespace: string, fields: string): Promise<PodStatus[]> {
  const json = await kubectl.run([
    'get',
    'pods',
    `--namespace=${namespace}`,
    `--field-selector=${fields}`,
    '--output=json',
  ])
  return parsed(z.object({ items: z.array(POD) }), json.reveal()).items.map(statusOf)
}

function statusOf({ metadata, status }: z.infer<typeof POD>): PodStatus {
  const {
    name,
    labels,
    deletionTimestamp,
    ownerReferences: [owner],
  } = metadata
  const revision = labels['pod-template-hash'] ?? labels['controller-revision-hash'] ?? ''
  const [failure] = [...status.initContainerStatuses, ...status.containerStatuses].flatMap((one) => {
    const { waiting, terminated } = one.state
    if (terminated && terminated.exitCode !== 0)
      return `container ${one.name} exited with status ${terminated.exitCode} (${terminated.reason})`
    return waiting?.reason && !STARTING.test(waiting.reason) ? `container ${one.name}: ${described(waiting)}` : []
  })
  const unschedulable = status.conditions.find(({ reason }) => reason === 'Unschedulable')
  const init = status.initContainerStatuses.find(({ ready, state }) => state.running && !ready)
  const progress = init ? `waiting for init container ${init.name}` : described(unschedulable ?? status) || status.phase
  return {
    name,
    // A Deployment names each ReplicaSet after itself and the revision.
    controller:
      owner?.kind === 'ReplicaSet'
        ? `Deployment/${owner.name.slice(0, -revision.length - 1)}`
        : owner && `${owner.kind}/${owner.name}`,
    revision,
    isOver: deletionTimestamp !== undefined || ['Succeeded', 'Failed'].includes(status.phase),
    running: new Map(
      status.containerStatuses.flatMap((one) =>
        one.state.running
          ? [[one.name, { since: one.state.running.startedAt ?? '', isReady: one.ready, restarts: one.restartCount }]]
          : [],
      ),
    ),
    state: deletionTimestamp === undefined ? (failure ?? progress) : 'Terminating',
    isStuck: failure !== undefined,
  }
}

function described({ reason, message }: z.infer<typeof REASON>): string {
  return [reason, message].filter(Boolean).join(': ')
}

/**
 * Picks one pod of each revision, preferably one whose `container` is ready. Among those, the oldest container is the
 * most likely to have settings from a Secret or ConfigMap that has since changed.
 */
export function onePerRevision(pods: readonly PodStatus[], container: string): PodStatus[] {
  const rank = ({ running }: PodStatus): number => Number(running.get(container)?.isReady ?? -1)
  const since = ({ running }: PodStatus): string => running.get(container)?.since ?? ''
  const sorted = pods
    .filter(({ isOver }) => !isOver)
    .toSorted((a, b) => rank(b) - rank(a) || since(a).localeCompare(since(b)))
  return [...groupBy(sorted, ({ revision }) => revision).values()].map(([first]) => first)
}

/** Returns the latest warning about a pod. Only events say why a volume cannot be mounted. @throws {CommandError} */
export async function lastWarning(kubectl: Kubectl, namespace: string, pod: string): Promise<string | undefined> {
  // An `Unhealthy` event quotes the output of a health check, and `FailedScheduling` repeats the status.
  const fields = `--field-selector=involvedObject.name=${pod},type=Warning,reason!=Unhealthy,reason!=FailedScheduling`
  const json = await kubectl.run(['get', 'events', `--namespace=${namespace}`, fields, '--output=json'])
  return parsed(z.object({ items: z.array(REASON) }), json.reveal())
    .items.map(described)
    .at(-1)
}
