/** Implements `plenum history`: lists the versions of one entry, or the hub's recent changes. */
import { usageError } from '../../../base/findings/failure.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { plural } from '../../../base/text/plural.ts'
import { table } from '../../../base/text/table.ts'
import { isSameCopy, type Writer } from '../../../core/entries/writers.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { describeAuthor, describeFields, describeVia } from '../../../hub/formats/change-authors.ts'
import { namePrefix } from '../../../hub/index.ts'
import { ageOf } from '../../../terminal/age.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { entryHistory, hubHistory } from '../history.ts'
import type { HistoryFlags } from './options.ts'

const NO_RECORD = 'no record'
const MAX_FIELDS = 4
const MAX_PATHS = 4

export function history(options: HistoryFlags, screen: Screen, name: string | undefined): Promise<number> {
  return name === undefined ? listChanges(options, screen) : listVersions(options, screen, name)
}

async function listVersions(options: HistoryFlags, screen: Screen, name: string): Promise<number> {
  if ((options.project ?? options.since ?? options.limit) !== undefined)
    throw usageError(
      '--project, --since and --limit cannot be used with an id',
      "omit the id to list the hub's changes",
    )
  const hub = openHub(options, screen, 'unchecked')
  const versions = await interruptible((signal) => entryHistory(hub, name, { observer: screen, signal }))
  const cells = (at: string | null, writer: Writer) => [
    at?.replace(/\.\d+/, '') ?? '-',
    ageOf(at, Date.now()),
    ...writerCells(namePrefix(hub.hub), writer, Number.POSITIVE_INFINITY),
  ]
  // A rename or move can copy several versions at once. Show one "copied" row above the whole range of versions.
  const copyRows = (index: number): string[][] => {
    const isWithNext = (at: number): boolean => isSameCopy(versions[at]?.copied, versions[at + 1]?.copied)
    const { version, copied } = versions[index] ?? {}
    if (copied === undefined || isWithNext(index - 1)) return []
    const first = versions.find((_, at) => at >= index && !isWithNext(at))?.version
    const range = first === version ? `${version}` : `${first}-${version}`
    const row = { ...copied, action: 'copied' }
    return [[range, row.action, ...cells(copied.at, row)]]
  }
  printTable(screen, [
    ['VERSION', 'STATE', 'TIME', 'AGE', 'BY', 'VIA', 'FIELDS'],
    ...versions.flatMap(({ deletion, ...one }, index) => {
      const state = one.state === 'kept' || (one.state === 'deleted' && deletion !== undefined) ? '' : one.state
      const written = [String(one.version), state, ...cells(one.writtenAt, one)]
      const deleted = deletion ? [[String(one.version), deletion.action, ...cells(deletion.at, deletion)]] : []
      return [...deleted, ...copyRows(index), written]
    }),
  ])
  explainGaps(screen, [...versions, ...versions.flatMap(({ deletion }) => deletion ?? [])])
  const oldest = versions.at(-1)?.version ?? 1
  if (oldest > 1) screen.say(`Vault no longer keeps the versions before ${oldest}`)
  screen.document({ versions })
  return 0
}

async function listChanges(options: HistoryFlags, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const found = await interruptible((signal) => hubHistory(hub, { ...options, observer: screen, signal }))
  const { changes, total, unreadable } = found
  if (changes.length === 0) screen.say(`No changes found in ${options.environment}`)
  else
    printTable(screen, [
      ['AGE', 'CHANGE', 'KIND', 'ID', 'VERSION', 'BY', 'VIA', 'FIELDS'],
      ...changes.map((one) => [
        ageOf(one.at, Date.now()),
        one.action,
        one.envVar === undefined ? one.kind : 'env',
        one.envVar ?? one.id,
        String(one.version),
        ...writerCells(namePrefix(hub.hub), one, MAX_FIELDS),
      ]),
    ])
  if (total > changes.length)
    screen.say(`Showing ${changes.length} of ${plural(total, 'change')}. Use --limit to see more.`)
  explainGaps(screen, changes)
  if (unreadable.length > 0) {
    const more = unreadable.length > MAX_PATHS ? ` and ${unreadable.length - MAX_PATHS} more` : ''
    screen.warn(
      `changes may be missing: no permission to read ${visible(unreadable.slice(0, MAX_PATHS).join(', '))}${more}`,
    )
  }
  screen.document(found)
  return 0
}

type Row = Writer & { readonly action?: string }

function writerCells(prefix: string, row: Row, maxFields: number): string[] {
  const { writtenBy, reported } = row
  if (row.action === 'expired') return ['-', 'delete_version_after', '']
  const by = describeAuthor(prefix, writtenBy, reported) || '-'
  if (reported === null) return [by, NO_RECORD, '']
  return [by, describeVia(reported), row.action === 'copied' ? '' : describeFields(reported, maxFields)]
}

function printTable(screen: Screen, rows: readonly (readonly string[])[]): void {
  const [head = '', ...body] = table(rows)
  screen.print([screen.paint.dim(head), ...body].join('\n'))
}

function explainGaps(screen: Screen, rows: readonly Row[]): void {
  const unrecorded = rows.filter(({ reported, action }) => reported === null && action !== 'expired')
  if (unrecorded.length === 0) return
  screen.say(
    `"${NO_RECORD}" means that Plenum has no details of the change. Possible reasons: the change was made outside Plenum, an older Plenum release made it, or the details were not kept. See Vault's audit log.`,
  )
  const entities = [...new Set(unrecorded.flatMap(({ writtenByEntity }) => writtenByEntity ?? []))]
  if (entities.length > 0) screen.say(`Entity IDs to search for in the audit log: ${visible(entities.join(', '))}`)
}
