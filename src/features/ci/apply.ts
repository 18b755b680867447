/**
 * The job that runs after a merge. It logs in as the pipeline and runs a normal apply. It refuses to apply any commit
 * except the newest one on the branch.
 */
import { brokenReference, referenceUses } from '../../hub/index.ts'
import { variablesOf } from './model/files.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type Applied, planHub } from '../../core/reconcile/plan-and-apply.ts'
import { applyHub } from '../lifecycle/index.ts'
import { sharedUserChecks } from '../rotate/index.ts'
import { requireNewest } from './repository.ts'
import { jobBranch } from './runner.ts'
import { type JobOptions, signedIn } from './sign-in.ts'

/** With `dryRun`, returns the plan without applying it. @throws {HubReferenceError | CommandError | VaultError} */
export async function applyMerged(
  open: OpenHub,
  options: JobOptions & { readonly dryRun?: boolean | undefined },
): Promise<Applied> {
  const { project, observer, signal } = options
  const hub = withVariablesChecked(open, project)
  return signedIn(hub, 'apply', options, async (enter) => {
    requireNewest(hub, jobBranch(hub.env))
    const how = { project, observer, signal, enter, isNewestCommit: true }
    if (options.dryRun === true) return { plan: await planHub(hub, how), applied: undefined }
    return applyHub(hub, {
      ...how,
      approve: () => Promise.resolve(true),
      ...(project === undefined && sharedUserChecks(hub, { observer, signal })),
    })
  })
}

const SET_IN_CI =
  "set each variable in the pipeline's CI environment; if a value is meant to be empty, write it directly in plenum.yaml"

/**
 * Rejects `env` references whose variable is empty or unset, because a missing CI secret could overwrite a password.
 * GitHub passes an empty string, which would erase the password. GitLab leaves the variable unset, so Plenum would use
 * a sample value from `env_files`.
 */
function withVariablesChecked(open: OpenHub, project: string | undefined): OpenHub {
  const { hub, env } = open
  const empty = variablesOf(hub, project).filter((name) => (env.get(name) ?? '') === '')
  if (empty.length === 0) return open
  if (project !== undefined || hub.teams !== 'apart')
    throw new CommandError('pipeline-variable', `CI has no value for ${empty.join(', ')}, so nothing was applied`, {
      hint: SET_IN_CI,
    })
  const broken = referenceUses(hub.entries).flatMap((use) => {
    const { reference } = use
    if (reference.kind !== 'env' || !empty.includes(reference.name)) return []
    return brokenReference(use, {
      code: 'pipeline-variable',
      text: `CI has no value for ${reference.name}`,
      hint: SET_IN_CI,
    })
  })
  const known = (hub.broken ?? []).filter(({ message }) => message.code !== 'hub-unresolved')
  return { ...open, hub: { ...hub, broken: [...known, ...broken] } }
}
