/**
 * Formats entries, lookups and change reviews as text. Escapes untrusted text so that it is safe to print to a
 * terminal. Pure.
 */
import type { EntryReview } from '../../../core/entries/review.ts'
import type { EntrySummary } from '../../../core/entries/summary.ts'
import type { ShownEntry } from '../show.ts'
import type { Paint } from '../../../core/plan/index.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { describeAuthor, describeFields, describeVia } from '../../../hub/change-authors.ts'
import { NOT_DECLARED } from '../../../hub/external.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { table } from '../../../base/text/table.ts'
import { ageOf } from '../../../terminal/age.ts'

export function listText(entries: readonly EntrySummary[], now: number, paint: Paint): string {
  const [head = '', ...rows] = table([
    ['PROJECT', 'KIND', 'ID', 'VERSION', 'AGE', 'FROM'],
    ...entries.map((one) => [
      one.project ?? '-',
      one.kind,
      one.id,
      String(one.version ?? '-'),
      ageOf(one.writtenAt, now),
      one.sources.join(', '),
    ]),
  ])
  const lines = entries.map(({ problem, awaitsDeclaration }, index) =>
    [
      rows[index],
      ...(awaitsDeclaration ? [paint.dim(`(${NOT_DECLARED})`)] : []),
      ...(problem === null ? [] : [paint.warn(`! ${problem}`)]),
    ].join('  '),
  )
  return [paint.dim(head), ...lines].join('\n')
}

/** Formats one entry for `plenum show`. `prefix` is the prefix of the hub's role names. */
export function entryText(entry: ShownEntry, prefix: string, now: number, paint: Paint): string {
  const { kind, id, project, version, writtenAt, writtenBy, reported, copied, fields, problem } = entry
  const by = describeAuthor(prefix, writtenBy, reported)
  const changed = reported && describeFields(reported)
  const written = [
    `version ${version}, written ${ageOf(writtenAt, now)} ago`,
    by && ` by ${by}`,
    reported ? ` via ${describeVia(reported)}` : ' (no record in Plenum)',
    changed && `; changed: ${changed}`,
  ]
  return [
    `${kind} ${paint.bold(visible(id))}${project === null ? '' : ` in project ${project}`}`,
    paint.dim(visible(written.join(''))),
    ...(copied === undefined ? [] : [paint.dim(visible(copyText(copied, prefix, now)))]),
    ...table(fields.map(({ name, value, source }) => ['', name, value ?? '********', source])),
    ...(entry.awaitsDeclaration ? [paint.dim(NOT_DECLARED)] : []),
    ...(problem === null ? [] : [paint.warn(`! ${problem}`)]),
  ].join('\n')
}

function copyText({ at, writtenBy, reported }: NonNullable<ShownEntry['copied']>, prefix: string, now: number): string {
  const by = describeAuthor(prefix, writtenBy, reported) || 'unknown'
  return `copied here ${ageOf(at, now)} ago by ${by} via ${describeVia(reported ?? {})}`
}

/** Describes the change in a phrase such as `change connection warehouse in dev`. */
export function actionText({ action, kind, id, newId, environment, address }: EntryReview): string {
  const place = address === undefined ? environment : `${environment} at ${address}`
  return visible(`${action} ${kind} ${id}${newId === undefined ? '' : ` to ${newId}`} in ${place}`)
}

const SIGNS = { added: '+', changed: '~', removed: '-' }

export function reviewText(review: EntryReview, paint: Paint): string {
  const { follows, fields, files, notes } = review
  return [
    `${paint.bold(actionText(review))}${follows === 0 ? '' : `, currently at version ${follows}`}`,
    ...table(fields.map(({ name, change, place }) => ['', `${SIGNS[change]} ${name}`, change, place ?? ''])),
    ...(fields.some(({ place }) => place !== null) ? [] : files.map((file) => `  edits ${file}`)),
    ...notes.map((note) => paint.warn(`  ! ${visible(note)}`)),
    ...((review.action === 'remove' || review.action === 'rename') && review.kind !== 'secret'
      ? [paint.dim(`  run \`plenum uses ${visible(shellQuote(review.id))}\` to see which DAGs use it`)]
      : []),
  ].join('\n')
}
