/** A place where Airflow runs, and where Plenum can run Python: an interpreter, a container, a pod or another host. */
import type { Sensitive } from '../../base/sensitive/index.ts'

/** `all` is a standalone Airflow, or one whose components are unknown. */
export type Component = 'worker' | 'scheduler' | 'triggerer' | 'dag-processor' | 'api-server' | 'all'

export interface Workload {
  /** Says where evidence came from, such as `container scheduler` or `pod airflow-worker-0`. */
  readonly name: string
  readonly component: Component
  /** With `teams: apart`, the project whose tasks run here, if the deployment says so. */
  readonly project: string | undefined
  /** True for an interpreter that runs as Plenum's user, with no sign that Airflow runs as that user too. */
  readonly runsAsUser?: true
  readonly isPod?: true
  /** Sends `program` to the standard input of the workload's Python. Rejects only if `signal` aborts. */
  runPython(program: Sensitive<string>, limits: RunLimits): Promise<PythonRun>
}

export interface RunLimits {
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

export interface PythonRun {
  /** Everything that was printed, even if the run failed. Libraries and login scripts may print anything. */
  readonly stdout: Sensitive<string>
  readonly failure: Obstacle | undefined
}

/** Why Airflow could not be asked. Never quotes Python's output. */
export interface Obstacle {
  readonly cause: 'no-location' | 'no-consent' | 'no-access' | 'not-running' | 'timeout' | 'failed'
  /** The workload's name, if the obstacle ends with that workload. */
  readonly workload?: string
  readonly message: string
  readonly hint: string
}

/** At least one of the lists is not empty. */
export interface FoundWorkloads {
  /** One for each distinct component, team and configuration. */
  readonly workloads: readonly Workload[]
  readonly obstacles: readonly Obstacle[]
  /** The command that restarts all of this Airflow, if there is one. */
  readonly restart?: string | undefined
}
