/** The pull request job: gathers the inputs for `model/preview.ts` and posts the plan as a comment. */
import { join } from 'node:path'
import { unlessDenied } from '../../core/apply/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { loadHub, pipelineFile, pipelineName, type PipelineScope } from '../../hub/index.ts'
import { pinnedChanges, type PinnedSettings } from '../../hub/formats/pinned-changes.ts'
import { pinnedSettings } from '../../core/schedule/pinned.ts'
import { variablesOf } from './model/files.ts'
import {
  type BranchPlan,
  commentText,
  declaredState,
  entriesOf,
  previewPlan,
  previewText,
  type Revision,
  type Stored,
} from './model/preview.ts'
import { refusalsOf, reviewOf } from './model/review.ts'
import { blockedBy, warnOfUnlisted } from '../../core/reconcile/left-out.ts'
import type { Address, DesiredEntry } from '../../core/plan/index.ts'
import { fingerprintKey } from '../../base/sensitive/index.ts'
import { decodeLossy } from '../../base/text/index.ts'
import { readSecretVersions, type VaultClient } from '../../vault/index.ts'
import { FileEdits } from '../../core/entries/file-edits.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { warn } from '../../core/runtime/observer.ts'
import { withDefaultBackend } from '../../core/runtime/backend-choice.ts'
import { withOwnStoreWrites } from '../../core/runtime/own-store.ts'
import { type OpenHub, problemOf, requireProject } from '../../core/runtime/open-hub.ts'
import { requireCommittedFiles } from './committed-files.ts'
import { filesAt, locateInRepository } from './repository.ts'
import { putComment } from './runner.ts'
import { type JobOptions, signedIn } from './sign-in.ts'
import { withClient } from '../../vault/with-client.ts'

export interface BranchOptions extends Omit<JobOptions, 'approle'> {
  /** The commit of the target branch. */
  readonly base: string
  readonly offline: boolean
}

/** Plans the branch without reading secret values or changing anything. @throws {CommandError | VaultError} */
export async function planBranch(hub: OpenHub, options: BranchOptions): Promise<BranchPlan> {
  const { project, offline, observer, signal } = options
  if (project !== undefined) requireProject(hub.hub, project)
  const key = fingerprintKey()
  const scope = { environment: hub.environment, project }
  const found = baseOf(hub, options)
  const base = typeof found === 'string' ? undefined : found
  const revisions = { base, head: hub, project }
  const { added, existing } = refusalsOf(revisions)
  // A conflict between two teams' references is an error only if this branch introduced it. If the target branch's
  // configuration fails to load, there is nothing to compare with, so the conflict is only a warning.
  const certain = added.filter(({ message }) => found !== 'broken' || message.code !== 'plan-reference-contested')
  for (const { message } of [...existing, ...added.filter((one) => !certain.includes(one))]) {
    const { message: text, ...problem } = problemOf(message)
    observer.tell({ kind: 'warning', text, ...problem })
  }
  if (project === undefined) warnOfUnlisted(hub.hub, observer)
  // Skip these checks if any reference was rejected. Their hints would tell the user to supply a variable or file that
  // is not allowed anyway.
  if (certain.length === 0) {
    requireVariablesPassed(hub, project)
    requireCommittedFiles(hub, base, options)
  }
  const before = base === undefined ? [] : declaredState(base, scope, key)
  const after = declaredState(hub, scope, key)
  const stored = offline
    ? []
    : await signedIn(hub, 'plan', options, (enter) =>
        withClient(enter(), (client) => readStored(client, hub, entriesOf(before, after), signal)),
      )
  return {
    ...previewPlan({ hub: hub.hub.name, before, after, stored: new Map(stored), key }),
    review: reviewOf(revisions),
    pinned: pinnedChanges(pinnedIn(base, scope), pinnedIn(hub, scope)),
    refused: certain.map((one) => blockedBy(hub.hub, one, 'refused')),
  }
}

function pinnedIn(revision: Revision | undefined, { environment, project }: PipelineScope): PinnedSettings {
  const target = revision?.hub.environments.get(environment)
  if (revision === undefined || target === undefined) return {}
  const entries = revision.hub.entries.filter((one) => (project ?? one.project) === one.project)
  return pinnedSettings({ ...revision, hub: { ...revision.hub, entries }, environment, target })
}

/** @throws {CommandError} */
export async function commentOnRequest(
  { hub, env, environment }: OpenHub,
  plan: BranchPlan,
  options: BranchOptions,
): Promise<void> {
  const { project, offline, observer, signal } = options
  if ((env.get('PLENUM_COMMENT_TOKEN') ?? '') === '') {
    warn(
      observer,
      'the plan was not posted as a comment, so it appears only in this log',
      'set PLENUM_COMMENT_TOKEN to a token that can write comments',
    )
    return
  }
  const text = previewText(plan, { all: false, offline, now: Date.now() })
  await putComment(env, commentText(pipelineName(hub, { environment, project }), text), signal)
}

function baseOf(open: OpenHub, options: BranchOptions): Revision | 'absent' | 'broken' {
  const {
    hub: { file },
    env,
    environment,
  } = open
  const files = filesAt(open, options.base)
  const bytes = files.read(file)
  if (bytes === undefined) return 'absent'
  const text = decodeLossy({ bytes: Buffer.from(bytes) })
  const loaded = loadHub({ file, text, env, files, references: 'unchecked', environment })
  if (loaded.kind === 'hub') {
    const target = loaded.hub.environments.get(environment)
    // The roles depend on these defaults, which `openHub` gave this branch.
    const { hub } = target ? withOwnStoreWrites(withDefaultBackend({ ...open, hub: loaded.hub, target })) : loaded
    return { hub, env, files }
  }
  // The target branch has errors. Warn instead of failing, because this pull request may be the one that fixes them.
  warn(
    options.observer,
    'the Plenum configuration on the target branch has errors',
    'the plan therefore shows everything as new, and shows no deletions',
  )
  return 'broken'
}

async function readStored(
  client: VaultClient,
  { hub }: OpenHub,
  entries: readonly DesiredEntry[],
  signal: AbortSignal,
): Promise<[Address, Stored][]> {
  return mapBounded(entries, client.pace, async ({ address, path }): Promise<[Address, Stored]> => {
    const read = await unlessDenied(() => readSecretVersions(client, hub.vault.mount, path, signal))
    if (read === undefined || read === 'hidden') return [address, read ?? 'absent']
    const newest = read.versions.at(-1)
    const deleted =
      newest === undefined || newest.destroyed || (newest.deletedAt ?? Number.POSITIVE_INFINITY) <= Date.now()
    return [
      address,
      { version: read.currentVersion, deleted, metadata: read.customMetadata, changedAt: read.updatedAt },
    ]
  })
}

/**
 * Checks that the GitHub workflow passes every referenced variable. A workflow must list each secret by name. Without
 * this check, a missing secret would not be noticed until after the merge.
 */
function requireVariablesPassed(open: OpenHub, project: string | undefined): void {
  const { hub, environment } = open
  const file = pipelineFile('github', pipelineName(hub, { environment, project }))
  const text = new FileEdits(open).text(join(locateInRepository(open).root, file))
  const words = new Set(text.match(/\w+/g))
  const lacking = variablesOf(hub, project).filter((name) => !words.has(name))
  if (text === '' || lacking.length === 0) return
  throw new CommandError('pipeline-variable', `${file} does not pass ${lacking.join(', ')} to the apply job`, {
    hint: 'to regenerate the workflow, run the command shown in the first line of the file; or add each variable to `env` in the last step of the apply job',
  })
}
