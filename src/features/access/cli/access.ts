/** `plenum access` and `plenum access review`. */
import { grantRows } from '../model/report.ts'
import { ENTRY_PERMISSIONS, ROLE_OF } from '../../../core/access/permissions.ts'
import { requireRecentReview, reviewAccess } from '../review.ts'
import { showAccess } from '../show.ts'
import { openHub, shown } from '../../../core/runtime/open-hub.ts'
import { startDryRun } from '../../../terminal/dry-run.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { keepHeapSmall } from '../../../terminal/heap.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { writeSchedule } from '../../../terminal/schedule.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { table } from '../../../base/text/table.ts'
import type { ReviewFlags } from './options.ts'
import { isoSecond } from '../../../base/text/time.ts'

const GAPS = 'cannot tell which grants are unused, because the audit logs do not cover the whole period'

export async function access(options: GlobalOptions, screen: Screen, wanted: string | undefined): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const found = await interruptible((signal) => showAccess(hub, wanted, { observer: screen, signal }))
  const rows = found.holders.flatMap(({ kind, name, entries, policies }) => {
    const who = `${kind} ${name}`
    if (wanted !== undefined)
      return entries.map((one) => [who, ROLE_OF[one.permission], `${one.kind} ${one.id}`, one.policies.join(', ')])
    const counts = ENTRY_PERMISSIONS.map((permission) =>
      String(entries.filter((one) => one.permission === permission).length),
    )
    return [[who, ...counts, policies.join(', ')]]
  })
  if (rows.length === 0) screen.say('no access to any entry was found')
  print(
    [
      [
        'who',
        ...(wanted === undefined ? ENTRY_PERMISSIONS.map((permission) => ROLE_OF[permission]) : ['role', 'entry']),
        'policies',
      ],
      ...rows,
    ],
    screen,
  )
  const holders = found.holders.map((holder) => ({
    ...holder,
    entries: holder.entries.map(({ permission, ...one }) => ({ ...one, role: ROLE_OF[permission] })),
  }))
  screen.document({ ...found, holders })
  return 0
}

export async function review(flags: ReviewFlags, screen: Screen): Promise<number> {
  const hub = openHub(flags, screen, 'unchecked')
  if (flags.schedule !== undefined) {
    const job = flags.check
      ? { name: 'review-check', summary: 'Check whether an access review is due' }
      : {
          name: 'review',
          summary: 'Review access to the hub',
          pod: { folder: 'the review reads audit logs and writes its reports in that folder', output: flags.out },
        }
    return writeSchedule(job, flags, screen)
  }
  const dryRun = startDryRun(flags, screen)
  if (flags.check) {
    const last = await interruptible((signal) => requireRecentReview(hub, { observer: screen, signal }))
    const gaps = last.isCovered ? '' : ' (its audit logs had gaps)'
    screen.print(
      `the last access review was at ${isoSecond(last.at)}${gaps}; the next is due at ${isoSecond(last.dueAt)}`,
    )
    if (dryRun !== undefined) return dryRun.conclude(last)
    screen.document(last)
    return 0
  }
  keepHeapSmall()
  const done = await interruptible((signal) =>
    reviewAccess(hub, { ...flags, observer: screen, signal, preview: dryRun?.preview }),
  )
  const having = (verdict: string) => done.grants.filter((one) => one.verdict === verdict)
  print(grantRows([...having('unused'), ...having('unproven')]), screen)
  const counts = ['used', 'kept', 'unproven', 'unused'].map((verdict) => `${having(verdict).length} ${verdict}`)
  screen.say(`${done.requests} requests since ${isoSecond(done.since)}; grants: ${counts.join(', ')}`)
  if (dryRun !== undefined) {
    if (done.gaps.length > 0) screen.warn(GAPS, done.gaps.join('\n'), 'access-log-gaps')
    return dryRun.conclude(done)
  }
  screen.say(`report written to ${shown(done.folder)}`)
  if (done.readsLeftOut > 0)
    screen.warn(
      `the report's table of reads reached its size limit; reads omitted: ${done.readsLeftOut}`,
      'use --since to review a shorter period',
    )
  screen.document(done)
  if (done.gaps.length === 0) return 0
  const hint = 'add the missing log files, shorten the period with --since, or allow idle periods with --max-silence'
  screen.fail(GAPS, [...done.gaps, hint].join('\n'), 'access-log-gaps')
  return 1
}

function print([head = [], ...rows]: readonly (readonly string[])[], screen: Screen): void {
  if (rows.length === 0) return
  for (const line of table([head.map((title) => title.toUpperCase()), ...rows])) screen.print(line)
}
