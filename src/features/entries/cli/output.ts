/**
 * Formats entries, lookups and change reviews as text. Escapes untrusted text so that it is safe to print to a
 * terminal. Pure.
 */
import { titleOf } from '../../../core/entries/entry.ts'
import type { EntryReview } from '../../../core/entries/review.ts'
import type { EntrySummary, EnvVarSummary } from '../../../core/entries/summary.ts'
import { isForAirflow, TO_AIRFLOW } from '../../../hub/env-vars.ts'
import type { ShownEntry } from '../show.ts'
import type { Paint } from '../../../core/plan/index.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { describeAuthor, describeFields, describeVia } from '../../../hub/formats/change-authors.ts'
import { NOT_DECLARED } from '../../../hub/external.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { table } from '../../../base/text/table.ts'
import { ageOf } from '../../../terminal/age.ts'
import { plenum } from '../../../base/findings/command-line.ts'

type ListRow = Omit<EntrySummary, 'kind'> & Pick<EnvVarSummary, 'isOlder'> & { readonly kind: string }

export function listText(summaries: readonly EntrySummary[], now: number, paint: Paint): string {
  const entries = summaries.flatMap((entry): ListRow[] => [
    ...(entry.onlyEnvVars ? [] : [entry]),
    ...(entry.envVars ?? []).map((one) => ({ ...entry, ...one, kind: 'env', id: one.name, sources: [one.source] })),
  ])
  const [head = '', ...rows] = table([
    ['PROJECT', 'KIND', 'ID', 'VERSION', 'AGE', 'FROM'],
    ...entries.map((one) => [
      one.project ?? '-',
      one.kind,
      one.id,
      String(one.version ?? '-'),
      `${one.isOlder ? 'over ' : ''}${ageOf(one.writtenAt, now)}`,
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
  const variable = entry.envVars?.find(({ name }) => name === entry.envVar)
  if (variable !== undefined) return envVarText(entry, variable, now, paint)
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

function envVarText(entry: ShownEntry, variable: EnvVarSummary, now: number, paint: Paint): string {
  const { name, field, isFile, isSetting, to = [TO_AIRFLOW], version, writtenAt, problem } = variable
  return [
    `environment variable ${paint.bold(name)} in project ${entry.project}`,
    paint.dim(`version ${version}, written ${variable.isOlder ? 'over ' : ''}${ageOf(writtenAt, now)} ago`),
    ...table([
      ['', isFile ? 'file content' : 'value', entry.fields[0]?.value ?? '********'],
      ['', 'given to', [...to, ...(isForAirflow(variable) ? ['plenum run'] : []), 'plenum exec'].join(', ')],
      ...(isSetting ? [['', 'in logs', 'not masked, because it is a setting']] : []),
      ['', 'stored in', `${entry.kind} ${entry.id}, field ${field}`],
    ]),
    ...(problem === null ? [] : [paint.warn(`! ${problem}`)]),
  ].join('\n')
}

function copyText({ at, writtenBy, reported }: NonNullable<ShownEntry['copied']>, prefix: string, now: number): string {
  const by = describeAuthor(prefix, writtenBy, reported) || 'unknown'
  return `copied here ${ageOf(at, now)} ago by ${by} via ${describeVia(reported ?? {})}`
}

/** Describes the change in a phrase such as `change connection warehouse in dev`. */
export function actionText({ action, kind, id, newId, envVar, environment, address }: EntryReview): string {
  const place = address === undefined ? environment : `${environment} at ${address}`
  const subject = envVar === undefined ? `${kind} ${id}` : `environment variable ${envVar}`
  return visible(`${action} ${subject}${newId === undefined ? '' : ` to ${newId}`} in ${place}`)
}

const SIGNS = { added: '+', changed: '~', removed: '-' }

export function reviewText(review: EntryReview, paint: Paint): string {
  const { follows, fields, files, notes } = review
  const owner = review.envVar !== undefined && review.kind !== 'secret' ? ` of ${titleOf(review)}` : ''
  return [
    `${paint.bold(actionText(review))}${follows === 0 || review.envVar !== undefined ? '' : `, currently at version ${follows}`}`,
    ...table(
      fields.map(({ name, change, place }) => [
        '',
        `${SIGNS[change]} ${owner === '' ? (review.envVar ?? name) : name + owner}`,
        change,
        place ?? '',
      ]),
    ),
    ...(fields.some(({ place }) => place !== null) ? [] : files.map((file) => `  edits ${file}`)),
    ...notes.map((note) => paint.warn(`  ! ${visible(note)}`)),
    ...((review.action === 'remove' || review.action === 'rename') &&
    review.kind !== 'secret' &&
    review.envVar === undefined
      ? [paint.dim(`  run ${plenum(`uses ${visible(shellQuote(review.id))}`)} to see which DAGs use it`)]
      : []),
  ].join('\n')
}
