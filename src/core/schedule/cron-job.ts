/** Generates the Kubernetes objects that run a command on a schedule, at the `restricted` Pod Security level. Pure. */
import type { Json } from '../../base/sensitive/index.ts'
import { CRON_JOB_VARIABLE } from '../../hub/access/job-account.ts'
import { kubernetesYaml } from '../kubernetes/kubernetes-yaml.ts'
import { PERIODS } from './periods.ts'
import { claimSpec, contentOf, type Pod, podOf } from './pod.ts'
import type { Timer } from './timer.ts'

export interface CronJob extends Pod, Pick<Timer, 'summary' | 'every'> {
  /** The Kubernetes namespace. Default: kubectl's current namespace. */
  readonly namespace?: string | undefined
}

/**
 * Returns the manifests, keyed by file name. The volume claim has its own file, so that the user can delete the job
 * without losing the data on the volume.
 */
export function cronJobFiles(job: CronJob): Record<string, string> {
  const { name, namespace, summary, every, hub, account, output } = job
  const object = (apiVersion: string, kind: string, rest: Readonly<Record<string, Json>>): string =>
    kubernetesYaml({ apiVersion, kind, metadata: { name, ...(namespace && { namespace }) }, ...rest })
  const pod = podOf({ ...job, env: { ...job.env, [CRON_JOB_VARIABLE]: name } })
  const jobTemplate = { spec: { backoffLimit: 1, template: { spec: { restartPolicy: 'Never', ...pod } } } }
  const objects = [
    ...(account === undefined ? [] : [object('v1', 'ServiceAccount', { automountServiceAccountToken: false })]),
    ...(hub === undefined ? [] : [object('v1', 'ConfigMap', contentOf(hub))]),
    object('batch/v1', 'CronJob', {
      spec: { schedule: PERIODS[every].cron, concurrencyPolicy: 'Forbid', jobTemplate },
    }),
  ]
  const spec = claimSpec('10Gi')
  const claim = `# Deleting this claim deletes all data that the job has stored.\n${object('v1', 'PersistentVolumeClaim', { spec })}`
  return {
    ...(output && { [`${name}-volume.yaml`]: claim }),
    [`${name}.yaml`]: `# ${summary}\n${objects.join('---\n')}`,
  }
}
