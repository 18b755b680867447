/**
 * Formats entries, lookups and change reviews as text. Escapes untrusted text so that it is safe to print to a
 * terminal. Pure.
 */
import { titleOf } from '../../../core/entries/entry.ts'
import type { EntryReview } from '../../../core/entries/review.ts'
import type { EntrySummary } from '../../../core/entries/summary.ts'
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
import { isEnvVarEntry } from '../../../hub/env-var-entry.ts'
import type { EnvVar } from '../../../hub/hub.ts'

export function listText(summaries: readonly EntrySummary[], now: number, paint: Paint): string {
  const entries = summaries.flatMap((entry) => [
    entry.envVar === undefined ? entry : { ...entry, kind: 'env', id: entry.envVar },
    ...(entry.envVars ?? [])
      .filter(({ name }) => name !== entry.envVar)
      .map(({ name, field }) => ({
        ...entry,
        kind: 'env',
        id: name,
        sources: [entry.envVar ?? `${field} of ${entry.id}`],
      })),
  ])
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
  const variable = entry.envVars?.find(({ name }) => name === entry.envVar)
  const title = entry.envVar === undefined ? kind : 'environment variable'
  const by = describeAuthor(prefix, writtenBy, reported)
  const changed = reported && describeFields(reported)
  const written = [
    `version ${version}, written ${ageOf(writtenAt, now)} ago`,
    by && ` by ${by}`,
    reported ? ` via ${describeVia(reported)}` : ' (no record in Plenum)',
    changed && `; changed: ${changed}`,
  ]
  return [
    `${title} ${paint.bold(visible(entry.envVar ?? id))}${project === null ? '' : ` in project ${project}`}`,
    paint.dim(visible(written.join(''))),
    ...(copied === undefined ? [] : [paint.dim(visible(copyText(copied, prefix, now)))]),
    ...table(
      variable
        ? envVarRows(entry, variable)
        : fields.map(({ name, value, source }) => ['', name, value ?? '********', source]),
    ),
    ...(entry.awaitsDeclaration ? [paint.dim(NOT_DECLARED)] : []),
    ...(problem === null ? [] : [paint.warn(`! ${problem}`)]),
  ].join('\n')
}

function envVarRows(entry: ShownEntry, variable: EnvVar): string[][] {
  const { field, isFile, isSetting, alias, to = [TO_AIRFLOW] } = variable
  const services = to.map((service) => (alias === undefined ? service : `${service} (as ${alias})`))
  return [
    ['', isFile ? 'file content' : 'value', entry.fields[0]?.value ?? '********'],
    ['', 'given to', [...services, ...(isForAirflow(variable) ? ['plenum run'] : []), 'plenum exec'].join(', ')],
    ...(isSetting ? [['', 'in logs', 'not masked, because it is a setting']] : []),
    isEnvVarEntry(entry)
      ? ['', 'from', entry.sources.join(', ')]
      : ['', 'stored in', `${entry.kind} ${entry.id}, field ${field}`],
  ]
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
    `${paint.bold(actionText(review))}${follows === 0 ? '' : `, currently at version ${follows}`}`,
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
