/** Reads what a running release has and its repository does not: database rows, DAG code and the values of Secrets. */
import { CommandError } from '../../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { PYTHON_PACKAGE } from '../../../base/system/python-package.ts'
import type { AirflowWorkload } from '../../../core/kubernetes/airflow-processes.ts'
import { findRelease } from '../../../core/kubernetes/find-release.ts'
import { type Kubectl, openKubectl } from '../../../core/kubernetes/kubectl.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { readDeployedCode } from '../../../core/workloads/deployed-code.ts'
import { repositoryRoot } from '../../../core/workloads/launcher.ts'
import type { PodWorkload } from '../../../core/workloads/pod-exec.ts'
import { findComponentPod } from '../../../core/workloads/pods.ts'
import type { Obstacle } from '../../../core/workloads/workload.ts'
import { type CodeFile, type Launch, readDagCode, type Use } from '../../../sources/dags/index.ts'
import type { ReleaseFacts } from './chart-names.ts'
import type { ChartOptions } from '../project/chart-release.ts'
import { PROVIDER } from '../model/provider.ts'
import { readSecretVariables, type SecretVariable } from './secret-variables.ts'

type Variables = ReadonlyMap<string, Sensitive<string>>

export interface LiveRelease {
  readonly kubectl: Kubectl
  readonly scheduler: PodWorkload
  /** The version of the HashiCorp provider, if the scheduler has it. */
  readonly provider: string | undefined
  /** The scheduler's `sys.path`, and whether it has Plenum's wheel. */
  readonly python: { readonly path: readonly string[]; readonly hasWheel: boolean }
  /** The variables in each workload's template. */
  readonly variables: ReadonlyMap<string, Variables>
  /** The variables whose values only the cluster's Secrets have. */
  readonly fromSecrets: readonly SecretVariable[]
  /** The deployed files that the repository lacks, and what they do. */
  readonly code: readonly CodeFile[]
  readonly uses: readonly Use[]
  readonly launches: readonly Launch[]
}

type ClusterOptions = Pick<ChartOptions, 'kubeContext' | 'signal'>

/** Returns undefined if the release is not installed. @throws {CommandError} */
export async function readLiveRelease(
  hub: OpenHub,
  { name, namespace }: ReleaseFacts,
  { code: known, written }: { readonly code: readonly CodeFile[]; readonly written: readonly string[] },
  options: ClusterOptions,
): Promise<LiveRelease | undefined> {
  const kubectl = await kubectlOf(hub, options)
  const release = await findRelease(hub, kubectl, { release: name, namespace })
  const { workloads } = release
  if (workloads.length === 0) return undefined
  const scheduler = required(await findComponentPod(hub, kubectl, release, 'scheduler'))
  const deployed = required(await readDeployedCode(hub, kubectl, release, options.signal))
  const texts = new Set(known.map(({ text }) => text))
  const code = deployed.filter(({ text }) => !texts.has(text))
  const paths = new Set(code.map(({ path }) => path))
  const dags = await readDagCode(code.length === 0 ? [] : deployed)
  const isNew = ({ file }: { readonly file: string }): boolean => paths.has(file)
  const variables = new Map<string, Variables>()
  for (const workload of workloads) variables.set(workload.name, await variablesOf(workload))
  // With isolated teams, Vault would not give them to every pod that has them now.
  const inSecrets = hub.hub.teams === undefined ? await readSecretVariables(kubectl, release, variables) : []
  return {
    kubectl,
    scheduler,
    ...(await pythonIn(scheduler, options.signal)),
    variables,
    fromSecrets: inSecrets.filter((one) => !written.includes(one.name)),
    code,
    uses: dags.uses.filter(isNew),
    launches: dags.launches.filter(isNew),
  }
}

/** Finds the scheduler of the release that plenum.yaml records. @throws {CommandError} */
export async function recordedScheduler(hub: OpenHub, options: ClusterOptions): Promise<PodWorkload> {
  const kubectl = await kubectlOf(hub, options)
  const release = await findRelease(hub, kubectl, hub.target.airflowLocation?.kubernetes ?? {})
  return required(await findComponentPod(hub, kubectl, release, 'scheduler'))
}

function kubectlOf(hub: OpenHub, { kubeContext, signal }: ClusterOptions): Promise<Kubectl> {
  const context = kubeContext ?? hub.target.airflowLocation?.kubernetes?.context
  return openKubectl({ folder: repositoryRoot(hub), env: hub.env.all(), context, signal })
}

async function pythonIn(pod: PodWorkload, signal: AbortSignal): Promise<Pick<LiveRelease, 'provider' | 'python'>> {
  const program = `import sys
from importlib import metadata, util
for one in metadata.distributions(name="${PROVIDER}"): print(one.version)
print(*sys.path, "wheel" if util.find_spec("${PYTHON_PACKAGE}") else "", sep="\\n")`
  const { stdout, failure } = await pod.runPython(sensitive(program), { timeoutMs: 60_000, signal })
  const text = required(failure ?? stdout).reveal()
  const lines = text.split('\n')
  return { provider: /^\d+\.\d+\.\d+/m.exec(text)?.[0], python: { path: lines, hasWheel: lines.includes('wheel') } }
}

async function variablesOf({ main }: AirflowWorkload): Promise<Variables> {
  const found = new Map<string, Sensitive<string>>()
  for (const name of await main.variableNames()) {
    const value = await main.variable(name)
    if (value !== undefined) found.set(name, sensitive(value))
  }
  return found
}

function required<T extends object>(result: T | Obstacle): T {
  if (!('cause' in result)) return result
  throw new CommandError('adopt-release-unread', `nothing was changed: ${result.message}`, { hint: result.hint })
}
