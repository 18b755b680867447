/** Compares Vault's grants with its audit logs, writes the report, and records the review in Vault. */
import { statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { type AccessReview, reportFiles } from './model/report.ts'
import { surveyLogs } from './model/review.ts'
import { evaluateGrants } from './model/verdicts.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { type Hub, namePrefix, personPolicyPrefix } from '../../hub/index.ts'
import { readMountAccessors } from '../../vault/sys.ts'
import { openAuditLogs } from '../../core/audit-log/find.ts'
import { type EntryOptions, inSession } from '../../core/entries/find.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { warn, withStep } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { prepareRunFolder } from '../../core/runtime/run-folder.ts'
import { readGranted } from './granted.ts'
import { type LastReview, readLastReview, recordReview } from './last-review.ts'
import { isoSecond } from '../../base/text/time.ts'
import { servedNamespace } from '../../core/runtime/ignored-namespace.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ReviewOptions extends EntryOptions, PreviewOptions {
  /** Unix milliseconds. Default: 90 days ago. */
  readonly since?: number | undefined
  /** How long, in milliseconds, a node may log nothing before that counts as a gap. */
  readonly maxSilence?: number | undefined
  readonly auditLog?: readonly string[] | undefined
  /** The folder for reports. Each report gets a new subfolder. Default: `.plenum/reviews`. */
  readonly out?: string | undefined
}

const QUARTER = 90 * 86_400_000
const MEBIBYTE = 2 ** 20

/** Runs an access review and writes its report. Does not revoke any grant. @throws {CommandError | VaultError} */
export async function reviewAccess(
  open: OpenHub,
  options: ReviewOptions,
): Promise<AccessReview & { readonly folder: string }> {
  const { hub, environment } = open
  const until = Date.now()
  const { since = until - QUARTER, maxSilence, observer, signal, preview } = options
  if (since >= until) throw usageError('--since must be in the past', 'pass a duration such as 90d, or a past date')
  const { logs, writers } = await openAuditLogs(open, options.auditLog, signal)
  if (logs.length === 0)
    throw new CommandError('access-no-log', `no audit log for environment ${environment} found on this machine`, {
      hint: "pass each node's audit log file or folder with --audit-log",
    })
  const { granted, ...vault } = await inSession(open, options, 'look', async (session) => ({
    granted: await readGranted(session),
    accessors: await readMountAccessors(session.client, signal),
    namespace: await servedNamespace(session.endpoint),
  }))

  const total = logs.flatMap(({ files }) => files).reduce((sum, file) => sum + statSync(file).size, 0)
  let done = 0
  const period = { since, until, maxSilence }
  const survey = { ...period, ...vault, logs, writers, below: `${hub.vault.mount}/data/`, signal }
  const { usage, ...surveyed } = await withStep(observer, 'read the logs (MiB)', (onProgress) => {
    const progress = (bytes: number) => {
      done = Math.min(total, done + bytes)
      onProgress(Math.ceil(done / MEBIBYTE), Math.ceil(total / MEBIBYTE))
    }
    return surveyLogs(granted, { ...survey, progress })
  })
  const isCovered = surveyed.gaps.length === 0
  const grants = evaluateGrants(granted, usage, {
    isCovered,
    now: until,
    isManaged: (policy) => policy.startsWith(namePrefix(hub)),
    whyNeeded: (policy) => whyNeeded(hub, policy),
  })
  const review = {
    hub: hub.name,
    environment,
    ...period,
    logs: logs.map(({ name }) => name),
    unseen: granted.unseen,
    grants,
    ...surveyed,
  }

  const name = `${hub.name}-${environment}-${new Date(until).toISOString().replaceAll(/[-:]/g, '')}`
  const folder = resolve(options.out ?? join(open.run.path, 'reviews'), name)
  if (preview !== undefined) {
    for (const file of Object.keys(reportFiles(review))) preview(`write ${shown(join(folder, file))}`)
    preview(`record the review in the Vault of environment ${environment}`)
    return { ...review, folder }
  }
  if (options.out === undefined) prepareRunFolder(open.run)
  makePrivateFolder(folder)
  for (const [file, text] of Object.entries(reportFiles(review))) writePrivateFile(join(folder, file), text)

  const unused = grants.filter(({ verdict }) => verdict === 'unused').length
  // If this review covers 30 days, the next one is due in 30 days, so that consecutive reviews leave no gap. The
  // interval is capped at three months.
  const last = { at: until, dueAt: until + Math.min(QUARTER, until - since), isCovered, unused }
  const recorded = await inSession(open, options, 'change', ({ client }) =>
    unlessDenied(() => recordReview(client, hub, last)),
  )
  if (recorded === 'hidden')
    warn(
      observer,
      'this token does not have permission to record the review in Vault',
      'use a token with the `operator` role',
      'vault-denied',
    )
  return { ...review, folder }
}

/** Returns the last review. @throws {CommandError} if there is none, or if the next is overdue. */
export async function requireRecentReview(open: OpenHub, options: EntryOptions): Promise<LastReview> {
  const last = await inSession(open, options, 'look', ({ client, hub }) => readLastReview(client, hub))
  if (last !== undefined && last.dueAt >= Date.now()) return last
  const text = last ? `an access review was due at ${isoSecond(last.dueAt)}` : 'access has never been reviewed'
  throw new CommandError('access-review-due', text, { hint: `run ${plenum('access review')}` })
}

function whyNeeded(hub: Hub, policy: string): string | undefined {
  return policy.startsWith(personPolicyPrefix(hub)) ? 'it allows the user to change their password' : undefined
}
