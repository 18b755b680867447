/** Runs Python through a program on this machine, and explains why a run failed. */
import { sensitive } from '../../base/sensitive/index.ts'
import { repositoryOf } from '../../base/system/git.ts'
import { findProgramOutside, realPath } from '../../base/system/programs.ts'
import { run, type RunResult } from '../../base/system/run.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import type { FoundWorkloads, Obstacle, Workload } from './workload.ts'

export interface Launcher {
  readonly program: string
  readonly args: readonly string[]
  readonly env: NodeJS.ProcessEnv
  readonly cwd?: string
  /** What to do about a failed run. */
  readonly hint: string
  readonly knownErrors?: readonly KnownError[]
}

/** Standard error may contain secrets. It is only matched, and `text` is shown in its place. */
export type KnownError = readonly [pattern: RegExp, cause: Obstacle['cause'], text: string, hint?: string]

const MAX_OUTPUT = 2 ** 26

export function launchedWorkload(identity: Omit<Workload, 'runPython'>, launcher: Launcher): Workload {
  const { program, args, hint, knownErrors = [], ...place } = launcher
  return {
    ...identity,
    async runPython(text, limits) {
      const options = { ...place, ...limits, input: text.reveal(), stderr: 'pipe', maxBytes: MAX_OUTPUT } as const
      const result = await run(program, args, options)
      const stdout = sensitive(result.stdout)
      if (result.failure === undefined) return { stdout, failure: undefined }
      const [cause, why, ownHint = hint] =
        result.status === 127
          ? (['failed', 'Python not found'] as const)
          : explainFailure(result, limits.timeoutMs, knownErrors)
      return { stdout, failure: { cause, message: `${identity.name}: ${why}`, hint: ownHint } }
    },
  }
}

function explainFailure(
  { failure, stderr }: RunResult,
  timeoutMs: number,
  knownErrors: readonly KnownError[],
): [cause: Obstacle['cause'], text: string, hint?: string | undefined] {
  if (failure === 'timed out') return ['timeout', `no response within ${Math.ceil(timeoutMs / 1000)} s`]
  const [, cause = 'failed', text = `the command ${failure}`, hint] =
    knownErrors.find(([one]) => one.test(stderr)) ?? []
  return [cause, text, hint]
}

/** Finds a program on PATH. Consent to run `ssh` does not cover a file of that name in the repository. */
export function findInstalled(name: string, open: OpenHub): string | undefined {
  return findProgramOutside(name, repositoryRoot(open), open.env.all())
}

export function repositoryRoot({ hub }: OpenHub): string {
  const folder = realPath(hub.folder)
  return repositoryOf(folder) ?? folder
}

export function blocked(cause: Obstacle['cause'], message: string, hint: string): FoundWorkloads {
  return { workloads: [], obstacles: [{ cause, message, hint }] }
}
