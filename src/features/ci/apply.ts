/** The job after the merge: an ordinary apply, signed in as the pipeline, of the newest commit only. */
import { variablesOf } from './model/files.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type Applied, applyHub } from '../../core/reconcile/plan-and-apply.ts'
import { requireNewest } from './repository.ts'
import { jobBranch } from './runner.ts'
import { type JobOptions, signedIn } from './sign-in.ts'

/** @throws {HubReferenceError | CommandError | VaultError} */
export async function applyMerged(hub: OpenHub, options: JobOptions): Promise<Applied> {
  const { project, observer, signal } = options
  // GitHub gives an empty text for a secret that nobody has set, which would take a password out of its connection.
  // GitLab gives none, and a sample among the `env_files` would then take the password's place.
  const empty = variablesOf(hub.hub, project).filter((name) => (hub.env.get(name) ?? '') === '')
  if (empty.length > 0)
    throw new CommandError('pipeline-variable', `CI has no value for ${empty.join(', ')}, so nothing was applied`, {
      hint: "set each in the pipeline's environment in CI; write a value that is meant to be empty into plenum.yaml",
    })
  return signedIn(hub, 'apply', options, (enter) => {
    requireNewest(hub, jobBranch(hub.env))
    return applyHub(hub, { project, observer, signal, enter, approve: () => Promise.resolve(true) })
  })
}
