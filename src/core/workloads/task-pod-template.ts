/** Asks a scheduler which pods its KubernetesExecutor would create for tasks. */
import * as z from 'zod'
import { parseRecord } from '../../base/json/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import type { Obstacle, Workload } from './workload.ts'

type Fields = Readonly<Record<string, unknown>>

export interface TaskPod {
  readonly metadata: { readonly namespace: string; readonly labels: Fields; readonly annotations: Fields }
  /** The first container runs the task. */
  readonly spec: Fields & { readonly containers: readonly [Fields & { readonly name: string }, ...Fields[]] }
}

const FIELDS = z.record(z.string(), z.unknown())
const POD = z.object({
  metadata: z.object({ namespace: z.string(), labels: FIELDS.default({}), annotations: FIELDS.default({}) }),
  spec: z.looseObject({ containers: z.tuple([z.looseObject({ name: z.string() })], FIELDS) }),
})
const ANSWER = z.union([z.object({ pods: z.array(POD.nullable()) }), z.object({ error: z.string().regex(/^\w+$/) })])
const MARK = 'plenum-task-pods '
const TIMEOUT_SECONDS = 120

/** Uses the executor's own generator, so the template, the deployed team policy and `pod_mutation_hook` all apply. */
function program(projects: readonly (string | undefined)[]): string {
  return `import sys
sys.path[:] = [path for path in sys.path if path]
import json, os, signal
signal.alarm(${TIMEOUT_SECONDS})


def task_pod(project):
    import airflow
    from kubernetes.client import ApiClient
    try:
        from airflow.providers.cncf.kubernetes.kube_config import KubeConfig
        from airflow.providers.cncf.kubernetes.pod_generator import PodGenerator
    except ImportError:  # Before Airflow 2.7
        from airflow.kubernetes.kube_config import KubeConfig
        from airflow.kubernetes.pod_generator import PodGenerator

    override = None
    if project:
        policy = sys.modules.get("airflow_local_settings")
        team = getattr(policy, "PLENUM_TEAMS", {}).get(project.replace("-", "_"), {})
        if "account" not in team:
            return None
        override = policy._with_team_pod({}, team)["pod_override"]
    config = KubeConfig()
    os.stat(config.pod_template_file)  # The generator only logs a missing file.
    pod = PodGenerator.construct_pod(
        dag_id="plenum_probe", task_id="probe", run_id="probe", pod_id="probe", scheduler_job_id="0",
        try_number=1, date=None, args=["airflow", "version"],
        kube_image=config.kube_image, namespace=config.executor_namespace, pod_override_object=override,
        base_worker_pod=PodGenerator.deserialize_model_file(config.pod_template_file),
    )
    airflow.settings.pod_mutation_hook(pod)
    return ApiClient().sanitize_for_serialization(pod)


try:
    answer = {"pods": [task_pod(project) for project in ${JSON.stringify(projects.map((one) => one ?? ''))}]}
except Exception as error:
    answer = {"error": type(error).__name__}
print("\\n${MARK}" + json.dumps(answer), file=sys.__stdout__, flush=True)
`
}

/**
 * Returns a pod for each of `projects`, where undefined stands for tasks without a team. The pod is null if the
 * scheduler's task policy has none for the team.
 */
export async function readTaskPods(
  scheduler: Workload,
  projects: readonly (string | undefined)[],
  signal: AbortSignal,
): Promise<{ readonly pods: readonly (Sensitive<TaskPod> | null)[] } | Obstacle> {
  const limits = { timeoutMs: TIMEOUT_SECONDS * 1000, signal }
  const { stdout, failure } = await scheduler.runPython(sensitive(program(projects)), limits)
  if (failure !== undefined) return { ...failure, message: `no task pod was started: ${failure.message}` }
  const line = stdout
    .reveal()
    .split('\n')
    .findLast((one) => one.startsWith(MARK))
  const { data = { error: 'unexpected output' } } = ANSWER.safeParse(parseRecord(line?.slice(MARK.length) ?? ''))
  if ('pods' in data) return { pods: data.pods.map((pod) => pod && sensitive(pod)) }
  return {
    cause: 'failed',
    message: `${scheduler.name} could not build a task pod (${data.error})`,
    hint: "check the scheduler's pod_template_file and pod_mutation_hook",
  }
}
